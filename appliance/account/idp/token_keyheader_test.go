package idp_test

import (
	"slices"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"

	"gatehouse/appliance/base/problem"
)

// A token's header may name a key or its address. Neither is used. The injected resolver and dialer record every
// attempt, and the issuer runs in memory.
func TestKeysNamedByATokenAreIgnored(t *testing.T) {
	b, forger := newBank(t), newKey("first")
	network, issuer := b.network, b.server.Listener.Addr().String()
	for _, elsewhere := range []string{"https://elsewhere.invalid/keys", b.server.URL + "/forged"} {
		for name, value := range map[jose.HeaderKey]any{"jku": elsewhere, "x5u": elsewhere, "kid": elsewhere, "jwk": forger.Public()} {
			b.Advance(10 * time.Second) // so that the keys may be fetched again
			b.refuses(sign(jose.ES256, forger.Key, map[jose.HeaderKey]any{name: value}, b.payload(nil)), problem.Unauthorized, "not signed with a key")
		}
		b.accepts(sign(jose.ES256, b.key, map[jose.HeaderKey]any{"jku": elsewhere, "x5u": elsewhere}, b.payload(nil)))
	}
	if len(network.Lookups()) > 0 || !slices.Equal(slices.Compact(network.Attempts()), []string{issuer}) || slices.Contains(b.asked(), "/forged") {
		t.Errorf("lookups %v, connections %v, requests %v", network.Lookups(), network.Attempts(), b.asked())
	}
}
