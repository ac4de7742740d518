package standing

import (
	"context"
	"slices"

	"gatehouse/appliance/kyc/person"
)

// This file keeps one decision to one person. Sessions follow a case because they share a reference, but until one of them is on the
// record, nothing has compared them with each other.

const rivalText = "the sessions under this reference show different people, so the other session gets a case of its own afterwards"

// AssessCase assesses a session in review together with those that follow its case. sameAs is a subject that the approval would
// link it to, or empty. It leaves out each follower that may be another person's, which then keeps its own case.
func (s *Service) AssessCase(ctx context.Context, tenant string, sessions []string, sameAs string) (*Verdict, error) {
	v, err := s.assessTogether(ctx, tenant, sessions, sameAs)
	if err != nil || v.disagreement(sessions[0]) == nil {
		return v, err
	}

	v, rivals, err := s.assessOneByOne(ctx, tenant, sessions, sameAs)
	if err != nil {
		return nil, err
	}
	// Staff judge the case's own session. If that shows no face, the first to have come must not win.
	if own := sessions[0]; len(rivals) > 0 && !v.proposes(own) {
		for _, p := range v.proposed {
			rivals = append(rivals, Objection{Reason: rivals[0].Reason, Text: rivalText, Session: p.entry.Session})
		}
		onRecord := slices.DeleteFunc(v.Followers, v.proposes)
		if v, err = s.assessTogether(ctx, tenant, append([]string{own}, onRecord...), sameAs); err != nil {
			return nil, err
		}
	}
	v.addRivals(rivals)
	return v, nil
}

// assessOneByOne assesses a session with each further follower that agrees. It returns an objection for those that show another person.
func (s *Service) assessOneByOne(ctx context.Context, tenant string, sessions []string, sameAs string) (v *Verdict, rivals []Objection, err error) {
	own := sessions[0]
	if v, err = s.assessTogether(ctx, tenant, []string{own}, sameAs); err != nil {
		return nil, nil, err
	}
	for _, follower := range sessions[1:] {
		with, err := s.assessTogether(ctx, tenant, slices.Concat([]string{own}, v.Followers, []string{follower}), sameAs)
		if err != nil {
			return nil, nil, err
		}
		changes := with.disagreement(own)
		if changes == nil {
			v = with
		} else if i := slices.IndexFunc(changes, isOtherPerson); i >= 0 {
			rivals = append(rivals, Objection{Reason: objectionTo(changes[i]).Reason, Text: rivalText, Session: follower})
		}
	}
	return v, rivals, nil
}

// disagreement returns the changes that keep the sessions of a verdict from being decided together, or nil. A change that takes two
// people must be the first of the decision, and the case's own session must be compared with what it brings.
func (v *Verdict) disagreement(own string) person.Changes {
	for i, p := range v.proposed {
		if p.changes().Approvers() == person.TwoPeople && (i > 0 || !v.proposes(own)) {
			return p.changes()
		}
	}
	return nil
}

// addRivals tells the voters of the followers that show another person. Two people choose between them, unless the case puts nothing
// on the record.
func (v *Verdict) addRivals(rivals []Objection) {
	for _, o := range rivals {
		v.Objections = slices.DeleteFunc(v.Objections, func(was Objection) bool { return was.Reason == ReasonContested && was.Session == o.Session })
		if len(v.proposed) > 0 {
			o.change = person.ContestedFace
		}
		v.Second = v.Second || o.takesTwo()
		v.Objections = append(v.Objections, o)
	}
}

// proposes reports whether the approval of a session would add it to the record.
func (v *Verdict) proposes(session string) bool {
	return slices.ContainsFunc(v.proposed, func(p *proposed) bool { return p.entry.Session == session })
}

func isOtherPerson(c person.Change) bool {
	return c.Kind == person.OtherFace || c.Kind == person.OtherWalletFace || c.Kind == person.WholeIdentity
}

// RejectedWith returns the followers that the rejection of a session's case may cover: those that its approval would, but none of
// the customer's own if the case is a stranger's. If they cannot be compared, each keeps its case, so that staff can always reject.
func (s *Service) RejectedWith(ctx context.Context, tenant, session string, followers []string) ([]string, error) {
	if len(followers) == 0 {
		return nil, nil
	}
	v, err := s.AssessCase(ctx, tenant, append([]string{session}, followers...), "")
	if err != nil {
		s.Store.Log.Warn("the sessions of a case cannot be compared", "session", session, "error", err)
		return nil, ctx.Err()
	}

	switch {
	case v.isSwapped: // the rejection is about whoever has sent the new pictures
		return nil, nil
	case len(v.proposed) > 0 && slices.ContainsFunc(v.proposed[0].changes(), isOtherPerson):
		return slices.DeleteFunc(v.Followers, func(id string) bool { return !v.proposes(id) }), nil
	}
	return v.Followers, nil
}
