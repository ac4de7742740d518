package offline

import (
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/ops/membership"
	"gatehouse/cluster"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// ErrRecovery is returned if a recovery was refused and nothing was changed.
var ErrRecovery = errors.New("the cluster was not recovered")

// RecoveryResult describes a planned or completed recovery from quorum loss.
type RecoveryResult struct {
	Survivor
	Voters []string `json:"voters"` // voters of the recovered cluster
	First  string   `json:"first"`  // the voter with the newest entries, which is started first
	Lost   []string `json:"lost"`   // members that are removed permanently
	Epoch  uint64   `json:"epoch"`  // new epoch of the audit logs
	// Inference lists the inference nodes that remain members.
	Inference []string `json:"inference_nodes,omitempty"`
	// Open counts this node's entries that are not known to be committed. The first node keeps its open
	// entries, and the other nodes drop theirs.
	Open uint64 `json:"open_entries"`
	Kept string `json:"kept,omitempty"` // folder with the previous files; empty if nothing was changed
}

// preRecoveryPrefix is the name prefix of the folders that keep a node's files from before a recovery.
const preRecoveryPrefix = "before-recovery-"

// recovery is a recovery in progress on a stopped node.
type recovery struct {
	dir       string
	state     *state.State
	raft      cluster.Config
	oldVoters []string // voters before the recovery
	survivors []string // voters and inference nodes after it
	RecoveryResult
}

// ReadSurvivor returns the log position of a stopped node, which is its line in the peers file. It changes
// nothing.
func ReadSurvivor(dir string) (s *Survivor, err error) {
	err = withRecovery(dir, func(r *recovery) error { s = &r.Survivor; return nil })
	return s, err
}

// PlanRecovery returns what Recover would do, and changes nothing. Error: ErrRecovery.
func PlanRecovery(dir string, peers []Survivor) (p *RecoveryResult, err error) {
	err = withRecovery(dir, func(r *recovery) error { p = &r.RecoveryResult; return r.plan(peers) })
	return p, err
}

// Recover makes a stopped node a member of a cluster that consists only of peers, after the majority was lost
// permanently. It needs no key. approved holds the codes of the approvers, for the audit log. The previous
// files are kept in a separate folder. Errors: ErrRecovery, cluster.ErrHistory.
func Recover(dir string, peers []Survivor, approved []string, now time.Time) (p *RecoveryResult, err error) {
	err = withRecovery(dir, func(r *recovery) error {
		p = &r.RecoveryResult
		if err := r.plan(peers); err != nil {
			return err
		}
		return r.execute(approved, now)
	})
	return p, err
}

// withRecovery opens the files of a stopped node and calls do.
func withRecovery(dir string, do func(*recovery) error) (err error) {
	f, dir, done, err := openStoppedNode(dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, done()) }()
	s, err := state.Open(filepath.Join(dir, "state.db"), false)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	r := &recovery{dir: dir, state: s,
		raft: cluster.Config{Dir: filepath.Join(dir, "raft"), Cluster: f.Cluster, ID: f.Node, State: s, Log: slog.New(slog.DiscardHandler)}}
	h, err := cluster.ReadHistory(r.raft)
	if err != nil {
		return err
	}
	r.Survivor = Survivor{f.Cluster, f.Node, h.Term, h.Index, h.Applied}
	r.Open, r.oldVoters = h.Index-h.Applied, h.Voters
	return do(r)
}

// plan checks that a recovery with these peers is allowed, and fills in the result.
func (r *recovery) plan(peers []Survivor) error {
	own := slices.IndexFunc(peers, func(s Survivor) bool { return s.Node == r.Node })
	switch {
	case own < 0:
		return fmt.Errorf("%w: this node, %s, is not in the peers file: add the line printed by 'gatehouse data recover --data DIR'", ErrRecovery, r.Node)
	case peers[own].Cluster != r.Cluster:
		return fmt.Errorf("%w: the peers file belongs to cluster %s, but this node belongs to %s", ErrRecovery, peers[own].Cluster, r.Cluster)
	case peers[own] != r.Survivor:
		return fmt.Errorf("%w: the peers file has %s, but this node is now at %s, because it has run since. Print its line again, and update the "+
			"file on each remaining server", ErrRecovery, peers[own], r.Survivor)
	}
	for _, s := range peers {
		r.survivors = append(r.survivors, s.Node)
	}
	slices.Sort(r.survivors)
	if err := r.readMembers(r.state); err != nil {
		return err
	}
	if err := r.chooseFirst(peers); err != nil {
		return err
	}
	voters := 0
	for _, node := range r.Voters {
		if slices.Contains(r.oldVoters, node) {
			voters++
		}
	}
	if voters > len(r.oldVoters)/2 {
		return fmt.Errorf("%w: %d of the %d voting nodes remain, which is a majority: start them, and the cluster continues by itself. Replace "+
			"the others with 'gatehouse cluster replace'", ErrRecovery, voters, len(r.oldVoters))
	}
	return r.checkLogsComplete()
}

// chooseFirst finds the voter with the newest entries, and checks that no survivor knows more than it.
func (r *recovery) chooseFirst(peers []Survivor) error {
	var first *Survivor
	for _, s := range peers {
		if !slices.Contains(r.Voters, s.Node) {
			continue
		}
		if first == nil || s.history().IsNewerThan(first.history()) || !first.history().IsNewerThan(s.history()) && s.Node < first.Node {
			first = &s
		}
	}
	if first == nil {
		return fmt.Errorf("%w: only inference nodes remain, and they never vote: restore the cluster from its backup", ErrRecovery)
	}
	r.First = first.Node
	for _, s := range peers {
		switch {
		case slices.Contains(r.Inference, s.Node) && s.history().IsNewerThan(first.history()):
			return fmt.Errorf("%w: the inference node %s has entries that no remaining voter has, and it cannot lead. Either restore the backup, "+
				"if that has entry %d, or give up those entries: delete its line from the peers file, and let it join again as a new node",
				ErrRecovery, s.Node, s.Index)
		case s.Applied > first.Index:
			return fmt.Errorf("%w: %s knows that entry %d was committed, but %s, which has the newest entries, ends at %d: one of them has "+
				"changed. Print the lines again", ErrRecovery, s.Node, s.Applied, first.Node, first.Index)
		}
	}
	return nil
}

// readMembers sets the new epoch, the roles of the survivors and the lost members from s, and checks that all survivors
// are members.
func (r *recovery) readMembers(s *state.State) error {
	var members []*command.Member
	err := s.View(func(v *state.View) (err error) { r.Epoch = v.Epoch() + 1; members, err = v.Members(); return err })
	if err != nil {
		return err
	}
	if len(members) == 0 {
		return fmt.Errorf("%w: the node never belonged to a cluster of several nodes: start it, or restore it from a backup", ErrRecovery)
	}
	present := map[string]*command.Member{}
	for _, m := range members {
		if m.RemovedNs == 0 {
			present[m.Id] = m
		}
	}
	r.Voters, r.Inference = nil, nil
	for _, node := range r.survivors {
		switch m := present[node]; {
		case m == nil:
			return fmt.Errorf("%w: %s is not a member of the cluster, or was removed", ErrRecovery, node)
		case m.NoVote: // the new leader adds it to Raft again
			r.Inference = append(r.Inference, node)
		default:
			r.Voters = append(r.Voters, node)
		}
		delete(present, node)
	}
	r.Lost = slices.Sorted(maps.Keys(present))
	return nil
}

// checkLogsComplete returns an error if this is the first node and it lacks audit events. No node would be
// left to supply a missing segment, so it could not start.
func (r *recovery) checkLogsComplete() error {
	if r.First != r.Node {
		return nil
	}
	logs, err := state.Read(r.state, (*state.View).AllLogs)
	if err != nil {
		return err
	}
	for _, name := range logs {
		if err := r.state.Log(name).CheckSegments(); err != nil {
			return fmt.Errorf("%w: this node had not yet received all audit events: %w", ErrRecovery, err)
		}
	}
	return nil
}

func (r *recovery) execute(approved []string, now time.Time) error {
	kept := filepath.Join(r.dir, preRecoveryPrefix+now.UTC().Format("20060102T150405Z"))
	if err := os.Mkdir(kept, 0o700); err != nil {
		return fmt.Errorf("%w: the previous files cannot be preserved: %w", ErrRecovery, err)
	}
	members, err := membership.OpenDirectory(filepath.Join(r.dir, "peer"), nil)
	if err != nil {
		return errors.Join(err, os.Remove(kept))
	}
	if err := members.ResetIndex(); err != nil {
		return errors.Join(err, os.Remove(kept))
	}
	how := cluster.Recovery{Voters: r.Voters, Lost: r.Lost, Keep: kept}
	if r.First == r.Node {
		how.Commands = func(s *state.State) ([]*command.Command, error) { return r.initialCommands(s, approved, now) }
	}
	err = cluster.Recover(r.raft, how)
	if err == nil {
		r.Kept = kept
		return nil
	}
	if _, begun := os.Lstat(filepath.Join(kept, "raft")); begun != nil { // the node is unchanged
		return errors.Join(fmt.Errorf("%w: %w", ErrRecovery, err), os.RemoveAll(kept))
	}
	return err
}

// initialCommands returns the commands that begin the first node's new log. All of the node's entries must have been
// applied to s.
func (r *recovery) initialCommands(s *state.State, approved []string, now time.Time) ([]*command.Command, error) {
	if err := r.readMembers(s); err != nil { // a newly committed entry may have changed the members
		return nil, err
	}
	beyond, err := r.lostCheckpoints(s)
	if err != nil {
		return nil, err
	}
	e := offlineEvent(audit.ClusterRecover, "cluster", r.Cluster, now)
	e.Facts = map[string]string{"survivors": strings.Join(r.survivors, ","), "lost": strings.Join(r.Lost, ","), "approved": strings.Join(approved, ","),
		"index": fmt.Sprint(r.Index), "term": fmt.Sprint(r.Term), "applied": fmt.Sprint(r.Applied)}
	all := offlineCommands{node: r.Node, now: now}
	all.add(command.Type_START_EPOCH, &command.StartEpoch{Epoch: r.Epoch, Reason: state.QuorumLost, Beyond: beyond}, e)
	for _, node := range r.Lost {
		all.add(command.Type_REMOVE_MEMBER, &command.RemoveMember{Node: node}, offlineEvent(audit.NodeMemberRemove, "node", node, now))
	}
	return all.commands, all.err
}

// lostCheckpoints returns the checkpoints that this node signed and that its audit logs no longer contain.
func (r *recovery) lostCheckpoints(s *state.State) (all []*command.Signed, err error) {
	k, err := keys.Open(r.dir, r.Cluster)
	if err != nil {
		return nil, err
	}
	signer, err := audit.OpenSigner(filepath.Join(r.dir, "audit", "last-signed"), k.Signers)
	if err != nil {
		return nil, err
	}
	logs, err := state.Read(s, (*state.View).Logs)
	if err != nil {
		return nil, err
	}
	for _, name := range logs {
		log := s.Log(name)
		h, err := log.Head()
		if err != nil {
			return nil, err
		}
		switch err := signer.Check(h.Origin, h.Size, log); {
		case errors.Is(err, audit.ErrRollback), errors.Is(err, audit.ErrFork):
			size, root := signer.LastSigned(h.Origin)
			all = append(all, &command.Signed{Log: name, Size: uint64(size), Root: root.String()})
		case err != nil:
			return nil, err
		}
	}
	return all, nil
}
