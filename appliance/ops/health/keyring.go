package health

import (
	"context"
	"time"
)

// keyRingTimeout limits how long a request waits for a committed key-ring, which is either on this node's
// disk already or being fetched from another node.
const keyRingTimeout = 2 * time.Second

// WaitForKeyRing waits until this node has the current key-ring, because a client may follow up on one node's
// response at another node immediately. It reports whether the key-ring arrived.
func (s *Sources) WaitForKeyRing(ctx context.Context) bool {
	for end := time.Now().Add(keyRingTimeout); !s.HasCurrentRing(); time.Sleep(5 * time.Millisecond) {
		if ctx.Err() != nil || time.Now().After(end) {
			return false
		}
	}
	return true
}
