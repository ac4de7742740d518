package wallet_test

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/engine/wallet"
)

type signedRequest struct {
	Expires int64 `json:"exp"`
	Query   struct {
		Credentials []struct {
			ID     string
			Meta   map[string][]string
			Sets   [][]string `json:"claim_sets"`
			Claims []struct {
				ID   string
				Path []any
			}
		}
		Sets []struct{ Options [][]string } `json:"credential_sets"`
	} `json:"dcql_query"`
}

func readSigned(t *testing.T, r *wallet.Request) (s signedRequest) {
	signed, err := r.Sign(now())
	require.NoError(t, err)
	t.Logf("the request has %d bytes", len(signed))
	payload, err := base64.RawURLEncoding.DecodeString(strings.Split(signed, ".")[1])
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(payload, &s))
	return s
}

func TestEachTypeHasItsOwnQuery(t *testing.T) {
	r := newRequest(newIssuer(t, "provider"), 1)
	s := readSigned(t, r)
	assert.Greater(t, s.Expires, now().Unix(), "the request's expiry")
	require.Len(t, s.Query.Credentials, 2, "queries")
	assert.Equal(t, []string{"urn:eudi:pid:nl:1"}, s.Query.Credentials[1].Meta["vct_values"], "the types of the second")
	assert.Equal(t, [][]string{{"pid"}, {"pid-nl"}}, s.Query.Sets[0].Options, "the alternatives")

	r.HasOneQuery = true
	s = readSigned(t, r)
	require.Len(t, s.Query.Credentials, 1, "queries beside nodes of 0.7.0")
	assert.Equal(t, "pid", s.Query.Credentials[0].ID, "the id that those know")
}

func TestNestedClaimsAreAskedForByMember(t *testing.T) {
	r := newRequest(newIssuer(t, "provider"), 1)
	r.Attributes = wallet.Attributes()
	query := readSigned(t, r).Query.Credentials[0]
	paths := map[string]string{}
	for _, c := range query.Claims {
		paths[c.ID] = fmt.Sprint(c.Path)
	}
	describe := func(set []string) (text string) {
		for _, id := range set {
			text += paths[id]
		}
		return text
	}

	const required = "[family_name][given_name][birthdate]"
	assert.Equal(t, required+"[picture][personal_administrative_number][nationalities <nil>]"+
		"[place_of_birth locality][place_of_birth region][place_of_birth country][address formatted]", describe(query.Sets[0]), "the first choice")
	assert.Equal(t, required, describe(query.Sets[len(query.Sets)-1]), "the last choice")
	assert.Equal(t, required+"[picture]", describe(query.Sets[len(query.Sets)/2-1]), "the last choice before any without the picture")
}
