package rest_test

import (
	"crypto/ed25519"
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
)

func TestAccessToken(t *testing.T) {
	t.Parallel()
	n, home := newTenant(t)
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	keys, err := json.Marshal(jose.JSONWebKeySet{Keys: []jose.JSONWebKey{{Key: key.Public()}}})
	require.NoError(t, err)
	home.Admin.Do(t, "PUT", "/v1/token-issuer", appliancetest.JSON(fmt.Sprintf(
		`{"issuer":"https://login.bank.example","audience":%q,"roles":[{"name":"verify","role":"operator"}],"keys":%q}`, home.ID, keys))).Want(t, 200)
	with := func(audience string, lasts time.Duration) *appliancetest.Client {
		signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.EdDSA, Key: key}, nil)
		require.NoError(t, err)
		token, err := jwt.Signed(signer).Claims(map[string]any{"iss": "https://login.bank.example", "aud": audience, "sub": "core",
			"exp": n.Clock.Now().Add(lasts).Unix(), "roles": []string{"verify"}}).Serialize()
		require.NoError(t, err)
		return n.As(token)
	}
	core := with(home.ID, time.Hour)
	session := "/v1/sessions/" + core.Create(t)
	core.Do(t, "GET", "/v1/clients", nil).Refused(t, "forbidden")
	with(home.ID, -time.Second).Do(t, "GET", session, nil).Refused(t, "unauthorized")
	with("payments", time.Hour).Do(t, "GET", session, nil).Refused(t, "unauthorized")

	leaves := home.Key(t, access.Auditor).Leaves(t, "tenant")
	i := slices.IndexFunc(leaves, func(l appliancetest.Leaf) bool {
		return l.Action == "session.create" && l.Actor["authn"] == access.ByToken
	})
	if i < 0 {
		t.Fatal("the audit log does not name the token's client")
	}
	client := "/v1/clients/" + leaves[i].Actor["id"]
	home.Admin.Do(t, "POST", client+"/keys", appliancetest.JSON(`{}`)).Refused(t, "bad-value")
	revoked := home.Admin.Do(t, "DELETE", client, nil).Want(t, 200)
	assert.Equal(t, "core", revoked.Text(t, "token_subject"), "token_subject: %s", revoked.Body)
	core.Do(t, "GET", session, nil).Refused(t, "unauthorized")
}
