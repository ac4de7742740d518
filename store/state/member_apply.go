package state

import (
	"crypto/sha256"
	"errors"
	"net"
	"slices"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

const (
	// MaxMembers limits the members that may vote. Seven voters survive three failures, and more would slow every
	// write for little gain.
	MaxMembers = 7
	// MaxInferenceNodes limits the members that never vote. No write waits for them, but the leader sends every
	// entry to each, and all members poll each other.
	MaxInferenceNodes = 16
	// maxInvitations limits the open invitations to one per possible member.
	maxInvitations = MaxMembers
	maxAddress     = 255 + 1 + 5 // a host name (RFC 1035), ":", a port
	maxWitness     = 512         // a name of up to 255 bytes, a hash, and a 45-byte key in base64
)

// setKeyRing activates a key-ring, provided that its predecessor is still the active one.
func (a *applier) setKeyRing(p *command.SetRing) error {
	if len(p.Ring.GetSum()) != sha256.Size {
		return rule.Refuse(Malformed)
	}
	r, err := db.Load[command.Ring](a, table.Meta, table.MetaRing)
	if err != nil && !errors.Is(err, ErrNotFound) {
		return err
	}
	if string(r.GetSum()) != string(p.Before) || r != nil && p.Ring.Serial <= r.Serial {
		return rule.Refuse(RingChanged)
	}
	a.Answer.Id = RingID
	return a.Store(table.Meta, table.MetaRing, p.Ring)
}

// RingID is the id in the response to a change of the key-ring.
const RingID = "keyring"

// createInvitation stores an invitation for one node, and deletes expired invitations.
func (a *applier) createInvitation(p *command.Invite) error {
	i := p.Invitation
	if !rule.IsValidName(i.GetId()) || len(i.Secret) != sha256.Size || i.ExpiresNs <= a.ProposedAtNs || a.Get(table.Invitations, table.Key(i.Id)) != nil {
		return rule.Refuse(Malformed)
	}
	open, err := a.pruneInvitations()
	if err != nil {
		return err
	}
	present, err := a.currentMembers()
	if err != nil {
		return err
	}
	if i.Replaces != "" && !slices.ContainsFunc(present, func(m *command.Member) bool { return m.Id == i.Replaces }) {
		return rule.Refuse(NoMember)
	}
	if slices.ContainsFunc(present, func(m *command.Member) bool { return m.Id == i.Replaces && m.NoVote != i.NoVote }) {
		return rule.Refuse(Malformed)
	}
	if open >= maxInvitations || hasTooManyMembers(append(present, &command.Member{Replaces: i.Replaces, NoVote: i.NoVote})) {
		return rule.Refuse(TooManyMembers)
	}
	a.Answer.Id = i.Id
	return a.Store(table.Invitations, table.Key(i.Id), i)
}

// pruneInvitations deletes the expired invitations and returns the number of open ones.
func (a *applier) pruneInvitations() (int, error) {
	var ended [][]byte
	var failed error
	n := 0
	a.Scan(table.Invitations, nil, nil, func(k, _ []byte) bool {
		i, err := db.Load[command.Invitation](a, table.Invitations, k)
		switch {
		case err != nil:
			failed = err
		case i.ExpiresNs <= a.ProposedAtNs:
			ended = append(ended, append([]byte(nil), k...))
		default:
			n++
		}
		return failed == nil
	})
	for _, k := range ended {
		a.Del(table.Invitations, k)
	}
	return n, failed
}

// currentMembers returns the members that have not been removed.
func (a *applier) currentMembers() (all []*command.Member, err error) {
	a.Scan(table.Members, nil, nil, func(k, _ []byte) bool {
		m, e := db.Load[command.Member](a, table.Members, k)
		if err = e; e == nil && m.RemovedNs == 0 {
			all = append(all, m)
		}
		return e == nil
	})
	return all, err
}

// hasTooManyMembers reports whether either kind of member exceeds its limit.
func hasTooManyMembers(present []*command.Member) bool {
	return countMemberSlots(present, false) > MaxMembers || countMemberSlots(present, true) > MaxInferenceNodes
}

// countMemberSlots counts the inference nodes, or the other members. A member and its replacement count as one.
func countMemberSlots(present []*command.Member, noVote bool) int {
	n := 0
	for _, m := range present {
		if m.NoVote == noVote && !slices.ContainsFunc(present, func(o *command.Member) bool { return m.Id != "" && o.Replaces == m.Id }) {
			n++
		}
	}
	return n
}

// hasMemberConflict reports whether another current member has the address or name of m.
func hasMemberConflict(present []*command.Member, m *command.Member) bool {
	return slices.ContainsFunc(present, func(o *command.Member) bool {
		return o.Id != m.Id && (o.Address == m.Address || m.Name != "" && o.Name == m.Name)
	})
}

// addMember adds a member. Every member but the first needs an invitation, which is consumed.
func (a *applier) addMember(p *command.Join) error {
	m := p.Member
	if !rule.IsValidName(m.GetId()) || len(m.Key) != sha256.Size || !isValidAddress(m.Address) || m.RemovedNs != 0 {
		return rule.Refuse(Malformed)
	}
	if a.Get(table.Members, table.Key(m.Id)) != nil { // includes removed members: ids are never reused
		return rule.Refuse(Exists)
	}
	present, err := a.currentMembers()
	if err != nil {
		return err
	}
	if hasMemberConflict(present, m) {
		return rule.Refuse(Exists)
	}
	m.Replaces, m.NoVote = "", false
	if p.Invitation == "" {
		if len(present) > 0 {
			return rule.Refuse(NoInvitation)
		}
	} else {
		i, err := db.Load[command.Invitation](a, table.Invitations, table.Key(p.Invitation))
		switch {
		case errors.Is(err, ErrNotFound):
			return rule.Refuse(NoInvitation)
		case err != nil:
			return err
		case i.ExpiresNs <= a.ProposedAtNs:
			return rule.Refuse(NoInvitation)
		}
		m.Replaces, m.NoVote = i.Replaces, i.NoVote
		a.Del(table.Invitations, table.Key(p.Invitation))
	}
	// There may be more invitations than free member slots.
	if hasTooManyMembers(append(present, m)) {
		return rule.Refuse(TooManyMembers)
	}
	if uint64(m.Commands) < db.MetaUint64(a, table.MetaVersion) {
		return rule.Refuse(VersionUnsupported)
	}
	if m.Location, err = a.acceptLocation(m.Location); err != nil {
		return err
	}
	m.JoinedNs = a.ProposedAtNs
	a.Answer.Id = m.Id
	return a.Store(table.Members, table.Key(m.Id), m)
}

// isValidAddress reports whether s has the form host:port.
func isValidAddress(s string) bool {
	host, port, err := net.SplitHostPort(s)
	return err == nil && host != "" && port != "" && len(s) <= maxAddress
}

func (a *applier) changeMember(p *command.ChangeMember) error {
	m, err := a.loadMember(p.Node)
	if err != nil {
		return err
	}
	if p.Address != nil {
		if !isValidAddress(*p.Address) {
			return rule.Refuse(Malformed)
		}
		m.Address = *p.Address
	}
	if p.Name != nil {
		m.Name = *p.Name
	}
	if p.Key != nil {
		if len(p.Key) != sha256.Size {
			return rule.Refuse(Malformed)
		}
		m.Key = p.Key
	}
	if p.Release != nil {
		m.Release = *p.Release
	}
	if p.Commands != nil {
		m.Commands = *p.Commands
	}
	if p.Draining != nil {
		m.Draining = *p.Draining
	}
	if p.Location != nil {
		if m.Location, err = a.acceptLocation(p.Location); err != nil {
			return err
		}
	}
	if p.Witness != nil {
		if len(*p.Witness) > maxWitness {
			return rule.Refuse(Malformed)
		}
		m.Witness = *p.Witness
	}
	present, err := a.currentMembers()
	switch {
	case err != nil:
		return err
	case hasMemberConflict(present, m):
		return rule.Refuse(Exists)
	case uint64(m.Commands) < db.MetaUint64(a, table.MetaVersion):
		return rule.Refuse(VersionUnsupported)
	}
	a.Answer.Id = m.Id
	return a.Store(table.Members, table.Key(m.Id), m)
}

func (a *applier) loadMember(id string) (*command.Member, error) {
	m, err := db.Load[command.Member](a, table.Members, table.Key(id))
	if errors.Is(err, ErrNotFound) || err == nil && m.RemovedNs != 0 {
		return nil, rule.Refuse(NoMember)
	}
	return m, err
}

func (a *applier) removeMember(p *command.RemoveMember) error {
	m, err := a.loadMember(p.Node)
	if err != nil {
		return err
	}
	present, err := a.currentMembers()
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(present, func(o *command.Member) bool { return o.Id != m.Id && !o.NoVote }) { // no node could lead
		return rule.Refuse(LastMember)
	}
	m.RemovedNs = a.ProposedAtNs
	a.Answer.Id = m.Id
	return a.Store(table.Members, table.Key(m.Id), m)
}

// reassignJob moves a job to another node. It increments the attempt number, so that the previous node cannot
// complete the job.
func (a *applier) reassignJob(p *command.Reassign) error {
	s, err := a.loadRunningJob(p.Session, p.Attempt)
	if err != nil {
		return err
	}
	s.Attempt, s.Node = s.Attempt+1, p.Node
	return a.saveSession(s)
}

// Members returns all members, including removed ones, sorted by id.
func (v *View) Members() (all []*command.Member, err error) {
	v.Scan(table.Members, nil, nil, func(k, _ []byte) bool {
		m, e := db.Load[command.Member](v, table.Members, k)
		if err = e; e == nil {
			all = append(all, m)
		}
		return e == nil
	})
	return all, err
}

// Member returns a member, which may have been removed.
func (v *View) Member(id string) (*command.Member, error) {
	return db.Load[command.Member](v, table.Members, table.Key(id))
}

// Invitation returns an unused invitation.
func (v *View) Invitation(id string) (*command.Invitation, error) {
	return db.Load[command.Invitation](v, table.Invitations, table.Key(id))
}

// KeyRing returns the active key-ring. ErrNotFound means that the node's own key-ring applies.
func (v *View) KeyRing() (*command.Ring, error) {
	return db.Load[command.Ring](v, table.Meta, table.MetaRing)
}
