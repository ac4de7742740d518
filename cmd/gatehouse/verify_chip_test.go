package main_test

import (
	"path/filepath"
	"strings"
	"testing"

	"gatehouse/store/testtier"
)

func TestVerifyASpecimenChip(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	const nonce = "0123456789abcdef"
	page, dir := filepath.Join(t.TempDir(), "passport.png"), filepath.Join(t.TempDir(), "chip")
	succeed(t, "specimen", "--portrait", obama, "--out", page, "--chip", dir)
	verify := []string{"verify", "--document", page, "--selfie", obama2, "--chip", dir, "--chip-nonce", nonce}
	gatehouse(t, verify...).says(t, "requires the chip's response")
	succeed(t, "specimen", "--chip", dir, "--chip-nonce", nonce)
	if out := succeed(t, verify...); !strings.Contains(out, "ACCEPTED") || !strings.Contains(out, "by its chip (cloning excluded)") {
		t.Error(out)
	}
	gatehouse(t, "verify", "--document", page, "--selfie", obama2, "--chip", t.TempDir()).says(t, "SOD is missing")
}
