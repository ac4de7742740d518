package faulttest

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"sync"
	"time"

	"gatehouse/cmd/chaos/testbed"
	"gatehouse/cmd/internal/process"
)

// restartDelay is what the packaged service unit waits before it starts a node
// that ended by itself.
const restartDelay = time.Second

// Exit describes an unrequested exit of a node.
type Exit struct {
	Node string    `json:"node"`
	At   time.Time `json:"at"`
	How  string    `json:"how"` // such as "exit status 11"
	Code int       `json:"code"`
}

func (e Exit) String() string { return fmt.Sprintf("%s ended by itself: %s", e.Node, e.How) }

// node is a node that is restarted whenever it exits, as systemd would do.
type node struct {
	*process.Member
	host *testbed.Machine
	tell func(string, ...any)

	flags []string // extra flags, as an operator would add
	moved int      // number of address changes

	mu    sync.Mutex
	held  bool          // it must stay down
	asked *process.Node // the process whose exit was requested
	exits []Exit
	again chan struct{} // signalled when held is cleared
}

// supervise keeps the node running until ctx ends.
func (n *node) supervise(ctx context.Context) {
	for p := n.Node(); ; {
		select {
		case <-ctx.Done():
			return
		case <-p.Ended():
		}
		n.ended(p)
		if !process.Sleep(ctx, restartDelay) {
			return
		}
		if p = n.begin(ctx); p == nil {
			return
		}
	}
}

func (n *node) ended(p *process.Node) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.asked == p {
		return
	}
	e := Exit{Node: n.Name, At: time.Now(), How: "exit status 0"}
	if err := p.Err(); err != nil {
		e.How, e.Code = err.Error(), -1
		if exit := (*exec.ExitError)(nil); errors.As(err, &exit) {
			e.Code = exit.ExitCode()
		}
	}
	n.exits = append(n.exits, e)
	n.tell("%v", e)
}

// begin starts the node as soon as it may run. It returns nil if ctx ends first.
func (n *node) begin(ctx context.Context) *process.Node {
	try := func() (*process.Node, bool) {
		n.mu.Lock()
		defer n.mu.Unlock()
		if n.held {
			return nil, true
		}
		p, err := n.Begin(n.flags...)
		if err != nil {
			n.tell("%s cannot be started: %v", n.Name, err)
			return nil, false
		}
		return p, false
	}
	for {
		p, held := try()
		switch {
		case p != nil:
			return p
		case held:
			select {
			case <-ctx.Done():
				return nil
			case <-n.again:
			}
		case !process.Sleep(ctx, restartDelay):
			return nil
		}
	}
}

// down stops the node and keeps it down until up is called. It returns errMissed if the node was not running, or still is.
func (n *node) down(how func(*process.Process) error) error {
	n.mu.Lock()
	p := n.Node()
	n.held, n.asked = true, p
	n.mu.Unlock()
	if !p.Runs() {
		return fmt.Errorf("its process had ended already: %w", errMissed)
	}
	err := how(p.Process)
	if errors.Is(err, process.ErrRunning) || (err == nil && p.Runs()) { // it dies as soon as its disk responds
		return fmt.Errorf("its process has not ended: %w", errMissed)
	}
	return err
}

// kill ends a process like a power cut.
func kill(p *process.Process) error { return p.KillWithin(process.KillTime) }

func (n *node) up() {
	n.mu.Lock()
	n.held = false
	n.mu.Unlock()
	select {
	case n.again <- struct{}{}:
	default:
	}
}

// takeExits returns the exits since the last call.
func (n *node) takeExits() []Exit {
	n.mu.Lock()
	defer n.mu.Unlock()
	e := n.exits
	n.exits = nil
	return e
}
