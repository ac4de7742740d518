package admin

import (
	"crypto/rand"
	"errors"
	"flag"
	"testing"

	"github.com/stretchr/testify/assert"
	"golang.org/x/mod/sumdb/note"

	"gatehouse/cmd/gatehouse/internal/cli"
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
