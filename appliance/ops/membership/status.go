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
	"gatehouse/appliance/base/manual"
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
	Advice   []string // recommended operator actions, if any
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

// warnSkew is the clock difference that causes a warning. It is chosen to be far more than servers with NTP
// differ by.
const warnSkew = 2 * time.Second

// warnExpiry is the remaining lifetime at which an unrenewed certificate causes a warning.
const warnExpiry = 7 * 24 * time.Hour

// Overview returns the status of the cluster. It sends no requests: its data is at most one poll old.
func (s *Service) Overview() (*Overview, error) {
	o := &Overview{Cluster: s.Cluster, Leader: s.Raft.Status().Leader, Newest: command.Version}
	var rows []*command.Member
	var authority *command.Authority
	err := s.view(func(v *state.View) (err error) {
		o.Active = v.Version()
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
	voters, up, withheld := 0, 0, 0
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
		if m.Votes() {
			voters++
			if m.Up {
				up++
				if slices.Contains(m.Report.Alarms, alarm.VoteWithheld) {
					withheld++
				}
			}
		}
		o.Members = append(o.Members, m)
	}
	o.Quorum = up > voters/2 && o.Leader != ""
	if p := s.ExclusionProblem(); p != nil {
		o.Advice = append(o.Advice, p.Detail+". "+p.Next)
	}
	o.addAdvice(voters, up, withheld)
	o.addLocationAdvice()
	o.addSealAdvice()
	return o, nil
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
	}
	return m
}

// rotationBlockers returns the names of the unreachable members that the CA rotation is waiting for.
func (o *Overview) rotationBlockers() (names []string) {
	if o.Rotation == nil {
		return nil
	}
	for _, w := range o.Rotation.Waits {
		i := slices.IndexFunc(o.Members, func(m MemberStatus) bool { return m.Node == w.Node })
		switch {
		case !w.Away || i < 0:
		case o.Members[i].Name != "":
			names = append(names, o.Members[i].Name)
		default:
			names = append(names, w.Node)
		}
	}
	return names
}

// addAdvice appends recommended actions, the most urgent first. withheld is the number of voters that are up but
// cannot vote until all voters are up.
func (o *Overview) addAdvice(voters, up, withheld int) {
	say := func(format string, args ...any) { o.Advice = append(o.Advice, fmt.Sprintf(format, args...)) }
	cite := func(ref, format string, args ...any) { say("%s", manual.Cite(fmt.Sprintf(format, args...), ref)) }
	switch {
	case o.Quorum:
	case up == voters, up-withheld > voters/2:
		say("the leader is changing: try again shortly.")
	case up > voters/2:
		cite("docs/runbook.md#no-majority",
			"%d of %d voters answer, but %d of them cannot vote yet: nothing can be written. Start the missing nodes.", up, voters, withheld)
	default:
		cite("docs/runbook.md#no-majority",
			"%d of %d voters answer, which is not a majority: nothing can be written. Start the missing nodes, or put their disks into other "+
				"servers. If a majority of the disks is lost for good, see 'gatehouse help data recover'.", up, voters)
	}
	joining := 0
	for _, m := range o.Members {
		name := m.Label()
		switch {
		case !m.Up && m.NoVote:
			cite("docs/runbook.md#one-node-is-down",
				"the inference node %s does not answer. The other nodes take its verifications, but an erasure cannot reach its disk: check that "+
					"server. If it will not come back, run 'gatehouse cluster remove %s' and wipe its disk.", name, name)
		case !m.Up:
			cite("docs/runbook.md#one-node-is-down",
				"%s does not answer: check that server. If it will not come back, run 'gatehouse cluster replace %s'.", name, name)
		case m.Report.Sealed:
			cite("docs/runbook.md#a-node-is-sealed",
				"%s is sealed: run 'gatehouse unseal' there, with --file, --hsm, --passphrase-file FILE or --share-file FILE.", name)
		case m.Report.Full:
			cite("docs/runbook.md#a-disk-is-full", "%s has a full disk: free some space there.", name)
		}
		for _, k := range m.Report.Alarms {
			switch {
			case !m.Up, k == alarm.Full, k == alarm.Skewed, k == alarm.ZoneMajority, k == alarm.SlowLink: // these have their own messages
			case k.Description() == "":
				say("%s has an alarm that this node does not know, %.64q: see the log there.", name, k)
			default:
				cite(k.Runbook(), "%s says: %s %s", name, k.Description(), k.Advice())
			}
		}
		if m.Up && m.Skew.Abs() > warnSkew {
			cite("docs/runbook.md#a-clock-is-wrong",
				"the clock of %s differs by %v from this node's: check its time synchronisation.", name, m.Skew.Round(time.Second/10))
		}
		if !m.Expiry.IsZero() && time.Until(m.Expiry) < warnExpiry {
			cite("docs/runbook.md#a-certificate-has-expired",
				"the certificate of %s expires on %s and has not been renewed: see the log there.", name, m.Expiry.UTC().Format(time.DateOnly))
		}
		switch {
		case m.Votes():
		case m.Replaces != "":
			say("%s has joined. It replaces %s in about ten seconds.", name, m.Replaces)
		case !m.NoVote:
			joining++
		}
		if m.Commands < command.Version {
			say("%s runs an earlier release (command version %d): 'gatehouse cluster finalise' is possible once it runs the new one (version %d).",
				name, m.Commands, command.Version)
		}
	}
	for _, w := range o.rotationBlockers() {
		say("the rotation of the cluster's authority waits for %s, which does not answer: start that node, or replace it.", w)
	}
	switch {
	case joining > 0 && voters%2 == 1 && joining%2 == 1:
		say("a node has joined and keeps a copy of everything, but has no vote until another node joins: run 'gatehouse cluster invite'.")
	case joining == 1:
		say("a node is catching up and will get a vote once it has been steady for %v.", stablePolls*pollInterval)
	case joining > 0:
		say("%d nodes are catching up and will get a vote once they have been steady for %v.", joining, stablePolls*pollInterval)
	case voters == 2:
		say("only two nodes vote: if one is away, nothing can be written. Add a third one: run 'gatehouse cluster invite'.")
	}
	if uint64(o.Newest) > o.Active {
		say("all members support version %d, but %d is active: once you are sure you will not go back to the earlier release, run 'gatehouse "+
			"cluster finalise'.", o.Newest, o.Active)
	}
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
	if status.Code == http.StatusNotFound {
		return problem.New(problem.ClusterState, "the leader runs an earlier release, which cannot do this: upgrade it first")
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
