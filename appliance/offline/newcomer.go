package offline

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/datadir"
	"gatehouse/appliance/ops/membership"
	"gatehouse/store/disk"
)

// ErrNotFounded is returned if a cluster must not be founded now.
var ErrNotFounded = errors.New("no cluster was founded")

// ErrFoundedBefore is the ErrNotFounded of a node that has a cluster.
var ErrFoundedBefore = fmt.Errorf("%w: this node belongs to one already. For 24 hours after the founding, the first peer prints the profile again "+
	"if the flags are the same; later, see 'gatehouse help emergency-access'", ErrNotFounded)

// rejoinPause spares the leader, which may walk all pictures before it refuses a join.
const rejoinPause = 5 * time.Second

// Newcomer is a node that starts from a list of peers and has no data. It joins their cluster if they have one, and founds
// one only on an administrator's order: all peers may be empty because their disks are missing.
type Newcomer struct {
	JoinOptions // without a token
	Peers       membership.Peers
	// Process is a random name of the process that waits. It is empty in the one that gives the order to found.
	Process string

	invitation *membership.Token // unused so far; only a few can be open, so a refused join tries the same one again
	failure    error             // of the last join
	failedAt   time.Time
}

// HasNode reports whether a directory holds a node or a standby that can be started.
func HasNode(dir string) bool {
	return !datadir.IsUnfinished(dir) && (exists(filepath.Join(dir, "node.json")) || datadir.IsStandby(dir))
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return !errors.Is(err, fs.ErrNotExist)
}

// Describe returns the node's answer to its peers.
func (n *Newcomer) Describe() *membership.PeerAnswer {
	wasMember := exists(n.SealFile) || datadir.CheckNeverMember(n.Data, n.SealFile) != nil
	return &membership.PeerAnswer{WasMember: wasMember, Process: n.Process}
}

// Step tries once to get a node that can be started. Its error says what it is waiting for.
func (n *Newcomer) Step(ctx context.Context) error {
	if exists(filepath.Join(n.Data, datadir.RestoreMarker)) {
		return errors.New("a backup is being restored: if that was interrupted, repeat the command")
	}
	if HasNode(n.Data) { // from a restore, which may still hold the lock
		lock, err := disk.Lock(filepath.Join(n.Data, "lock"))
		if err != nil {
			return err
		}
		return lock.Close()
	}
	if err := n.discardUnfinishedJoin(); err != nil {
		return err
	}

	peers := n.askPeers(ctx)
	members, err := peers.members()
	if err != nil {
		return err
	}
	if len(members) > 0 {
		return n.join(ctx, members)
	}
	if err := peers.checkAllNew(); err != nil {
		return err
	}
	if code, err := datadir.ReadFounding(n.Data); code != "" || err != nil {
		return err
	}
	return fmt.Errorf("no peer has a cluster: to found one, run 'gatehouse cluster found' on %s", n.Peers.Addresses[0])
}

// discardUnfinishedJoin empties a directory whose join was interrupted. It was empty before, and no node has run in it.
func (n *Newcomer) discardUnfinishedJoin() error {
	mark := filepath.Join(n.Data, datadir.JoinMarker)
	if !exists(mark) {
		return nil
	}
	n.invitation = nil // it may have been used
	if err := removeContents(n.Data, datadir.JoinMarker); err != nil {
		return err
	}
	return os.Remove(mark)
}

func (n *Newcomer) join(ctx context.Context, members []string) error {
	if time.Since(n.failedAt) < rejoinPause {
		return n.failure
	}
	if err := datadir.EndFounding(n.Data); err != nil {
		return err
	}
	if n.invitation == nil || time.Until(n.invitation.Expires) < membership.InvitationTTL/2 {
		if err := n.requestInvitation(ctx, members); err != nil {
			return err
		}
	}

	options := n.JoinOptions
	options.Token, options.unattended = n.invitation.String(), true
	if _, n.failure = Join(ctx, options); n.failure != nil {
		n.failedAt = time.Now()
	}
	if errors.Is(n.failure, membership.ErrUnreachable) { // the answer may have been lost, and the invitation used
		n.invitation = nil
	}
	return n.failure
}

func (n *Newcomer) requestInvitation(ctx context.Context, members []string) (err error) {
	var refusals []string
	for _, address := range members {
		if n.invitation, err = n.Peers.RequestInvitation(ctx, address, n.Peer, n.Process); err == nil {
			return nil
		}
		refusals = append(refusals, fmt.Sprintf("%s: %v", address, err))
	}
	return fmt.Errorf("no member invites this node: %s", strings.Join(refusals, "; "))
}

// OrderFounding tells the waiting node of this directory to found a cluster, and returns the code with which to set it up.
// If that was ordered before, it returns the same code. Error: ErrNotFounded.
func (n *Newcomer) OrderFounding(ctx context.Context) (string, error) {
	if !exists(n.Data) {
		return "", fmt.Errorf("%w: %s does not exist: start all nodes first", ErrNotFounded, n.Data)
	}
	code, err := datadir.ReadFounding(n.Data)
	if err != nil {
		return "", datadir.ExplainPermissionError(n.Data, err)
	}
	if HasNode(n.Data) {
		if code == "" {
			return "", ErrFoundedBefore
		}
		return code, nil
	}

	if first := n.Peers.Addresses[0]; n.Peer != first { // two orders at once would found two clusters
		return "", fmt.Errorf("%w: only the first of the peers can found it: run the command on %s", ErrNotFounded, first)
	}
	if err := datadir.CheckOwnership(n.Data, n.SealFile); err != nil { // the node could not read the order
		return "", err
	}
	if err := n.askPeers(ctx).checkAllNew(); err != nil {
		return "", fmt.Errorf("%w: %w", ErrNotFounded, err)
	}
	if code != "" {
		return code, nil
	}
	if code, _, err = access.NewCode(rand.Reader); err != nil {
		return "", err
	}
	return code, datadir.OrderFounding(n.Data, code)
}

// peerReply is a peer's answer, or the reason why there is none.
type peerReply struct {
	address string
	*membership.PeerAnswer
	err error
}

type peerReplies []peerReply

// askPeers asks all peers at once, including this node: the others could not reach it either if that fails.
func (n *Newcomer) askPeers(ctx context.Context) peerReplies {
	replies := make(peerReplies, len(n.Peers.Addresses))
	var asking sync.WaitGroup
	for i, address := range n.Peers.Addresses {
		asking.Go(func() {
			answer, err := n.Peers.Ask(ctx, address)
			if err == nil && address == n.Peer && n.Process != "" && answer.Process != n.Process {
				err = errors.New("another process answers at this node's address")
			}
			replies[i] = peerReply{address, answer, err}
		})
	}
	asking.Wait()
	return replies
}

// members returns the addresses of the peers that have a cluster. It fails if that is not the same one for all.
func (all peerReplies) members() ([]string, error) {
	var addresses, clusters []string
	for _, r := range all {
		if r.err == nil && r.Cluster != "" {
			addresses, clusters = append(addresses, r.address), append(clusters, r.Cluster)
		}
	}
	if len(slices.Compact(clusters)) > 1 {
		return nil, fmt.Errorf("%s belong to different clusters: stop the node that is wrong", strings.Join(addresses, " and "))
	}
	return addresses, nil
}

// checkAllNew returns an error unless every peer answers, and none is or was a member. Any other could have the real cluster.
func (all peerReplies) checkAllNew() error {
	var problems, former []string
	for _, r := range all {
		switch {
		case r.err != nil:
			problems = append(problems, fmt.Sprintf("%s: %v", r.address, r.err))
		case r.Cluster != "":
			problems = append(problems, fmt.Sprintf("%s is a member of cluster %s, which this node joins by itself", r.address, r.Cluster))
		case r.WasMember:
			former = append(former, r.address)
		}
	}
	if len(problems) > 0 {
		return errors.New(strings.Join(problems, "; "))
	}
	if len(former) > 0 {
		return fmt.Errorf("no peer has data, but the key of a former member is left on %s: mount the data volumes, or restore a backup; "+
			"to found a new cluster, delete the key volumes too", strings.Join(former, ", "))
	}
	return nil
}
