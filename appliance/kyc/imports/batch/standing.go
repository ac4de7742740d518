package batch

import (
	"context"
	"slices"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/person"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/kyc/screening/match"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// unreadable is the note of a customer whose stored data cannot be read, and who therefore is not clear.
const unreadable = "what is on file about this customer cannot be read"

// openIdentities sets what a row is screened as: its own data, and what earlier files said about the customer.
func (in *intake) openIdentities(c *Row) error {
	if c.record != nil {
		u, err := in.tenant.Subject(c.subject.Id, c.subject.Key)
		if err != nil {
			return err
		}
		c.kept, err = screening.OpenIdentities(u, c.record.Id, c.sealed)
		if c.damaged = err != nil; !c.damaged {
			c.renamed = areUnrelated(c.Names, c.kept[0].Names)
		}
	}
	own := rowQueries(c.Customer)
	c.setQueries(own)
	c.first = own[0]
	if len(c.kept) == 0 {
		return nil
	}
	if !in.mayReplace(c) {
		c.first = records.FirstRow(c.kept)
	}
	if slices.Equal(own[0].Names, c.kept[0].Names) && slices.Equal(own[0].Births, c.kept[0].Births) {
		return nil
	}

	var err error
	c.keepsIdentity, err = in.isOtherPerson(c, own[0])
	if records.IsUnreadable(err) {
		c.damaged = true
		return nil
	}
	return err
}

// mayReplace reports whether a row takes the place of the earlier ones, whatever they said. So two people correct a wrong row.
func (in *intake) mayReplace(c *Row) bool {
	return in.isVouched && c.record.MonitoringEndedNs != 0 && !state.HasImportedFace(c.record)
}

// isOtherPerson reports whether a row would change the customer's record more than the one person who sends a file may.
func (in *intake) isOtherPerson(c *Row, own match.Query) (bool, error) {
	record, err := in.s.store.Person(in.caller.Tenant, c.subject.Id)
	if err != nil {
		return false, err
	}

	if in.mayReplace(c) {
		record = record.Without(c.record.Id)
	}
	p := &person.Proposal{Entry: person.Entry{FromFile: true}, Claims: [][]person.Identity{measurement.IdentitiesOf(own)}}
	return person.Compare(record, p).Approvers() > person.OnePerson, nil
}

// stored returns the identities that a row leaves on file. The first one names the customer, and the one with which the files began
// is marked.
func (c *Row) stored() (all []match.Query) {
	if c.keepsIdentity {
		all = append(all, c.kept[0])
	}
	all = addQueries(addQueries(all, c.queries...), c.first)
	for i := range all {
		all[i].IsFirst = sameQuery(all[i], c.first)
	}
	return all
}

// findStanding sets the alerts that stand against a customer on file, whatever name the row has: true matches
// that were not accepted, and the alerts of open cases. It also compares the name with the verified ones.
func (in *intake) findStanding(ctx context.Context, c *Row) error {
	if c.subject == nil {
		return nil
	}
	matches, err := in.s.screening.AddTrueMatches(ctx, in.caller.Tenant, c.subject.Id, &screening.Result{Missing: c.result.Missing})
	if err != nil {
		return err
	}
	if err := in.s.screening.ApplyJudgements(in.caller.Tenant, c.subject.Id, matches); err != nil {
		return err
	}
	c.standing = matches.OpenAlerts()
	known, err := in.s.standing.Of(in.caller.Tenant, c.subject.Id)
	if err != nil {
		return err
	}
	var verified []string
	c.hasFinding = known.MinRisk != ruleset.LowRisk
	for _, s := range slices.Backward(known.Sessions) {
		names, err := in.inspectSession(ctx, c, s)
		if isTransient(ctx, err) {
			return err
		}
		c.damaged, verified = c.damaged || err != nil, append(verified, names...)
	}
	c.unlikeVerified = areUnrelated(c.Names, verified)
	return nil
}

// inspectSession adds the alerts of an open session to a row. It returns the names in an open or approved verification.
func (in *intake) inspectSession(ctx context.Context, c *Row, s *command.Session) (verified []string, err error) {
	if s.State != state.Approved && s.State != state.InReview && !state.AwaitsRetake(s) {
		return nil, nil
	}
	u, err := in.s.store.SubjectKey(s.Tenant, s.Subject)
	if err != nil {
		return nil, err
	}
	if s.State != state.Approved {
		hits, err := in.s.store.Hits(ctx, in.s.screening, s, u)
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
	h, err := in.s.store.History(u, s.Tenant, s.Id)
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
func (c *Row) mergeStanding() {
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
