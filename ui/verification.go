package ui

import "time"

// FileField is the form field for one evidence slot.
type FileField struct {
	Name               string
	Label, Icon, Hint  string
	Required, Multiple bool
	Camera             string // the fields with the same value start with the same camera; empty if the file is no photo
	Retake             string // why the previous file was refused, if it was
	TriesLeft          int
}

// ConsentForm holds the fields with which staff record a consent.
type ConsentForm struct {
	Channels   []Option
	Versions   []ConsentVersion
	TakesOther bool // a version that is not among them can be typed
}

// ConsentVersion is a version of the consent text. It has no texts if the bank keeps them elsewhere.
type ConsentVersion struct {
	Name  string
	Texts []ConsentText
}

// ConsentText is a consent text in one language.
type ConsentText struct{ Language, Text string }

// NewVerification is the form with which staff upload a customer's pictures, or send the customer a link.
type NewVerification struct {
	Kind  SessionKind
	Kinds []Option
	ConsentForm
	Lives     []Option // how long a link may be valid; if set, the form sends a link in place of files
	Files     []FileField
	Chip      FileField
	MayAttend bool
	Formats   string
}

func (*NewVerification) template() string { return "verification" }

// Progress is the page of an uploaded verification: it waits, asks for pictures, or has the result.
type Progress struct {
	CheckReference       bool // as of a Session
	ID                   string
	Name, Reference      string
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
	Seen                 string       // the revision of the evidence that the form was made for
	MayAttend            bool         // the user can state that the customer is with them
	Consent              *ConsentForm // set if the customer has not consented yet
	MayWaive             bool         // unusable pictures can be left to a reviewer
	Capture              *Capture
	Lives                []Option // how long a new link may be valid; empty unless the user may issue one
	HadLink              bool
}

// Capture is the progress of a customer who was sent a link.
type Capture struct {
	Steps        []CaptureStep
	Active       bool // the customer's browser can still go on
	AsksForStaff bool
	Asked        time.Time
	URL          string // empty unless the link can be used, and the user may see it
	Code         string // the URL's QR code, as an SVG path
	Size         int
	Expires      time.Time
}

// CaptureStep is one step of a customer.
type CaptureStep struct {
	Text          string
	Done, Skipped bool
	Finished      bool   // over, without saying whether it went well
	Retake        string // why the picture is taken again
}

func (*Progress) template() string { return "progress" }
