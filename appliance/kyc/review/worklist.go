package review

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/state/tally"
)

// scanBatch is how many rows a scan decodes at a time.
const scanBatch = 500

// View is a part of the cases that reviewers often want to see.
type View string

// The views. A case can be in several.
const (
	AllOpen    View = ""
	Mine       View = "mine" // claimed by the caller, or assigned to them
	Unassigned View = "unassigned"
	Overdue    View = "overdue"
	SecondVote View = "second"  // waits for a second person
	Waiting    View = "waiting" // for a picture, and so in no other view
	Decided    View = "decided" // the latest state.MaxDecided, which are in no other view
)

// Orders of a worklist other than by urgency.
const (
	ByDeadline = "deadline"
	ByAge      = "oldest"
)

// Filter selects and orders cases. An empty field selects all.
type Filter struct {
	View          View
	Queue         string
	Reason        string // as ShortReason returns it
	Owner         string
	Branch        string
	Priority      int
	Order         string
	Offset, Limit int
	// Search returns the wanted ones among the cases' sessions, which it gets by their subjects.
	Search func(among map[string][]string) ([]string, error)
}

// Worklist is a page of the cases that match a Filter.
type Worklist struct {
	Cases   []*Case
	Offset  int // of the first case; less than asked for if the list has shrunk
	Matches int
	// Counts has the open cases in the caller's queues, whatever the filter.
	Counts map[View]int
	// These are the values by which the cases can be filtered.
	Reasons, Owners, Branches []string

	trimmed int // matches that come after the page, and were dropped during the scan
}

// Owner returns who has decided the case, has claimed it, or else to whom it is assigned, or "".
func (c *Case) Owner() string {
	return cmp.Or(c.DecidingVote().GetBy().GetId(), c.Holder.GetId(), c.Assignee)
}

// DecidingVote returns the last vote of a decided case, or nil.
func (c *Case) DecidingVote() *command.Step {
	if votes := state.Votes(c.Case); c.State == state.CaseDecided && len(votes) > 0 {
		return votes[len(votes)-1]
	}
	return nil
}

// branchOf returns the branch of a session. Those of earlier releases have none.
func branchOf(row *command.Session) string { return cmp.Or(row.Branch, tally.BranchNone) }

// AwaitsSecond reports whether one of two people has voted on an open case.
func (c *Case) AwaitsSecond() bool {
	return c.State == state.CaseOpen && (c.Voted || c.Accepting() != nil)
}

// Worklist filters, counts and sorts the cases in the caller's queues. Unlike Queue, it reads all open ones.
func (s *Service) Worklist(ctx context.Context, c access.Caller, f Filter) (*Worklist, error) {
	queues, err := allowedQueues(c, "")
	if err != nil {
		return nil, err
	}
	if _, err := allowedQueues(c, f.Queue); err != nil {
		return nil, err
	}
	if !slices.Contains([]View{AllOpen, Mine, Unassigned, Overdue, SecondVote, Waiting, Decided}, f.View) ||
		!slices.Contains([]string{"", ByDeadline, ByAge}, f.Order) {
		return nil, problem.New(problem.BadValue, "there is no such view or order of the queue").WithAdvice("open the queue from the menu")
	}
	if err := s.store.Cluster.Read(ctx); err != nil {
		return nil, err
	}
	w := &Worklist{Counts: map[View]int{}}
	for _, queue := range queues {
		if err := s.addOpen(ctx, w, c, queue, &f); err != nil {
			return nil, err
		}
	}
	err = s.store.State.View(func(v *state.View) error {
		w.Branches = v.CountedBranches(c.Tenant)
		if err := w.addWaiting(v, c, queues, &f); err != nil {
			return err
		}
		if f.View == Decided {
			if err := w.addDecided(v, c, queues, &f); err != nil {
				return err
			}
		}
		return w.keepBranch(v, f.Branch, 0)
	})
	if err == nil && f.Search != nil {
		err = w.keepFound(f.Search)
	}
	if err != nil {
		return nil, err
	}
	slices.Sort(w.Reasons)
	if f.View != Decided {
		slices.SortFunc(w.Cases, f.compare)
	}
	w.Matches = len(w.Cases) + w.trimmed
	w.Offset = max(0, min(f.Offset, (w.Matches-1)/f.Limit*f.Limit))
	w.Cases = w.Cases[w.Offset:min(len(w.Cases), w.Offset+f.Limit)]
	return w, s.annotate(w.Cases...)
}

// addOpen adds the open cases of a queue to w. Each batch has a view of its own, because a view makes all other reads
// and writes of the node wait. A case that moves between two batches may therefore be missed or counted twice, until
// the page is next loaded.
func (s *Service) addOpen(ctx context.Context, w *Worklist, c access.Caller, queue string, f *Filter) error {
	for after, more := "", true; more; {
		err := s.store.State.View(func(v *state.View) error {
			rows, err := v.Cases(c.Tenant, queue, after, scanBatch)
			if more = len(rows) == scanBatch; more {
				after = state.CasePosition(rows[scanBatch-1])
			}
			now, first := s.now(v), len(w.Cases)
			for _, row := range rows {
				row.Late = row.Late || row.DueNs <= now // the state marks it with the next tick
				row.Assignee = v.Assignee(row)
				w.add(redact(row, now), c.Client, f)
			}
			return cmp.Or(err, w.keepBranch(v, f.Branch, first))
		})
		if err = cmp.Or(err, ctx.Err()); err != nil {
			return err
		}
		w.trim(f)
	}
	return nil
}

// add counts an open case, and keeps it if it matches f.
func (w *Worklist) add(c *Case, caller string, f *Filter) {
	inView := false
	count := func(view View, has bool) {
		if has {
			w.Counts[view]++
			inView = inView || view == f.View
		}
	}
	owner := c.Owner()
	count(AllOpen, true)
	count(Mine, owner == caller || c.Assignee == caller)
	count(Unassigned, owner == "")
	count(Overdue, c.Late)
	count(SecondVote, c.AwaitsSecond())
	if f.View != Decided {
		w.offer(c, inView, f)
	}
}

// trim drops the cases that come after the requested page, so that a long queue is never in memory as a whole.
// It waits until that halves the list, which keeps the sorting cheap for a late page too. A search runs after
// the scan, and needs all cases.
func (w *Worklist) trim(f *Filter) {
	offset := max(0, f.Offset)
	if f.Search != nil || len(w.Cases)/2-f.Limit < offset {
		return
	}
	slices.SortFunc(w.Cases, f.compare)
	w.trimmed += len(w.Cases) - offset - f.Limit
	w.Cases = slices.Delete(w.Cases, offset+f.Limit, len(w.Cases))
}

// addWaiting counts the cases of the queues that wait for a picture, and keeps those that match f.
func (w *Worklist) addWaiting(v *state.View, c access.Caller, queues []string, f *Filter) error {
	for _, queue := range queues {
		rows, err := v.WaitingCases(c.Tenant, queue, "")
		if err != nil {
			return err
		}

		w.Counts[Waiting] += len(rows)
		if f.View != Waiting {
			continue
		}
		for _, row := range rows {
			w.offer(redact(row, v.Time()), true, f)
		}
	}
	return nil
}

// addDecided keeps the latest decided cases of the queues that match f, the latest first.
func (w *Worklist) addDecided(v *state.View, c access.Caller, queues []string, f *Filter) error {
	rows, err := v.DecidedCases(c.Tenant)
	for _, row := range rows {
		if slices.Contains(queues, row.Desk) {
			w.offer(redact(row, v.Time()), true, f)
		}
	}
	return err
}

// keepBranch drops the cases of other branches from w.Cases[first:], unless branch is "".
func (w *Worklist) keepBranch(v *state.View, branch string, first int) (err error) {
	if branch == "" {
		return nil
	}
	kept := slices.DeleteFunc(w.Cases[first:], func(c *Case) bool {
		row, unread := v.Session(c.Tenant, c.Session)
		err = cmp.Or(err, unread)
		return unread != nil || branchOf(row) != branch
	})
	w.Cases = w.Cases[:first+len(kept)]
	return err
}

// keepFound drops the cases of the customers whom search does not find.
func (w *Worklist) keepFound(search func(map[string][]string) ([]string, error)) error {
	among := map[string][]string{}
	for _, c := range w.Cases {
		among[c.Subject] = append(among[c.Subject], c.Session)
	}
	found, err := search(among)
	slices.Sort(found)
	w.Cases = slices.DeleteFunc(w.Cases, func(c *Case) bool {
		_, is := slices.BinarySearch(found, c.Session)
		return !is
	})
	return err
}

// offer adds a case's values to those of the filters, and keeps the case if it is in the view and matches f.
func (w *Worklist) offer(c *Case, inView bool, f *Filter) {
	owner, reasons := c.Owner(), ShortReasons(c.Reasons)
	for _, r := range reasons {
		if !slices.Contains(w.Reasons, r) {
			w.Reasons = append(w.Reasons, r)
		}
	}
	if owner != "" && !slices.Contains(w.Owners, owner) {
		w.Owners = append(w.Owners, owner)
	}
	if inView && (f.Queue == "" || f.Queue == c.Desk) && (f.Reason == "" || slices.Contains(reasons, f.Reason)) &&
		(f.Owner == "" || f.Owner == owner) && (f.Priority == 0 || f.Priority == int(c.Triage.GetPriority())) {
		w.Cases = append(w.Cases, c)
	}
}

func (f *Filter) compare(a, b *Case) int {
	first := cmp.Compare(a.Triage.GetPriority(), b.Triage.GetPriority())
	switch f.Order {
	case ByDeadline:
		first = 0
	case ByAge:
		first = cmp.Compare(a.OpenedNs, b.OpenedNs)
	}
	return cmp.Or(first, cmp.Compare(a.DueNs, b.DueNs), strings.Compare(a.Session, b.Session))
}
