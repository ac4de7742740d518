package main_test

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/engine/chip/testissuer"
	"gatehouse/store/testtier"
)

func TestVerifyWithTrust(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	issuer, err := testissuer.New(testissuer.Options{Seed: "imported"})
	require.NoError(t, err)
	crl, err := issuer.CRL(time.Now(), time.Now().Add(time.Hour), issuer.Signer)
	require.NoError(t, err)
	write := func(dir, name string, b []byte) string {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), b, 0o600))
		return filepath.Join(dir, name)
	}
	dir, trusted, pictures, p := t.TempDir(), t.TempDir(), t.TempDir(), appliancetest.Evidence(t)
	for name, b := range appliancetest.ChipOf(t, issuer).Data {
		write(dir, name+".bin", b)
	}
	verify := []string{"verify", "--document", write(pictures, "document.jpg", p.Document), "--selfie", write(pictures, "selfie.jpg", p.Selfie),
		"--chip", dir, "--trust", trusted}
	write(trusted, "csca.cer", issuer.CSCA.Raw)
	assert.Contains(t, gatehouse(t, verify...).stdout, "by its chip")
	write(trusted, "csca.crl", crl)
	o := gatehouse(t, verify...)
	assert.NotContains(t, o.stdout, "by its chip")
	assert.Contains(t, o.stdout, "revoked")
}
