// Package roster has the rules on the cluster's members, their invitations, and the CAs and the key-ring that they share.
// Only it writes the members and the invitations. It must never touch a tenant's rows.
package roster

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

// These refusals are given only here.
const (
	NoMember         rule.Refusal = "no_member"
	NoInvitation     rule.Refusal = "no_invitation" // used, expired or unknown
	TooManyMembers   rule.Refusal = "too_many_members"
	LastMember       rule.Refusal = "last_member"
	RingChanged      rule.Refusal = "ring_changed"      // another key-ring became active in the meantime
	AuthorityChanged rule.Refusal = "authority_changed" // the CA rotation is at a different step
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

// SetKeyRing activates a key-ring, provided that its predecessor is still the active one.
func SetKeyRing(a *rule.Context, p *command.SetRing) error {
	if len(p.Ring.GetSum()) != sha256.Size {
		return rule.Refuse(rule.Malformed)
	}
	r, err := db.Load[command.Ring](a, table.Meta, table.MetaRing)
	if err != nil && !errors.Is(err, db.ErrNotFound) {
		return err
	}
	if string(r.GetSum()) != string(p.Before) || (r != nil && p.Ring.Serial <= r.Serial) {
		return rule.Refuse(RingChanged)
	}
	a.Answer.Id = RingID
	return a.Store(table.Meta, table.MetaRing, p.Ring)
}

// RingID is the id in the response to a change of the key-ring.
const RingID = "keyring"

// CreateInvitation stores an invitation for one node, and deletes expired invitations.
func CreateInvitation(a *rule.Context, p *command.Invite) error {
	i := p.Invitation
	if !rule.IsValidName(i.GetId()) || len(i.Secret) != sha256.Size || i.ExpiresNs <= a.ProposedAtNs || a.Get(table.Invitations, table.Key(i.Id)) != nil {
		return rule.Refuse(rule.Malformed)
	}
	open, err := pruneInvitations(a)
	if err != nil {
		return err
	}
	present, err := CurrentMembers(a)
	if err != nil {
		return err
	}
	if i.Replaces != "" && !slices.ContainsFunc(present, func(m *command.Member) bool { return m.Id == i.Replaces }) {
		return rule.Refuse(NoMember)
	}
	if slices.ContainsFunc(present, func(m *command.Member) bool { return m.Id == i.Replaces && m.NoVote != i.NoVote }) {
		return rule.Refuse(rule.Malformed)
	}
	if open >= maxInvitations || hasTooManyMembers(append(present, &command.Member{Replaces: i.Replaces, NoVote: i.NoVote})) {
		return rule.Refuse(TooManyMembers)
	}
	a.Answer.Id = i.Id
	return a.Store(table.Invitations, table.Key(i.Id), i)
}

// pruneInvitations deletes the expired invitations and returns the number of open ones.
func pruneInvitations(a *rule.Context) (int, error) {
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

// CurrentMembers returns the members that have not been removed.
func CurrentMembers(a *rule.Context) (all []*command.Member, err error) {
	a.Scan(table.Members, nil, nil, func(k, _ []byte) bool {
		m, e := db.Load[command.Member](a, table.Members, k)
		err = e
		if e == nil && m.RemovedNs == 0 {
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
		return o.Id != m.Id && (o.Address == m.Address || (m.Name != "" && o.Name == m.Name))
	})
}

// AddMember adds a member. Every member but the first needs an invitation, which is consumed.
func AddMember(a *rule.Context, p *command.Join) error {
	m := p.Member
	if !rule.IsValidName(m.GetId()) || len(m.Key) != sha256.Size || !isValidAddress(m.Address) || m.RemovedNs != 0 {
		return rule.Refuse(rule.Malformed)
	}
	if a.Get(table.Members, table.Key(m.Id)) != nil { // includes removed members: ids are never reused
		return rule.Refuse(rule.Exists)
	}
	present, err := CurrentMembers(a)
	if err != nil {
		return err
	}
	if hasMemberConflict(present, m) {
		return rule.Refuse(rule.Exists)
	}
	m.Replaces, m.NoVote = "", false
	if p.Invitation == "" {
		if len(present) > 0 {
			return rule.Refuse(NoInvitation)
		}
	} else {
		i, err := db.Load[command.Invitation](a, table.Invitations, table.Key(p.Invitation))
		switch {
		case errors.Is(err, db.ErrNotFound):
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
		return rule.Refuse(rule.VersionUnsupported)
	}
	if m.Location, err = AcceptLocation(a, m.Location); err != nil {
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

// ChangeMember sets the fields that the command carries, unless the member would then conflict with another.
func ChangeMember(a *rule.Context, p *command.ChangeMember) error {
	m, err := LoadMember(a, p.Node)
	if err != nil {
		return err
	}
	if p.Address != nil {
		if !isValidAddress(*p.Address) {
			return rule.Refuse(rule.Malformed)
		}
		m.Address = *p.Address
	}
	if p.Name != nil {
		m.Name = *p.Name
	}
	if p.Key != nil {
		if len(p.Key) != sha256.Size {
			return rule.Refuse(rule.Malformed)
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
		if m.Location, err = AcceptLocation(a, p.Location); err != nil {
			return err
		}
	}
	if p.Witness != nil {
		if len(*p.Witness) > maxWitness {
			return rule.Refuse(rule.Malformed)
		}
		m.Witness = *p.Witness
	}
	present, err := CurrentMembers(a)
	switch {
	case err != nil:
		return err
	case hasMemberConflict(present, m):
		return rule.Refuse(rule.Exists)
	case uint64(m.Commands) < db.MetaUint64(a, table.MetaVersion):
		return rule.Refuse(rule.VersionUnsupported)
	}
	a.Answer.Id = m.Id
	return a.Store(table.Members, table.Key(m.Id), m)
}

// LoadMember returns a member, and refuses the command if it is unknown or removed.
func LoadMember(a *rule.Context, id string) (*command.Member, error) {
	m, err := db.Load[command.Member](a, table.Members, table.Key(id))
	if errors.Is(err, db.ErrNotFound) || (err == nil && m.RemovedNs != 0) {
		return nil, rule.Refuse(NoMember)
	}
	return m, err
}

// RemoveMember marks a member as removed. Its row stays, because erasure certificates name every past key holder.
func RemoveMember(a *rule.Context, p *command.RemoveMember) error {
	m, err := LoadMember(a, p.Node)
	if err != nil {
		return err
	}
	present, err := CurrentMembers(a)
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

// MemberView is the part of state.View that reads the members and their keys.
type MemberView struct{ *db.Tables }

// Members returns all members, including removed ones, sorted by id.
func (v MemberView) Members() (all []*command.Member, err error) {
	v.Scan(table.Members, nil, nil, func(k, _ []byte) bool {
		m, e := db.Load[command.Member](v, table.Members, k)
		err = e
		if e == nil {
			all = append(all, m)
		}
		return e == nil
	})
	return all, err
}

// Member returns a member, which may have been removed.
func (v MemberView) Member(id string) (*command.Member, error) {
	return db.Load[command.Member](v, table.Members, table.Key(id))
}

// Invitation returns an unused invitation.
func (v MemberView) Invitation(id string) (*command.Invitation, error) {
	return db.Load[command.Invitation](v, table.Invitations, table.Key(id))
}

// KeyRing returns the active key-ring. ErrNotFound means that the node's own key-ring applies.
func (v MemberView) KeyRing() (*command.Ring, error) {
	return db.Load[command.Ring](v, table.Meta, table.MetaRing)
}

// RaiseVersion records that the members support a version, as those that continue in a new epoch must.
func RaiseVersion(a *rule.Context, version uint32) error {
	present, err := CurrentMembers(a)
	for _, m := range present {
		if m.Commands < version && err == nil {
			m.Commands = version
			err = a.Store(table.Members, table.Key(m.Id), m)
		}
	}
	return err
}
