package watch

import (
	"fmt"

	"gatehouse/cluster"
)

var (
	// ErrStalled reports that a write has hung for so long that the node exits and leaves its work to the
	// others. It counts as a disk failure: exit code 11.
	ErrStalled = fmt.Errorf("%w: a write has stalled", cluster.ErrDisk)
	// ErrDiffers reports that this node's state differs from the majority's, so it must stop: exit code 12.
	ErrDiffers = fmt.Errorf("%w: this node's state differs from the majority's", cluster.ErrHistory)
)
