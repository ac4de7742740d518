package cluster

import (
	"errors"
	"fmt"
)

var (
	// ErrUnavailable reports that no quorum responded in time. The outcome may be unknown.
	ErrUnavailable = errors.New("the cluster is not available")
	// ErrNotLeader reports that this node is not, or is no longer, the leader; the caller must ask the
	// leader. The request may still take effect if this node was leader when it started.
	ErrNotLeader = errors.New("this node is not the leader")
	// ErrNoSuccessor reports that a transfer of leadership was refused, and that nothing has changed.
	ErrNoSuccessor = errors.New("there is no successor")
	// ErrVersion reports that a command is newer than the active version, so some member may not support it.
	ErrVersion = errors.New("the active version does not allow this")
	// ErrHistory reports that the log and the state are inconsistent.
	ErrHistory = errors.New("the log and the state are inconsistent")
	// ErrRecovered reports that a recovery interrupted by a crash has now been completed.
	ErrRecovered = errors.New("an interrupted recovery has been completed: start the node")
	// ErrDuplicateNode reports that another live process is running as this node.
	ErrDuplicateNode = errors.New("this node is already running")
	// ErrDisk reports a disk failure. The node must stop, and no write is retried.
	ErrDisk = errors.New("the disk failed")

	errStopped = fmt.Errorf("%w: the node has stopped", ErrUnavailable)
)
