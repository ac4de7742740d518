package rest_test

import (
	"bytes"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/ops/keyrotation"
	"gatehouse/store/testwait"
)

// unreadCase returns the claimed case of a test tenant's session whose MRZ could not be read.
func unreadCase(t *testing.T, home *appliancetest.Tenant, by *appliancetest.Client) caseAnswer {
	t.Helper()
	return decodeCase(t, postToCase(t, by, home.Key(t, access.Operator).UnreadCase(t), "claim", nil))
}

func activateWatchList(t *testing.T, officer *appliancetest.Client, rows ...string) {
	t.Helper()
	officer.Do(t, "POST", "/v1/lists/watch/activate", importList(t, officer, rows...).versionBody()).Want(t, 200)
}

func identity(name, birth string) map[string]string {
	return map[string]string{"name": name, "birth_date": birth, "document_number": "KGA1Z1E78"}
}

func confirmed() map[string]string {
	return map[string]string{"outcome": "approved", "reason": "confirmed"}
}

// A typed identity is shown with its case, and repeated requests add nothing.
func TestEnteredIdentityIsShownOnce(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home := n.TestTenant(t, "specimens")
	reviewer, officer := home.Key(t, access.Reviewer), home.Key(t, access.Compliance)
	c := unreadCase(t, home, reviewer)
	activateWatchList(t, officer, "w-1,person,Emeka Zoltowska")
	get := func() *appliancetest.Response {
		return officer.Do(t, "GET", "/v1/cases/"+c.ID, nil, "Purpose: review")
	}
	postToCase(t, reviewer, c.ID, "decision", confirmed()).Refused(t, "not-screened")

	typed := identity("Xenia  Šimkutė ", "1974-08-12")
	for range 2 {
		got := decodeCase(t, postToCase(t, reviewer, c.ID, "identity", typed, "Idempotency-Key: identity-1"))
		assert.Equal(t, "review", got.Desk, "after the identity was entered: queue")
		assert.NotContains(t, got.Reasons, "screening.not_screened", "after the identity was entered")
	}
	var shown struct {
		Identities []struct{ Name, By string }
	}
	get().JSON(t, &shown)
	require.Len(t, shown.Identities, 1, "shown.Identities")
	assert.Equal(t, "Xenia Šimkutė", shown.Identities[0].Name, "shown.Identities[0].Name")
	assert.Equal(t, reviewer.ID, shown.Identities[0].By, "shown.Identities[0].By")
	for range 2 {
		postToCase(t, reviewer, c.ID, "decision", confirmed(), "Idempotency-Key: approval-1").Want(t, 200)
	}
}

// A typed identity is still readable after every key above it was replaced.
func TestEnteredIdentitySurvivesKeyRotation(t *testing.T) {
	t.Parallel()
	n := appliancetest.Start(t, appliancetest.Config(func(c *appliance.Config) {
		c.Renewals = keyrotation.Schedule{Every: 20 * time.Millisecond, After: 1, Pause: 1, Drain: 1}
	}))
	home := n.TestTenant(t, "specimens")
	officer := home.Key(t, access.Compliance)
	c := unreadCase(t, home, officer)
	postToCase(t, officer, c.ID, "identity", identity("Otto Specimen", "1950")).Want(t, 200)
	n.Home.Admin.Do(t, "POST", "/v1/keys/rotate", nil).Want(t, 200)
	var keys struct {
		Levels []struct {
			Name string
			Old  int
		}
	}
	testwait.Until(t, func() bool {
		n.Home.Admin.Do(t, "GET", "/v1/keys", nil).Want(t, 200).JSON(t, &keys)
		old := 0
		for _, l := range keys.Levels {
			if l.Name == "tenants" || l.Name == "people" {
				old += l.Old
			}
		}
		return old == 0
	}, func() string { return fmt.Sprintf("the rotation has not finished: %+v", keys) })
	n.Restart(t, func() {})
	if a := officer.Do(t, "GET", "/v1/cases/"+c.ID, nil, "Purpose: review").Want(t, 200); !bytes.Contains(a.Body, []byte("Otto Specimen")) {
		t.Errorf("the identity is gone: %s", a.Body)
	}
}
