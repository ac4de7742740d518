package ui

import "time"

// Customers is the page that lists people, or those of them for whom something is due.
type Customers struct {
	Found
	Due       string // review, document or empty
	Filters   []Filter
	Country   string
	Applied   []Pair // the filters of this list, which its export repeats
	Purposes  []Option
	MayStart  bool
	MayReview bool
	Next      string
}

func (*Customers) template() string { return "customers" }

// Filter is a menu above a list.
type Filter struct {
	Name, Label string
	Options     []Option
}

// DueDay is a day by which something must be done. Its text is empty if there is none.
type DueDay struct {
	Text       string
	Past, Near bool
}

// LinkedSubject is another subject of the same person.
type LinkedSubject struct {
	ID, Name string
	Later    string // the one of the two that separating them unlinks
}

// CoveredIdentity is a name under which verifications were made for one customer.
type CoveredIdentity struct {
	Name, Birth string
	Sessions    []string
	Withheld    []string // those that the data copy leaves out
	MayCorrect  bool
}

// Attachments is the card with a customer's files of due diligence.
type Attachments struct {
	Files      []Attachment
	Recordings []Attachment // those of the files that the page plays
	Session    string       // that takes new ones; empty if none does
	Case       string       // whose page it is on, if any
	Purpose    string
	MayRemove  bool
	Internal   bool // a new file is internal unless the user says otherwise
}

// Attachment is a file of due diligence.
type Attachment struct {
	Path, Name, By string
	Bytes          int64
	Internal       bool
	At             time.Time
}

// Kilobytes returns the file's size, rounded up.
func (a Attachment) Kilobytes() int { return int((a.Bytes + 999) / 1000) }
