package screening

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"

	"google.golang.org/protobuf/proto"
)

// ErrUndoProposed is the cause of the problem that Undo returns after it recorded a proposal.
var ErrUndoProposed = errors.New("the undo waits for a second person")

// loadedVersion is a list version with its entries.
type loadedVersion struct {
	version *command.ListVersion
	entries []list.Entry  // sorted by id
	reading *list.Reading // nil unless it is a bank's own list
}

func (v *loadedVersion) allEntries() []list.Entry {
	if v == nil {
		return nil
	}
	return v.entries
}

// activeVersion returns a list's active version, or nil.
func (s *Service) activeVersion(ctx context.Context, tenant, name string) (*loadedVersion, error) {
	l, err := state.Read(s.State, func(v *state.View) (*command.List, error) { return v.List(tenant, name) })
	if errors.Is(err, state.ErrNotFound) || err == nil && l.Active == nil {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return s.openVersion(ctx, tenant, l.Active)
}

// openVersion returns a version's entries.
func (s *Service) openVersion(ctx context.Context, tenant string, v *command.ListVersion) (*loadedVersion, error) {
	read, err := s.cache.version(ctx, tenant, v)
	if err != nil {
		return nil, err
	}
	return &loadedVersion{version: v, entries: read.Entries, reading: read.Reading}, nil
}

// activeLists returns the lists that a tenant screens against.
func (s *Service) activeLists(tenant string) ([]*command.List, error) {
	all, err := s.loadLists(tenant)
	return slices.DeleteFunc(all, func(l *command.List) bool { return !state.ListApplies(l) }), err
}

func sortEntries(entries []list.Entry) {
	slices.SortFunc(entries, func(a, b list.Entry) int { return cmp.Compare(a.ID, b.ID) })
}

// Change is the change of one entry. Before is nil if it was added, and After if it was removed.
type Change struct{ Before, After *list.Entry }

// What returns the kind of change and the entry.
func (c Change) What() (string, *list.Entry) {
	switch {
	case c.Before == nil:
		return "added", c.After
	case c.After == nil:
		return "removed", c.Before
	}
	return "changed", c.After
}

// Detail describes the values that were added to and removed from a changed entry.
func (c Change) Detail() string {
	if c.Before == nil || c.After == nil {
		return ""
	}
	before, after := entryValues(c.Before), entryValues(c.After)
	var parts []string
	for _, side := range []struct {
		name     string
		all, but []string
	}{{"new", after, before}, {"gone", before, after}} {
		rest := slices.DeleteFunc(slices.Clone(side.all), func(s string) bool { return slices.Contains(side.but, s) })
		if len(rest) > 0 {
			parts = append(parts, side.name+": "+strings.Join(rest, "; "))
		}
	}
	return clip(strings.Join(parts, " – "), maxDetail)
}

// maxDetail limits a change's description to a line or two, in characters.
const maxDetail = 300

// entryValues returns each value of an entry as a separate string.
func entryValues(e *list.Entry) []string {
	all := slices.Concat(e.Nationalities, e.Programs)
	for _, n := range e.Names {
		all = append(all, n.Text)
	}
	for _, b := range e.Births {
		all = append(all, "born "+b.String())
	}
	for _, d := range e.Documents {
		all = append(all, d.String())
	}
	if !e.Own { // an own list's programs name it
		all = append(all, "category "+string(CategoryOf(e)))
	}
	if e.Terms != nil {
		all = slices.Concat(all, e.Terms.Offices, e.Terms.Sanctions)
	}
	if e.Until != "" {
		all = append(all, "valid until "+e.Until)
	}
	if e.Remarks != "" {
		all = append(all, e.Remarks)
	}
	return all
}

// clip truncates a text for display.
func clip(s string, most int) string {
	if r := []rune(s); len(r) > most {
		return string(r[:most]) + "…"
	}
	return s
}

// diff yields the changes between two versions. Both must be sorted by ID.
func diff(before, after []list.Entry) iter.Seq[Change] {
	return func(yield func(Change) bool) {
		for len(before) > 0 || len(after) > 0 {
			var c Change
			switch {
			case len(after) == 0 || len(before) > 0 && before[0].ID < after[0].ID:
				c.Before, before = &before[0], before[1:]
			case len(before) == 0 || after[0].ID < before[0].ID:
				c.After, after = &after[0], after[1:]
			default:
				c.Before, c.After, before, after = &before[0], &after[0], before[1:], after[1:]
				if c.Before.Sum == c.After.Sum && c.Before.Terms.Equal(c.After.Terms) {
					continue
				}
			}
			if !yield(c) {
				return
			}
		}
	}
}

// Changes returns up to limit changes that the pending version would make and, for a bank's own list, how its
// file was understood.
func (s *Service) Changes(ctx context.Context, c access.Caller, name string, limit int) (all []Change, r *list.Reading, err error) {
	l, err := s.List(ctx, c, name)
	if err != nil || l.Waiting == nil {
		return nil, nil, err
	}
	before, err := s.activeVersion(ctx, c.Tenant, name)
	if err != nil {
		return nil, nil, err
	}
	after, err := s.openVersion(ctx, c.Tenant, l.Waiting)
	if err != nil {
		return nil, nil, err
	}
	for change := range diff(before.allEntries(), after.entries) {
		if len(all) == limit {
			break
		}
		all = append(all, change)
	}
	return all, after.reading, nil
}

// UnreadDates returns the file, line and text of the first dates of birth that the pending version leaves out.
func (s *Service) UnreadDates(ctx context.Context, l *command.List) ([]string, error) {
	if l.Waiting.GetUnread() == 0 {
		return nil, nil
	}
	read, err := s.cache.version(ctx, l.Tenant, l.Waiting)
	if err != nil {
		return nil, err
	}
	return read.UnreadAt, nil
}

// Entry returns an entry of the active version by its publisher's ID.
func (s *Service) Entry(ctx context.Context, c access.Caller, name, entry string) (*list.Entry, error) {
	if err := s.Cluster.Read(ctx); err != nil {
		return nil, err
	}
	v, err := s.activeVersion(ctx, c.Tenant, name)
	if err != nil {
		return nil, err
	}
	if e := findEntry(v.allEntries(), entry); e != nil {
		return e, nil
	}
	return nil, problem.New(problem.NotFound, "the active version of the list has no such entry")
}

// Activate activates a pending version.
func (s *Service) Activate(ctx context.Context, c access.Caller, name, version string, idem *proposal.Idempotency) (*command.List, error) {
	l, err := s.List(ctx, c, name)
	if err != nil {
		return nil, err
	}
	p := &command.ActivateList{List: name, Version: version}
	after, err := s.proposeChange(ctx, c, name, s.changeEvent(ctx, c, audit.ListActivate, l, version), command.Type_ACTIVATE_LIST, p, idem, WhyFourEyes(l))

	var refused *problem.Problem
	if errors.As(err, &refused) && errors.Is(refused.Cause, proposal.RefusalError{Refusal: state.SecondPerson}) {
		awaiting := problem.Awaiting(state.ListVersionProposalID(l))
		refused.Proposal = awaiting.Proposal
		refused.Next = awaiting.Next
	}
	return after, err
}

// Discard deletes a pending version, and returns the list without it.
func (s *Service) Discard(ctx context.Context, c access.Caller, name, version string, idem *proposal.Idempotency) (*command.List, error) {
	again, err := proposal.LookupReplay(s.State, c.Client, idem)
	if err == nil && again == nil {
		_, err = s.List(ctx, c, name) // the log must not get an unchecked name
	}
	if err != nil {
		return nil, err
	}

	e := proposal.Event(c, audit.ListReject, "list", name)
	a, err := s.Propose(ctx, c, command.Type_DISCARD_LIST, &command.ActivateList{List: name, Version: version}, idem, e)
	if err != nil {
		return nil, err
	}
	if a.Id == name { // the list has gone too
		return &command.List{Tenant: c.Tenant, Name: name}, nil
	}
	return s.loadList(c.Tenant, name)
}

// Undo reactivates the version before the active one. If that needs four eyes, the first request
// records a proposal and returns the problem SecondPerson.
func (s *Service) Undo(ctx context.Context, c access.Caller, name, version string, idem *proposal.Idempotency) (*command.List, error) {
	l, err := s.List(ctx, c, name)
	if err != nil {
		return nil, err
	}
	p := &command.UndoList{List: name, Version: version, Before: l.Before.GetId()}
	if l.Active.GetId() == version && l.Active != nil && l.Before != nil {
		// A damaged version is a reason to undo, so it must not prevent the undo. If the loss is unknown, the
		// state requires four-eyes approval.
		if p.Loss, err = s.undoLoss(ctx, l); err != nil {
			s.Log.Warn("cannot compare the versions of a list for an undo", "list", name, "error", err)
		}
	}
	e := s.changeEvent(ctx, c, audit.ListRollback, l, version)
	return s.proposeChange(ctx, c, name, e, command.Type_UNDO_LIST, p, idem, whyUndoNeedsFourEyes(l, p.Loss))
}

// Remove removes a list that has no active version, and returns it. It first withdraws the list's remaining hits.
func (s *Service) Remove(ctx context.Context, c access.Caller, name string) (*command.List, error) {
	l, err := s.List(ctx, c, name)
	if err != nil {
		return nil, err
	}
	if l.Active == nil && len(state.PendingRuns(l)) > 0 { // nothing could withdraw its hits afterwards
		if err := s.Walks.Do(ctx, s.rescreeningJob(l, l.Repeat)); err != nil {
			return nil, err
		}
	}
	_, err = s.Propose(ctx, c, command.Type_REMOVE_LIST, &command.RemoveList{List: name}, nil, proposal.Event(c, audit.ListReject, "list", name))
	return l, err
}

// proposeChange changes the active version. cause is shown if that needs four eyes.
func (s *Service) proposeChange(ctx context.Context, c access.Caller, name string, e *command.Event, t command.Type,
	p proto.Message, idem *proposal.Idempotency, cause string) (*command.List, error) {
	a, err := s.Propose(ctx, c, t, p, idem, e)
	if err != nil {
		return nil, withFourEyesCause(err, cause)
	}
	l, err := s.loadList(c.Tenant, name)
	if err != nil || a.Id != state.UndoProposed {
		return l, err
	}

	awaiting := problem.Awaiting(state.ListUndoProposalID(l))
	refused := problem.New(problem.SecondPerson, "the undo is recorded as the proposal %s and needs four eyes: %s", awaiting.Proposal, cause)
	refused.Proposal = awaiting.Proposal
	return nil, refused.WithAdvice(awaiting.Next).WithCause(ErrUndoProposed)
}

// UndoTTL returns how long a proposed undo waits for the second person, which depends on the active version.
func (s *Service) UndoTTL() (time.Duration, error) {
	return state.Read(s.State, func(v *state.View) (time.Duration, error) { return v.ProposalTTL(state.ProposedListUndo), nil })
}
