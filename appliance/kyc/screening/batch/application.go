package batch

import (
	"gatehouse/appliance/kyc/screening"
	"gatehouse/store/command"
	"gatehouse/store/keys"
)

// Describe is Enrol for a row that is no customer's, and so is not screened. It seals the row's own identity for another session than
// the monitoring record.
func (o *Single) Describe(session string) (*command.MonitorCustomers, *keys.Subject, error) {
	c := &o.page[0]
	u, subject, err := (&enrolment{Run: o.run}).openSubject(c)
	if err != nil {
		return nil, nil, err
	}

	m := &command.MonitoredCustomer{Subject: subject, Session: session}
	m.Identity, err = screening.SealIdentities(u, session, o.Query())
	return &command.MonitorCustomers{Customers: []*command.MonitoredCustomer{m}}, u, err
}
