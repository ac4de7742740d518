package batch

import (
	"context"
	"slices"

	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// maxPayload is how many bytes of customers, alerts and their events go into one command. The rest of
// command.MaxSize is for the envelope and the list versions.
const maxPayload = command.MaxSize * 7 / 8

// These say what enrolment did with a row.
const (
	started   = "started"
	updated   = "updated"
	unchanged = "unchanged"
)

// enrolment collects customers into commands.
type enrolment struct {
	*Run
	lists     []screening.Source
	screened  *command.Screened
	customers []*command.MonitoredCustomer
	events    []*command.Event // of their alerts
	size      int
	// spareEvents is the room that a command leaves for other events than its first.
	spareEvents int
}

// enrol puts the customers of a screened page under monitoring, and raises their new alerts.
func (r *Run) enrol(ctx context.Context, page []row) error {
	e := &enrolment{Run: r, lists: page[0].result.Lists, screened: page[0].result.Versions()}
	seen := map[string]*row{}
	for i := range page {
		c := &page[i]
		if !slices.Equal(c.result.Lists, e.lists) {
			return proposal.Refusal(state.ScreenAgain)
		}
		if twin := seen[string(c.index)]; twin != nil {
			c.subject, c.record, c.change = twin.subject, twin.record, unchanged
			continue
		}
		seen[string(c.index)] = c
		if err := e.addRow(ctx, c); err != nil {
			return err
		}
	}
	return e.commit(ctx)
}

func (e *enrolment) addRow(ctx context.Context, c *row) error {
	u, subject, err := e.openSubject(c)
	if err != nil {
		return err
	}
	if err := e.sealIdentity(u, c); err != nil {
		return err
	}
	alerts, err := e.s.screening.SealNewAlerts(e.caller, u, subject.Id, c.record.Id, c.result)
	if err != nil || c.change == unchanged && len(alerts) == 0 {
		return err
	}
	// A customer stays in one command with the alerts, unless they are too large for any.
	m := &command.MonitoredCustomer{Subject: subject, Session: c.record.Id, Identity: c.sealed}
	if m.Numbers, err = records.NumberIndexes(e.tenant, c.stored()[0].Documents); err != nil {
		return err
	}
	size := proto.Size(m)
	for _, a := range alerts {
		size += proto.Size(a.Raised) + proto.Size(a.Event)
	}
	if !e.hasRoom(size, len(alerts)) {
		if err := e.commit(ctx); err != nil {
			return err
		}
	}
	e.customers, e.size = append(e.customers, m), e.size+proto.Size(m)
	for _, a := range alerts {
		size := proto.Size(a.Raised) + proto.Size(a.Event)
		if !e.hasRoom(size, 1) {
			if err := e.commit(ctx); err != nil {
				return err
			}
			m = &command.MonitoredCustomer{Subject: subject, Session: m.Session, Identity: m.Identity}
			e.customers, e.size = append(e.customers, m), proto.Size(m)
		}
		m.Raised, e.events, e.size = append(m.Raised, a.Raised), append(e.events, a.Event), e.size+size
	}
	return nil
}

func (e *enrolment) hasRoom(size, events int) bool {
	return e.size+size <= maxPayload && len(e.events)+events+e.spareEvents < command.MaxEvents
}

// openSubject returns a customer's key, and the subject as a command names it. It creates both for a new customer.
func (e *enrolment) openSubject(c *row) (u *keys.Subject, subject *command.Subject, err error) {
	if c.subject != nil {
		u, err = e.tenant.Subject(c.subject.Id, c.subject.Key)
		return u, &command.Subject{Id: c.subject.Id}, err
	}
	c.subject = &command.Subject{Id: e.s.store.NewID(id.Subject), Reference: c.index, CreatedNs: e.s.store.Now().UnixNano()}
	if u, c.subject.Key, err = e.tenant.NewSubject(c.subject.Id); err != nil || c.Reference == "" {
		return u, c.subject, err
	}
	c.subject.Sealed, err = u.Seal(records.Place("subjects", "reference", c.subject.Id), []byte(c.Reference))
	return u, c.subject, err
}

// sealIdentity sets a row's record, identity and change. An identity that is unchanged keeps its ciphertext,
// by which the state recognises it. One that cannot be read is replaced.
func (e *enrolment) sealIdentity(u *keys.Subject, c *row) (err error) {
	switch {
	case c.record == nil:
		c.record, c.change = &command.Session{}, started
		if c.record.Id, _, err = e.s.store.NewSession(e.caller.Tenant); err != nil {
			return err
		}
	case c.record.MonitoringEndedNs != 0:
		c.change = started
	default:
		if slices.EqualFunc(c.kept, c.stored(), sameQuery) {
			c.change = unchanged
			return nil
		}
		c.change = updated
	}
	c.sealed, err = screening.SealIdentities(u, c.record.Id, c.stored()...)
	return err
}

func (e *enrolment) commit(ctx context.Context) error {
	if len(e.customers) == 0 {
		return nil
	}
	n := len(e.customers)
	p, events, err := e.take()
	if err == nil {
		_, err = e.s.store.Propose(ctx, e.caller, command.Type_MONITOR_CUSTOMERS, p, nil, slices.Insert(events, 0, e.event("enrolled", e.lists, n))...)
	}
	return err
}

// take returns the command for what was collected, and the events of its alerts.
func (e *enrolment) take() (*command.MonitorCustomers, []*command.Event, error) {
	triage, err := e.s.screening.Policies.HitTriage(e.caller.Tenant, screening.HitReason)
	p, events := &command.MonitorCustomers{Customers: e.customers, Screened: e.screened, Triage: triage, Reason: screening.HitReason}, e.events
	e.customers, e.events, e.size = nil, nil, 0
	return p, events, err
}
