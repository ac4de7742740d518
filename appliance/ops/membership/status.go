package membership

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/base/task"
	"gatehouse/cluster"
	"gatehouse/cluster/peer"
	alarm "gatehouse/cluster/watch"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// Overview is the status of the cluster, as one node sees it.
type Overview struct {
	Cluster string
	Leader  string // node ID; empty if no leader is known
	Quorum  bool   // a majority of the voters is up
	Active  uint64 // active command version
	Newest  uint32 // newest command version that all members support
	Members []MemberStatus
	// Rotation is the status of the CA rotation, or nil if there is no CA yet.
	Rotation *CARotation

	unmigrated   []string         // the tenants that are closed
	acknowledged []string         // fingerprints of past events
	exclusion    *problem.Problem // why the others reject this node
}

// MemberStatus is the status of one member.
type MemberStatus struct {
	Member
	Role   string // leader, voter, joining, inference
	Up     bool
	Seen   time.Time // last response; zero if there was none since this node started
	Report Report
	Lag    uint64        // number of entries that the member is behind
	Skew   time.Duration // its clock's offset from this node's
	Expiry time.Time     // expiry of this node's own certificate; zero for other members
	Error  string        // why it is unreachable
	// Rejected is set if it runs, but is unreachable because a certificate is not accepted.
	Rejected bool
	// Commands is the newest command version that the member has announced.
	Commands uint32
	Replaces string // name of the member that it will replace, if any
	Location audit.Location
	// RoundTrip is the round trip from this node, or 0 if it is not known.
	RoundTrip time.Duration
}

// Votes reports whether the member counts for the quorum.
func (m *MemberStatus) Votes() bool { return m.Role == "leader" || m.Role == "voter" }

// Label returns the member's name, or else its ID.
func (m *MemberStatus) Label() string { return cmp.Or(m.Name, m.Node) }

// RefreshReports asks the other members for their reports now, for a caller to whom one poll's delay matters.
func (s *Service) RefreshReports(ctx context.Context) { s.pollPeers(context.WithoutCancel(ctx)) }

// Overview returns the status of the cluster. It sends no requests: its data is at most one poll old.
func (s *Service) Overview() (*Overview, error) {
	o := &Overview{Cluster: s.Cluster, Leader: s.Raft.Status().Leader, Newest: command.Version}
	var rows []*command.Member
	var authority *command.Authority
	err := s.view(func(v *state.View) (err error) {
		o.Active = v.Version()
		if o.unmigrated, err = unmigratedTenants(v); err != nil {
			return err
		}
		if o.acknowledged, err = v.Acknowledged(); err != nil {
			return err
		}
		if authority, err = v.CA(); err != nil && !errors.Is(err, state.ErrNotFound) {
			return err
		}
		rows, err = v.Members()
		return err
	})
	if err != nil {
		return nil, err
	}
	servers, err := s.Raft.Servers()
	if err != nil {
		return nil, err
	}
	if len(rows) == 0 {
		rows = []*command.Member{{Id: s.Node, Name: s.Name, Commands: command.Version}}
	}
	if authority != nil {
		o.Rotation = s.rotationStatus(authority, rows)
	}
	newest, _ := s.State.Applied()
	for i, k := range membersFromRows(rows) {
		if k.Removed {
			continue
		}
		m := s.memberStatus(k, newest)
		m.Commands = rows[i].Commands
		if m.Location = rows[i].Location.Value(); k.Node == s.Node {
			m.Location = s.Location // a single node has no row
		}
		if by := rows[i].Replaces; slices.ContainsFunc(rows, func(o *command.Member) bool { return o.Id == by && o.RemovedNs == 0 }) {
			m.Replaces = s.Directory.Name(rows[i].Replaces)
		}
		o.Newest = min(o.Newest, m.Commands) // includes members that are down, as Finalise does
		at := slices.IndexFunc(servers, func(v cluster.Server) bool { return v.ID == k.Node })
		switch {
		case k.Node == o.Leader:
			m.Role = "leader"
		case at >= 0 && servers[at].Voter:
			m.Role = "voter"
		case k.NoVote:
			m.Role = "inference"
		default:
			m.Role = "joining"
		}
		o.Members = append(o.Members, m)
	}
	voters, up := o.CountVoters()
	o.Quorum = up > voters/2 && o.Leader != ""
	o.exclusion = s.ExclusionProblem()
	return o, nil
}

// CountVoters returns how many members vote, and how many of those answer.
func (o *Overview) CountVoters() (voters, up int) {
	return len(o.names((*MemberStatus).Votes)), len(o.names(func(m *MemberStatus) bool { return m.Votes() && m.Up }))
}

// names returns the labels of the members that match.
func (o *Overview) names(match func(*MemberStatus) bool) (all []string) {
	for i := range o.Members {
		if m := &o.Members[i]; match(m) {
			all = append(all, m.Label())
		}
	}
	return all
}

// MayNeedShares names the members whose own slots are not known to unseal them: they are down, starting or sealed, or
// have an alarm about a key file or the HSM.
func (s *Service) MayNeedShares() (names []string, err error) {
	o, err := s.Overview()
	if err != nil {
		return nil, err
	}
	for _, m := range o.Members {
		hasAlarm := slices.Contains(m.Report.Alarms, alarm.KeyFileFailing) || slices.Contains(m.Report.Alarms, alarm.HSMFailing)
		if hasAlarm || !m.Up || m.Report.Starting || m.Report.Sealed {
			names = append(names, m.Label())
		}
	}
	return names, nil
}

func (s *Service) memberStatus(k Member, newest uint64) MemberStatus {
	if k.Node == s.Node {
		m := MemberStatus{Member: k, Up: true, Seen: s.Now(), Report: s.buildReport()}
		if leaf := s.Identity.Leaf(); leaf != nil {
			m.Expiry = leaf.NotAfter
		}
		return m
	}
	w := s.watch.get(k.Node)
	m := MemberStatus{Member: k, Up: w.missed < downAfterPolls, Seen: w.at, Report: w.report}
	if m.Up {
		m.Lag = newest - min(newest, w.report.Applied)
		m.Skew = w.report.Clock.Sub(w.at)
		m.RoundTrip = s.roundTrips.measured()[k.Node]
	} else if w.err != nil {
		m.Error = w.err.Error()
		m.Rejected = w.isRejected()
	}
	return m
}

// transferPath is the leader's endpoint for a leadership transfer.
const transferPath = "/member/transfer"

// transferTimeout bounds a leadership transfer. It allows two attempts, each with the five seconds that are
// promised for an election, including failed rounds.
const transferTimeout = 10 * time.Second

// Transfer moves leadership to a member or, if node is empty, to the most up-to-date one. It returns once
// another node is the leader.
func (s *Service) Transfer(ctx context.Context, c access.Caller, node string) error {
	if err := s.Raft.Read(ctx); err != nil {
		return err
	}
	if node != "" {
		m, err := s.findMember(node)
		if err != nil {
			return err
		}
		if m.NoVote {
			return problem.New(problem.ClusterState, "%s is an inference node, which never leads: choose a voter", s.Directory.Name(m.Node))
		}
		if node = m.Node; node == s.Raft.Status().Leader {
			return problem.New(problem.ClusterState, "the node is already the leader")
		}
	}
	servers, err := s.Raft.Servers()
	if err != nil {
		return err
	}
	if leader := s.Raft.Status().Leader; !slices.ContainsFunc(servers, func(v cluster.Server) bool { return v.Voter && v.ID != leader }) {
		return problem.New(problem.ClusterState, "no other node has a vote, so none can lead")
	}
	e := proposal.Event(c, audit.NodeTransfer, "node", s.Raft.Status().Leader)
	e.Facts = map[string]string{"to": node}
	if err := s.Record(ctx, withoutTenant(c), e); err != nil {
		return err
	}
	return s.moveLeadership(ctx, node)
}

// moveLeadership requests the transfer until node leads or, if node is empty, any other than the present leader.
func (s *Service) moveLeadership(ctx context.Context, node string) error {
	ctx, cancel := context.WithTimeout(ctx, transferTimeout)
	defer cancel()
	for from := s.Raft.Status().Leader; ; {
		why := s.requestTransfer(ctx, node)
		if p := (*problem.Problem)(nil); errors.As(why, &p) && p.Kind != problem.Unavailable {
			return why
		}
		// The old leader has stepped down, and the new one is not elected yet.
		if err := s.Raft.Read(ctx); err != nil && ctx.Err() != nil {
			return problem.New(problem.Unavailable, "no new leader was elected within %v", transferTimeout).WithCause(errors.Join(why, err))
		}
		leader := s.Raft.Status().Leader
		if leader == node || node == "" && leader != "" && leader != from {
			return nil
		}
		if task.Sleep(ctx, pollInterval/10) != nil {
			return problem.New(problem.ClusterState, "%s is still the leader", s.Directory.Name(leader))
		}
	}
}

// requestTransfer asks the leader to transfer leadership to node.
func (s *Service) requestTransfer(ctx context.Context, node string) error {
	if s.Raft.IsLeader() {
		return s.transferLeadership(ctx, node)
	}
	return s.askLeader(ctx, transferPath, node)
}

// askLeader sends the leader a request that concerns node.
func (s *Service) askLeader(ctx context.Context, path, node string) error {
	_, _, err := peer.Call(ctx, s.Port.On(peer.RPC), s.Raft.Status().Leader,
		peer.Request{Method: http.MethodPost, Path: path, Body: []byte(node), Limit: maxReport})
	var status *peer.StatusError
	switch {
	case err == nil:
		return nil
	case !errors.As(err, &status):
		return problem.New(problem.Unavailable, "the leader cannot be reached").WithCause(err)
	}
	if why := problem.ParseFromPeer(status.Body); why != nil {
		return why
	}
	return fmt.Errorf("the leader answered with status %d", status.Code)
}

func (s *Service) transferLeadership(ctx context.Context, node string) error {
	switch err := s.Raft.TransferLeadership(ctx, node); {
	case errors.Is(err, cluster.ErrNotLeader):
		return problem.New(problem.Unavailable, "another node has become the leader in the meantime").WithCause(err)
	case errors.Is(err, cluster.ErrNoSuccessor) && node != "":
		return problem.New(problem.ClusterState, "%s is down, hung, behind or without a vote, so it cannot lead: see 'gatehouse cluster status'",
			s.Directory.Name(node)).WithCause(err)
	case err != nil:
		return problem.New(problem.ClusterState, "leadership could not be transferred: %v", err)
	}
	return nil
}

func (s *Service) serveTransfer(w http.ResponseWriter, r *http.Request) {
	b, err := io.ReadAll(http.MaxBytesReader(w, r.Body, 128))
	if err == nil {
		err = s.transferLeadership(r.Context(), string(b))
	}
	writeResponse(w, struct{}{}, err)
}
