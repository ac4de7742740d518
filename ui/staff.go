package ui

import (
	"time"
)

// SignIn is the sign-in page.
type SignIn struct {
	Organisation string
	Tenant       string // empty: the tenant created at setup
	Next         string // the page originally requested
	Provider     string // identity provider's name, if any
	Passkey      *Passkey
}

func (*SignIn) template() string { return "signin" }

// Passkey holds a WebAuthn challenge, for using or creating a passkey.
type Passkey struct{ Options, Ticket string }

// Invitation is the page that an invitation link opens.
type Invitation struct {
	Organisation, Name string
	Roles              []string
	Until              time.Time
	Link               string
}

func (*Invitation) template() string { return "invitation" }

// Account is the signed-in user's account page.
type Account struct {
	Login, Name, Organisation string
	Roles                     []string
	Provider                  bool // signs in through an identity provider; nothing can be set here
	New                       bool // has no credentials yet
	Fresh                     bool // recently passed step-up authentication, so may change credentials
	Password                  bool // has a password and an authenticator
	Codes                     int  // remaining recovery codes
	Shown                     []string
	Passkeys                  []OwnPasskey
	Logins                    int
	Authenticator             *Authenticator
	Make                      *Passkey // challenge for a new passkey; nil if none can be created
	Confirm                   *Passkey
	Reader                    *OwnReader // nil unless the user is a teller
}

// OwnReader is a teller's chip reader.
type OwnReader struct {
	Since       time.Time // zero if none is paired
	IsConnected bool
	Code        string // a new pairing code
	Minutes     int    // for which that is valid
}

func (*Account) template() string { return "account" }

// OwnPasskey is one of the user's passkeys.
type OwnPasskey struct {
	ID, Name, Host string
	Since          time.Time
}

// Authenticator holds a new TOTP key for the user's app.
type Authenticator struct {
	Key, Ticket string
	Code        string // a QR code: an SVG path of squares
	Size        int    // width of the code, in squares
}

// Staff is the page of a tenant's users.
type Staff struct {
	People []Person
	Next   string // link to the next page, if any
	Roles  []Option
	Link   string // new invitation link; shown once
	For    string // the link's recipient
}

// Person is a user's row on the staff page.
type Person struct {
	DeletionProposed, MayApproveDeletion bool
	ID, Login, Name, State               string
	Branch                               string
	Roles                                []Option
	Logins                               int
	Disabled                             bool
}

func (*Staff) template() string { return "staff" }

// StepUpPage is the step-up authentication page, shown before a submitted form is processed.
type StepUpPage struct {
	Carried  *Carried
	Code     bool // the user has an authenticator
	Passkey  *Passkey
	Provider string // link to authenticate at the identity provider, if the user has one
}

func (*StepUpPage) template() string { return "confirm" }

// DemoSignIn is the page that signs in to a demo without credentials.
type DemoSignIn struct {
	Secret string // from the demo's link
}

func (*DemoSignIn) template() string { return "demo" }
