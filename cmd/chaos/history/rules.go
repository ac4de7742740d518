package history

import (
	"context"
	"fmt"
	"maps"
	"slices"
)

// Finding describes a violated rule.
type Finding struct {
	Session string
	What    string
}

func (f Finding) String() string { return fmt.Sprintf("session %s: %s", f.Session, f.What) }

// Guarantees holds what the responses for one session establish for certain.
type Guarantees struct {
	ID, Subject string
	Decision    string
	Submitted   bool // or further
	Erased      bool
	MaybeErased bool              // an erasure was requested
	Evidence    map[string]string // what was acknowledged, by slot

	revision uint64
	rank     int
	returned bool                         // returned for another picture at some time
	sent     map[string]map[string]string // slot, bytes, identifier: all that may have been kept
}

func (g *Guarantees) take(o Op) {
	for slot, bytes := range o.Pictures {
		if g.sent[slot] == nil {
			g.sent[slot] = map[string]string{}
		}
		id := o.Answer.Evidence[slot]
		g.sent[slot][bytes] = id
		if o.Outcome == OK && id != "" {
			g.Evidence[slot] = id
		}
	}
	if o.Kind == Erase {
		g.MaybeErased = true
	}
	if o.Outcome != OK || o.Answer.Missing {
		return
	}
	a := o.Answer
	if g.ID == "" {
		g.ID, g.Subject = a.ID, a.Subject
	}
	if a.Decision != "" {
		g.Decision = a.Decision
	}
	g.revision = max(g.revision, a.Revision)
	g.rank = max(g.rank, rank(a.State))
	g.Erased = g.Erased || o.Kind == Erase || a.State == erased
	switch a.State {
	case submitted, processing, approved, rejected, review, failed:
		g.Submitted = true
	}
	g.returned = g.returned || a.State == collecting && a.Failure != ""
}

// rank orders the states: a session never goes back to a lower rank, unless it is returned for another picture.
func rank(state string) int {
	switch state {
	case "", created:
		return 0
	case collecting:
		return 1
	case submitted, processing: // after a crash, a processing session is submitted again
		return 2
	case erased:
		return 4
	}
	return 3
}

// IsBehind reports whether a state lies before what was acknowledged.
func (g *Guarantees) IsBehind(state string) bool {
	return g.Erased && state != erased || !g.returned && rank(state) < g.rank
}

// Acknowledged returns the guarantees for each session that a client has seen, by its key.
func Acknowledged(ops []Op) map[string]*Guarantees {
	all := map[string]*Guarantees{}
	for _, o := range sortedByEnd(ops) {
		if o.Outcome == Failed && !o.isIndeterminate() {
			continue
		}
		if all[o.Session] == nil {
			all[o.Session] = &Guarantees{Evidence: map[string]string{}, sent: map[string]map[string]string{}}
		}
		all[o.Session].take(o)
	}
	maps.DeleteFunc(all, func(_ string, g *Guarantees) bool { return g.ID == "" })
	return all
}

// Lost compares what was acknowledged with the final sessions, which it gets from final for each session that
// a client has seen. Any error comes from final.
func Lost(ctx context.Context, ops []Op, final func(ctx context.Context, session, id string) (Answer, error)) (found []Finding, _ error) {
	all := Acknowledged(ops)
	for _, session := range slices.Sorted(maps.Keys(all)) {
		a, err := final(ctx, session, all[session].ID)
		if err != nil {
			return nil, fmt.Errorf("session %s at the end: %w", session, err)
		}
		for _, what := range all[session].violations(a) {
			found = append(found, Finding{session, what})
		}
	}
	return found, nil
}

// violations describes what the final session lacks.
func (g *Guarantees) violations(a Answer) (what []string) {
	tell := func(format string, args ...any) { what = append(what, fmt.Sprintf(format, args...)) }
	switch {
	case a.Missing:
		tell("it was acknowledged as %s and is not there", g.ID)
		return what
	case a.ID != "" && a.ID != g.ID:
		tell("it was acknowledged as %s and is %s", g.ID, a.ID)
		return what
	case a.Revision != 0 && a.Revision < g.revision:
		tell("revision %d was shown and it is at %d", g.revision, a.Revision)
	}
	if g.Erased {
		if a.State != erased || a.Decision != "" || len(a.Evidence) > 0 {
			tell("it was erased and is %v", a)
		}
		return what
	}
	if a.State == erased {
		if !g.MaybeErased {
			tell("nobody erased it, and it is erased")
		}
		return what
	}
	if g.Submitted && !g.returned && (a.State == created || a.State == collecting && a.Failure == "" || a.State == expired) {
		tell("it was submitted and is %s", a.State)
	}
	if g.Decision != "" && a.Decision != g.Decision {
		tell("its decision was %.200q and is %.200q", g.Decision, a.Decision)
	}
	if a.State == expired || a.Evidence == nil {
		return what
	}
	for _, slot := range slices.Sorted(maps.Keys(g.Evidence)) {
		id, there := a.Evidence[slot]
		switch {
		case !there:
			tell("evidence %s in %s was acknowledged and is not there", g.Evidence[slot], slot)
		case id != g.Evidence[slot] && len(g.sent[slot]) == 1 && !g.returned:
			tell("evidence %s in %s was acknowledged and is %s", g.Evidence[slot], slot, id)
		}
	}
	return what
}

// Twice finds duplicate effects: keys with more than one response, and responses with more than one key.
func Twice(ops []Op) []Finding {
	var found []Finding
	ids, subjects, decisions, sessions := map[string]string{}, map[string]string{}, map[string]string{}, map[string]string{}
	// differs stores a key's first value, and reports a later one that differs.
	differs := func(m map[string]string, key, value string) (string, bool) {
		first, there := m[key]
		if !there {
			m[key] = value
		}
		return first, there && first != value
	}
	for _, o := range sortedByEnd(ops) {
		if o.Outcome != OK || o.Answer.Missing {
			continue
		}
		if id := o.Answer.ID; id != "" {
			if first, other := differs(ids, o.Session, id); other {
				found = append(found, Finding{o.Session, fmt.Sprintf("its key gave %s and %s", first, id)})
			}
			if first, other := differs(sessions, id, o.Session); other {
				found = append(found, Finding{o.Session, fmt.Sprintf("its key and %s gave %s", first, id)})
			}
		}
		if subject := o.Answer.Subject; subject != "" {
			if first, other := differs(subjects, o.Session, subject); other {
				found = append(found, Finding{o.Session, fmt.Sprintf("its key gave the subjects %s and %s", first, subject)})
			}
		}
		if d := o.Answer.Decision; d != "" {
			if first, other := differs(decisions, o.Session, d); other {
				found = append(found, Finding{o.Session, fmt.Sprintf("it was decided %.200q and %.200q", first, d)})
			}
		}
	}
	return found
}

// sortedByEnd returns the operations in the order in which they ended.
func sortedByEnd(ops []Op) []Op {
	ops = slices.Clone(ops)
	slices.SortStableFunc(ops, func(a, b Op) int { return int(a.Return - b.Return) })
	return ops
}
