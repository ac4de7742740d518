package main_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"gatehouse/appliance/appliancetest"
	"gatehouse/engine/chip/testissuer"
	"gatehouse/store/testtier"
)

func TestVerifyWithTrust(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	issuer, err := testissuer.New(testissuer.Options{Seed: "imported"})
	if err != nil {
		t.Fatal(err)
	}
	crl, err := issuer.CRL(time.Now(), time.Now().Add(time.Hour), issuer.Signer)
	if err != nil {
		t.Fatal(err)
	}
	write := func(dir, name string, b []byte) string {
		if err := os.WriteFile(filepath.Join(dir, name), b, 0o600); err != nil {
			t.Fatal(err)
		}
		return filepath.Join(dir, name)
	}
	dir, trusted, pictures, p := t.TempDir(), t.TempDir(), t.TempDir(), appliancetest.Evidence(t)
	for name, b := range appliancetest.ChipOf(t, issuer).Data {
		write(dir, name+".bin", b)
	}
	verify := []string{"verify", "--document", write(pictures, "document.jpg", p.Document), "--selfie", write(pictures, "selfie.jpg", p.Selfie),
		"--chip", dir, "--trust", trusted}
	write(trusted, "csca.cer", issuer.CSCA.Raw)
	if o := gatehouse(t, verify...); !strings.Contains(o.stdout, "by its chip") {
		t.Errorf("%+v", o)
	}
	write(trusted, "csca.crl", crl)
	if o := gatehouse(t, verify...); strings.Contains(o.stdout, "by its chip") || !strings.Contains(o.stdout, "revoked") {
		t.Errorf("%+v", o)
	}
}
