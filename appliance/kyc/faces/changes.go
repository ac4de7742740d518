package faces

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/packs"
	"gatehouse/appliance/kyc/records"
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
	if c.Test == "" { // the faces of a test tenant are invented anew for each session
		each, err := records.ReportOnPeople(ctx, s.store, c.Tenant, "changed faces", func(u *command.Subject) ([]Changes, error) {
			if isReturning, err := s.isReturning(u); !isReturning {
				return nil, err
			}
			one := Changes{Threshold: found.Threshold}
			err := s.addChange(ctx, &one, set.Active, c.Tenant, u.Id)
			return []Changes{one}, err
		})
		if err != nil {
			return nil, err
		}
		for _, one := range each {
			found.All = append(found.All, one.All...)
			found.Compared += one.Compared
			found.NotCompared += one.NotCompared
		}
	}

	slices.SortStableFunc(found.All, func(a, b Change) int { return cmp.Compare(a.Similarity, b.Similarity) })
	e := proposal.Event(c, audit.AccessReport, "report", "face_changes")
	e.Facts = map[string]string{"compared": strconv.Itoa(found.Compared), "found": strconv.Itoa(len(found.All))}
	return found, s.store.Record(ctx, c, e)
}

// isReturning reports whether a person may have several sessions.
func (s *Service) isReturning(u *command.Subject) (bool, error) {
	return state.Read(s.store.State, func(v *state.View) (bool, error) {
		return len(v.SubjectSessionIDs(u.Tenant, u.Id, 2))+len(v.LinkedSubjects(u.Tenant, u.Id)) > 1, nil
	})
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
