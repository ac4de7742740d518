package health

import (
	"context"
	"fmt"
	"net/http"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/base/task"
	"gatehouse/cluster/peer"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

const (
	// ChecksumsPath is the peer route of ChecksumUpgrade.ServeHTTP.
	ChecksumsPath = "/state/checksums"
	// checksumPause leaves most of the time between two steps to other commands, and lets the followers apply the step.
	checksumPause = 50 * time.Millisecond
	// checksumTimeout limits the wait for a majority's digests.
	checksumTimeout = 2 * time.Second
)

// ChecksumUpgrade gives checksums to the rows of earlier releases, step by step. Each step names the digest that a majority
// of the voters has for the previous step's rows. A node with another digest, even the leader, then knows that it is damaged.
type ChecksumUpgrade struct {
	proposal.Backend
	Peers   peer.Sender
	Voters  func() []string
	Leading func() bool
	Done    func() // called on every node that sees the end, because the leader may turn out to be the damaged one

	awaited  bool                                 // this node has seen rows without checksums
	disputed atomic.Pointer[command.ChecksumRows] // the last step for which the voters differed without a majority
}

// Advance takes the steps that are due if this node leads, and reports their end. It is called regularly.
func (u *ChecksumUpgrade) Advance(ctx context.Context) {
	own, err := u.nextStep()
	if err != nil {
		return // the state reports its own errors
	}
	awaited := own != nil
	if u.awaited && !awaited {
		u.Log.Info("all rows of the state have checksums now")
		u.Done()
	}
	u.awaited = awaited
	for own != nil && err == nil && u.Leading() && task.Sleep(ctx, checksumPause) == nil {
		agreed := u.poll(ctx, own)
		if agreed == nil {
			return
		}
		if _, err = u.Propose(ctx, access.Caller{}, command.Type_CHECKSUM_ROWS, agreed, nil); err != nil {
			break
		}
		own, err = u.nextStep()
	}
	if err != nil && ctx.Err() == nil {
		u.Log.Warn("rows of an earlier release cannot get checksums yet", "error", err)
	}
}

func (u *ChecksumUpgrade) nextStep() (*command.ChecksumRows, error) {
	return state.Read(u.State, (*state.View).NextChecksumStep)
}

// poll returns the step as a majority of the voters has it, or nil.
func (u *ChecksumUpgrade) poll(ctx context.Context, own *command.ChecksumRows) *command.ChecksumRows {
	ctx, cancel := context.WithTimeout(ctx, checksumTimeout)
	defer cancel()
	voters := u.Voters()
	answers := make(chan *command.ChecksumRows, len(voters))
	for _, id := range voters {
		if id == u.Node {
			answers <- own
		} else {
			go func() { answers <- u.fetchStep(ctx, id) }()
		}
	}
	votes := map[string]int{}
	for range voters {
		step := <-answers
		if step == nil || step.Step != own.Step {
			continue
		}
		votes[string(step.Digest)]++
		if votes[string(step.Digest)] > len(voters)/2 {
			return step
		}
	}
	if len(votes) > 1 {
		u.disputed.Store(own)
	}
	return nil
}

// fetchStep returns a voter's next step, or nil if it does not answer.
func (u *ChecksumUpgrade) fetchStep(ctx context.Context, id string) *command.ChecksumRows {
	b, _, err := peer.Call(ctx, u.Peers, id, peer.Request{Method: http.MethodGet, Path: ChecksumsPath, Limit: 1 << 10})
	step := &command.ChecksumRows{}
	if err != nil || proto.Unmarshal(b, step) != nil {
		return nil
	}
	return step
}

// ServeHTTP tells the leader this node's next step.
func (u *ChecksumUpgrade) ServeHTTP(w http.ResponseWriter, _ *http.Request) {
	step, err := u.nextStep()
	if step == nil || err != nil {
		http.Error(w, "this node has no step to take", http.StatusServiceUnavailable)
		return
	}
	b, _ := proto.Marshal(step) // a number and bytes are always valid
	_, _ = w.Write(b)           // fails only if the peer has gone
}

// Dispute describes a difference between the voters' rows that no majority has decided yet, or returns "".
func (u *ChecksumUpgrade) Dispute() string {
	disputed := u.disputed.Load()
	if disputed == nil {
		return ""
	}
	if own, _ := u.nextStep(); !proto.Equal(own, disputed) { // the state reports its own errors
		return ""
	}
	return fmt.Sprintf("rows from an earlier release differ, at step %d of their comparison", disputed.Step)
}
