package idp

import (
	"context"
	"crypto/rsa"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/go-jose/go-jose/v4"
	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/base/egress"
	"gatehouse/appliance/base/problem"
	"gatehouse/store/command"
)

const (
	// refreshAfter is the age at which keys are fetched again, so that a withdrawn key stops working.
	refreshAfter = 5 * time.Minute
	// fetchPause is the least time between two fetches, so that forged tokens cannot flood the issuer.
	fetchPause = 10 * time.Second
	// keysLast is how long keys are used while they cannot be fetched again. It outlasts a night's outage.
	keysLast = 24 * time.Hour
	// minRSABits is the minimum of RFC 7518, 3.3.
	minRSABits = 2048
	// maxKeys bounds the work for a token that names no key. Issuers publish fewer than ten.
	maxKeys = 32
)

// keyCache holds the signing keys of one tenant's issuer. go-oidc has such a cache too, but it never drops a
// withdrawn key, and it asks the issuer again for every forged token.
type keyCache struct {
	issuer *command.TokenIssuer
	client *http.Client // nil if the keys are part of the settings
	log    *slog.Logger

	mu       sync.Mutex
	keys     []jose.JSONWebKey
	fetched  time.Time     // when keys was current
	tried    time.Time     // when the last fetch began
	checked  time.Time     // when the last fetch that has ended began
	failed   bool          // that fetch has failed
	fetching chan struct{} // closed when the running fetch ends; nil if there is none
}

// keyCacheOf returns the cache for a tenant's current settings.
func (s *Tokens) keyCacheOf(t *command.Tenant) (k *keyCache, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if k = s.keys[t.Id]; k != nil && proto.Equal(k.issuer, t.TokenIssuer) {
		return k, nil
	}
	k = &keyCache{issuer: t.TokenIssuer, log: s.Log.With("tenant", t.Id)}
	if k.issuer.KeysUrl == "" {
		k.keys, err = parseKeys([]byte(k.issuer.Keys))
	} else {
		k.client, err = s.newClient(k.issuer)
	}
	if err != nil {
		return nil, fmt.Errorf("the token issuer of tenant %s: %w", t.Id, err)
	}
	s.keys[t.Id] = k
	return k, nil
}

func (s *Tokens) newClient(issuer *command.TokenIssuer) (*http.Client, error) {
	t, err := NewTransport(s.Allow, s.Proxies, s.Dialer, issuer.Authority, s.Now)
	if err != nil {
		return nil, err
	}
	return t.Client(), nil
}

// verify checks a token's signature. It waits for the issuer only if no cached key fits.
func (k *keyCache) verify(ctx context.Context, t *token, now time.Time) error {
	if keys, _, _ := k.current(now, refreshAfter); t.isSignedBy(keys) {
		return nil
	}
	keys, failed, fetching := k.current(now, 0) // the issuer may have a new key
	if fetching != nil {
		select {
		case <-fetching:
		case <-ctx.Done():
			return ctx.Err()
		}
		keys, failed, _ = k.current(now, refreshAfter)
	}
	switch named := slices.ContainsFunc(keys, func(key jose.JSONWebKey) bool { return key.KeyID == t.header().KeyID }); {
	case t.isSignedBy(keys):
		return nil
	case failed && !named:
		p := problem.New(problem.Unavailable, "this node cannot fetch the signing keys of the access token's issuer").
			WithAdvice("try again; the node's log has the cause")
		p.After = fetchPause
		return p
	}
	return invalid("the access token is not signed with a key of its issuer")
}

// current returns the usable keys, and starts a fetch if they are at least maxAge old.
func (k *keyCache) current(now time.Time, maxAge time.Duration) (keys []jose.JSONWebKey, failed bool, fetching <-chan struct{}) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.client == nil {
		return k.keys, false, nil
	}
	age := now.Sub(k.fetched).Abs()
	if k.fetching == nil && age >= maxAge && now.Sub(k.tried).Abs() >= fetchPause {
		k.tried, k.fetching = now, make(chan struct{})
		go k.refresh(now)
	}
	// Keys that nobody has needed for a while may have been withdrawn long ago, so the issuer is asked first.
	if now.Sub(k.checked).Abs() < 2*refreshAfter && age < keysLast {
		keys = k.keys
	}
	return keys, k.failed, k.fetching
}

// refresh fetches the keys. It belongs to no request, and the HTTP client's timeout ends it.
func (k *keyCache) refresh(now time.Time) {
	keys, err := fetchKeys(context.Background(), k.client, k.issuer.KeysUrl)
	if err != nil {
		k.log.Warn("the signing keys of a token issuer could not be fetched", "error", err)
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.failed = err != nil && !errors.Is(err, errNoKeys); !k.failed { // an empty set withdraws all keys
		k.keys, k.fetched = keys, now
	}
	close(k.fetching)
	k.fetching, k.checked = nil, now
}

// isSignedBy reports whether one of the keys has signed the token.
func (t *token) isSignedBy(keys []jose.JSONWebKey) bool {
	h := t.header()
	return slices.ContainsFunc(keys, func(key jose.JSONWebKey) bool {
		if h.KeyID != "" && key.KeyID != "" && key.KeyID != h.KeyID || key.Algorithm != "" && key.Algorithm != h.Algorithm {
			return false
		}
		_, err := t.signed.Verify(key.Key)
		return err == nil
	})
}

var errNoKeys = errors.New("the key set has no signing key: it needs RSA of at least 2048 bits, ECDSA or Ed25519")

// parseKeys returns the signing keys in a JSON Web Key Set. It skips keys of other kinds (RFC 7517, 5).
func parseKeys(text []byte) (keys []jose.JSONWebKey, err error) {
	var set struct {
		Keys []json.RawMessage `json:"keys"`
	}
	if json.Unmarshal(text, &set) != nil || set.Keys == nil {
		return nil, errors.New(`it is not a JSON Web Key Set, which has the form {"keys": […]}`)
	}
	for _, raw := range set.Keys {
		var key jose.JSONWebKey
		if key.UnmarshalJSON(raw) != nil {
			continue
		}
		if !key.IsPublic() {
			return nil, errors.New("the key set contains a private or secret key: publish only public keys")
		}
		if r, ok := key.Key.(*rsa.PublicKey); (key.Use == "" || key.Use == "sig") && (!ok || r.N.BitLen() >= minRSABits) {
			keys = append(keys, key)
		}
	}
	switch {
	case len(keys) == 0:
		return nil, errNoKeys
	case len(keys) > maxKeys:
		return nil, fmt.Errorf("the key set has more than %d signing keys", maxKeys)
	}
	return keys, nil
}

func fetchKeys(ctx context.Context, client *http.Client, address string) ([]jose.JSONWebKey, error) {
	body, err := get(ctx, client, address)
	if err != nil {
		return nil, err
	}
	keys, err := parseKeys(body)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", address, err)
	}
	return keys, nil
}

// get returns a document, whose size the client's transport limits. Its errors never quote a response.
func get(ctx context.Context, client *http.Client, address string) ([]byte, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return nil, err
	}
	response, err := client.Do(r)
	switch untrusted := (*tls.CertificateVerificationError)(nil); {
	case errors.Is(err, egress.ErrForbidden):
		return nil, fmt.Errorf("the node may not connect to %s: %s", r.URL.Host, ForbiddenAdvice)
	case errors.As(err, &untrusted):
		return nil, fmt.Errorf("the node does not trust the certificate of %s (%w): add its CA with --authority", r.URL.Host, untrusted.Err)
	case err != nil:
		return nil, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s answered with status %d", address, response.StatusCode)
	}
	return io.ReadAll(response.Body)
}
