package membership

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/time/rate"
	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/barrier"
	"gatehouse/appliance/base/clock"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/cluster"
	"gatehouse/cluster/peer"
	"gatehouse/cluster/pki"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// Raft is the part of the consensus layer that the service uses.
type Raft interface {
	Read(context.Context) error
	IsLeader() bool
	Status() cluster.Status
	Servers() ([]cluster.Server, error)
	AddNonvoter(ctx context.Context, node string) error
	Promote(ctx context.Context, node string) error
	Demote(ctx context.Context, node string) error
	RemoveServer(ctx context.Context, node string) error
	TransferLeadership(ctx context.Context, node string) error
	IsAcceptedBy(node string) bool
}

// Config holds the dependencies of a Service.
type Config struct {
	*proposal.Proposer
	Cluster   string
	Release   string // this program's release
	Address   string // advertised address of this node's peer port; empty if it has none
	Name      string // this node's display name
	Peers     Peers
	Raft      Raft
	State     *state.State
	Keys      *keys.Store
	Port      *peer.Port
	Identity  *Identity
	Directory *Directory
	// Clock is the source of Proposer.Now. KeepTime corrects it.
	Clock *clock.Clock
	// ProbeInterval is the time between measurements of the round trips. The default is a second.
	ProbeInterval time.Duration
	// Local returns this node's own report.
	Local func() Report
	// CountLastCopies counts the pictures that would be out of reach without a member. An empty ID stands for this node.
	CountLastCopies func(ctx context.Context, node string) (int, error)
	// ResizeLocal changes this node's workers and devices on behalf of a caller.
	ResizeLocal func(context.Context, access.Caller, Capacity) (*Sizing, error)
	// OnLost is called on the leader, every second, for each member that is removed or whose jobs must be
	// reassigned.
	OnLost func(ctx context.Context, node string)
	Log    *slog.Logger
}

// Service manages the cluster's members. It is safe for concurrent use.
type Service struct {
	Config
	joining           sync.Mutex // serialises joins and CA rotation steps
	lastRenewAttempt  time.Time  // last attempt to renew the certificate
	renewalLog        rate.Sometimes
	secretLog         rate.Sometimes // limits the warnings about the peers' secret
	renewalUnrecorded bool           // a certificate was issued while no command could be committed
	comparing         sync.Mutex     // serialises the rounds of CompareClocks
	exclusionLogged   time.Time      // when the node last logged that it is excluded
	watch             peerTracker
	roundTrips        roundTrips
	denials           *rate.Limiter // limits the audit events of refused invitations
}

// New returns a Service. Call Run to monitor the other members.
func New(c Config) *Service {
	return &Service{
		Config:     c,
		watch:      peerTracker{peers: map[string]*peerState{}},
		denials:    rate.NewLimiter(rate.Every(denialInterval), denialBurst),
		renewalLog: rate.Sometimes{Interval: renewRetryInterval},
		secretLog:  rate.Sometimes{Interval: time.Minute},
	}
}

func (s *Service) view(read func(*state.View) error) error { return s.State.View(read) }

// Bootstrap makes this node the first member if there is none and the node has a peer port. It commits a CA,
// the key-ring and the node's own row, and issues the node's certificate, keeping whatever already exists.
// The unsealed leader calls it.
func (s *Service) Bootstrap(ctx context.Context) error {
	if s.Address == "" || s.Keys.Sealed() {
		return nil
	}
	var rows []*command.Member
	var isFinalised, hasAuthority, hasRing bool
	err := s.view(func(v *state.View) (err error) {
		isFinalised = barrier.CheckCluster(v) == nil
		_, a := v.CA()
		_, r := v.KeyRing()
		hasAuthority, hasRing = a == nil, r == nil
		rows, err = v.Members()
		return err
	})
	if err != nil || len(rows) > 0 || !isFinalised {
		return err
	}
	if !hasAuthority {
		if err := s.createFirstCA(ctx); err != nil {
			return err
		}
	}
	if !hasRing {
		serial, err := s.Keys.RingSerial()
		if err != nil {
			return err
		}
		sum := s.Keys.RingSum()
		if err := s.proposeAsNode(ctx, command.Type_SET_RING, &command.SetRing{Ring: &command.Ring{Serial: serial, Sum: sum[:]}},
			audit.KeyCreate, "keyring", fmt.Sprint(serial)); err != nil {
			return err
		}
	}
	request, err := s.Identity.CertificateRequest()
	if err != nil {
		return err
	}
	cert, by, err := s.issueCertificate(request, s.Node)
	if err != nil {
		return err
	}
	if err := s.Identity.InstallCertificate(cert.Raw, by.Raw); err != nil {
		return err
	}
	of := pki.Fingerprint(cert)
	err = s.proposeAsNode(ctx, command.Type_JOIN,
		&command.Join{Member: &command.Member{Id: s.Node, Name: s.Name, Address: s.Address, Key: of[:], Release: s.Release, Commands: command.Version}},
		audit.NodeMemberJoin, "node", s.Node)
	s.Directory.UpdateFromState(s.State)
	return err
}

// proposeAsNode proposes a command on behalf of the node itself, with an audit event.
func (s *Service) proposeAsNode(ctx context.Context, t command.Type, payload proto.Message, action audit.Action, kind, object string) error {
	_, err := s.Propose(ctx, access.Caller{}, t, payload, nil,
		&command.Event{Action: string(action), ObjectType: kind, ObjectId: object, Result: string(audit.OK)})
	return err
}

// Invite returns a token with which one node can join, optionally replacing a member. The node is an inference node if
// noVote is set, or if it replaces one.
func (s *Service) Invite(ctx context.Context, c access.Caller, replaces string, noVote bool) (*Token, error) {
	if err := s.Raft.Read(ctx); err != nil {
		return nil, err
	}
	row, err := s.loadCA()
	if err != nil {
		return nil, err
	}
	if replaces != "" {
		m, err := s.findMember(replaces)
		if err != nil {
			return nil, err
		}
		if noVote && !m.NoVote {
			return nil, problem.New(problem.BadValue, "an inference node cannot replace %s, because the cluster would lose a vote", s.Directory.Name(m.Node)).
				WithField("no_vote")
		}
		replaces, noVote = m.Node, m.NoVote
	}
	if noVote { // an earlier release would promote the node
	}
	t := &Token{Cluster: s.Cluster, Invitation: s.NewID(id.Invitation), Secret: make([]byte, secretSize), Expires: s.Now().Add(InvitationTTL).UTC()}
	if err := t.pinCAs(row); err != nil {
		return nil, err
	}
	if _, err := io.ReadFull(s.Rand, t.Secret); err != nil {
		return nil, err
	}
	contacts := slices.DeleteFunc(slices.Clone(s.Directory.All()), func(m Member) bool { return m.Removed || m.NoVote })
	if len(contacts) > 1 { // the member that is replaced may be lost, but if it is the only one, the new node must ask it
		contacts = slices.DeleteFunc(contacts, func(m Member) bool { return m.Node == replaces })
	}
	for _, m := range contacts {
		key, err := memberKeyPin(&m)
		if err != nil {
			return nil, err
		}
		t.Addresses, t.Keys = append(t.Addresses, m.Address), append(t.Keys, key)
	}
	sum := sha256.Sum256(t.Secret)
	e := proposal.Event(c, audit.NodeMemberInvite, "invitation", t.Invitation)
	e.Facts = map[string]string{"expires": t.Expires.Format("2006-01-02T15:04:05Z")}
	if replaces != "" {
		e.Facts["replaces"] = replaces
	}
	if noVote {
		e.Facts["no_vote"] = "true"
	}
	i := &command.Invitation{Id: t.Invitation, Secret: sum[:], ExpiresNs: t.Expires.UnixNano(), Replaces: replaces, NoVote: noVote}
	_, err = s.Propose(ctx, withoutTenant(c), command.Type_INVITE, &command.Invite{Invitation: i}, nil, e)
	if err != nil {
		return nil, err
	}
	return t, nil
}

// withoutTenant returns c with its tenant cleared, for actions that concern the whole cluster.
func withoutTenant(c access.Caller) access.Caller { c.Tenant = ""; return c }

// findMember returns the current member with this ID or name.
func (s *Service) findMember(node string) (*Member, error) {
	s.Directory.UpdateFromState(s.State) // the directory follows the state with a delay
	all := s.Directory.All()
	i := slices.IndexFunc(all, func(m Member) bool { return !m.Removed && (m.Node == node || m.Name != "" && m.Name == node) })
	if i < 0 {
		var names []string
		for _, m := range all {
			if !m.Removed {
				names = append(names, s.Directory.Name(m.Node))
			}
		}
		return nil, problem.New(problem.NotFound, "there is no member %.64q; the members are: %s", node, strings.Join(names, ", ")).WithField("node")
	}
	return &all[i], nil
}

// SetAddress changes the address of a member's peer port.
func (s *Service) SetAddress(ctx context.Context, c access.Caller, node, address string) error {
	if err := s.Raft.Read(ctx); err != nil {
		return err
	}
	m, err := s.findMember(node)
	if err != nil {
		return err
	}
	e := proposal.Event(c, audit.NodeMemberChange, "node", m.Node)
	e.Facts = map[string]string{"address": address, "before": m.Address}
	_, err = s.Propose(ctx, withoutTenant(c), command.Type_CHANGE_MEMBER, &command.ChangeMember{Node: m.Node, Address: &address}, nil, e)
	if errors.Is(err, problem.New(problem.Exists, "")) {
		return s.conflictError("", address, m.Node)
	}
	return err
}

// Drain sets whether a member is draining. A draining member gets no new jobs.
func (s *Service) Drain(ctx context.Context, c access.Caller, node string, draining bool) error {
	if err := s.Raft.Read(ctx); err != nil {
		return err
	}
	m, err := s.findMember(node)
	if err != nil {
		return err
	}
	e := proposal.Event(c, audit.NodeMemberChange, "node", m.Node)
	e.Facts = map[string]string{"draining": fmt.Sprint(draining)}
	_, err = s.Propose(ctx, withoutTenant(c), command.Type_CHANGE_MEMBER, &command.ChangeMember{Node: m.Node, Draining: &draining}, nil, e)
	return err
}

// NextVersion returns the highest command version that all members support; for old data, command.OldestServed
// first. It fails if that version is already active and a member supports less than this program does.
func (s *Service) NextVersion(ctx context.Context) (uint32, error) {
	if err := s.Raft.Read(ctx); err != nil {
		return 0, err
	}
	version, last := uint32(command.Version), ""
	var active uint64
	err := s.view(func(v *state.View) error {
		active = v.Version()
		if active < command.OldestServed { // the newest version may have conditions, which only a cluster that serves can meet
			version = command.OldestServed
		}
		rows, err := v.Members()
		for _, m := range rows {
			if m.RemovedNs == 0 && m.Commands < version {
				version, last = m.Commands, m.Id
			}
		}
		return err
	})
	if err != nil {
		return 0, err
	}
	if last != "" && uint64(version) <= active {
		return 0, problem.New(problem.ClusterState, "%s runs an earlier release that only supports the active command version, %d: upgrade it first",
			s.Directory.Name(last), version).WithAdvice("if it is down for good, remove it with 'gatehouse cluster remove'")
	}
	return version, nil
}

// Activate raises the active command version, and records facts with that. Package finalise knows when that is allowed.
func (s *Service) Activate(ctx context.Context, c access.Caller, p *command.Finalise, facts map[string]string) error {
	e := proposal.Event(c, audit.ClusterFinalise, "cluster", s.Cluster)
	e.Facts = map[string]string{"version": fmt.Sprint(p.Version)}
	maps.Copy(e.Facts, facts)
	_, err := s.Propose(ctx, withoutTenant(c), command.Type_FINALISE, p, nil, e)
	return err
}

// RequiredRelease returns the release that a command version needs, as reported by a member that supports it.
func RequiredRelease(v *state.View, version uint64) string {
	rows, err := v.Members()
	i := slices.IndexFunc(rows, func(m *command.Member) bool { return m.RemovedNs == 0 && uint64(m.Commands) >= version })
	if err != nil || i < 0 {
		return "the release that this node ran before"
	}
	return "release " + rows[i].Release
}
