package appliance_test

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

func TestSetup(t *testing.T) {
	t.Parallel()
	n := appliancetest.Open(t)
	try := func(code string) *appliancetest.Response {
		t.Helper()
		return n.Anonymous().Do(t, "POST", "/v1/setup",
			appliancetest.JSON(map[string]string{"code": code, "organisation": "First Bank", "name": "head office"}))
	}
	first := n.SetupCode()
	if first == "" {
		t.Fatal("a new node has no code")
	}
	n.Clock.Stop(t) // a wrong code delays the next attempt by only a second
	try("0000").Want(t, 401).Refused(t, "wrong-setup-code")
	a := try(first).Want(t, 429)
	assertRetryAfter(t, a)
	n.Restart(t, nil) // prints a new code and invalidates the first
	require.NotEqual(t, first, n.SetupCode(), "SetupCode")
	require.NotEmpty(t, n.SetupCode(), "SetupCode")
	try(first).Refused(t, "wrong-setup-code")
	n.Clock.Advance(2 * time.Minute)
	code := n.SetupCode()
	made := try(code).Want(t, 201)
	try(code).Want(t, 409).Refused(t, "set-up-already")
	admin := n.As(made.Text(t, "key"))
	counts := appliancetest.Counts(admin.Leaves(t, "system"))
	assert.Equal(t, 1, counts["setup.complete"], "counts[setup.complete]")
	assert.Equal(t, 1, counts["cluster.found"], "counts[cluster.found]")
	assert.GreaterOrEqual(t, counts["setup.deny"]+counts["command.refused"], 2, "counts[setup.deny] + counts[command.refused]")
	n.Restart(t, nil)
	if n.SetupCode() != "" {
		t.Error("a node that was set up has a code")
	}
	admin.Do(t, "GET", "/v1/tenants", nil).Want(t, 200)
}

// Shares are entered one by one to unseal. A wrong one is reported and logged.
func TestShares(t *testing.T) {
	testtier.Sequential(t)
	t.Parallel()
	n := appliancetest.Start(t)
	admin := n.Home.Admin
	var slot struct {
		Slot   struct{ ID string }
		Shares []string
	}
	admin.Do(t, "POST", "/v1/seal/slots", appliancetest.JSON(`{"kind":"shamir","threshold":2,"shares":3}`)).Want(t, 201).JSON(t, &slot)
	require.Len(t, slot.Shares, 3, "slot.Shares")
	id := n.Home.Key(t, access.Operator).Filled(t)
	admin.Do(t, "POST", "/v1/seal/close", nil).Want(t, 200)
	open := func(share string) *appliancetest.Response {
		t.Helper()
		return admin.Do(t, "POST", "/v1/seal/open", appliancetest.JSON(map[string]string{"share": share}))
	}
	open("nonsense").Want(t, 422).Refused(t, "wrong-secret")
	afterDelay := func(share string) (a *appliancetest.Response) {
		testwait.For(t, "the delay after a wrong share to end", func() bool {
			if a = open(share); a.Status == 429 {
				assertRetryAfter(t, a)
			}
			return a.Status != 429
		})
		return a.Want(t, 200)
	}
	a := afterDelay(slot.Shares[2])
	assert.Equal(t, "true", a.Text(t, "sealed"), "sealed")
	assert.Equal(t, "1", a.Text(t, "shares_given"), "shares_given")
	assert.Equal(t, "2", a.Text(t, "shares_needed"), "shares_needed")
	open(slot.Shares[2]).Refused(t, "wrong-secret") // the same again
	a = afterDelay(slot.Shares[0])
	assert.Equal(t, "false", a.Text(t, "sealed"), "sealed: %s", a.Body)
	if s := n.Home.Key(t, access.Operator).Do(t, "POST", "/v1/sessions/"+id+"/submit?wait=30s", nil).Want(t, 200); s.Text(t, "state") != "approved" {
		t.Errorf("after the seal was opened: %s", s.Body)
	}
	counts := appliancetest.Counts(admin.Leaves(t, "system"))
	assert.Equal(t, 1, counts["seal.seal"], "counts[seal.seal]")
	assert.Equal(t, 2, counts["seal.unseal"], "counts[seal.unseal]")
	assert.Equal(t, 2, counts["seal.unseal.failed"], "counts[seal.unseal.failed]")
	assert.Equal(t, 2, counts["seal.slot.add"], "counts[seal.slot.add]")
	admin.Do(t, "DELETE", "/v1/seal/slots/"+slot.Slot.ID, nil).Want(t, 200)
	var seal struct{ Slots []struct{ ID string } }
	admin.Do(t, "GET", "/v1/seal", nil).Want(t, 200).JSON(t, &seal)
	require.Len(t, seal.Slots, 1, "seal.Slots")
	admin.Do(t, "DELETE", "/v1/seal/slots/"+seal.Slots[0].ID, nil).Want(t, 409).Refused(t, "last-one")
}

// A node that starts without its key file is sealed, and says so.
func TestStartsSealed(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	n := appliancetest.Start(t)
	admin := n.Home.Admin
	var slot struct{ Shares []string }
	admin.Do(t, "POST", "/v1/seal/slots", appliancetest.JSON(`{"kind":"shamir","threshold":2,"shares":2}`)).Want(t, 201).JSON(t, &slot)
	op := n.Home.Key(t, access.Operator)
	id := op.Filled(t)
	op.Do(t, "POST", "/v1/sessions/"+id+"/submit", nil).Want(t, 202)
	n.Restart(t, func() { n.LoseKeyFile(t) })
	op.Do(t, "GET", "/v1/sessions/"+id, nil).Want(t, 503).Refused(t, "sealed")
	for _, share := range slot.Shares {
		admin.Do(t, "POST", "/v1/seal/open", appliancetest.JSON(map[string]string{"share": share})).Want(t, 200)
	}
	s := op.Do(t, "GET", "/v1/sessions/"+id+"?wait=30s", nil).Want(t, 200)
	assert.Equal(t, "approved", s.Text(t, "state"), "state: %s", s.Body)
}

// A missing key file is reported as a wrong secret, not as a node failure.
func TestUnsealWithoutKeyFile(t *testing.T) {
	t.Parallel()
	n := appliancetest.Start(t)
	admin := n.Home.Admin
	admin.Do(t, "POST", "/v1/seal/close", nil).Want(t, 200)
	keyFile := n.Data + ".seal"
	require.NoError(t, os.Rename(keyFile, keyFile+".away"))
	open := func() *appliancetest.Response {
		t.Helper()
		return admin.Do(t, "POST", "/v1/seal/open", appliancetest.JSON(`{"file":true}`))
	}
	for range 2 { // not a guess, so there is no backoff
		open().Want(t, 422).Refused(t, "wrong-secret")
	}
	require.NoError(t, os.Rename(keyFile+".away", keyFile))
	open().Want(t, 200)
	counts := appliancetest.Counts(admin.Leaves(t, "system"))
	assert.Equal(t, 2, counts["seal.unseal.failed"], "counts[seal.unseal.failed]")
	assert.Equal(t, 1, counts["seal.unseal"], "counts[seal.unseal]")
}

// A change to the seal's slots is audited beforehand, and its result afterwards.
func TestSlotsAreInTheLog(t *testing.T) {
	t.Parallel()
	n := appliancetest.Start(t)
	admin := n.Home.Admin
	add := func(path string) *appliancetest.Response {
		t.Helper()
		return admin.Do(t, "POST", "/v1/seal/slots", appliancetest.JSON(map[string]string{"kind": "file", "path": path}))
	}
	dir := t.TempDir()
	add(filepath.Join(dir, "none", "key")).Want(t, 400).Refused(t, "bad-value")
	blocked := filepath.Join(dir, "file")
	require.NoError(t, os.WriteFile(blocked, nil, 0o600))
	add(filepath.Join(blocked, "key")).Want(t, 400).Refused(t, "bad-value") // under a file
	add(blocked).Want(t, 409).Refused(t, "exists")
	slot := add(filepath.Join(dir, "key")).Want(t, 201).Text(t, "slot.id")
	admin.Do(t, "DELETE", "/v1/seal/slots/"+slot, nil).Want(t, 200)
	type step struct{ action, step, result, slot string }
	want := []step{
		{"seal.slot.add", "begun", "ok", ""}, {"seal.slot.add", "done", "failed", ""},
		{"seal.slot.add", "begun", "ok", ""}, {"seal.slot.add", "done", "failed", ""},
		{"seal.slot.add", "begun", "ok", ""}, {"seal.slot.add", "done", "failed", ""},
		{"seal.slot.add", "begun", "ok", ""}, {"seal.slot.add", "done", "ok", slot},
		{"seal.slot.remove", "begun", "ok", slot}, {"seal.slot.remove", "done", "ok", slot},
	}
	var got []step
	for _, l := range admin.Leaves(t, "system") {
		if l.Action == "seal.slot.add" || l.Action == "seal.slot.remove" {
			text, _ := l.Data["step"].(string)
			got = append(got, step{l.Action, text, l.Result, l.Object["id"]})
		}
	}
	assert.Equal(t, want, got, "the log has\n%v, want\n%v", got, want)
}
