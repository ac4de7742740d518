package appliance

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"gatehouse/appliance/base/task"
	"gatehouse/cluster"
	"gatehouse/cluster/watch"
	"gatehouse/store/disk"
	"gatehouse/store/state"
)

const (
	// repairedFile describes the last repair, whose alarm lasts for repairedAlarmDuration: longer than any weekend.
	repairedFile          = "repaired.txt"
	repairedAlarmDuration = 7 * 24 * time.Hour
	// maxRepairPause limits the growing pause between attempts, each of which may transfer the whole state.
	maxRepairPause = 30 * time.Second
	// releaseTimeout is how long a damaged node waits for its running verifications and other work to end.
	releaseTimeout = time.Minute
	restoreAdvice  = "keep the data directory, and run 'gatehouse restore' into a new one (docs/runbook.md#the-state-is-damaged)"
)

// Successor takes an error of Open or Run. If the state is damaged and other voters have a copy, it closes n and returns
// a node whose Open repairs the state first. That node inherits only the time and the keys, so it stays unsealed, and keeps
// nothing in memory that came from the damaged file. Otherwise Successor returns the error with which the process must exit.
func (n *Node) Successor(cause error) (*Node, error) {
	if !errors.Is(cause, state.ErrDamaged) && n.state != nil {
		cause = errors.Join(cause, n.state.Damage()) // the component that failed first may have seen only a consequence
	}
	if !errors.Is(cause, state.ErrDamaged) {
		return nil, cause
	}
	if len(n.repairSources()) == 0 {
		return nil, fmt.Errorf("%w; no other node has a copy: %s", cause, restoreAdvice)
	}
	n.Log.Error("the state is damaged; the node stops serving until it has another node's copy", "error", cause)
	next := newNode(n.Config, n.clock)
	next.damage = cause
	if n.awaitTasks == nil { // Open has failed, and closed the node
		return next, nil
	}
	next.seal, n.keepUnsealed = n.seal, true
	released := make(chan struct{})
	go func() {
		defer close(released)
		n.beginStop()
		_ = n.raft.Close() // first, because tasks may wait for it. Both calls repeat the state's error.
		n.awaitTasks()
		_ = n.Close()
	}()
	select {
	case <-released:
		return next, nil
	case <-time.After(releaseTimeout):
		return nil, fmt.Errorf("the node cannot release its files, and repairs itself at its next start: %v", cause) // an exit code that systemd retries
	}
}

func (n *Node) repairSources() []string {
	voters, _ := n.directory.CopyTargets(n.proposer.Node)
	return voters
}

// repairState replaces a damaged state with another voter's, and waits for one if necessary. The ports stay closed
// meanwhile, so that clients and peers turn to other nodes at once.
func (n *Node) repairState(ctx context.Context) error {
	if n.damage == nil {
		return nil
	}
	if err := n.openPeers(); err != nil {
		return err
	}
	defer n.port.Close()
	if err := n.peerListener.Close(); err != nil {
		return err
	}
	c := cluster.Config{Dir: filepath.Join(n.Data, "raft"), Cluster: n.cluster, Log: n.Log, Port: n.port}
	for pause := time.Second; ; pause = min(2*pause, maxRepairPause) {
		var failures error
		for _, id := range n.repairSources() {
			err := cluster.Repair(ctx, c, filepath.Join(n.Data, "state.db"), id)
			if err == nil {
				return n.recordRepair(n.directory.Name(id))
			}
			failures = errors.Join(failures, fmt.Errorf("%s: %w", n.directory.Name(id), err))
		}
		n.Log.Error("the state is damaged, and no other node has sent an intact copy yet", "error", failures,
			"next", "start the other nodes; if all are damaged or lost, "+restoreAdvice)
		if task.Sleep(ctx, pause) != nil {
			return fmt.Errorf("%w: the node was stopped before its repair", state.ErrUnusable)
		}
	}
}

func (n *Node) recordRepair(from string) error {
	n.Log.Warn("the state was repaired", "from", from, "damage", n.damage, "next", "check this server's disk and memory")
	detail := fmt.Sprintf("repaired at %s with the intact copy of %s\n", n.Now().UTC().Format(time.RFC3339), from)
	return disk.WriteFile(filepath.Join(n.Data, repairedFile), []byte(detail), 0o600)
}

// reportRepair raises the alarm about a recent repair, also after a restart.
func (n *Node) reportRepair(context.Context) {
	path := filepath.Join(n.Data, repairedFile)
	info, err := os.Stat(path)
	detail, _ := os.ReadFile(path) // the alarm is useful without it
	n.watchdog.SetAlarm(watch.StateRepaired, err == nil && time.Since(info.ModTime()) < repairedAlarmDuration, strings.TrimSpace(string(detail)))
}
