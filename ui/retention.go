package ui

import (
	"time"

	"gatehouse/appliance/api"
)

// Retention is the page of a tenant's retention periods and upcoming deletions.
type Retention struct {
	Kept     string   // description; empty if nothing is deleted automatically
	Periods  []Period // values of the form
	Proposal *Proposal
	Versions []RetentionVersion // newest first, so the first is active
	Until    string             // last day of the preview
	Due      []DueDeletion
	Next     string // link to the next page, if any
	Holds    []Hold
	Holder   bool // the user may place legal holds
	// TakesTwo is set if a second person must approve lifting a hold.
	TakesTwo bool
}

func (*Retention) template() string { return "retention" }

// Period is the retention period of a class of data.
type Period struct {
	Field, Name string
	Months      int
	Least       int
	Otherwise   string // what applies if it is left empty; empty if it is required
}

// Proposal is a proposed change to shorter periods.
type Proposal struct {
	Text, By string
	At       time.Time
	Approved string    // the approver, if any
	From     time.Time // when it takes effect
	WhyNot   string    // the user cannot approve it
	Periods  []Period
}

// RetentionVersion is a set of periods that was in force.
type RetentionVersion struct {
	Number, Restores uint64
	Text             string
	By, Approved     string // By is empty if the author and the time are unknown
	Since            time.Time
	MayRestore       bool
}

// DueDeletion is a person with data that is due for deletion.
type DueDeletion struct {
	Subject         string
	Name, Reference string // empty unless the user may see them
	Ended           time.Time
	What            string
	Held            bool
}

// Hold is a legal hold on a person or a session.
type Hold struct {
	LastDay string // if it ends with a day
	api.Hold
	Name, Reference string // empty unless the user may see them
}
