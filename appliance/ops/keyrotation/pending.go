package keyrotation

import (
	"context"
	"encoding/hex"
	"net/http"
	"slices"
	"sync"
)

// sealedHeader marks the response of a sealed member. Such a member stores a new key-ring, but its seal file keeps
// the earlier root key until it is unsealed. A member that has yet to destroy an old HSM key sets it too.
const sealedHeader = "Gatehouse-Sealed"

// holdsEarlierRoot reports whether this node's slots may still lead to a replaced root key.
func (c *Distributor) holdsEarlierRoot() bool {
	return c.Keys.Sealed() || c.Keys.HasOldHSMKey(c.HSMToken)
}

// PendingNodes returns the members that may still hold replaced keys: those that are sealed or do not confirm that
// they have the committed key-ring. A rotation does not wait for them, because a lost node must not keep a leaked
// key in use.
func (c *Distributor) PendingNodes(ctx context.Context) ([]string, error) {
	ring, err := c.committedRing()
	if err != nil || ring == nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, progressTimeout)
	defer cancel()
	pending := slices.Clone(c.Members.Others())
	var asking sync.WaitGroup
	for i, node := range pending {
		asking.Go(func() {
			if c.confirmsRing(ctx, node, ring.Sum) {
				pending[i] = ""
			}
		})
	}
	asking.Wait()
	if c.holdsEarlierRoot() || !c.HasCurrentRing() {
		pending = append(pending, c.Node)
	}
	return slices.DeleteFunc(pending, func(node string) bool { return node == "" }), nil
}

// confirmsRing reports whether a member is unsealed and uses the key-ring with this sum. It uses the endpoint that
// serves the key-ring, which earlier releases have too.
func (c *Distributor) confirmsRing(ctx context.Context, node string, sum []byte) bool {
	r, err := http.NewRequestWithContext(ctx, http.MethodHead, ringPath+hex.EncodeToString(sum), nil)
	if err != nil {
		return false
	}
	answer, err := c.Members.Do(node, r)
	if err != nil {
		return false
	}
	defer answer.Body.Close()
	return answer.StatusCode == http.StatusOK && answer.Header.Get(sealedHeader) == ""
}
