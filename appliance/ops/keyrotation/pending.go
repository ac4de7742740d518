package keyrotation

import (
	"context"
	"encoding/hex"
	"net/http"
	"slices"
	"sync"

	"gatehouse/cluster/peer"
)

// sealedHeader marks the response of a sealed member. Such a member stores a new key-ring, but its seal file keeps
// the earlier root key until it is unsealed. A member that has yet to destroy an old HSM key sets it too.
const sealedHeader = "Gatehouse-Sealed"

// holdsEarlierRoot reports whether this node's slots may still lead to a replaced root key.
func (d *Distributor) holdsEarlierRoot() bool {
	return d.Keys.Sealed() || d.Keys.HasOldHSMKey(d.HSMToken)
}

// PendingNodes returns the members that may still hold replaced keys: those that are sealed or do not confirm that
// they have the committed key-ring. A rotation does not wait for them, because a lost node must not keep a leaked
// key in use.
func (d *Distributor) PendingNodes(ctx context.Context) ([]string, error) {
	ring, err := d.committedRing()
	if err != nil || ring == nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, progressTimeout)
	defer cancel()
	pending := slices.Clone(d.Members.Others())
	var asking sync.WaitGroup
	for i, node := range pending {
		asking.Go(func() {
			if d.confirmsRing(ctx, node, ring.Sum) {
				pending[i] = ""
			}
		})
	}
	asking.Wait()
	if d.holdsEarlierRoot() || !d.HasCurrentRing() {
		pending = append(pending, d.Node)
	}
	return slices.DeleteFunc(pending, func(node string) bool { return node == "" }), nil
}

// confirmsRing reports whether a member is unsealed and uses the key-ring with this sum. It uses the endpoint that
// serves the key-ring, which earlier releases have too.
func (d *Distributor) confirmsRing(ctx context.Context, node string, sum []byte) bool {
	_, header, err := peer.Call(ctx, d.Members, node, peer.Request{Method: http.MethodHead, Path: ringPath + hex.EncodeToString(sum)})
	return err == nil && header.Get(sealedHeader) == ""
}
