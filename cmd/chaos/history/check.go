package history

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"
)

// picturesMax limits how many failed sessions are visualised.
const picturesMax = 20

var (
	// ErrHistory means that the file was not written by a Log, or is incomplete.
	ErrHistory = errors.New("the history cannot be read")
	// ErrIllegal means that no order of the operations explains the responses.
	ErrIllegal = errors.New("not linearizable")
	// ErrUndecided means that the check timed out before an order was found or ruled out.
	ErrUndecided = errors.New("linearizability is not decided")
)

// Report is the result of a check.
type Report struct {
	Operations, Acknowledged, Unknown, Failed int
	Sessions                                  int
	Illegal                                   []Verdict // no order explains the responses
	Undecided                                 []Verdict // the check timed out
}

// Verdict describes a session that is not known to be linearizable.
type Verdict struct {
	Session string
	Picture string // an HTML file; may be empty
}

// Err returns nil if every session is linearizable, otherwise ErrIllegal or ErrUndecided.
func (r *Report) Err() error {
	switch {
	case len(r.Illegal) > 0:
		return fmt.Errorf("%w: %d of %d sessions, the first is %s, see %q", ErrIllegal, len(r.Illegal), r.Sessions, r.Illegal[0].Session, r.Illegal[0].Picture)
	case len(r.Undecided) > 0:
		return fmt.Errorf("%w: %d of %d sessions, the first is %s", ErrUndecided, len(r.Undecided), r.Sessions, r.Undecided[0].Session)
	}
	return nil
}

// Check searches, for each session, for an order of operations that explains all responses. limit bounds the
// total time. Sessions without such an order are visualised in dir, which is created. An error comes from ctx
// or from writing to dir.
func Check(ctx context.Context, ops []Op, limit time.Duration, dir string) (*Report, error) {
	r := &Report{Operations: len(ops)}
	sessions := map[string][]Op{}
	for _, o := range ops {
		sessions[o.Session] = append(sessions[o.Session], o)
		switch o.Outcome {
		case OK:
			r.Acknowledged++
		case Unknown:
			r.Unknown++
		case Failed:
			r.Failed++
		}
	}
	r.Sessions = len(sessions)
	end := time.Now().Add(limit)
	for _, name := range slices.Sorted(maps.Keys(sessions)) {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		left := time.Until(end)
		if left <= 0 { // porcupine treats a zero timeout as no limit
			r.Undecided = append(r.Undecided, Verdict{Session: name})
			continue
		}
		result, info := porcupine.CheckOperationsVerbose(model(), parts(sessions[name]), left)
		var err error
		v := Verdict{Session: name}
		switch result {
		case porcupine.Illegal:
			v.Picture, err = draw(info, dir, len(r.Illegal)+1)
			r.Illegal = append(r.Illegal, v)
		case porcupine.Unknown:
			r.Undecided = append(r.Undecided, v)
		}
		if err != nil {
			return nil, err
		}
	}
	return r, nil
}

func draw(info porcupine.LinearizationInfo, dir string, n int) (string, error) {
	if n > picturesMax {
		return "", nil
	}
	path := filepath.Join(dir, fmt.Sprintf("illegal-%d.html", n))
	err := os.MkdirAll(dir, 0o755)
	return path, errors.Join(err, porcupine.VisualizePath(model(), info, path))
}

func model() porcupine.Model {
	return porcupine.Model{
		Init: func() any { return state{} },
		Step: func(s, input, _ any) (bool, any) {
			next, ok := s.(state).apply(input.(step))
			return ok, next
		},
		Equal: func(a, b any) bool { return a.(state).equal(b.(state)) },
		DescribeOperation: func(input, _ any) string {
			p := input.(step)
			answer := p.answered.String()
			if p.unknown {
				answer = "?"
			}
			what := string(p.kind)
			if p.whole != p.kind {
				what = fmt.Sprintf("%s: %s", p.whole, p.kind)
			}
			return fmt.Sprintf("client %d %s %s → %s", p.client, what, p.slot, answer)
		},
		DescribeState: func(s any) string { return s.(state).String() },
	}
}

// parts returns the atomic steps of one session's operations, omitting refused operations and reads without a
// response.
func parts(ops []Op) []porcupine.Operation {
	ops = slices.Clone(ops)
	slices.SortStableFunc(ops, func(a, b Op) int { return int(a.Call - b.Call) })
	var last int64
	for _, o := range ops {
		last = max(last, o.Return)
	}
	type effect struct {
		kind Kind
		key  string
	}
	perhaps := map[effect]bool{}
	var all []porcupine.Operation
	for _, o := range ops {
		end := o.Return
		if o.isIndeterminate() {
			end = last + 1 // it may take effect at any later time, or never
		}
		for _, p := range o.steps() {
			// A retry of an idempotent step with an unknown outcome explains nothing more, and each one
			// doubles the search.
			if once := (effect{p.kind, p.key}); p.unknown && (p.kind == Create || p.kind == Erase || p.key != "") {
				if perhaps[once] {
					continue
				}
				perhaps[once] = true
			}
			all = append(all, porcupine.Operation{Input: p, Call: o.Call, Return: end})
		}
	}
	assignRows(all)
	return all
}

// steps returns the steps of an operation. A submission and the state in its response are two steps: the
// cluster may decide in between, and other clients may see that.
func (o Op) steps() (all []step) {
	if o.Outcome == Failed && !o.isIndeterminate() {
		return nil
	}
	add := func(p step) {
		p.client, p.whole, p.unknown = o.Client, o.Kind, o.isIndeterminate()
		p.answered = o.Answer
		if p.kind == Create {
			p.answered = Answer{ID: o.Answer.ID} // the response shows the session as it was created
		}
		all = append(all, p)
	}
	if o.Answer.Missing {
		add(step{kind: Read})
		return all
	}
	key := o.Key
	if o.Kind == Verify {
		key = o.Session
	}
	if o.Kind == Create || o.Kind == Verify {
		add(step{kind: Create})
	}
	if o.Kind == Evidence || o.Kind == Verify {
		for _, slot := range slices.Sorted(maps.Keys(o.Pictures)) {
			add(step{kind: Evidence, slot: slot, bytes: o.Pictures[slot]})
		}
	}
	if o.Kind == Submit || o.Kind == Verify {
		add(step{kind: Submit, key: key})
	}
	if o.Kind == Erase {
		add(step{kind: Erase})
	}
	if o.Outcome == OK && (o.Kind == Submit || o.Kind == Verify || o.Kind == Read) {
		add(step{kind: Read})
	}
	return all
}

// assignRows puts overlapping operations into separate rows of the visualisation.
func assignRows(all []porcupine.Operation) {
	var ends []int64
	for i := range all {
		row := slices.IndexFunc(ends, func(end int64) bool { return end < all[i].Call })
		if row < 0 {
			row = len(ends)
			ends = append(ends, 0)
		}
		ends[row] = all[i].Return
		all[i].ClientId = row
	}
}
