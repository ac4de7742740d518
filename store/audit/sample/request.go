// Package sample draws customers from an audit log for an auditor, and checks their files against it. The draw follows from the
// auditor's request and the log alone, so that the bank cannot choose it.
//
// It trusts the leaves that it is given, which package bundle verifies, and nothing else. It must compile for GOOS=js.
package sample

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/mod/sumdb/tlog"

	"gatehouse/store/audit"
)

const (
	// MaxCustomers limits a sample. Auditors draw 25 to 60.
	MaxCustomers = 500
	// MaxRequest limits the text of a request.
	MaxRequest = 4 << 10
	// AnyOutcome draws from all decided verifications.
	AnyOutcome = "any"
)

// Request is what an auditor asks for.
type Request struct {
	// Log, Events and Root name a checkpoint that the auditor had before they made up the nonce.
	Log    string
	Events int64
	Root   tlog.Hash
	// FirstDay and LastDay are the period in which the rules have decided, in UTC.
	FirstDay, LastDay time.Time
	Outcome           string
	Customers         int
	Nonce             string
}

var isNonce = regexp.MustCompile(`^[A-Za-z0-9_.+/=:-]{16,128}$`)

// requestLine is one line of a request: its name, what its value must be, and how that is read.
type requestLine struct {
	name, want string
	parse      func(value string) (ok bool)
}

func (r *Request) lines() []requestLine {
	day := func(to *time.Time) func(string) bool {
		return func(v string) bool {
			var err error
			*to, err = time.Parse(time.DateOnly, v)
			return err == nil && to.Year() >= 2000 && to.Year() < 2200
		}
	}
	return []requestLine{
		{"log", "the log as the verdict names it", func(v string) bool {
			_, tenant, _, err := audit.ParseOrigin(v)
			r.Log = v
			return err == nil && tenant != audit.System
		}},
		{"events", "the size at which the verdict's range ends", func(v string) (ok bool) {
			r.Events, ok = parseCount(v, audit.MaxSize)
			return ok
		}},
		{"root", "the verdict's root, of 44 characters", func(v string) bool {
			var err error
			r.Root, err = tlog.ParseHash(v)
			return err == nil && r.Root.String() == v
		}},
		{"first_day", "a day such as 2027-01-31", day(&r.FirstDay)},
		{"last_day", "a day such as 2027-01-31", day(&r.LastDay)},
		{"outcome", "approved, rejected, review or any", func(v string) bool {
			r.Outcome = strings.ToLower(v)
			return slices.Contains([]string{"approved", "rejected", inReview, AnyOutcome}, r.Outcome)
		}},
		{"customers", fmt.Sprintf("1 to %d", MaxCustomers), func(v string) bool {
			n, ok := parseCount(v, MaxCustomers)
			r.Customers = int(n)
			return ok
		}},
		{"nonce", "16 to 128 letters, digits or _.+/=:-", func(v string) bool {
			r.Nonce = v
			return isNonce.MatchString(v)
		}},
	}
}

func parseCount(text string, most int64) (int64, bool) {
	n, err := strconv.ParseInt(text, 10, 64)
	return n, err == nil && n > 0 && n <= most
}

// ParseRequest reads a request as people type it: a name and a value on each line, in any order.
func ParseRequest(text []byte) (*Request, error) {
	if len(text) > MaxRequest {
		return nil, fmt.Errorf("a request for a sample has at most %d bytes", MaxRequest)
	}
	r := &Request{}
	missing := r.lines()
	for i, line := range strings.Split(string(text), "\n") {
		words := strings.Fields(line)
		if len(words) == 0 || strings.HasPrefix(words[0], "#") {
			continue
		}
		name := strings.ToLower(strings.TrimSuffix(words[0], ":"))
		at := slices.IndexFunc(missing, func(l requestLine) bool { return l.name == name })
		if at < 0 {
			return nil, fmt.Errorf("line %d of the request is repeated, or begins with none of log, events, root, first_day, last_day, "+
				"outcome, customers and nonce", i+1)
		}
		if len(words) != 2 || !missing[at].parse(words[1]) {
			return nil, fmt.Errorf("in line %d of the request, %s must be %s", i+1, name, missing[at].want)
		}
		missing = slices.Delete(missing, at, at+1)
	}

	if len(missing) > 0 {
		return nil, fmt.Errorf("the request lacks the line %s, with %s", missing[0].name, missing[0].want)
	}
	if r.LastDay.Before(r.FirstDay) {
		return nil, errors.New("the request's last_day is before its first_day")
	}
	return r, nil
}

// String returns the request in its one canonical form.
func (r *Request) String() string {
	return fmt.Sprintf("log %s\nevents %d\nroot %s\nfirst_day %s\nlast_day %s\noutcome %s\ncustomers %d\nnonce %s\n",
		r.Log, r.Events, r.Root, r.FirstDay.Format(time.DateOnly), r.LastDay.Format(time.DateOnly), r.Outcome, r.Customers, r.Nonce)
}

// Differ returns an error that names the first line in which a bundle's request is not the auditor's, or nil.
func (r *Request) Differ(inBundle string) error {
	theirs := strings.Split(inBundle, "\n")
	for i, line := range strings.Split(r.String(), "\n") {
		if i >= len(theirs) || theirs[i] != line {
			return fmt.Errorf("the sample was drawn for another request: yours has %q, and the bundle's %.160q", line, theirs[min(i, len(theirs)-1)])
		}
	}
	return nil
}

// Start returns the beginning of the period.
func (r *Request) Start() audit.Time { return audit.Time(r.FirstDay.UnixNano()) }

// End returns the first moment after the period.
func (r *Request) End() audit.Time { return audit.Time(r.LastDay.AddDate(0, 0, 1).UnixNano()) }
