package batch

import (
	"context"
	"slices"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/person"
	"gatehouse/appliance/kyc/policy/ruleset"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/appliance/kyc/screening/match"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// unreadable is the note of a customer whose stored data cannot be read, and who therefore is not clear.
const unreadable = "what is on file about this customer cannot be read"

// openIdentities sets what a row is screened as: its own data, and what earlier files said about the customer.
func (r *Run) openIdentities(c *row) error {
	c.kept, c.damaged = nil, false
	if c.record != nil {
		u, err := r.tenant.Subject(c.subject.Id, c.subject.Key)
		if err != nil {
			return err
		}
		c.kept, err = screening.OpenIdentities(u, c.record.Id, c.sealed)
		if c.damaged = err != nil; !c.damaged {
			c.renamed = areUnrelated(c.Names, c.kept[0].Names)
		}
	}
	own := rowQueries(c.Customer)
	c.queries, c.lostName = keepEarlier(own, c.kept)
	c.ownQueries = len(own)
	if len(c.kept) == 0 || c.record.MonitoringEndedNs != 0 && !state.HasImportedFace(c.record) || !isOtherPerson(own[0], c.kept) {
		return nil
	}
	return r.s.store.State.View(func(v *state.View) error {
		c.keepsIdentity = v.SupportsFindings()
		return nil
	})
}

// isOtherPerson reports whether a row would replace a person's whole identity, which takes two people. A company may be renamed.
// A change is also compared with the earlier rows, which have a date of birth, so that two changes do not add up to another person.
func isOtherPerson(row match.Query, kept []match.Query) bool {
	differ := func(q match.Query) person.Difference {
		return person.Differ(measurement.IdentitiesOf(row), measurement.IdentitiesOf(q))
	}
	if kept[0].Kind == list.Organisation || slices.Equal(row.Names, kept[0].Names) && slices.Equal(row.Births, kept[0].Births) {
		return false
	}
	return differ(kept[0]) == person.OtherIdentity ||
		slices.ContainsFunc(kept, func(q match.Query) bool { return len(q.Births) > 0 && differ(q) == person.OtherIdentity })
}

// stored returns the identities that a row leaves on file. The first one names the customer.
func (c *row) stored() []match.Query {
	if c.keepsIdentity {
		return addQueries([]match.Query{c.kept[0]}, c.queries...)
	}
	return c.queries
}

// findStanding sets the alerts that stand against a customer on file, whatever name the row has: true matches
// that were not accepted, and the alerts of open cases. It also compares the name with the verified ones.
func (r *Run) findStanding(ctx context.Context, c *row) error {
	if c.subject == nil {
		return nil
	}
	matches, err := r.s.screening.AddTrueMatches(ctx, r.caller.Tenant, c.subject.Id, &screening.Result{Missing: c.result.Missing})
	if err != nil {
		return err
	}
	if err := r.s.screening.ApplyJudgements(r.caller.Tenant, c.subject.Id, matches); err != nil {
		return err
	}
	c.standing = matches.OpenAlerts()
	known, err := r.s.standing.Of(r.caller.Tenant, c.subject.Id)
	if err != nil {
		return err
	}
	var verified []string
	c.hasFinding = known.MinRisk != ruleset.LowRisk
	for _, s := range slices.Backward(known.Sessions) {
		names, err := r.inspectSession(ctx, c, s)
		if isTransient(ctx, err) {
			return err
		}
		c.damaged, verified = c.damaged || err != nil, append(verified, names...)
	}
	c.unlikeVerified = areUnrelated(c.Names, verified)
	return nil
}

// inspectSession adds the alerts of an open session to a row. It returns the names in an open or approved verification.
func (r *Run) inspectSession(ctx context.Context, c *row, s *command.Session) (verified []string, err error) {
	if s.State != state.Approved && s.State != state.InReview && !state.AwaitsRetake(s) {
		return nil, nil
	}
	u, err := r.s.store.SubjectKey(s.Tenant, s.Subject)
	if err != nil {
		return nil, err
	}
	if s.State != state.Approved {
		hits, err := r.s.store.Hits(ctx, r.s.screening, s, u)
		if err != nil {
			return nil, err
		}
		if hits != nil && hits.Alerts() > 0 {
			c.standing, c.openIn = append(c.standing, hits.OpenAlerts()...), s.Id
		}
	}
	if !state.VerifiesPerson(s) {
		return nil, nil
	}
	h, err := r.s.store.History(u, s.Tenant, s.Id)
	if err != nil {
		return nil, err
	}
	for _, q := range h.Queries {
		verified = append(verified, q.Names...)
	}
	return verified, nil
}

// mergeStanding adds to a row's result what is on file. It follows enrolment, because those alerts have their
// cases already.
func (c *row) mergeStanding() {
	found := c.result.Alerts()
	c.result.MergeEarlier(c.standing...)
	if c.result.Alerts() == 0 { // a false positive on the entry as it is now must not hide them
		c.result.Hits = append(c.result.Hits, c.standing...)
	}
	c.onlyOnFile = c.result.Alerts() - found
	if c.damaged && c.result.Missing == "" {
		c.result.Missing = unreadable
	}
}
