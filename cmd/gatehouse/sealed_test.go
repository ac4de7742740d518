package main_test

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/testtier"
)

const passphrase = "korrekt Pferd Batterie Heftklammer"

type sealJSON struct {
	Sealed       bool
	SharesGiven  int `json:"shares_given"`
	SharesNeeded int `json:"shares_needed"`
	Slots        []struct{ ID, Kind, Path string }
}

type addedSlot struct {
	Slot   struct{ ID, Kind string }
	Shares []string
}

// secretFile writes a file of one line that nobody else may read.
func (s *testNode) secretFile(t *testing.T, name, line string) string {
	t.Helper()
	file := filepath.Join(s.dir, name)
	require.NoError(t, os.WriteFile(file, []byte(line+"\n"), 0o600))
	return file
}

// startSealedNode returns a node with three slots that was restarted without its key file.
func startSealedNode(t *testing.T) (s *testNode, shares []string) {
	t.Helper()
	s = startNode(t)
	s.createClient(t, "branch", "operator", "auditor")
	phrase := s.secretFile(t, "passphrase", passphrase)
	a := runJSON[addedSlot](t, s, "admin", "seal", "add", "passphrase", "--passphrase-file", phrase)
	assert.Equal(t, "passphrase", a.Slot.Kind, "seal add passphrase: Slot.Kind")
	assert.Nil(t, a.Shares, "seal add passphrase: Shares")
	a = runJSON[addedSlot](t, s, "admin", "seal", "add", "shamir", "--threshold", "2", "--shares", "3")
	require.Equal(t, "shamir", a.Slot.Kind, "seal add shamir: Slot.Kind")
	require.Len(t, a.Shares, 3, "seal add shamir: Shares")
	s.stop(t)
	s.moveKeyFile(t)
	s.start(t)
	if !s.Sealed {
		t.Fatal("without its key file the node is not sealed")
	}
	return s, a.Shares
}

func (s *testNode) moveKeyFile(t *testing.T) {
	t.Helper()
	require.NoError(t, os.Rename(s.Data+".seal", filepath.Join(s.dir, "stick")))
}

func TestASealedNodeAnswersThreeThings(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	s, shares := startSealedNode(t)
	if code, _ := s.get(t, "/livez", ""); code != http.StatusOK {
		t.Errorf("livez: %d", code)
	}
	seal := runJSON[sealJSON](t, s, "admin", "seal", "status")
	assert.True(t, seal.Sealed, "seal status: seal.Sealed")
	assert.Len(t, seal.Slots, 3, "seal status: seal.Slots")
	for _, line := range []string{"status", "client list", "seal", "seal add shamir --threshold 2 --shares 2"} {
		s.runAs(t, "admin", append(words(line), "--json")...).assertProblem(t, 5, "", "sealed", "unseal")
	}
	for _, line := range []string{"session list", "audit tail", "audit checkpoint", "session create --consent-text 1 --consent-channel web"} {
		s.runAs(t, "branch", append(words(line), "--json")...).assertProblem(t, 5, "", "sealed", "unseal")
	}
	for _, path := range []string{"/readyz", "/metrics"} {
		code, _ := s.get(t, path, s.key(t, "admin"))
		assert.Equal(t, http.StatusServiceUnavailable, code, "%s: code", path)
	}
	// Nobody unseals without a credential.
	gatehouse(t, "unseal", "--share-file", s.secretFile(t, "share", shares[0]), "--server", s.Address, "--ca", s.CA, "--json").assertProblem(t, 4, "")
	s.runAs(t, "branch", "unseal", "--share-file", s.secretFile(t, "share", shares[0]), "--json").assertProblem(t, 4, "")
	s.stop(t)
}

func TestUnsealByPassphrase(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	s, _ := startSealedNode(t)
	s.runAs(t, "admin", "unseal", "--file", "--json").assertProblem(t, 3, "", "cannot find its key file "+s.Data+".seal")
	wrong := s.secretFile(t, "wrong", "korrekt Pferd Batterie Büroklammer")
	began := time.Now()
	for range 2 { // the second one waits: the node delays what follows a wrong one
		s.runAs(t, "admin", "unseal", "--passphrase-file", wrong, "--json").assertProblem(t, 3, "", "does not match any passphrase slot")
	}
	right := s.secretFile(t, "right", passphrase)
	if seal := runJSON[sealJSON](t, s, "admin", "unseal", "--passphrase-file", right); seal.Sealed {
		t.Errorf("unseal: %+v", seal)
	}
	if took := time.Since(began); took < time.Second {
		t.Errorf("two wrong passphrases and a right one took %v", took)
	}
	if v := s.verify(t, "branch"); v.State != "approved" {
		t.Errorf("after unsealing: %+v", v)
	}
	// The secret is prompted for on stdin, as at a console.
	if o := s.runAs(t, "admin", "seal", "--json"); o.code != 0 {
		t.Fatalf("seal: %+v", o)
	}
	c := command(t, "unseal", "--passphrase-file", "-", "--profile", s.profile("admin"), "--server", s.Address)
	c.Stdin = strings.NewReader(passphrase + "\n")
	o := run(t, c)
	assert.Zero(t, o.code, "unseal from stdin: exit code: %+v", o)
	assert.Regexp(t, `^Open\n`, o.stdout, "unseal from stdin")
	s.runAs(t, "admin", "unseal", "--passphrase-file", right, "--json").assertProblem(t, 3, "", "not sealed")
	s.stop(t)
}

func TestUnsealByShares(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	s, shares := startSealedNode(t)
	give := func(share string) commandResult {
		return s.runAs(t, "admin", "unseal", "--share-file", s.secretFile(t, "share", share), "--json")
	}
	first := decodeOne[sealJSON](t, give(shares[2]).stdout)
	assert.True(t, first.Sealed, "after one share: first.Sealed")
	assert.Equal(t, 1, first.SharesGiven, "after one share: first.SharesGiven")
	assert.Equal(t, 2, first.SharesNeeded, "after one share: first.SharesNeeded")
	give(shares[2]).assertProblem(t, 3, "", "was already entered")
	mistyped := []byte(shares[0])
	mistyped[len(mistyped)/2] ^= 1
	give(string(mistyped)).assertProblem(t, 3, "", "mistyped or damaged")
	if second := decodeOne[sealJSON](t, give(shares[0]).stdout); second.Sealed {
		t.Errorf("after two shares: %+v", second)
	}
	if v := s.verify(t, "branch"); v.State != "approved" {
		t.Errorf("after unsealing: %+v", v)
	}
	s.stop(t)
}

// Jobs submitted before sealing wait until the node is unsealed.
func TestJobsOutliveTheSeal(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	s := startNode(t)
	s.createClient(t, "branch", "operator")
	const jobs = 6 // about half a second of one core each
	var ids []string
	person := s.secretFile(t, "reference", "customer 1") // one of them: no duplicates
	for range jobs {
		made := runJSON[sessionJSON](t, s, "branch", append([]string{"session", "create", "--subject-ref-file", person}, consentFlags...)...)
		ids = append(ids, made.ID)
		for slot, file := range map[string]string{"document_front": passport, "selfie": obama2} {
			if o := s.runAs(t, "branch", "session", "put", made.ID, slot, file); o.code != 0 {
				t.Fatalf("session put: %+v", o)
			}
		}
	}
	for _, id := range ids {
		runJSON[sessionJSON](t, s, "branch", "session", "submit", id)
	}
	if seal := runJSON[sealJSON](t, s, "admin", "seal"); !seal.Sealed {
		t.Fatalf("seal: %+v", seal)
	}
	s.runAs(t, "branch", "session", "get", ids[0], "--json").assertProblem(t, 5, "", "sealed")
	if seal := runJSON[sealJSON](t, s, "admin", "unseal", "--file"); seal.Sealed {
		t.Fatalf("unseal: %+v", seal)
	}
	waited := 0
	for _, id := range ids {
		if runJSON[sessionJSON](t, s, "branch", "session", "get", id).Decision == nil {
			waited++
		}
	}
	if waited == 0 {
		t.Error("no job was left when the seal closed: this shows nothing")
	}
	for _, id := range ids {
		if v := s.waitForDecision(t, "branch", sessionJSON{ID: id, State: "submitted"}); v.State != "approved" {
			t.Errorf("session %s: %+v", id, v)
		}
	}
	s.stop(t)
}

func TestSlotsComeAndGo(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	s := startNode(t)
	s.createClient(t, "branch", "operator")
	phrase := s.secretFile(t, "passphrase", passphrase)
	only := runJSON[sealJSON](t, s, "admin", "seal", "status").Slots
	require.Len(t, only, 1, "slots of a new node: only")
	require.Equal(t, "file", only[0].Kind, "slots of a new node: only[0].Kind")
	require.Equal(t, s.Data+".seal", only[0].Path, "slots of a new node: only[0].Path")
	s.runAs(t, "admin", "seal", "remove", only[0].ID, "--json").assertProblem(t, 3, "", "no other slot")
	s.runAs(t, "admin", "seal", "add", "passphrase", "--passphrase-file", s.secretFile(t, "short", "too short"), "--json").assertProblem(t, 3, "", "15 to 1024")
	s.runAs(t, "admin", "seal", "add", "file", "--path", s.Data+".seal", "--json").assertProblem(t, 3, "", "already exists")
	runJSON[addedSlot](t, s, "admin", "seal", "add", "passphrase", "--passphrase-file", phrase)
	left := runJSON[sealJSON](t, s, "admin", "seal", "remove", only[0].ID).Slots
	require.Len(t, left, 1, "slots that are left: left")
	assert.Equal(t, "passphrase", left[0].Kind, "slots that are left: left[0].Kind")
	if _, err := os.Stat(s.Data + ".seal"); err == nil {
		t.Error("the key file of a slot that was removed is still there")
	}
	s.runAs(t, "admin", "seal", "remove", only[0].ID, "--json").assertProblem(t, 3, "", "slot does not exist")
	made := s.verify(t, "branch")
	s.stop(t)

	s.start(t)
	if !s.Sealed {
		t.Fatal("with a passphrase alone the node starts open")
	}
	s.runAs(t, "admin", "unseal", "--file", "--json").assertProblem(t, 3, "", "no slot of this kind")
	runJSON[sealJSON](t, s, "admin", "unseal", "--passphrase-file", phrase)
	again := runJSON[sessionJSON](t, s, "branch", "session", "get", made.ID)
	assert.Equal(t, made.State, again.State, "session: again.State")
	assert.Equal(t, made.Evidence, again.Evidence, "session: again.Evidence")
	s.stop(t)
}
