package appliance

import (
	"errors"

	"golang.org/x/sys/unix"

	"gatehouse/appliance/base/datadir"
	"gatehouse/appliance/ops/archiver"
	"gatehouse/appliance/ops/membership"
	"gatehouse/cluster"
	"gatehouse/store/audit"
	"gatehouse/store/blob"
	"gatehouse/store/command"
	"gatehouse/store/disk"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// Exit codes for fatal errors. They tell a supervisor whether a restart can help. The manual's table is
// generated from their comments.
const (
	ExitFull    = 10 // the disk is full
	ExitDisk    = 11 // the disk failed
	ExitHistory = 12 // the log, state, keys, signed checkpoints or directory are damaged or inconsistent, or this is a copy of a running node
	ExitUnknown = 13 // a newer release wrote an entry that this one does not understand
	ExitRemoved = 14 // the node was removed from its cluster
	ExitFenced  = 15 // a promoted standby has replaced the cluster
)

// ExitCode returns the exit code for an error from Open or Run, or 1 if no specific code applies.
func ExitCode(err error) int {
	switch {
	case err == nil:
		return 0
	case errors.As(err, new(*archiver.FencedError)):
		return ExitFenced
	case errors.Is(err, command.ErrUnknown):
		return ExitUnknown
	case errors.Is(err, membership.ErrRemoved):
		return ExitRemoved
	case errors.Is(err, unix.ENOSPC), errors.Is(err, unix.EDQUOT):
		return ExitFull
	case errors.Is(err, cluster.ErrDisk), errors.Is(err, disk.ErrSync), errors.Is(err, blob.ErrSync), errors.Is(err, unix.EIO):
		return ExitDisk
	case errors.Is(err, cluster.ErrHistory), errors.Is(err, cluster.ErrDuplicateNode), errors.Is(err, audit.ErrFork),
		errors.Is(err, audit.ErrRollback), errors.Is(err, audit.ErrLastSigned),
		errors.Is(err, state.ErrUnusable), errors.Is(err, command.ErrCorrupt), errors.Is(err, keys.ErrCluster),
		errors.Is(err, keys.ErrFormat), errors.Is(err, datadir.ErrData):
		return ExitHistory
	}
	return 1
}
