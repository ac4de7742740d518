package peer_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"gatehouse/cluster/peer"
	"gatehouse/cluster/pki"
)

func TestAnExpiredCertificateServesOnlyForItsRenewal(t *testing.T) {
	for _, ahead := range []time.Duration{2 * pki.Lifetime, -2 * pki.Lifetime} {
		h := newHouse(t)
		a, b, removed := h.member(t, "a"), h.member(t, "b"), h.member(t, "c")
		h.remove("c")
		a.ahead.Store(int64(ahead))
		reaches := func(from *node, channel peer.Channel) bool { _, err := from.ask(t, channel, "a"); return err == nil }
		assert.False(t, reaches(b, peer.RPC), "a member reaches the commands")
		assert.False(t, reaches(b, peer.Blob), "a member reaches the pictures")
		assert.True(t, reaches(b, peer.Renewal), "a member reaches the renewal")
		assert.False(t, reaches(removed, peer.Renewal), "a removed member reaches the renewal")
		a.sealed.Store(true)
		assert.True(t, reaches(b, peer.RPC), "a member reaches a sealed node")
		assert.False(t, reaches(removed, peer.RPC), "a removed member reaches a sealed node")
	}
}
