package appliance

import (
	"context"
	"os"

	"gatehouse/appliance/base/datadir"
	"gatehouse/store/state"
)

// markMember leaves the marker that keeps this server from founding a new cluster if it loses its directory. A lone node
// with a key file needs none: that file has the same effect, and deleting both starts afresh.
func (n *Node) markMember(context.Context) {
	if n.marked.Load() {
		return
	}
	var setUp, alone bool
	if n.state.View(func(v *state.View) error {
		members, err := v.Members()
		setUp, alone = v.IsSetUp(), len(members) < 2 && !n.joined
		return err
	}) != nil || !setUp && !n.joined {
		return
	}
	if path, err := datadir.KeyFilePath(n.SealFile, n.Data); err == nil && alone {
		if _, err := os.Lstat(path); err == nil {
			return
		}
	}
	n.marked.Store(true)
	if err := datadir.MarkMember(n.Data, n.SealFile, n.cluster); err != nil {
		n.Log.Warn("if this server loses its data directory, it will found a new cluster", "error", err,
			"next", "name a place outside the directory where the node may write, with --seal-file")
	}
}
