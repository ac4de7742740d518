package screening

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strconv"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/appliance/kyc/screening/match"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// rescreenRun is one rescreening pass over all customers.
type rescreenRun struct {
	s      *Service
	caller access.Caller
	list   *command.List
	batch  int // hits in one log entry

	after          string           // every session up to this one is done
	pending        uint64           // customers up to after that the state has not counted yet
	lastCheckpoint time.Time        // time of the last checkpoint
	skipped        map[string]error // reasons for skipping, keyed by session

	compared                   uint64 // counted by the state during this run
	raised, withdrawn, unnamed int
}

// screenPage compares one page of customers and records their hits.
func (r *rescreenRun) screenPage(ctx context.Context, w *match.Subindex, page []customer) error {
	hits, err := r.s.screenPage(ctx, r.caller.Tenant, w, page, max(1, runtime.NumCPU()/2)) // verifications continue on the other half
	if err != nil {
		return err
	}
	hits = slices.DeleteFunc(hits, func(f customerHit) bool { return f.hit.List != r.list.Name }) // true matches on other lists
	for batch := range slices.Chunk(hits, r.batch) {
		if err := r.recordHits(ctx, batch); err != nil {
			return err
		}
	}
	for _, f := range page {
		if f.unreadable != nil {
			r.skip(f.session, f.unreadable)
		}
		if f.unnamed {
			r.unnamed++
			r.s.Log.Warn("a customer has no name on file, and cannot be rescreened", "session", f.session, "list", r.list.Name)
		}
	}
	if len(r.skipped) > 0 {
		return nil
	}
	r.after = page[len(page)-1].session
	for _, f := range page {
		if f.subject != nil {
			r.pending++
		}
	}
	if r.s.Now().Sub(r.lastCheckpoint) > checkpointEvery {
		return r.propose(ctx, &command.RepeatScreening{})
	}
	return nil
}

// propose proposes p with the progress of the run.
func (r *rescreenRun) propose(ctx context.Context, p *command.RepeatScreening, events ...*command.Event) (err error) {
	if p.Triage, err = r.s.MonitoringTriage(r.caller.Tenant, HitReason); err != nil {
		return err
	}
	p.List, p.Version, p.Reason, p.After, p.Compared = r.list.Name, r.list.Repeat.Version, HitReason, r.after, r.pending
	p.Matcher, p.StartedNs = matcherVersion(), r.list.Repeat.StartedNs
	if _, err := r.s.Propose(ctx, r.caller, command.Type_REPEAT_SCREENING, p, nil, events...); err != nil {
		return err
	}
	r.compared, r.pending, r.lastCheckpoint = r.compared+r.pending, 0, r.s.Now()
	return nil
}

// isRejected reports whether a command failed because of its content, and not because the list has changed or
// the cluster is unavailable.
func isRejected(err error) bool {
	refused := errors.As(err, new(*problem.Problem)) && !isListChanged(err) && !errors.Is(err, proposal.Refusal(state.NoList))
	return refused || errors.Is(err, command.ErrTooLarge)
}

func (r *rescreenRun) skip(session string, cause error) {
	r.s.Log.Error("rescreening skips a customer, and will try again", "session", session, "list", r.list.Name, "error", cause)
	r.skipped[session] = cause
}

// recordHits records hits in one log entry. If that is rejected, it records them one by one, and skips the
// customers whose hits are rejected again.
func (r *rescreenRun) recordHits(ctx context.Context, hits []customerHit) error {
	p, events := &command.RepeatScreening{}, []*command.Event{}
	for _, f := range hits {
		one, err := f.seal()
		if err != nil {
			r.skip(f.session, err)
			continue
		}
		e, err := r.s.hitEvent(r.caller, &f)
		if err != nil {
			return err
		}
		p.Raised, events = append(p.Raised, one), append(events, e)
	}
	switch err := r.propose(ctx, p, events...); {
	case err == nil:
		r.raised += len(p.Raised)
	case !isRejected(err):
		return err
	case len(hits) == 1:
		r.skip(hits[0].session, err)
	default:
		for one := range slices.Chunk(hits, 1) {
			if err := r.recordHits(ctx, one); err != nil {
				return err
			}
		}
	}
	return nil
}

// hitEvent returns the audit event of a hit that rescreening raises.
func (s *Service) hitEvent(c access.Caller, f *customerHit) (*command.Event, error) {
	e := proposal.Event(c, audit.ScreeningPerform, "session", f.session)
	e.Subject, e.Facts = f.subject, map[string]string{}
	entries := s.AddToEvent(e, &Result{Lists: []Source{{List: f.hit.List, Version: f.hit.Version}}, Hits: []Hit{f.hit}})
	return e, s.AddCommitments(e, f.key, c.Tenant, entries)
}

// withdrawHits withdraws the hits whose entries were removed or changed. Customers who match a changed entry
// already have a new hit. Each withdrawal has its own log entry, because it may enrol a customer, and a log
// entry can enrol only one customer.
func (r *rescreenRun) withdrawHits(ctx context.Context, entries []list.Entry) error {
	if r.pending > 0 {
		if err := r.propose(ctx, &command.RepeatScreening{}); err != nil {
			return err
		}
	}
	for after := (*command.Raised)(nil); ; {
		page, err := state.Read(r.s.State, func(v *state.View) ([]*command.Raised, error) {
			return v.AllRaisedHits(r.caller.Tenant, after, pageSize)
		})
		if err != nil || len(page) == 0 {
			return err
		}
		after = page[len(page)-1]
		for _, h := range page {
			// A skipped customer may match the changed entry, and must not be approved again.
			if h.List != r.list.Name || r.skipped[h.Session] != nil {
				continue
			}
			if staysRaised(h, findSuccessor(entries, h.Entry)) {
				continue
			}
			e := proposal.Event(r.caller, audit.ScreeningRepeat, "session", h.Session)
			e.Reason, e.Facts = "withdrawn", map[string]string{"list": h.List}
			switch err := r.propose(ctx, &command.RepeatScreening{Withdrawn: []*command.Raised{{Session: h.Session, Entry: h.Entry}}}, e); {
			case err == nil:
				r.withdrawn++
			case isRejected(err):
				r.skip(h.Session, err)
			default:
				return err
			}
		}
	}
}

func (r *rescreenRun) finish(ctx context.Context) error {
	e := proposal.Event(r.caller, audit.ScreeningRepeat, "list", r.list.Name)
	e.Facts = map[string]string{"version": r.list.Repeat.Version, "compared": strconv.FormatUint(r.list.Repeat.Compared+r.compared+r.pending, 10),
		"hits": strconv.Itoa(r.raised), "withdrawn": strconv.Itoa(r.withdrawn)}
	r.s.addContent(e, "content", r.list.Repeat.Version)
	if r.unnamed > 0 {
		e.Facts["unnamed"] = strconv.Itoa(r.unnamed)
	}
	return r.propose(ctx, &command.RepeatScreening{Finished: true}, e)
}

// seal returns the hit as the state stores it.
func (f *customerHit) seal() (*command.Raised, error) {
	sum, err := f.hit.sum()
	if err != nil {
		return nil, err
	}
	b, err := json.Marshal(f.hit)
	if err != nil {
		return nil, err
	}
	one := &command.Raised{Session: cmp.Or(f.through, f.session), List: f.hit.List, Entry: f.hit.Entry, Sum: sum, Beyond: f.hit.Beyond,
		Reason: f.hit.Category.Reason(), Triage: f.triage}
	one.Sealed, err = f.key.Seal(raisedPlace(one), b)
	return one, err
}

func raisedPlace(h *command.Raised) keys.FieldLocation {
	field := h.List + " " + h.Entry
	if len(field) > maxField {
		field = fmt.Sprintf("%x", sha256.Sum256([]byte(field)))
	}
	return keys.FieldLocation{Table: "raised", Field: field, Row: h.Session, Version: 1}
}

// AddRescreeningHits adds the hits found after a session's decision to r, which may be nil.
func (s *Service) AddRescreeningHits(tenant, session string, u *keys.Subject, r *Result) (*Result, error) {
	later, err := state.Read(s.State, func(v *state.View) ([]*command.Raised, error) { return v.RaisedHits(tenant, session) })
	if err != nil {
		return nil, err
	}
	for _, one := range later {
		b, err := u.Open(raisedPlace(one), one.Sealed)
		if err != nil {
			return nil, err
		}
		var h Hit
		if err := json.Unmarshal(b, &h); err != nil {
			return nil, err
		}
		h.MonitoredAt = time.Unix(0, one.AtNs).UTC()
		r = r.MergeLater(h)
	}
	return r, nil
}
