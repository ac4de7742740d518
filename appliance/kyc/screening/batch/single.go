package batch

import (
	"context"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/appliance/kyc/screening/match"
	"gatehouse/store/command"
	"gatehouse/store/keys"
)

// Single is one row, for a caller that commits its enrolment together with more.
type Single struct {
	run  *Run
	page [1]row
}

// Find looks up the customer in a row of an import. isVouched means that two people have approved that import.
func (s *Service) Find(c access.Caller, customer *list.Customer, isVouched bool) (_ *Single, err error) {
	one := &Single{run: &Run{s: s, caller: c, options: Options{Monitor: true}, isVouched: isVouched}, page: [1]row{{Customer: customer}}}
	if one.run.tenant, err = s.store.TenantKey(c.Tenant); err != nil {
		return nil, err
	}
	if err := one.run.lookUp(one.page[:]); err != nil {
		return nil, err
	}
	return one, one.run.openIdentities(&one.page[0])
}

// Subject returns the customer's subject, or "" until Enrol has made one.
func (o *Single) Subject() string { return o.page[0].subject.GetId() }

// Record returns the monitoring record as it was found, or nil. A new one has only its id.
func (o *Single) Record() *command.Session { return o.page[0].record }

// Index returns the blind index of the customer's reference.
func (o *Single) Index() []byte { return o.page[0].index }

// Query returns the row's own identity.
func (o *Single) Query() match.Query { return o.page[0].queries[0] }

// IsOtherPerson reports whether the monitoring record has a wholly different identity, which a file cannot replace.
func (o *Single) IsOtherPerson() bool { return o.page[0].keepsIdentity }

// AlsoScreen adds the identity on the row's scanned document. Call it before Screen.
func (o *Single) AlsoScreen(q match.Query) { o.page[0].scanned = append(o.page[0].scanned, q) }

// Screen compares the customer with the lists.
func (o *Single) Screen(ctx context.Context) error { return o.run.screen(ctx, &o.page[0]) }

// Enrol returns the command that puts a screened customer under monitoring, their key, and the events of their alerts, which leave
// room for spare others. It names the lists in first. Alerts that fit into no single command are committed at once.
func (o *Single) Enrol(ctx context.Context, first *command.Event, spare int) (*command.MonitorCustomers, *keys.Subject, []*command.Event, error) {
	c := &o.page[0]
	e := &enrolment{Run: o.run, lists: c.result.Lists, screened: c.result.Versions(), spareEvents: spare}
	if err := e.addRow(ctx, c); err != nil {
		return nil, nil, nil, err
	}
	u, subject, err := e.openSubject(c)
	if err != nil {
		return nil, nil, nil, err
	}
	if len(e.customers) == 0 {
		e.customers = []*command.MonitoredCustomer{{Subject: subject, Session: c.record.Id, Identity: c.sealed}}
	}
	first.Models = []string{"matcher@" + match.Version}
	e.s.screening.IdentifyLists(first, e.lists)
	p, events, err := e.take()
	return p, u, events, err
}

// Outcome returns the columns result, note and case of a screened row. Call it once, after any enrolment.
func (o *Single) Outcome() (result, note, caseID string, err error) {
	c := &o.page[0]
	c.mergeStanding()
	err = o.run.findCases(o.page[:])
	return c.verdict(), c.note(), c.caseID, err
}
