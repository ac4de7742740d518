package ui

import (
	"time"
)

// Lists is the page of screening lists.
type Lists struct {
	Lists     []List
	MayImport bool
	BadRows   *BadRows
	Ask       *NameSearch // nil if the user may not screen names

	Gate        ListGate
	Rescreening string          // the stage of an unfinished full rescreening
	Jobs        []BackgroundJob // the runs that have yet to reach every customer
}

func (*Lists) template() string { return "lists" }

// ListGate says whether new customers are approved while a sanctions list is too old or missing.
type ListGate struct {
	Stopped     string // why none is approved; empty if they are
	Waiting     int    // sessions
	WaivedUntil time.Time
	MayWaive    bool
}

// NameSearch is the form for screening a name, with its results.
type NameSearch struct {
	Name, Born          string // as typed
	Document, Threshold string // as typed
	Found               bool   // a search was run
	With                []string
	Missing             string // why the name was not compared with everything
	Hits                []Hit
	Candidates          []Hit // weaker than the hits
}

// List is a screening list, from a publisher or the bank itself.
type List struct {
	Name            string
	State           string
	Bad             bool         // out of date
	Active, Waiting *ListVersion // nil if there is none
	Undo            *ListUndo    // nil if none is proposed
}

// ListUndo is an undo that waits for four-eyes approval.
type ListUndo struct {
	By      string
	At      time.Time
	Expires time.Time
}

// ListVersion is one import.
type ListVersion struct {
	ID, By                    string
	Files                     []string
	Entries, Names            int
	Added, Changed, Removed   int
	Unread                    int // dates that could not be parsed
	Published, Imported, Seen time.Time
	Second                    bool // another person must activate it
	Warnings                  []string
}

// ListDetail is the page of one list, with the changes in its pending version.
type ListDetail struct {
	List
	MayChange          bool
	WhyNotActivate     string // empty if the user can be the second person, or none is needed
	WhyNotUndo         string
	MayBrowse, MayEdit bool // its entries
	HasBefore          bool // an undo would reactivate a version
	Changes            []ListChange
	More               int // number of changes not shown
	Forecast           *Forecast
	Repeat             *Rescreening
	Reading            *ListReading
	UnreadDates        []string // the first of the pending version
	FourEyes           string   // why the pending version needs a second approver
}

// ListReading says how the file of a bank's own list was understood.
type ListReading struct {
	Encoding, Sheet, DateOrder string
	IgnoredSheets, Notes       []string
	Columns                    []ListColumn
	Rows                       [][][]string // the values in each cell of the first rows
}

// ListColumn is a column of a bank's own list. Field is empty if the column is ignored.
type ListColumn struct{ Header, Field string }

// Forecast says how many customers the pending version would flag, and how many cases that would open.
type Forecast struct {
	Alerts, Cases, Compared int
	Complete                bool // all customers were compared, rather than a sample
}

// Rescreening is the progress of screening existing customers against new entries.
type Rescreening struct {
	Compared, Hits, Withdrawn int
	Finished                  time.Time
}

func (*ListDetail) template() string { return "list" }

// ListChange is a change to a list entry.
type ListChange struct{ What, Entry, Name, Detail string }

// Hit is a list entry that may match a person.
type Hit struct {
	List, Entry string
	Score       string
	Alert       bool   // needs review
	Judged      string // the reviewer's verdict, if any
	Sides       []Comparison
	Parts       []MatchFactor
	Remarks     string
	Category    string // as part of a sentence
	NewFacts    bool   // it was judged a false positive, but on other facts
	ReversalBy  string // who proposes to reverse the true match
}

// MatchFactor is a factor for or against a match.
type MatchFactor struct {
	Text, Says string
	Against    bool
}

// FileScreening is the page for screening a file of customers.
type FileScreening struct {
	BadRows *BadRows
}

func (*FileScreening) template() string { return "batch" }

// BadRows lists the mistakes in a refused file.
type BadRows struct {
	Rows []BadRow
	More int // number of mistakes not shown
}

// BadRow is a mistake in a file.
type BadRow struct {
	Line int
	Text string
}

// UploadStep holds what a page needs to send a refused file again, with a person's answers.
type UploadStep struct {
	Action, Submit string
	Kept           []Pair // the other fields of the upload's form
	Carried        string // the encrypted file; if empty, it must be chosen again
}

// Encodings is the page that asks for the encoding of a list or a file of customers.
type Encodings struct {
	UploadStep
	Choices []EncodingChoice
}

func (*Encodings) template() string { return "encodings" }

// EncodingChoice is an encoding, with some of the file's cells as it reads them.
type EncodingChoice struct {
	Name, Script string
	Preview      []string
}

// Columns is the page that maps the columns of a list or a file of customers.
type Columns struct {
	UploadStep
	Columns []ColumnChoice
	BadRows *BadRows
}

func (*Columns) template() string { return "columns" }

// ColumnChoice offers the fields that a column can be read as.
type ColumnChoice struct {
	Header  string
	Options []Option
}

// FileSummary is the page that ends the screening of a file.
type FileSummary struct {
	Rows, Clear, Alerts, NotScreened, NameDiffers int
	Monitored                                     bool
	Warnings                                      []string
	Columns                                       []ListColumn
	Findings                                      []FileFinding
	More                                          int    // number of rows with an alert that are not shown
	Result                                        string // the encrypted CSV file
}

func (*FileSummary) template() string { return "batch-summary" }

// FileFinding is a row of a file with its strongest alert.
type FileFinding struct {
	Line                        int
	Reference, Name, ListedName string
	Case                        string // empty if none is open
	Hit                         Hit
}

// Entries is a page of the entries of a list's active version.
type Entries struct {
	List, Text       string
	Pending, MayEdit bool
	Entries          []Entry
	Total            int
	Next             string // URL of the next page
}

func (*Entries) template() string { return "entries" }

// Entry is an entry of a list.
type Entry struct{ ID, Name, Aliases, Births, Nationalities, Documents, Programs, Offices, Sanctions, Remarks, Until string }

// EntryPage shows either an entry, or the form that adds or changes one.
type EntryPage struct {
	List, ID string // ID is empty for a new entry
	Entry    *Entry
	Cells    []EntryCell
}

func (*EntryPage) template() string { return "entry" }

// EntryCell is a field of an entry's form.
type EntryCell struct{ Name, Label, Hint, Value string }

// MonitoredCustomer holds what the bank's file says about a customer.
type MonitoredCustomer struct {
	Kind                                    string
	Names, Births, Nationalities, Documents []string
	Others                                  []string // earlier rows, and parts of the name
}

// FullRescreening is the page of the rescreening of all customers that follows an upgrade.
type FullRescreening struct {
	Summary            string
	Pending            bool // it is due or under way
	MayStart, MayPause bool
	MayChange          bool
	Preview            *RescreeningPreview // nil until it is computed

	Started                       time.Time
	Alerts, Cases, Open           int
	MaxOpen, DeadlineDays         string // as typed
	MaxOpenLimit, DeadlineDaysMax int
}

func (*FullRescreening) template() string { return "rescreening" }

// RescreeningPreview counts the new alerts of a full rescreening.
type RescreeningPreview struct {
	At                       time.Time
	Compared, Unnamed, Cases int
	Counts                   []AlertCount
}

// AlertCount counts the new alerts of one list and category.
type AlertCount struct {
	List, Category    string
	Alerts, Customers int
}
