package main_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"gatehouse/appliance/appliancetest"
	"gatehouse/engine/chip"
	"gatehouse/store/testtier"
)

// A specimen chip answers each session's nonce, whatever response its directory holds.
func TestSessionWithChip(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	s, dir, pictures := startNode(t), t.TempDir(), t.TempDir()
	s.createClient(t, "branch", "operator", "reviewer")
	files, p := appliancetest.Answered(t, appliancetest.Chip(t), "0102030405060708"), appliancetest.Evidence(t)
	write := func(dir, name string, b []byte) string {
		if err := os.WriteFile(filepath.Join(dir, name), b, 0o600); err != nil {
			t.Fatal(err)
		}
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
	first := runJSON[session](t, s, "branch", verify...)
	if again := runJSON[session](t, s, "branch", verify...); again.ID != first.ID {
		t.Errorf("the same key gives %s and %s", first.ID, again.ID)
	}
	if !runJSON[session](t, s, "branch", "session", "get", first.ID, "--wait", "30s").Decision.Assurance.CloningExcluded {
		t.Error("cloning is not excluded")
	}
	runJSON[jsonObject](t, s, "branch", "session", "evidence", first.ID, "chip", "--purpose", "review", "--out", filepath.Join(pictures, "chip.zip"))

	other := runJSON[session](t, s, "branch", append([]string{"session", "create"}, consentFlags...)...)
	if o := s.runAs(t, "branch", "session", "put", other.ID, "chip", dir); o.code != 0 || !strings.Contains(o.stdout, "try 1") ||
		!strings.Contains(o.stdout, "instead of AA.bin") {
		t.Errorf("%+v", o)
	}
	for slot, want := range map[string]string{"chip": "ask for document_front", "photo": "use one of document_front, document_back"} {
		if o := s.runAs(t, "branch", "case", "retake", other.ID, slot); o.code == 0 || !strings.Contains(o.stderr, want) {
			t.Errorf("%+v", o)
		}
	}
	write(dir, "DG3.bin", slices.Concat([]byte{0x63}, files.Data[chip.DG2][1:]))
	if o := s.runAs(t, "branch", "session", "put", other.ID, "chip", dir); o.code != 3 || !strings.Contains(o.stderr, "fingerprints") {
		t.Errorf("%+v", o)
	}
}
