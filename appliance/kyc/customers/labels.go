package customers

import (
	"context"
	"maps"
	"strconv"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/records"
	"gatehouse/store/audit"
	"gatehouse/store/id"
	"gatehouse/store/state"
)

// Labels returns the names and references for one page of a list, by the given session or subject IDs. It records
// one access in the audit log before it returns, unless it returns nothing. list is a code that names the list
// there, such as "queue".
//
// Reviewers and compliance get all labels, operators those of tellerLabel, and other roles none. An erased person has
// none, nor has one whose data is damaged: one such row must not hide the list.
func (s *Service) Labels(ctx context.Context, c access.Caller, list string, ids ...string) (map[string]records.Label, error) {
	return s.labels(ctx, c, list, ids, false)
}

// RefreshLabels is Labels for a page that reloads itself. It records an access only if this node has not just
// shown all these labels to the caller.
func (s *Service) RefreshLabels(ctx context.Context, c access.Caller, list string, ids ...string) (map[string]records.Label, error) {
	return s.labels(ctx, c, list, ids, true)
}

func (s *Service) labels(ctx context.Context, c access.Caller, list string, ids []string, refresh bool) (map[string]records.Label, error) {
	var all map[string]records.Label
	var err error
	if maySeeNames(c) {
		all, err = s.readLabels(c.Tenant, ids)
	} else if c.HasRole(access.Operator) {
		all, err = collectLabels(ids, func(session string) (records.Label, error) { return s.tellerLabel(c, session) })
	}
	if err != nil || len(all) == 0 {
		return nil, err
	}
	if refresh && s.shown.hasAll(c, list, all, s.store.Now()) {
		return all, nil
	}
	if err := s.discloseLabels(ctx, c, list, all); err != nil {
		return nil, err
	}
	s.shown.add(c, list, all, s.store.Now())
	return all, nil
}

func maySeeNames(c access.Caller) bool {
	return c.HasRole(access.Reviewer) || c.HasRole(access.Compliance)
}

func (s *Service) readLabels(tenant string, ids []string) (map[string]records.Label, error) {
	return collectLabels(ids, func(object string) (records.Label, error) { return s.label(tenant, object) })
}

func collectLabels(ids []string, read func(string) (records.Label, error)) (map[string]records.Label, error) {
	all := map[string]records.Label{}
	for _, one := range ids {
		switch l, err := read(one); {
		case err == nil:
			all[one] = l
		case !records.IsUnreadable(err):
			return nil, err
		}
	}
	return all, nil
}

// discloseLabels records the access, and then removes the people who were erased meanwhile.
func (s *Service) discloseLabels(ctx context.Context, c access.Caller, list string, all map[string]records.Label) error {
	if err := s.auditLabels(ctx, c, list, len(all)); err != nil {
		return err
	}
	return s.store.State.View(func(v *state.View) error {
		maps.DeleteFunc(all, func(_ string, l records.Label) bool {
			row, err := v.Subject(c.Tenant, l.Subject)
			return err != nil || row.ErasedNs != 0
		})
		return nil
	})
}

func (s *Service) label(tenant, object string) (records.Label, error) {
	if id.Check(id.Subject, object) == nil {
		return s.store.Label(tenant, object, "")
	}
	row, err := s.store.Session(tenant, object)
	if err != nil {
		return records.Label{}, err
	}
	return s.store.Label(tenant, row.Subject, row.Id)
}

// tellerLabel returns the reference of a session within the caller's reach, and its current name if the caller
// has started the session. Any other name, such as that of a re-authentication, would tell whose a mistyped reference is.
func (s *Service) tellerLabel(c access.Caller, session string) (records.Label, error) {
	row, err := s.store.Session(c.Tenant, session)
	if err != nil {
		return records.Label{}, err
	}
	if !c.Reaches(row) || state.IsMonitoring(row) {
		return records.Label{}, proposal.Refusal(state.NoSession)
	}
	u, subject, err := s.store.Subject(c.Tenant, row.Subject)
	if err != nil {
		return records.Label{}, err
	}
	l := records.Label{Subject: row.Subject}
	if l.Reference, err = records.OpenReference(u, subject); err != nil || !state.NeedsDocument(row.Kind) || row.CreatedBy != c.Client {
		return l, err
	}
	h, err := s.store.History(u, c.Tenant, row.Id)
	if err != nil {
		return records.Label{}, err
	}
	l.Name = h.Current().Name
	return l, nil
}

// auditLabels records that a list showed names.
func (s *Service) auditLabels(ctx context.Context, c access.Caller, list string, shown int) error {
	e := proposal.Event(c, audit.AccessNames, "tenant", c.Tenant)
	e.Facts = map[string]string{"list": list, "shown": strconv.Itoa(shown)}
	return s.store.Record(ctx, c, e)
}
