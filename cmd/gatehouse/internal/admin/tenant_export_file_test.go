package admin

import (
	"crypto/rand"
	"errors"
	"flag"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/mod/sumdb/note"

	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/store/tenantfile"
)

func TestSignedByMustBeAKey(t *testing.T) {
	secret, public, err := note.GenerateKey(rand.Reader, "clu_a/ten_a/e1")
	if err != nil {
		t.Fatal(err)
	}
	check := func(flags ...string) error {
		fs := flag.NewFlagSet("", flag.ContinueOnError)
		var source exportSource
		source.define(fs)
		return errors.Join(fs.Parse(append(flags, "--identity", "receiver.key")), source.checkUsage([]string{"bank.tar.age"}))
	}
	if err := errors.Join(check(), check("--signed-by", public+"\n")); err != nil {
		t.Error(err)
	}
	for value, want := range map[string]string{"": "is empty", " \n": "is empty", "source.key": "not a key", secret: "not a key"} {
		err := check("--signed-by", value)
		assert.ErrorIs(t, err, cli.ErrUsage, "%q", value)
		assert.ErrorContains(t, err, want, "%q", value)
		assert.NotContains(t, err.Error(), secret, "%q", value)
	}
}

func TestRefusalNamesTheBadFile(t *testing.T) {
	secret, _, err := tenantfile.GenerateIdentity(false)
	require.NoError(t, err)

	source := exportSource{identity: "receiver.key"}
	for want, identity := range map[string][]byte{"receiver.key": []byte("no key"), "bank.tar.age": secret} {
		_, err := source.open(strings.NewReader("no export"), identity)
		assert.ErrorContains(t, source.inputError("bank.tar.age", err), want, "the file to blame")
	}
}
