package standing

import (
	"gatehouse/appliance/kyc/person"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/store/state"
)

// Need says who must give an approval.
type Need struct {
	People       person.Approvers
	OfCompliance bool
}

// TakesTwo reports whether one person cannot give the approval.
func (n Need) TakesTwo() bool { return n.People >= person.TwoPeople }

// needOf is rule 3 of docs/compliance/findings.md. It says who may approve in spite of some objections, and of what screening holds
// against the person. held may be nil. answer is the voter's reason, or empty. Votes, pages and the API all ask here.
func needOf(objections []Objection, held *state.Clearance, answer string) Need {
	need := Need{People: person.OnePerson}
	raise := func(people person.Approvers, ofCompliance bool) {
		need.People = max(need.People, people)
		need.OfCompliance = need.OfCompliance || ofCompliance
	}

	for _, o := range objections {
		switch f := o.Finding; {
		case o.Reason == screening.HitReason: // what the judgement of an own alert demands is in held
		case f != nil && f.Confirmed:
			raise(person.TwoPeople, f.compliance)
		case f != nil:
			raise(person.OnePerson, f.compliance)
		case o.change != "":
			raise(o.change.Approvers(), false)
		case o.Reason == reasonDuplicate && answer != "" && answer != state.ReasonOtherOnFile:
			// The voter may have read the case before the other customer was approved. One whom the vote joins gives no objection.
			raise(person.TwoPeople, false)
		}
	}

	switch {
	case held == nil:
	case len(held.Sanctioned) > 0:
		raise(person.Nobody, false)
	case len(held.Unaccepted)+len(held.Earlier)+len(held.Unconfirmed) > 0:
		raise(person.TwoPeople, true)
	}
	return need
}

// need returns who could approve if there were no other objection.
func (o Objection) need() Need { return needOf([]Objection{o}, nil, "") }
