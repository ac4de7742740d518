package membership

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/task"
	"gatehouse/store/disk"
	"gatehouse/store/state"
)

// This file has what a member does for its peers, and asks of them.

// askRemovedEvery is also how long a start waits for a peer whose host is silent.
const askRemovedEvery = 2 * time.Second

// handlePeers registers a member's answers to its peers.
func (s *Service) handlePeers(mux *http.ServeMux) {
	denied := func(ctx context.Context, err error) {
		if err != nil {
			s.secretLog.Do(func() { s.Log.Warn("this node cannot admit its peers", "error", err) })
		}
		s.recordDenial(ctx)
	}
	describe := func(r *http.Request) (*PeerAnswer, error) {
		isAsker := func(m Member) bool { return m.Removed && m.Node == r.URL.Query().Get("node") }
		isRemoved := slices.ContainsFunc(s.Directory.All(), isAsker) && !s.State.IsCopy() // a trial restore has replaced nobody
		return &PeerAnswer{Cluster: s.Cluster, IsRemoved: isRemoved}, nil
	}
	invite := func(r *http.Request) (*PeerAnswer, error) {
		token, err := s.invitePeer(r.Context(), r.URL.Query().Get("address"), r.URL.Query().Get("process"))
		if err != nil {
			return nil, err
		}
		return &PeerAnswer{Cluster: s.Cluster, Token: token.String()}, nil
	}
	mux.Handle("GET "+peersPath, s.Peers.serve(describe, denied))
	mux.Handle("POST "+peersPath, s.Peers.serve(invite, denied))
}

// invitePeer invites the process that waits at a peer's address, in place of the member that was there. The secret alone thus
// admits nobody to a cluster that is complete, and the clone of a server that is down evicts nobody.
func (s *Service) invitePeer(ctx context.Context, address, process string) (*Token, error) {
	if !slices.Contains(s.Peers.Addresses, address) {
		return nil, problem.New(problem.ClusterState, "its --peers does not list %q: give all nodes the same list", truncateForLog(address))
	}
	if err := s.Raft.Read(ctx); err != nil {
		return nil, problem.New(problem.Unavailable, "its cluster has no majority: start the other nodes or, if two disks are lost, "+
			"see 'gatehouse help data recover'").WithCause(err)
	}
	setUp, err := state.Read(s.State, func(v *state.View) (bool, error) { return v.IsSetUp(), nil })
	if err != nil {
		return nil, err
	}
	if !setUp { // only a node that is alone renews its setup code
		return nil, problem.New(problem.ClusterState, "its cluster is not set up yet: if 'gatehouse cluster found' was interrupted, repeat it")
	}
	if there, err := s.Peers.Ask(ctx, address); err != nil || process == "" || there.Process != process {
		return nil, problem.New(problem.ClusterState, "it does not reach this node at %s: check what that name resolves to", address)
	}

	former := s.formerSelf(address)
	if former != "" && s.IsUp(former) {
		return nil, problem.New(problem.ClusterState, "%s, whose place this node would take, has answered in the last few seconds", s.Directory.Name(former))
	}
	return s.Invite(ctx, access.Caller{}, former, false)
}

// formerSelf returns the member whose place the peer at an address takes, or "". A voter that is none of the peers has
// lost its data before its first start with them, or has yet to be restarted; the caller waits for one that answers.
func (s *Service) formerSelf(address string) (node string) {
	s.Directory.UpdateFromState(s.State)
	for _, m := range s.Directory.All() {
		switch {
		case m.Removed:
		case m.Address == address:
			return m.Node
		case !m.NoVote && !slices.Contains(s.Peers.Addresses, m.Address) && (node == "" || !s.IsUp(m.Node)):
			node = m.Node
		}
	}
	return node
}

// CheckNotRemoved asks the peers with which this node has no connection whether they have removed it. After a recovery or a restore,
// two volumes that return are a majority of the former cluster, and would serve customers who have since been erased. Error: ErrRemoved.
func (s *Service) CheckNotRemoved(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, askRemovedEvery)
	defer cancel()

	var asking errgroup.Group
	for _, address := range s.Peers.Addresses {
		isConnected := func(m Member) bool { return !m.Removed && m.Address == address && s.IsUp(m.Node) }
		if address != s.Address && !slices.ContainsFunc(s.Directory.All(), isConnected) {
			asking.Go(func() error { return s.askRemoved(ctx, address) })
		}
	}
	return asking.Wait()
}

// askRemoved returns ErrRemoved if the peer at an address has removed this node. Its word stands across restarts until it answers
// otherwise, as it does once a mistaken recovery has been wiped.
func (s *Service) askRemoved(ctx context.Context, address string) error {
	note := filepath.Join(filepath.Dir(s.Directory.path), "removed-by")
	noted, _ := os.ReadFile(note) // there is usually none
	hasSaid := string(noted) == address+"\n"

	answer, err := s.Peers.call(ctx, http.MethodGet, address, url.Values{"node": {s.Node}})
	switch {
	case err == nil && answer.IsRemoved:
		return errors.Join(removedError(address), disk.WriteFile(note, []byte(address+"\n"), 0o600))
	case err != nil && hasSaid:
		return removedError(address)
	case hasSaid:
		_ = os.Remove(note) // the next round tries again
	}
	return nil
}

func removedError(address string) error {
	return fmt.Errorf("unless the node at %s was recovered or restored by mistake, and must be wiped instead, %w", address, ErrRemoved)
}

// WatchRemoval repeats CheckNotRemoved until it fails, or ctx ends.
func (s *Service) WatchRemoval(ctx context.Context) error {
	for range task.Every(ctx, askRemovedEvery, nil) {
		if err := s.CheckNotRemoved(ctx); err != nil {
			return err
		}
	}
	return nil
}
