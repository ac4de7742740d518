package standing

import (
	"gatehouse/appliance/kyc/person"
	"gatehouse/appliance/kyc/screening"
)

// Approvers says how many people must approve in spite of an objection, and whether they must be from compliance. It is rule 3 of
// docs/compliance/findings.md. The state adds what a judgement demands, because it records each true match: that nobody approves
// a sanctioned person, and that it takes two to accept any other.
func (o Objection) Approvers() (people person.Approvers, ofCompliance bool) {
	switch f := o.Finding; {
	case o.Reason == screening.HitReason:
		return person.OnePerson, true
	case f != nil && f.Confirmed:
		return person.TwoPeople, f.compliance
	case f != nil:
		return person.OnePerson, f.compliance
	case o.change != "":
		return o.change.Approvers(), false
	}
	return person.OnePerson, false
}

func (o Objection) takesTwo() bool {
	people, _ := o.Approvers()
	return people == person.TwoPeople
}

func (o Objection) takesCompliance() bool {
	_, ofCompliance := o.Approvers()
	return ofCompliance
}
