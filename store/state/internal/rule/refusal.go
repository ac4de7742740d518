package rule

// Refusal is the code for a command that the business rules forbid. A refusal is an audited response, not a
// failure.
type Refusal string

// These refusals are given by more than one package.
const (
	Exists             Refusal = "exists"
	Malformed          Refusal = "malformed" // the proposer omitted a required field
	NoTenant           Refusal = "no_tenant"
	TwoSecrets         Refusal = "two_secrets" // the older secret must be dropped first
	LeafRefused        Refusal = "event_not_loggable"
	VersionUnsupported Refusal = "version_unsupported"
)

// RefusalError is the error that carries a Refusal through Apply.
type RefusalError struct{ Code Refusal }

func (r RefusalError) Error() string { return "refused: " + string(r.Code) }

// Refuse returns the error by which a rule refuses its command.
func Refuse(code Refusal) error { return RefusalError{code} }
