package cli

import (
	"errors"
	"flag"
	"os"
	"regexp"
	"strconv"
	"strings"
	"time"

	"gatehouse/appliance/api"
)

// IsSet reports whether a flag of fs was given.
func IsSet(fs *flag.FlagSet, name string) (given bool) {
	fs.Visit(func(f *flag.Flag) { given = given || f.Name == name })
	return given
}

// ListVar defines a flag that may be repeated.
func ListVar[T ~string](fs *flag.FlagSet, to *[]T, name, usage string) {
	fs.Func(name, usage, func(text string) error {
		*to = append(*to, T(text))
		return nil
	})
}

// OptionalVar defines a flag whose value stays nil unless it is given, so that an empty text can be sent.
func OptionalVar(fs *flag.FlagSet, to **string, name, usage string) {
	fs.Func(name, usage, func(text string) error {
		*to = &text
		return nil
	})
}

// TimeVar defines a flag that takes a time, which stays nil unless it is given.
func TimeVar(fs *flag.FlagSet, to **time.Time, name, usage string) {
	fs.Func(name, usage, func(text string) error {
		t, err := time.Parse(time.RFC3339, text)
		if err != nil {
			t, err = time.Parse("2006-01-02 15:04:05 UTC", text) // the format that commands print
		}
		if err != nil {
			return errors.New("expected a time like 2026-11-01T00:00:00Z")
		}
		*to = &t
		return nil
	})
}

// NonZero returns a pointer to a flag's value, or nil if that is the zero value. A request then lacks the member,
// which a node of an earlier release would refuse.
func NonZero[T comparable](v T) *T {
	if v == *new(T) {
		return nil
	}
	return &v
}

// NonEmpty is NonZero for the values of a repeated flag.
func NonEmpty[T any](all []T) *[]T {
	if len(all) == 0 {
		return nil
	}
	return &all
}

// AliasFlag defines alias as another name for the flag name, which must take a value.
func AliasFlag(fs *flag.FlagSet, alias, name string) {
	value, _ := flag.UnquoteUsage(fs.Lookup(name))
	fs.Func(alias, "same as --"+name+" `"+value+"`", func(text string) error { return fs.Set(name, text) })
}

// DefinePurpose defines --purpose, which has no default.
func DefinePurpose(fs *flag.FlagSet, to *api.Purpose) {
	fs.StringVar((*string)(to), "purpose", "",
		"`WHY` the personal data is needed: verification, review, compliance, audit, support, subject_request or legal; recorded in the audit log")
}

// CheckPurpose refuses a --purpose that is missing or unknown.
func CheckPurpose(p api.Purpose) error {
	if !p.Valid() {
		return Usagef("requires --purpose: verification, review, compliance, audit, support, subject_request or legal, not %q", p)
	}
	return nil
}

// maxApprovals limits the --approved-by codes: enough for a ticket and its signers.
const maxApprovals = 8

// approvalPattern matches a ticket number or a login. It keeps free text out of the audit log.
var approvalPattern = regexp.MustCompile(`^[A-Za-z0-9._-]{1,64}$`)

// ParseApprovals splits and validates the codes of --approved-by.
func ParseApprovals(text string) ([]string, error) {
	if text == "" {
		return nil, nil
	}
	approved := strings.Split(text, ",")
	if len(approved) > maxApprovals {
		return nil, Usagef("--approved-by takes at most %d codes", maxApprovals)
	}
	for _, a := range approved {
		if !approvalPattern.MatchString(a) {
			return nil, Usagef("codes for --approved-by consist of letters, digits, '.', '_' and '-', not %q", a)
		}
	}
	return approved, nil
}

const (
	AcceptSpecimensFlag     = "accept-specimens"
	acceptSpecimensVariable = "GATEHOUSE_ACCEPT_SPECIMENS"
)

// DefineAcceptSpecimens adds the flag that 'run' and 'verify' share.
func DefineAcceptSpecimens(fs *flag.FlagSet) {
	fs.Bool(AcceptSpecimensFlag, false, "waive the specimen check; a new cluster becomes a trial for good, and a live one refuses it (default: $"+
		acceptSpecimensVariable+")")
}

// AcceptsSpecimens reports whether the specimen check is waived. The flag and the configuration
// file win over the environment, so that they can also switch the waiver off.
func (c *Call) AcceptsSpecimens() (bool, error) {
	text := os.Getenv(acceptSpecimensVariable)
	if c.IsSet(AcceptSpecimensFlag) {
		text = c.flags.Lookup(AcceptSpecimensFlag).Value.String()
	}
	if text == "" {
		return false, nil
	}
	accept, err := strconv.ParseBool(text)
	if err != nil {
		return false, Usagef("%s is %.20q; set it to 1 to accept specimens, or unset it", acceptSpecimensVariable, text)
	}
	return accept, nil
}
