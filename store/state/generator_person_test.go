package state_test

import (
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// someChange returns what a proposer of version 8 adds to an approval of a session, or nil.
func (g *generator) someChange(s *command.Session) *command.PersonChange {
	if g.oneIn(4) || state.IsMonitoring(s) || state.IsReauthentication(s) {
		return nil
	}

	entry := &command.PersonEntry{Session: s.Id, Sealed: []byte("sealed"), Documents: g.someMarks().Documents, Face: state.FacePortrait}
	entry.Names, entry.RestsOnLink = g.oneIn(2), g.oneIn(4)
	if state.VerifiesPerson(s) {
		entry.Face = state.FaceSelfie
	}
	return &command.PersonChange{Entry: entry}
}

// addChange lets an approving vote change the record. One that takes two people may displace an earlier holder.
func (g *generator) addChange(s *command.Session, p *command.DecideCase) {
	change := g.someChange(s)
	if change == nil || p.Outcome != state.Approved {
		return
	}

	p.Changes, p.ChangeSum = []*command.PersonChange{change}, hash(s.Id)
	if g.oneIn(2) {
		p.Second = true
		p.EarlierHolder = oneOf(g, append(state.EarlierHolderAnswers(), "")...)
		change.ReplacesFace = g.oneIn(2)
		change.EarlierHolders = []string{g.pick(state.Approved, state.Monitored, state.Rejected).Id}
	}
}

func (g *generator) recordingMove() {
	s := g.pick(state.Approved, state.Monitored, state.InReview, state.Rejected)
	stored := &command.StoredRecord{Subject: s.Subject}
	stored.Entries = []*command.PersonEntry{{Session: s.Id, Sealed: []byte("sealed"), Numbers: [][]byte{hash("number")}}}

	switch own := []string{s.Id}; g.r.IntN(4) {
	case 0:
		stored.Disputed = own
	case 1:
		stored.Questioned = own
	case 2:
		stored.Replacing = own
	}
	p := &command.StoreRecords{Records: []*command.StoredRecord{stored}, After: s.Subject, Finished: g.oneIn(3)}
	g.step(g.command(command.Type_STORE_RECORDS, "ten_a", p))
}
