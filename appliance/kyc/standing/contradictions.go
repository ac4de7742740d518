package standing

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"gatehouse/appliance/kyc/person"
	"gatehouse/appliance/kyc/records"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// Contradiction is an approval with something that stands against it.
type Contradiction struct {
	Approval *command.Session
	Objection
}

// Contradictions returns the approvals that a confirmed finding or a conflict stands against, which earlier versions have allowed,
// or a later import has brought. The most serious come first, and then the oldest. It changes nothing. Its time grows with the
// number of customers.
func (s *Service) Contradictions(ctx context.Context, tenant string) ([]Contradiction, error) {

	all, err := records.ReportOnPeople(ctx, s.Store, tenant, "contradictions", func(u *command.Subject) (found []Contradiction, err error) {
		err = s.contradictionsOf(ctx, u, func(some []Contradiction) error {
			found = append(found, slices.DeleteFunc(some, func(c Contradiction) bool { return !state.IsCleared(c.Approval) })...)
			return nil
		})
		if records.IsUnreadable(err) {
			err = nil
		}
		return found, err
	})
	slices.SortStableFunc(all, func(a, b Contradiction) int {
		return cmp.Or(cmp.Compare(a.rank(), b.rank()), cmp.Compare(a.Approval.Id, b.Approval.Id))
	})
	return all, err
}

func (c Contradiction) rank() int {
	ranks := []bool{c.Finding != nil, state.IsHitReason(c.Reason), c.Reason == ReasonOtherFace, c.Reason == ReasonOtherHolder, c.need().TakesTwo(), true}
	return slices.Index(ranks, true)
}

// contradictionsOf calls add with the conflicts of a person's approvals, and with whoever shares that person's findings.
func (s *Service) contradictionsOf(ctx context.Context, u *command.Subject, add func([]Contradiction) error) error {
	p, err := s.Of(u.Tenant, u.Id)
	if err != nil {
		return err
	}
	var own []Contradiction
	for _, x := range p.OnFile {
		hidden, err := s.hiddenAlerts(ctx, x)
		if err != nil {
			return err
		}
		for _, h := range hidden {
			own = append(own, Contradiction{x, Objection{Reason: h.Category.Reason(), Text: "an alert has stronger facts than those of its false positive"}})
		}
	}

	conflicts, err := s.conflictsOf(ctx, u.Tenant, p)
	if err != nil {
		return err
	}
	for _, c := range conflicts {
		if c.isReported() {
			own = append(own, Contradiction{p.session(c.entry.Session), objectionTo(c.Change)})
		}
	}

	ofImports, err := s.importedHolders(ctx, u.Tenant, p)
	if err != nil {
		return err
	}
	own = slices.Concat(own, ofImports, p.withoutFace())

	reaching := slices.DeleteFunc(slices.Clone(p.Findings), func(f *Finding) bool { return !p.reaches(f) })
	return cmp.Or(add(own), s.eachSharer(ctx, u.Tenant, p, reaching, add))
}

// importedHolders returns a person's approvals with a document whose number an imported customer has, unless the faces match or enough
// people have accepted it. Nothing has compared the two if the import came later.
func (s *Service) importedHolders(ctx context.Context, tenant string, p *Standing) (all []Contradiction, err error) {
	held := slices.DeleteFunc(slices.Clone(p.Record.Entries), func(e *command.PersonEntry) bool {
		return e.FromFile || !state.HasFace(e) || len(e.Documents) == 0
	})
	if len(held) == 0 {
		return nil, nil
	}
	record, err1 := s.Store.OpenRecord(tenant, held)
	t, err2 := s.Store.TenantKey(tenant)
	if err := errors.Join(err1, err2); err != nil {
		return nil, err
	}

	for _, e := range record {
		numbers, err := records.NumberIndexes(t, []string{e.Document.Number})
		if err != nil {
			return nil, err
		}
		changes, err := s.compareWithImports(ctx, tenant, p, e, numbers)
		if err != nil {
			return nil, err
		}
		isUnaccepted := func(c person.Change) bool {
			isImported := person.Changes{c}.Has(person.ImportedHolder, person.ImportedDocument, person.HeldDocument)
			return isImported && c.Kind.Approvers() > e.AcceptedBy
		}
		if i := slices.IndexFunc(changes, isUnaccepted); i >= 0 {
			all = append(all, Contradiction{p.session(e.Session), objectionTo(changes[i])})
		}
	}
	return all, nil
}

// compareWithImports returns what an entry of p would change for the imported customers who have one of some numbers.
func (s *Service) compareWithImports(ctx context.Context, tenant string, p *Standing, e *person.Entry, numbers [][]byte) (person.Changes, error) {
	isShared, err := state.Read(s.Store.State, func(v *state.View) (bool, error) {
		isOther := func(subject string) bool { return !slices.Contains(p.Subjects, subject) }
		return slices.ContainsFunc(numbers, func(index []byte) bool { return slices.ContainsFunc(v.Sharers(tenant, index), isOther) }), nil
	})
	if !isShared { // most customers need no face
		return nil, err
	}

	a, err := s.applicantOfEntry(ctx, tenant, e)
	if err != nil {
		return nil, err
	}
	a.numbers = numbers
	r := &Assessment{applicant: a}
	if err := s.Store.State.View(r.read); err != nil {
		return nil, err
	}

	proposal := &person.Proposal{Claims: [][]person.Identity{e.Spellings}}
	if proposal.Holders, err = s.findHolders(ctx, r, a, nil); err != nil {
		return nil, err
	}
	proposal.Holders = slices.DeleteFunc(proposal.Holders, func(h person.Holder) bool { return h.Similarity == person.Same })
	return person.Compare(nil, proposal), nil
}

// withoutFace returns the approval of a customer whose face was replaced by one that was revoked since. No case tells staff of that,
// and earlier versions have put the first face back.
func (p *Standing) withoutFace() []Contradiction {
	if len(p.Record.Faces()) > 0 {
		return nil
	}
	for _, e := range slices.Backward(p.Record.Entries) {
		x := p.session(e.Session)
		if e.Face == state.FaceSelfie && e.ReplacedAs != "" && x.GetState() == state.Approved {
			o := Objection{
				Reason: state.ReasonSharedFinding,
				Text:   "this face is retired, and the customer has no other, so they must verify again before they can re-authenticate",
			}
			return []Contradiction{{x, o}}
		}
	}
	return nil
}
