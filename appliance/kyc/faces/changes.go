package faces

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/models/packs"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// Changes lists the customers whose approved verifications show different people.
type Changes struct {
	All         []Change // the least similar first
	Threshold   float64
	Compared    int // customers with several approved verifications
	NotCompared int // those of them of whom fewer than two faces are kept
}

// Change is the least similar pair of consecutive approvals of one customer.
type Change struct {
	Subject        string
	Earlier, Later string // sessions
	At             time.Time
	Similarity     float64
	Reviewed       bool // a person has approved the later session
}

// subjectBatch is the number of subjects read per view. An open view blocks writes to the state.
const subjectBatch = 512

// FindChanges compares each approved face of every customer with the one before it. It changes nothing, and records the
// access before it returns. Its time grows with the number of customers.
func (s *Service) FindChanges(ctx context.Context, c access.Caller) (*Changes, error) {
	if err := s.store.Cluster.Read(ctx); err != nil {
		return nil, err
	}
	set, err := s.models.Current()
	if err != nil {
		return nil, err
	}
	found := &Changes{Threshold: set.Active.Calibration().Match.Match}
	for after, more := "", c.Test == ""; more; { // the faces of a test tenant are invented anew for each session
		var returning []string
		if err := s.store.State.View(func(v *state.View) error {
			rows, err := v.Subjects(c.Tenant, after, subjectBatch)
			for _, u := range rows {
				if after = u.Id; u.Person == "" && u.ErasedNs == 0 && len(v.SubjectSessionIDs(c.Tenant, u.Id, 2))+len(v.LinkedSubjects(c.Tenant, u.Id)) > 1 {
					returning = append(returning, u.Id)
				}
			}
			more = len(rows) == subjectBatch
			return cmp.Or(err, ctx.Err())
		}); err != nil {
			return nil, err
		}
		for _, subject := range returning {
			if err := s.addChange(ctx, found, set.Active, c.Tenant, subject); err != nil {
				return nil, err
			}
		}
	}
	slices.SortStableFunc(found.All, func(a, b Change) int { return cmp.Compare(a.Similarity, b.Similarity) })
	e := proposal.Event(c, audit.AccessReport, "report", "face_changes")
	e.Facts = map[string]string{"compared": strconv.Itoa(found.Compared), "found": strconv.Itoa(len(found.All))}
	return found, s.store.Record(ctx, c, e)
}

func (s *Service) addChange(ctx context.Context, to *Changes, by *packs.Pack, tenant, subject string) error {
	rows, err := identitySessions(s.store, tenant, subject, func(_ *state.View, row *command.Session) (bool, error) { return !isNotApproved(row), nil })
	if err != nil || len(rows) < 2 {
		return err
	}
	to.Compared++
	var worst *Change
	var later *command.Session
	var laterFace *OnFile
	for _, row := range rows {
		f, err := Load(ctx, s.store, row, by)
		if err != nil {
			return err
		}
		if f == nil {
			continue
		}
		defer clear(f.Vector)
		if later != nil {
			c, err := by.Faces.Compare(f.Template, laterFace.Template)
			if err != nil {
				return err
			}
			if worst == nil || c.Similarity < worst.Similarity {
				worst = &Change{Subject: subject, Earlier: row.Id, Later: later.Id, At: time.Unix(0, later.FinishedNs).UTC(), Similarity: c.Similarity}
			}
		}
		later, laterFace = row, f
	}
	switch {
	case worst == nil:
		to.NotCompared++
	case worst.Similarity < to.Threshold:
		err = s.store.State.View(func(v *state.View) error {
			c, err := v.Case(tenant, worst.Later)
			worst.Reviewed = len(state.Votes(c)) > 0
			return ignoreGone(err)
		})
		to.All = append(to.All, *worst)
	}
	return err
}
