package screen

import (
	"context"
	"encoding/json"
	"errors"
	"runtime"
	"slices"
	"strconv"
	"sync"
	"time"

	"gatehouse/appliance/access"
	"gatehouse/appliance/act"
	"gatehouse/appliance/screen/list"
	"gatehouse/appliance/screen/match"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

const (
	// onePage of sessions is read in one view, which holds up whoever changes the state.
	onePage = 512
	// oneEntry of the log has so many hits at most: each is a few kilobytes.
	oneEntry = 16
	// noteEvery so often the state learns how far it is: who goes on after a failure does
	// no more than this again.
	noteEvery = 10 * time.Second
)

// HitReason of the cases that are opened, as the rules call it.
const HitReason = "screening.hit"

// repeat compares everybody on file with what has changed in the lists, at the node that
// leads, until ctx ends. Others go on where it was.
func (s *Service) repeat(ctx context.Context) {
	tick := time.NewTicker(noteEvery)
	defer tick.Stop()
	for {
		if s.Leading() && !s.Keys.Sealed() {
			if err := s.Again(ctx); err != nil && ctx.Err() == nil {
				s.Log.Warn("the customers could not all be compared with the screening lists yet", "error", err)
			}
		}
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}

// Again compares everybody on file with what has changed in lists since they were last.
func (s *Service) Again(ctx context.Context) error {
	all, err := s.tenants()
	if err != nil {
		return err
	}
	var errs []error
	for _, t := range all {
		lists, err := s.lists(t.Id)
		errs = append(errs, err)
		for _, l := range lists {
			if l.Repeat == nil || l.Repeat.FinishedNs != 0 {
				continue
			}
			if err := s.again(ctx, t.Id, l); !errors.Is(err, act.Refusal(state.ListChanged)) { // then it begins again
				errs = append(errs, err)
			}
		}
	}
	return errors.Join(errs...)
}

func (s *Service) again(ctx context.Context, tenant string, l *command.List) error {
	w, entries, err := s.watch(ctx, tenant, l)
	if err != nil {
		return err
	}
	r := &repetition{s: s, caller: access.Caller{Tenant: tenant}, list: l, note: &command.RepeatScreening{After: l.Repeat.After}, noted: s.Now(), compared: l.Repeat.Compared}
	for w != nil {
		page, err := s.onFile(tenant, r.note.After)
		if err != nil {
			return err
		}
		if len(page) == 0 {
			break
		}
		hits, err := s.compare(ctx, tenant, w, page)
		if err != nil {
			return err
		}
		for _, h := range hits {
			if err := r.raise(ctx, h); err != nil {
				return err
			}
		}
		r.note.After = page[len(page)-1].session
		for _, f := range page {
			if f.subject != nil {
				r.note.Compared++
			}
		}
		if s.Now().Sub(r.noted) > noteEvery {
			if err := r.tell(ctx); err != nil {
				return err
			}
		}
	}
	if err := r.withdraw(ctx, entries); err != nil {
		return err
	}
	return r.finish(ctx)
}

// watch for the entries that are new to those on file, with all entries that are in force;
// nil: there are none.
func (s *Service) watch(ctx context.Context, tenant string, l *command.List) (*match.Watch, []list.Entry, error) {
	if !state.Applies(l) {
		return nil, nil, nil
	}
	shelf, err := s.shelf(ctx, tenant)
	if err != nil {
		return nil, nil, err
	}
	i := slices.IndexFunc(shelf.lists, func(m match.List) bool { return m.Version == l.Repeat.Version })
	if i < 0 {
		return nil, nil, act.Refusal(state.ListChanged)
	}
	in := shelf.lists[i]
	var before []list.Entry
	if against := l.Repeat.Against; against != "" && l.Before.GetId() == against {
		v, err := s.open(ctx, tenant, l, l.Before)
		if err != nil {
			return nil, nil, err
		}
		before = v.entries
	}
	changed := match.List{ID: in.ID, Version: in.Version}
	for c := range compare(before, in.Entries) {
		if c.After != nil {
			changed.Entries = append(changed.Entries, *c.After)
		}
	}
	if len(changed.Entries) == 0 {
		return nil, in.Entries, nil
	}
	w, err := shelf.index.Watch(ctx, []match.List{changed})
	return w, in.Entries, err
}

// shelf with the lists that apply to a tenant.
func (s *Service) shelf(ctx context.Context, tenant string) (*shelf, error) {
	lists, err := s.active(tenant)
	if err != nil {
		return nil, err
	}
	return s.library.of(ctx, tenant, lists)
}

// filed is the session of somebody on file.
type filed struct {
	session string
	subject *command.Subject
	sealed  []byte // the identity; empty: an earlier release has kept none
}

// onFile gives the next sessions behind one; those of nobody who is a customer, or may yet
// be one, have no subject.
func (s *Service) onFile(tenant, after string) (page []filed, err error) {
	err = s.State.View(func(v *state.View) error {
		sessions, err := v.Sessions(tenant, after, onePage)
		if err != nil {
			return err
		}
		for _, one := range sessions {
			f := filed{session: one.Id}
			if one.State == state.Approved || one.State == state.InReview {
				if f.subject, err = v.Subject(tenant, one.Subject); err != nil {
					return err
				}
				kept, err := v.Identity(tenant, one.Id)
				if err != nil && !errors.Is(err, state.ErrNotFound) {
					return err
				}
				f.sealed = kept.GetSealed()
			}
			page = append(page, f)
		}
		return nil
	})
	return page, err
}

// found is somebody on file whom the list names now.
type found struct {
	key     *keys.Subject
	session string
	subject string
	hit     Hit
}

// compare those on file, on half of the cores: verifications go on. Names are in memory
// only while they are looked for.
func (s *Service) compare(ctx context.Context, tenant string, w *match.Watch, page []filed) ([]found, error) {
	t, err := s.tenant(tenant)
	if err != nil {
		return nil, err
	}
	shelf, err := s.shelf(ctx, tenant)
	if err != nil {
		return nil, err
	}
	settings, err := s.settings(tenant)
	if err != nil {
		return nil, err
	}
	bar := settings.bar(shelf.crowds)
	workers := max(1, runtime.NumCPU()/2)
	hits, errs := make([][]found, len(page)), make([]error, workers)
	var group sync.WaitGroup
	for first := range workers {
		group.Go(func() {
			for i := first; i < len(page) && errs[first] == nil; i += workers {
				hits[i], errs[first] = s.compareOne(ctx, t, tenant, w, bar, &page[i])
			}
		})
	}
	group.Wait()
	return slices.Concat(hits...), errors.Join(errs...)
}

func (s *Service) compareOne(ctx context.Context, t *keys.Tenant, tenant string, w *match.Watch, bar bar, f *filed) (all []found, err error) {
	if f.subject == nil {
		return nil, ctx.Err()
	}
	q, err := s.recall(t, tenant, f)
	if err != nil {
		return nil, err
	}
	q.Least = bar.least()
	hits, err := w.Search(ctx, q)
	if err != nil || len(hits) == 0 {
		return nil, err
	}
	u, err := t.Subject(f.subject.Id, f.subject.Key)
	if err != nil {
		return nil, err
	}
	return s.sift(ctx, tenant, u, bar, f, hits)
}

// recall by what somebody on file is found. What cannot be read of one is logged, and all others
// are still compared.
func (s *Service) recall(t *keys.Tenant, tenant string, f *filed) (q match.Query, err error) {
	u, err := t.Subject(f.subject.Id, f.subject.Key)
	switch {
	case errors.Is(err, keys.ErrErased):
		return q, nil
	case err == nil && len(f.sealed) > 0:
		q, err = Recall(u, f.session, f.sealed)
	case err == nil:
		q, err = s.Earlier(tenant, f.session)
	}
	if err != nil && !errors.Is(err, keys.ErrSealed) && !errors.Is(err, keys.ErrUnknownKey) {
		s.Log.Error("a customer's name cannot be read, and is not compared with a new screening list", "session", f.session, "error", err)
		return match.Query{}, nil
	}
	return q, err
}

// sift out the hits that people must look at.
func (s *Service) sift(ctx context.Context, tenant string, u *keys.Subject, bar bar, f *filed, hits []match.Hit) (all []found, err error) {
	shelf, err := s.shelf(ctx, tenant)
	if err != nil {
		return nil, err
	}
	var shown []Hit
	for _, h := range hits {
		if e := shelf.entry(h.List, h.Entry); e != nil && bar.alerts(h, e) && (e.Until == "" || e.Until >= s.Now().UTC().Format(time.DateOnly)) {
			shown = append(shown, hitOf(h, e, true))
		}
	}
	if err := s.judged(tenant, f.subject.Id, shown); err != nil {
		return nil, err
	}
	for _, h := range shown {
		if h.Judged != Other {
			all = append(all, found{u, f.session, f.subject.Id, h})
		}
	}
	return all, nil
}

// repetition is one run over everybody on file.
type repetition struct {
	s      *Service
	caller access.Caller
	list   *command.List
	note   *command.RepeatScreening // since the last one
	events []*command.Event
	noted  time.Time

	compared          uint64 // by this node and those before it
	raised, withdrawn int
}

// tell the state how far it is, and what was found.
func (r *repetition) tell(ctx context.Context) error {
	triage, err := r.s.Triage(r.caller.Tenant)
	if err != nil {
		return err
	}
	n := r.note
	n.List, n.Version, n.Reason, n.Triage = r.list.Name, r.list.Repeat.Version, HitReason, triage
	if _, err := r.s.Propose(ctx, r.caller, command.Type_REPEAT_SCREENING, n, nil, r.events...); err != nil {
		return err
	}
	r.compared += n.Compared
	r.note, r.events, r.noted = &command.RepeatScreening{After: n.After}, nil, r.s.Now()
	return nil
}

func (r *repetition) raise(ctx context.Context, f found) error {
	b, err := json.Marshal(f.hit)
	if err != nil {
		return err
	}
	one, err := raisedOf(&f.hit)
	if err != nil {
		return err
	}
	one.Session = f.session
	if one.Sealed, err = f.key.Seal(raisedPlace(one), b); err != nil {
		return err
	}
	e := act.Event(r.caller, audit.ScreeningPerform, "session", f.session)
	e.Subject, e.Facts = f.subject, map[string]string{}
	(&Result{Lists: []Source{{List: f.hit.List, Version: f.hit.Version}}, Hits: []Hit{f.hit}}).Describe(e)
	r.note.Raised, r.events = append(r.note.Raised, one), append(r.events, e)
	r.raised++
	if len(r.note.Raised) < oneEntry {
		return nil
	}
	return r.tell(ctx)
}

// withdraw the hits whose entries are gone, or say something else now: whoever is like
// those was found again.
func (r *repetition) withdraw(ctx context.Context, entries []list.Entry) error {
	if err := r.tell(ctx); err != nil { // the state must have those that were found again
		return err
	}
	for after := (*command.Raised)(nil); ; {
		var page []*command.Raised
		err := r.s.State.View(func(v *state.View) (err error) {
			page, err = v.AllRaised(r.caller.Tenant, after, onePage)
			return err
		})
		if err != nil || len(page) == 0 {
			return err
		}
		after = page[len(page)-1]
		for _, h := range page {
			if h.List != r.list.Name {
				continue
			}
			if e := find(entries, h.Entry); e != nil && string(e.Sum[:]) == string(h.Sum) {
				continue
			}
			e := act.Event(r.caller, audit.ScreeningRepeat, "session", h.Session)
			e.Reason, e.Facts = "withdrawn", map[string]string{"list": h.List, "entry": h.Entry}
			r.note.Withdrawn, r.events = append(r.note.Withdrawn, &command.Raised{Session: h.Session, Entry: h.Entry}), append(r.events, e)
			if r.withdrawn++; len(r.note.Withdrawn) == oneEntry {
				if err := r.tell(ctx); err != nil {
					return err
				}
			}
		}
	}
}

func (r *repetition) finish(ctx context.Context) error {
	e := act.Event(r.caller, audit.ScreeningRepeat, "list", r.list.Name)
	e.Facts = map[string]string{"version": r.list.Repeat.Version, "compared": strconv.FormatUint(r.compared+r.note.Compared, 10),
		"hits": strconv.Itoa(r.raised), "withdrawn": strconv.Itoa(r.withdrawn)}
	r.note.Finished, r.events = true, append(r.events, e)
	return r.tell(ctx)
}

func raisedOf(h *Hit) (*command.Raised, error) {
	sum, err := h.sum()
	return &command.Raised{List: h.List, Entry: h.Entry, Sum: sum}, err
}

func raisedPlace(h *command.Raised) keys.Place {
	return keys.Place{Table: "raised", Field: h.List + " " + h.Entry, Row: h.Session, Version: 1}
}

// Since adds the hits that were found after a session was decided to those that were known
// then; r may be nil.
func (s *Service) Since(tenant, session string, u *keys.Subject, r *Result) (*Result, error) {
	var later []*command.Raised
	if err := s.State.View(func(v *state.View) (err error) { later, err = v.Raised(tenant, session); return err }); err != nil {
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
		r = r.With(h)
	}
	return r, nil
}
