package console_test

import (
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
)

// A tenant's deletion ends its console logins, API keys and unexpired access tokens with the next request.
func TestDeletedTenantKeepsNoCredential(t *testing.T) {
	t.Parallel()
	n := appliancetest.Start(t, appliancetest.Port())
	first, second := n.Home.NewKey(t, access.PlatformAdmin), n.Home.NewKey(t, access.PlatformAdmin)
	bank := n.Tenant(t)
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	keys, err1 := json.Marshal(jose.JSONWebKeySet{Keys: []jose.JSONWebKey{{Key: key.Public()}}})
	signer, err2 := jose.NewSigner(jose.SigningKey{Algorithm: jose.EdDSA, Key: key}, nil)
	token, err3 := jwt.Signed(signer).Claims(map[string]any{"iss": "https://login.bank.example", "aud": "api", "sub": "core",
		"exp": n.Clock.Now().Add(time.Hour).Unix(), "roles": "verify"}).Serialize()
	require.NoError(t, errors.Join(err1, err2, err3))
	bank.Admin.Do(t, "PUT", "/v1/token-issuer", appliancetest.JSON(fmt.Sprintf(
		`{"issuer":"https://login.bank.example","audience":"api","roles":[{"name":"verify","role":"operator"}],"keys":%q}`, keys))).Want(t, 200)
	clients, reviewer := []*appliancetest.Client{bank.Key(t, access.Operator), n.As(token)}, newUser(t, n, bank, "Anna", access.Reviewer)
	for _, c := range clients {
		c.Do(t, "GET", "/v1/sessions", nil).Want(t, 200)
	}
	reviewer.get(t, "/console/sessions").want(t, 200)

	path := "/v1/tenants/" + bank.ID
	first.Do(t, "PUT", path+"/suspension", nil).Want(t, 200)
	var requested struct{ Requests []struct{ ID string } }
	first.Do(t, "POST", path+"/requests", appliancetest.JSON(`{"action":"delete"}`)).Want(t, 200).JSON(t, &requested)
	second.Do(t, "POST", path+"/approval", appliancetest.JSON(map[string]any{"request": requested.Requests[0].ID, "approve": true})).Want(t, 200)

	for _, c := range clients {
		c.Do(t, "GET", "/v1/sessions", nil).Refused(t, "unauthorized")
	}
	if a := reviewer.get(t, "/console/sessions").want(t, 303); !strings.HasPrefix(a.header.Get("Location"), "/console/sign-in") {
		t.Errorf("the browser is sent to %s", a.header.Get("Location"))
	}
	if appliancetest.Counts(first.Leaves(t, "system"))["auth.deny"] == 0 {
		t.Error("no denial is in the log")
	}
}
