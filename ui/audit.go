package ui

import "time"

// Audit is the audit log search page.
type Audit struct {
	Session, Subject, Actor, Object string
	After, Before                   string // dates
	Actions                         []Option
	Logs                            []Option // empty if there is only one
	Log                             string   // the selected log; empty: the tenant's
	Namesakes                       []Actor  // the actors to choose from, if several have the name in Actor
	Events                          []Event
	Total, Size                     int64
	Root                            string // root of the tree that the events were verified against
	Next                            string // link to earlier events, if any
	MayRelease                      bool   // the user may release a sample of customer files
	MayExport                       bool
}

// Actor is a user or an API client.
type Actor struct {
	ID, Name string
	Link     string // repeats the search for this actor
}

// Event is an audit log event.
type Event struct {
	Seq                     int64
	At                      time.Time
	Action, Meaning         string
	Name                    string // the actor's name, if known
	Actor, Object, Subject  string
	Result, Reason, Request string
	Data                    []Pair
	Proof                   string // link
}

// Pair is a name and a value.
type Pair struct{ Name, Value string }

func (*Audit) template() string { return "audit" }
