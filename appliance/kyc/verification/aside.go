package verification

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/standing"
	"gatehouse/engine/document"
	"gatehouse/engine/face"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// maxAbandoned bounds the documents of other sessions that one verification examines.
const maxAbandoned = 6

// asideDocument is an unaccepted document, or a single picture of any other, on which the decision does not rest.
type asideDocument struct {
	session  *command.Session
	evidence []*command.Evidence
	loaded   *measurement.Evidence // nil if that has failed
	isExcess bool                  // it stands for all beyond maxAbandoned
	// isOnlyScreened is set for another session's document that staff or a program have sent. It may be another customer's, by mistake.
	isOnlyScreened bool
}

func (d *asideDocument) id() string         { return records.DocumentOf(d.evidence[0]) }
func (d *asideDocument) isUnaccepted() bool { return d.evidence[0].Unaccepted != "" }

// isPartOf reports whether all that the document holds was sent again in the same slots, as when a call is repeated.
func (d *asideDocument) isPartOf(own *measurement.Evidence) bool {
	if d.loaded == nil || d.loaded.Chip != nil {
		return false
	}
	isAgain := func(was, is []byte) bool { return was == nil || bytes.Equal(was, is) }
	return isAgain(d.loaded.Document, own.Document) && isAgain(d.loaded.DocumentBack, own.DocumentBack)
}

// setAsideDocuments returns the documents that a session has set aside, with any part that is still in its slot. Of an abandoned
// session, it returns the last document too.
func setAsideDocuments(row *command.Session, isAbandoned bool) (all []*asideDocument) {
	add := func(e *command.Evidence, mayBegin bool) {
		if i := slices.IndexFunc(all, func(d *asideDocument) bool { return d.id() == records.DocumentOf(e) }); i >= 0 {
			all[i].evidence = append(all[i].evidence, e)
		} else if mayBegin {
			all = append(all, &asideDocument{session: row, evidence: []*command.Evidence{e}})
		}
	}
	for _, e := range slices.DeleteFunc(records.SetAsideEvidence(row), state.ShowsFace) {
		add(e, true)
	}
	for _, e := range records.SortedEvidence(row.Evidence) {
		if e.Unaccepted != "" || state.MayShowName(e) {
			sent := proto.CloneOf(e)
			sent.Refused = ""
			add(sent, isAbandoned)
		}
	}
	return all
}

// findSetAside returns what a session has set aside and, once it is submitted, what its subject has left in undecided sessions.
// It leaves out those whose consent is withdrawn.
func (p *Pipeline) findSetAside(row *command.Session) ([]*asideDocument, error) {
	if !state.NeedsDocument(row.Kind) || row.State != state.Submitted {
		return setAsideDocuments(row, false), nil
	}
	others, err := state.Read(p.store.State, func(v *state.View) ([]*command.Session, error) { return otherUndecided(v, row) })
	var unaccepted, rest, uploaded []*asideDocument
	for _, other := range others {
		for _, d := range setAsideDocuments(other, true) {
			switch {
			case other.Ticket == nil && p.isLeftUnfinished(other):
				d.isOnlyScreened = true
				uploaded = append(uploaded, d)
			case other.Ticket == nil:
			case d.isUnaccepted():
				unaccepted = append(unaccepted, d)
			default:
				rest = append(rest, d)
			}
		}
	}

	abandoned := slices.Concat(unaccepted, rest)
	if len(abandoned) > maxAbandoned {
		abandoned = abandoned[:maxAbandoned+1]
		abandoned[maxAbandoned].isExcess = true
	}
	return slices.Concat(setAsideDocuments(row, false), abandoned, uploaded[:min(len(uploaded), maxAbandoned)]), err
}

// otherUndecided returns the other undecided sessions of a session's subject for which the consent stands.
func otherUndecided(v *state.View, row *command.Session) ([]*command.Session, error) {
	subject, err := v.Subject(row.Tenant, row.Subject)
	if err != nil {
		return nil, err
	}
	all, err := v.SessionsOfPerson(row.Tenant, row.Subject)
	return slices.DeleteFunc(all, func(other *command.Session) bool {
		isUndecided := other.Outcome == "" && !state.IsMonitoring(other) // nobody has sent an imported scan here
		return other.Id == row.Id || other.Subject != row.Subject || !isUndecided || state.IsConsentWithdrawn(subject, other)
	}), err
}

// isLeftUnfinished reports whether an undecided session has no verification ahead, and is recent. A failed one keeps its pictures for years.
func (p *Pipeline) isLeftUnfinished(row *command.Session) bool {
	return row.State != state.Submitted && p.store.Now().Before(time.Unix(0, row.ExpiresNs).Add(state.EvidenceAfterExpiry))
}

// examineSetAside checks each document that the customer has replaced, as if it had been submitted with the selfie.
func (p *Pipeline) examineSetAside(ctx context.Context, v *verification) error {
	v.setAside, v.asidePortraits = nil, map[int]face.Template{}
	v.unfinished = map[string][]*document.Document{}
	var counted []*asideDocument
	for _, d := range v.asideDocuments {
		// The session's own pictures are screened anyway. Reading them again would make each call that an overloaded node has
		// refused add to its load.
		if d.isOnlyScreened && d.isPartOf(v.evidence) {
			continue
		}
		found, err := p.examine(ctx, v, d)
		if wrong, ok := errors.AsType[*measurement.InputError](err); ok && wrong.Input != measurement.Selfie { // no retake can replace it
			if d.isUnaccepted() {
				found.Doubts = []string{"its pictures cannot be read"}
			}
		} else if err != nil {
			return err
		}
		if d.isOnlyScreened {
			found = records.SetAside{Document: found.Document, Unsure: true}
			v.unfinished[d.session.Id] = append(v.unfinished[d.session.Id], found.Document)
			isListed, err := p.namesListedPerson(ctx, v.session, found)
			if err != nil {
				return err
			}
			if !isListed {
				continue
			}
		}

		found.Front = d.id()
		if d.session.Id != v.session.Id { // another person may have had that link, so it gives no finding against this face
			found.Session, found.Suspicions = d.session.Id, nil
		}
		v.setAside, counted = append(v.setAside, found), append(counted, d)
	}
	v.asideDocuments = counted
	return nil
}

// namesListedPerson reports whether a document would raise an alert for the subject of a session.
func (p *Pipeline) namesListedPerson(ctx context.Context, row *command.Session, d records.SetAside) (bool, error) {
	queries := records.WithSetAside(nil, []records.SetAside{d})
	if len(queries) == 0 {
		return false, nil
	}
	result, err := p.screening.Search(ctx, row.Tenant, row.Subject, queries...)
	return result != nil && result.Alerts() > 0, err
}

func (p *Pipeline) examine(ctx context.Context, v *verification, d *asideDocument) (none records.SetAside, err error) {
	if d.isExcess {
		return records.SetAside{Doubts: []string{"unfinished sessions hold too many documents to screen them all"}}, nil
	}
	if d.loaded == nil {
		return records.SetAside{Doubts: []string{"its pictures are not available"}}, nil
	}
	in, isBack := *d.loaded, d.loaded.Document == nil
	if isBack {
		in.Document, in.DocumentBack = in.DocumentBack, nil
	}
	verifier, err := p.verifierFor(ctx, v)
	if err != nil {
		return none, err
	}
	in.Selfie, in.CloneSuspected = v.evidence.Selfie, false // the session's own document answers for an earlier reading
	in.Partial = v.evidence.Partial
	if v.evidence.Memo != nil {
		in.Memo = v.evidence.Memo.Clone()
	}
	m, err := verifier.Measure(ctx, in)
	if err != nil {
		return none, err
	}
	m.SkipCounterfactual()
	r, err := m.Decide(ctx, nil)
	if err != nil {
		return none, err
	}
	if d.isOnlyScreened {
		return records.SetAside{Document: r.Document}, nil
	}
	found := standing.JudgeReplaced(r, isBack)
	if d.isUnaccepted() {
		found = standing.JudgeSetAside(r)
	}
	if portrait := m.PortraitTemplate(); portrait.Vector != nil && !found.Unsure && !state.NeedsSelfie(v.session.Kind) {
		v.asidePortraits[len(v.setAside)] = portrait
	}
	return found, nil
}

// markRetakes marks earlier pictures of the session's own document as unsure, because no check digit protects a name.
func (v *verification) markRetakes() {
	own := v.measured.Document().UsableIdentity()
	for i, d := range v.asideDocuments {
		earlier := v.setAside[i].Document.UsableIdentity()
		if !d.isUnaccepted() && own != nil && earlier != nil && own.Number != "" && earlier.Number == own.Number {
			v.setAside[i].Unsure = true
		}
	}
}

// compareSetAside compares the portraits of a document check, which has no selfie to compare each of them with. They may be many
// years apart, so only a clear mismatch counts.
func (v *verification) compareSetAside() error {
	own := v.measured.PortraitTemplate()
	if own.Vector == nil {
		return nil
	}
	for i, portrait := range v.asidePortraits {
		c, err := v.pack.Faces.Compare(portrait, own)
		if err != nil {
			return err
		}
		if !c.Match && !c.Review {
			v.setAside[i].Doubts = append(v.setAside[i].Doubts, "the documents' portraits show different people")
		}
	}
	return nil
}
