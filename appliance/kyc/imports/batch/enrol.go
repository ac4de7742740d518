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
	*intake
	lists     []screening.Source
	screened  *command.Screened
	customers []*command.MonitoredCustomer
	events    []*command.Event // of their alerts
	size      int
	// spareEvents is the room that a command leaves for other events than its first.
	spareEvents int
}

func newEnrolment(first *Row, spareEvents int) *enrolment {
	return &enrolment{intake: first.in, lists: first.result.Lists, screened: first.result.Versions(), spareEvents: spareEvents}
}

// enrol puts the customers of a screened page under monitoring, and raises their new alerts.
func (in *intake) enrol(ctx context.Context, page []*Row) error {
	e := newEnrolment(page[0], 0)
	seen := map[string]*Row{}
	for _, c := range page {
		if !slices.Equal(c.result.Lists, e.lists) {
			return proposal.Refusal(state.ScreenAgain)
		}
		if twin := seen[string(c.index)]; twin != nil {
			c.subject, c.record, c.change = twin.subject, twin.record, unchanged
			continue
		}
		seen[string(c.index)] = c
		if _, err := e.addRow(ctx, c, false); err != nil {
			return err
		}
	}
	if err := e.commit(ctx); err != nil {
		return err
	}
	for _, c := range page {
		if c.hasFinding {
			in.s.standing.FollowUp(ctx, in.caller.Tenant, c.subject.Id)
		}
	}
	return nil
}

// Enrol returns the command that puts a screened customer under monitoring, their key, and the events of their alerts, which leave
// room for spare others. It names the lists in first. Alerts that fit into no single command are committed at once.
func (c *Row) Enrol(ctx context.Context, first *command.Event, spare int) (*command.MonitorCustomers, *keys.Subject, []*command.Event, error) {
	e := newEnrolment(c, spare)
	u, err := e.addRow(ctx, c, true)
	if err != nil {
		return nil, nil, nil, err
	}
	e.nameLists(first, e.lists)
	p, events, err := e.take()
	return p, u, events, err
}

// Describe is Enrol for a row that is no customer's, and so is not screened. It seals the row's own identity for another session than
// the monitoring record.
func (c *Row) Describe(session string) (*command.MonitorCustomers, *keys.Subject, error) {
	u, subject, err := (&enrolment{intake: c.in}).openSubject(c)
	if err != nil {
		return nil, nil, err
	}

	m := &command.MonitoredCustomer{Subject: subject, Session: session}
	if c.earlier.addsReference {
		m.OtherReference = c.index
	}
	m.Identity, err = screening.SealIdentities(u, session, c.Query())
	return &command.MonitorCustomers{Customers: []*command.MonitoredCustomer{m}}, u, err
}

// addRow adds a customer with their new alerts, and returns their key. Unless always is set, it leaves out one who brings nothing new.
func (e *enrolment) addRow(ctx context.Context, c *Row, always bool) (*keys.Subject, error) {
	u, subject, err := e.openSubject(c)
	if err != nil {
		return nil, err
	}
	if err := e.sealIdentity(u, c); err != nil {
		return nil, err
	}
	alerts, err := e.s.screening.SealNewAlerts(e.caller, u, subject.Id, c.record.Id, c.result)
	isNeeded := always || c.change != unchanged || len(alerts) > 0 || c.earlier.addsReference
	if err == nil && !isNeeded {
		isNeeded, err = state.Read(e.s.store.State, func(v *state.View) (bool, error) { return v.AwaitsFile(c.record), nil })
	}
	if err != nil || !isNeeded {
		return u, err
	}
	m := &command.MonitoredCustomer{Subject: subject, Session: c.record.Id, Identity: c.sealed}
	if c.earlier.addsReference {
		m.OtherReference = c.index
		c.earlier.note += "; both now find them"
	}
	if m.Numbers, err = records.NumberIndexes(e.tenant, c.stored()[0].Documents); err != nil {
		return nil, err
	}
	return u, e.add(ctx, m, alerts)
}

// add keeps a customer in one command with the alerts, unless they are too large for any.
func (e *enrolment) add(ctx context.Context, m *command.MonitoredCustomer, alerts []screening.SealedAlert) error {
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
			m = &command.MonitoredCustomer{Subject: m.Subject, Session: m.Session, Identity: m.Identity}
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
func (e *enrolment) openSubject(c *Row) (u *keys.Subject, subject *command.Subject, err error) {
	if c.isNew = c.subject == nil; c.isNew {
		c.subject = &command.Subject{Id: e.s.store.NewID(id.Subject), Reference: c.index, CreatedNs: e.s.store.Now().UnixNano()}
		subject = c.subject
		u, subject.Key, err = e.tenant.NewSubject(subject.Id)
	} else {
		subject = &command.Subject{Id: c.subject.Id}
		u, err = e.tenant.Subject(c.subject.Id, c.subject.Key)
	}
	if err == nil && c.Reference != "" && (c.isNew || c.earlier.isReplaced) {
		subject.Sealed, err = u.Seal(records.Place("subjects", "reference", subject.Id), []byte(c.Reference))
	}
	return u, subject, err
}

// sealIdentity sets a row's record, identity and change. An identity that is unchanged keeps its ciphertext,
// by which the state recognises it. One that cannot be read is replaced.
func (e *enrolment) sealIdentity(u *keys.Subject, c *Row) (err error) {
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
