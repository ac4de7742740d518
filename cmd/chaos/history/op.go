// Package history records clients' requests to a cluster and the responses, and checks whether a single node
// that never fails could have responded that way. It checks the linearizability of each session with
// porcupine, and a few simple rules that need no search.
//
// Each session is one partition, named by the idempotency key that creates it. Its model (model.go) knows
// only the contract: states move forward, a revision never decreases, a decision never changes, and one key
// has one response. What the cluster does by itself, such as deciding and expiring, may have happened at any
// time before it is observed.
//
// A call without a response may have taken effect at any time after it was made, or never. The package must
// never treat such a call as refused, nor pass a history that it could not search completely.
package history

import (
	"errors"
	"fmt"
	"strings"
)

// Kind is the type of an operation.
type Kind string

const (
	Create   Kind = "create"
	Evidence Kind = "evidence" // one picture
	Submit   Kind = "submit"
	Read     Kind = "read"   // linearizable
	Verify   Kind = "verify" // create, evidence, submit and read in one call, which is not atomic
	Erase    Kind = "erase"  // one for each session of the person
)

// Outcome is an operation's result as its client knows it.
type Outcome string

const (
	OK Outcome = "ok"
	// Unknown means no response, or one that leaves the result open (503).
	Unknown Outcome = "unknown"
	// Failed means a definite refusal. The operation had no effect, except that the first parts of a Verify
	// may have. A session that does not exist is not a failure, but an Answer with Missing set.
	Failed Outcome = "failed"
)

// Op is one call of one client. Times are in nanoseconds since 1970, by a clock
// that never steps.
type Op struct {
	Client  int    `json:"client"`
	Session string `json:"session"` // the idempotency key that creates it, unique in the history
	Kind    Kind   `json:"kind"`
	Key     string `json:"key,omitempty"` // idempotency key of submit
	// Pictures identifies the pictures sent, by slot, for example by their hashes.
	Pictures map[string]string `json:"pictures,omitempty"`
	Outcome  Outcome           `json:"outcome"`
	Answer   Answer            `json:"answer,omitzero"` // if the outcome is ok
	Error    string            `json:"error,omitempty"` // otherwise
	Call     int64             `json:"call"`
	Return   int64             `json:"return"`
}

// Answer is a client's view of a session. Empty fields were not reported, and are not checked.
type Answer struct {
	ID       string `json:"id,omitempty"`
	Subject  string `json:"subject,omitempty"`
	Missing  bool   `json:"missing,omitempty"` // there is no such session
	State    string `json:"state,omitempty"`   // as the API names it
	Revision uint64 `json:"revision,omitempty"`
	Failure  string `json:"failure,omitempty"` // why it failed or was returned
	// Decision is the full decision, in any form that is equal for equal decisions.
	Decision string `json:"decision,omitempty"`
	// Evidence holds the stored evidence identifiers by slot. nil means not reported, and empty means none.
	// The response to an upload holds only that upload.
	Evidence map[string]string `json:"evidence,omitzero"`
}

// isIndeterminate reports whether the operation's effect is unknown.
func (o Op) isIndeterminate() bool {
	return o.Outcome == Unknown || o.Outcome == Failed && o.Kind == Verify
}

// isWrite reports whether the operation changes something if it succeeds.
func (o Op) isWrite() bool { return o.Kind != Read }

func (o Op) check() error {
	var err error
	switch o.Kind {
	case Create, Submit, Read, Verify, Erase:
	case Evidence:
		if len(o.Pictures) != 1 {
			err = errors.New("evidence of not one picture")
		}
	default:
		err = fmt.Errorf("unknown kind %.40q", o.Kind)
	}
	switch o.Outcome {
	case OK, Unknown, Failed:
	default:
		err = errors.Join(err, fmt.Errorf("unknown outcome %.40q", o.Outcome))
	}
	if o.Session == "" || o.Return < o.Call {
		err = errors.Join(err, errors.New("no session, or an end before the beginning"))
	}
	return err
}

// String returns a short form for the visualisation.
func (a Answer) String() string {
	if a.Missing {
		return "no such session"
	}
	var parts []string
	for _, p := range []string{a.ID, a.State, a.Failure, a.Decision} {
		if p != "" {
			parts = append(parts, fmt.Sprintf("%.60s", p))
		}
	}
	if a.Revision != 0 {
		parts = append(parts, fmt.Sprint("r", a.Revision))
	}
	if a.Evidence != nil {
		parts = append(parts, fmt.Sprint(a.Evidence))
	}
	return strings.Join(parts, " ")
}
