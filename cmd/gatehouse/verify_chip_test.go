package main_test

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/store/testtier"
)

func TestVerifyASpecimenChip(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	const nonce = "0123456789abcdef"
	page, dir := filepath.Join(t.TempDir(), "passport.png"), filepath.Join(t.TempDir(), "chip")
	mustRun(t, "specimen", "--portrait", obama, "--out", page, "--chip", dir)
	verify := []string{"verify", "--document", page, "--selfie", obama2, "--chip", dir, "--chip-nonce", nonce}
	gatehouse(t, verify...).assertErrorLine(t, "requires the chip's response")
	mustRun(t, "specimen", "--chip", dir, "--chip-nonce", nonce)
	out := mustRun(t, verify...)
	assert.Contains(t, out, "ACCEPTED")
	assert.Contains(t, out, "by its chip (cloning excluded by active authentication)")
	gatehouse(t, "verify", "--document", page, "--selfie", obama2, "--chip", t.TempDir()).assertErrorLine(t, "SOD is missing")
}
