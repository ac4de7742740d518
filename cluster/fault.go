package cluster

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"time"

	"gatehouse/cluster/peer"
	"gatehouse/store/state"
)

const (
	faultPath = "/raft/fault"
	// faultPollInterval is the pause between polls about a fault. The other nodes reach the entry within
	// twice announceCommit.
	faultPollInterval = 50 * time.Millisecond
	// reinspectAfter limits how often a single-node cluster checks its whole state because of a fault, so
	// that a client that repeats its request cannot keep the node busy.
	reinspectAfter = time.Hour
)

// A member's possible responses about an entry, other than the digest of its fault.
const (
	notReached = "not reached"
	noFault    = "no fault"
)

var errClosing = errors.New("the node is closing")

// confirmFault returns nil once a majority of the voters has the same fault at the entry. That proves a bug
// in the state machine rather than damage to this node's file. It waits until the result is known. Errors:
// state.ErrUnusable if this node is outvoted, errClosing.
func (n *Node) confirmFault(f *state.Fault) error {
	n.config.Log.Error("the state machine failed on an entry; the entry is refused if the other nodes fail too", "entry", f.Index,
		"command", f.Type.String(), "cause", f.Cause)
	began := time.Now()
	n.fault.Store(f)
	defer n.undecided.Store(0)
	select {
	case <-n.started:
	case <-n.closing:
		return errClosing
	}
	for {
		if shared, err := n.pollFault(f); shared || err != nil {
			return err
		}
		select {
		case <-time.After(faultPollInterval):
		case <-n.closing:
			return errClosing
		}
		if time.Since(began) > n.config.leaderTimeout {
			n.undecided.Store(f.Index)
		}
	}
}

// pollFault asks each voter once, and returns as soon as the responses decide the result.
func (n *Node) pollFault(f *state.Fault) (shared bool, err error) {
	servers, err := n.Servers()
	if err != nil {
		return false, errClosing
	}
	voters := slices.DeleteFunc(servers, func(s Server) bool { return !s.Voter })
	if len(voters) == 1 && voters[0].ID == n.config.ID {
		return true, n.checkStateIntegrity()
	}
	ctx, cancel := context.WithTimeout(context.Background(), probeTimeout)
	defer cancel()
	own := hex.EncodeToString(f.Digest[:])
	outcomes := make(chan string, len(voters))
	for _, s := range voters {
		if s.ID == n.config.ID {
			outcomes <- own
		} else {
			go func() { outcomes <- n.fetchOutcome(ctx, s.ID, f.Index) }()
		}
	}
	agree, differ := 0, 0
	for range voters {
		switch <-outcomes {
		case own:
			agree++
		case notReached:
		default:
			differ++
		}
		if agree > len(voters)/2 {
			return true, nil
		}
		if len(voters)-differ <= len(voters)/2 {
			return false,
				fmt.Errorf("%w: the other nodes do not have this failure, so this node's data is damaged: replace it with 'gatehouse cluster replace NODE': %v",
					state.ErrUnusable, f)
		}
	}
	return false, nil
}

// checkStateIntegrity checks the state file. The only voter has no other way to distinguish damage from
// a bug.
func (n *Node) checkStateIntegrity() error {
	if !n.inspected.IsZero() && time.Since(n.inspected) < reinspectAfter {
		return nil
	}
	err := n.config.State.InspectNow()
	n.inspected = time.Now()
	return err
}

// fetchOutcome asks a member for its outcome of an entry. A member that does not respond is treated as not
// having reached the entry.
func (n *Node) fetchOutcome(ctx context.Context, id string, index uint64) string {
	if n.config.Port == nil {
		return notReached
	}
	path := fmt.Sprintf("%s?index=%d", faultPath, index)
	b, _, err := peer.Call(ctx, n.config.Port.On(peer.RPC), id, peer.Request{Method: http.MethodGet, Path: path, Limit: maxHandshakeSize})
	if err != nil {
		return notReached
	}
	return string(b)
}

func (n *Node) serveFault(w http.ResponseWriter, r *http.Request) {
	index, err := strconv.ParseUint(r.URL.Query().Get("index"), 10, 64)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	outcome := notReached
	err = n.config.State.View(func(v *state.View) error {
		if v.Index() < index {
			if f := n.fault.Load(); f != nil && f.Index == index {
				outcome = hex.EncodeToString(f.Digest[:])
			}
			return nil
		}
		record, err := v.Fault(index)
		if errors.Is(err, state.ErrNotFound) {
			outcome = noFault
			return nil
		}
		if err == nil {
			outcome = hex.EncodeToString(record.Digest[:])
		}
		return err
	})
	respond(w, []byte(outcome), err)
}

// UndecidedFault returns the index of the entry at which this node is blocked, or 0 if it is not blocked. The
// state machine failed on that entry, and too few other nodes have reported their outcome yet.
func (n *Node) UndecidedFault() uint64 { return n.undecided.Load() }
