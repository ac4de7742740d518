// Package exitcode classifies the errors that end a node. It stands apart from the node, so that the command line can
// use it without linking one.
package exitcode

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
	Full    = 10 // the disk is full
	Disk    = 11 // the disk failed
	History = 12 // the log, state, keys, signed checkpoints or directory are damaged or inconsistent, or this is a copy of a running node
	Unknown = 13 // a newer release wrote an entry that this one does not understand
	Removed = 14 // the node was removed from its cluster
	Fenced  = 15 // a promoted standby has replaced the cluster
)

// Of returns the exit code for an error from opening or running a node, or 1 if no specific code applies.
func Of(err error) int {
	switch {
	case err == nil:
		return 0
	case errors.As(err, new(*archiver.FencedError)):
		return Fenced
	case errors.Is(err, command.ErrUnknown):
		return Unknown
	case errors.Is(err, membership.ErrRemoved):
		return Removed
	case errors.Is(err, unix.ENOSPC), errors.Is(err, unix.EDQUOT):
		return Full
	case errors.Is(err, cluster.ErrDisk), errors.Is(err, disk.ErrSync), errors.Is(err, blob.ErrSync), errors.Is(err, unix.EIO):
		return Disk
	case errors.Is(err, cluster.ErrHistory), errors.Is(err, cluster.ErrDuplicateNode), errors.Is(err, audit.ErrFork),
		errors.Is(err, audit.ErrRollback), errors.Is(err, audit.ErrLastSigned),
		errors.Is(err, state.ErrUnusable), errors.Is(err, command.ErrCorrupt), errors.Is(err, keys.ErrCluster),
		errors.Is(err, keys.ErrFormat), errors.Is(err, datadir.ErrData):
		return History
	}
	return 1
}
