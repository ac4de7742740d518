package ui

import "time"

// Lists that names are compared with.
type Lists struct {
	Form
	Lists     []List
	MayImport bool
	Name      string // of a list, as typed
	Ask       *Ask   // nil: the visitor may not
}

func (*Lists) template() string { return "lists" }

// Ask whom the lists could mean by a name.
type Ask struct {
	Name, Born string // as typed
	Found      bool   // that was asked
	With       []string
	Missing    string // why the name was not compared with everything
	Hits       []Hit
}

// List of a publisher, or the bank's own.
type List struct {
	Name            string
	State           string
	Bad             bool         // it is not up to date
	Active, Waiting *ListVersion // nil: there is none
	Undo            *ListUndo    // nil: none is proposed
}

// ListUndo is an undo that waits for four-eyes approval.
type ListUndo struct {
	By  string
	At  time.Time
	Own bool // the visitor proposed it
}

// ListVersion is one import.
type ListVersion struct {
	ID, By                    string
	Files                     []string
	Entries, Names            int
	Added, Changed, Removed   int
	Unread                    int // dates
	Published, Imported, Seen time.Time
	Second                    bool // another person must activate it
}

// OneList with what its waiting version would change.
type OneList struct {
	Form
	List
	MayChange bool
	HasBefore bool // an undo would reactivate a version
	Changes   []ListChange
	More      int // that are not shown
	Forecast  *Forecast
	Repeat    *Repeat
}

// Forecast is how many of some people the waiting version would name.
type Forecast struct {
	Alerts, Compared int
	Invented         bool // the people
	Complete         bool // all customers
}

// Repeat is how far the customers were compared with what was new.
type Repeat struct {
	Compared, Hits, Withdrawn int
	Finished                  time.Time
}

func (*OneList) template() string { return "list" }

// ListChange of an entry.
type ListChange struct{ What, Entry, Name, Detail string }

// Hit is an entry of a list that could mean somebody.
type Hit struct {
	List, Entry string
	Score       string
	Alert       bool   // somebody must look at it
	Judged      string // what somebody has said of it; empty: nobody has
	Sides       []Compared
	Parts       []Weight
	Remarks     string
}

// Weight of what two sides have in common, or not.
type Weight struct {
	Text, Says string
	Against    bool
}
