package main_test

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/engine/chip"
	"gatehouse/store/testtier"
)

// The node reads a specimen's chip, whatever response its directory holds, and even before it has the picture.
func TestSessionWithChip(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	s, dir, pictures := startNode(t), t.TempDir(), t.TempDir()
	s.createClient(t, "branch", "operator", "reviewer")
	files, p := appliancetest.Answered(t, appliancetest.Chip(t), "0102030405060708"), appliancetest.Evidence(t)
	write := func(dir, name string, b []byte) string {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), b, 0o600))
		return filepath.Join(dir, name)
	}
	write(dir, chip.ResponseFile, files.Response)
	for name, b := range files.Data {
		write(dir, name+".bin", b)
	}
	type session struct {
		ID       string
		Decision struct {
			Assurance struct {
				CloningExcluded bool `json:"cloning_excluded"`
			}
		}
	}
	verify := slices.Concat([]string{"session", "verify", "--document", write(pictures, "document.jpg", p.Document),
		"--selfie", write(pictures, "selfie.jpg", p.Selfie), "--chip", dir, "--wait", "30s", "--idempotency-key", "visit",
		"--consent-given-at", "2025-01-24T09:00:00Z"}, consentFlags)
	runVerify := func() session {
		o := s.runAs(t, "branch", append(verify, "--json")...)
		require.Zero(t, o.code, "exit code: %+v", o)
		assert.Contains(t, o.stderr, "simulated its chip", "warning")
		return decodeOne[session](t, o.stdout)
	}
	first := runVerify()
	if again := runVerify(); again.ID != first.ID {
		t.Errorf("the same key gives %s and %s", first.ID, again.ID)
	}
	if !runJSON[session](t, s, "branch", "session", "get", first.ID, "--wait", "30s").Decision.Assurance.CloningExcluded {
		t.Error("cloning is not excluded")
	}
	runJSON[jsonObject](t, s, "branch", "session", "evidence", first.ID, "chip", "--purpose", "review", "--out", filepath.Join(pictures, "chip.zip"))

	other := runJSON[session](t, s, "branch", append([]string{"session", "create"}, consentFlags...)...)
	o := s.runAs(t, "branch", "session", "put", other.ID, "chip", dir)
	assert.Zero(t, o.code, "exit code: %+v", o)
	assert.Contains(t, o.stdout, "try 1")
	assert.Contains(t, o.stderr, "simulated its chip", "warning")
	for slot, want := range map[string]string{"chip": "ask for document_front", "photo": "use one of document_front, document_back"} {
		o := s.runAs(t, "branch", "case", "retake", other.ID, slot)
		assert.NotZero(t, o.code, "exit code: %+v", o)
		assert.Contains(t, o.stderr, want)
	}
	write(dir, "DG3.bin", slices.Concat([]byte{0x63}, files.Data[chip.DG2][1:]))
	o = s.runAs(t, "branch", "session", "put", other.ID, "chip", dir)
	assert.Equal(t, 3, o.code, "exit code: %+v", o)
	assert.Contains(t, o.stderr, "fingerprints")
}
