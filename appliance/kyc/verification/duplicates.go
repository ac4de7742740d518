package verification

import (
	"slices"
	"time"

	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/person"
	"gatehouse/appliance/kyc/records"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// Births counts the people who have a date of birth, as directory.Directory does.
type Births interface {
	BornOn(tenant, date string) (n int, isKnown bool)
}

// looksFurther reports whether a session's search uses means and dates of birth. It does not before an upgrade is finalised, because
// a node of the release before could not show the reviewer whom it has found.
func (p *Pipeline) looksFurther(row *command.Session) (bool, error) {
	return state.Read(p.store.State, func(v *state.View) (bool, error) { return v.SupportsMeans() && state.VerifiesPerson(row), nil })
}

// addDocumentToProbe gives the search what it could not know while the document was being read: the mean of the selfie and the
// portrait, and the date of birth.
func (p *Pipeline) addDocumentToProbe(v *verification) {
	if !v.probe.WantsShortlist {
		return
	}
	v.probe.Mean = v.pack.Faces.Mean(v.probe.Template, v.measured.PortraitTemplate())

	v.birth = nil
	read := measurement.IdentityOf(v.measured.Document())
	if len(read) == 0 || len(read[0].Birth) != len(time.DateOnly) {
		return
	}
	tenant, date := v.session.Tenant, read[0].Birth
	if sharers, isKnown := p.births.BornOn(tenant, date); isKnown {
		v.birth = &faces.Birth{Sharers: sharers, IsOf: func(subject string) (bool, error) { return p.isBornOn(tenant, subject, date) }}
	}
}

// isBornOn reports whether a customer's record has a date of birth. One that cannot be read has none.
func (p *Pipeline) isBornOn(tenant, subject, date string) (bool, error) {
	record, err := p.store.Person(tenant, subject)
	if err != nil && !records.IsUnreadable(err) {
		return false, err
	}
	current := record.Current()
	return current != nil && slices.ContainsFunc(current.Spellings, func(i person.Identity) bool { return i.Birth == date }), nil
}
