package ui

import "time"

// Blocklist is the page of the faces that send a verification to review.
type Blocklist struct {
	Entries     []BlockedFace
	ShowReasons string // link that asks for a confirmation; empty if the reasons are shown
	Next        string // link to the next page, if any
	MayChange   bool
}

func (*Blocklist) template() string { return "blocklist" }

// BlockedFace is an entry of the blocklist.
type BlockedFace struct {
	ID, Name, Reference string
	Session             string // empty if the face is from a picture
	OnFile              bool   // the session's person has not been erased
	Reason, By          string
	At                  time.Time
	NeedsPack           string // the old model pack, if only that can find the face
}

// Blocking is the form that adds a face to the blocklist.
type Blocking struct {
	From            string
	Chosen          bool // the form was opened for the customer or session in From
	Name, Reference string
}

func (*Blocking) template() string { return "blocking" }

// Unblocking is the page that confirms the removal of an entry.
type Unblocking struct {
	Entry   BlockedFace
	Reasons []Option
	// TakesTwo is set if a second person must approve the removal.
	TakesTwo bool
}

func (*Unblocking) template() string { return "unblocking" }
