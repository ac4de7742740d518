package ui

import "time"

// Approvals is the page of everything that awaits four-eyes approval.
type Approvals struct {
	Form
	Changes []Approval // to the configuration
	Cases   []Approval
	// MoreCases is the number of further cases, which the page leaves out.
	MoreCases int
}

func (*Approvals) template() string { return "approvals" }

// Approval is a request that a second person must agree to.
type Approval struct {
	Title, Icon string
	Text        string // what would happen
	Changes     []ValueChange
	Name        string // of a case's customer
	Reasons     []Badge
	By          string // empty while a vote is secret
	At          time.Time
	Own         bool
	// Link leads to the page that shows it in full, if the user may open that.
	Link, LinkText  string
	Approve, Reject *Action // nil if it is not possible on this page
}

// Action is a form that consists of one button.
type Action struct {
	Path   string
	Fields []Pair
}
