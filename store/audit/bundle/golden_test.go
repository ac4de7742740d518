package bundle_test

import (
	"bytes"
	"flag"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/store/audit/bundle"
)

var update = flag.Bool("update", false, "write what a new format's golden files must hold; those of a published one stay as they are")

func stored(t *testing.T, name string, made func() []byte) []byte {
	t.Helper()
	path := filepath.Join("testdata", name)
	if *update {
		if err := os.WriteFile(path, made(), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// The files are an auditor's: two bundles of one log, a policy, and the secret key for the second bundle's
// disclosures.
func TestGoldenFiles(t *testing.T) {
	w := newWorld(t).grow(t, 30, 10, 20, 30)
	plain := func() []byte {
		e := everything(t, w, 0, 20)
		e.Openings = nil
		return write(t, e)
	}
	policy := stored(t, "policy", func() []byte { return []byte(w.policyText) })
	first := stored(t, "first.ekab", plain)
	if !bytes.Equal(first, plain()) {
		t.Error("the same log is exported as other bytes")
	}
	// Encryption is randomised, so this file is only read.
	second := stored(t, "second.ekab", func() []byte { return write(t, everything(t, w, 20, 29)) })
	text := stored(t, "secret", func() []byte {
		text, err := w.secret.Text()
		if err != nil {
			t.Fatal(err)
		}
		return []byte(text + "\n")
	})
	secret, err := bundle.ParseSecret(string(text))
	if err != nil {
		t.Fatal(err)
	}
	o := w.options()
	o.Policy, o.Secret = parsePolicy(t, string(policy)), secret
	v := good(t, first, o)
	assert.EqualValues(t, 20, v.Leaves, "Leaves")
	assert.EqualValues(t, 2, v.Erasures, "Erasures")
	o.State = remembering(t)
	if err := v.UpdateState(o.State, o.Now); err != nil {
		t.Fatal(err)
	}
	v = good(t, second, o)
	assert.EqualValues(t, 9, v.Leaves, "Leaves")
	assert.Equal(t, 2, v.Disclosed, "Disclosed")
}
