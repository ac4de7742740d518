package replica

import "errors"

// Errors that callers can act on. Errors of package blob are returned wrapped; after blob.ErrSync the process
// must stop.
var (
	// ErrOneCopy reports that no second copy could be stored. Nothing was kept, and the request may be
	// retried.
	ErrOneCopy = errors.New("no other node stored a copy of the blob: check the other nodes")
	// ErrNoCopy reports that all other nodes responded and none has the blob. It is joined with the local
	// error.
	ErrNoCopy = errors.New("no node has an intact copy of the blob: restore it from a backup")
	// ErrUnreached reports that a node that may have the blob is unreachable. The request may be retried.
	ErrUnreached = errors.New("the blob is missing or damaged here, and another node that may have a copy cannot be reached")
	// ErrTier reports that a blob is in the storage tier, and that neither the tier nor a backup delivers it now.
	ErrTier = errors.New("neither the storage tier nor a backup can deliver the picture now")

	errAbsent = errors.New("blob not found on the node")
	errIdle   = errors.New("no data arrived for too long")
	errSlow   = errors.New("the transfer took too long")
	errBusy   = errors.New("too many transfers are in progress")
	errNames  = errors.New("invalid list of blob names")
)
