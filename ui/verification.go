package ui

import "time"

// FormValue is a form field with what was typed into it, and the mistake that is shown beside it.
type FormValue struct{ Name, Value, Error string }

// FileField is the form field for one evidence slot.
type FileField struct {
	FormValue
	Label, Icon, Hint  string
	Required, Multiple bool
	Retake             string // why the previous file was refused, if it was
	TriesLeft          int
}

// NewVerification is the form with which staff upload a customer's pictures.
type NewVerification struct {
	Form
	Kind                                   SessionKind
	Kinds                                  []Option
	Reference, ExpectedName, ExpectedBirth FormValue
	Consent, Version, Channel, When, Day   FormValue
	Channels                               []Option
	Files                                  []FileField
	Chip                                   FileField
	Attended                               FormValue
	Formats                                string
}

func (*NewVerification) template() string { return "verification" }

// Progress is the page of an uploaded verification: it waits, asks for pictures, or has the result.
type Progress struct {
	Form
	ID                   string
	Status               Status
	Text                 string // what the status means, and what to do
	Waiting, Collecting  bool
	Reasons              []Reason
	NotScreened          string
	Case                 string // empty unless there is one that the user may open
	MayUpload, MayCancel bool
	Files                []FileField // those that the session waits for
	Formats              string
	Expires              time.Time
	Seen                 string    // the revision of the evidence that the form was made for
	Attended             FormValue // has no name if the statement cannot be made
}

func (*Progress) template() string { return "progress" }
