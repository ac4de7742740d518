package hsm_test

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"gatehouse/store/keys/hsm"
	"gatehouse/store/keys/hsm/hsmtest"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

func want(t *testing.T, err, target error) {
	t.Helper()
	if !errors.Is(err, target) {
		t.Fatalf("got %v, want %v", err, target)
	}
}

func wantLogins(t *testing.T, token *hsmtest.Token, accepted, rejected int) {
	t.Helper()
	if a, r := token.Logins(); a != accepted || r != rejected {
		t.Fatalf("the token accepted %d logins and rejected %d, want %d and %d", a, r, accepted, rejected)
	}
}

// generateOnce does what a tool does: it starts a client, makes one call and exits.
func generateOnce(t *testing.T, c hsm.Config, loginFile string) error {
	t.Helper()
	c.LoginFile = loginFile
	client, err := hsm.New(c)
	want(t, err, nil)
	defer client.Close()
	return client.GenerateKey(t.Context(), "key")
}

func TestKeyLifeCycle(t *testing.T) {
	testtier.Full(t)
	token, ctx := hsmtest.New(t), t.Context()
	client, custodian := token.Client(), token.Client()
	secret, aad := []byte("a secret"), []byte("its place")
	_, err := client.Encrypt(ctx, "key", secret, aad)
	want(t, err, hsm.ErrKeyGone)
	want(t, custodian.GenerateKey(ctx, "key"), nil)
	token.Inject(hsmtest.OwnIV)
	ciphertext, err := client.Encrypt(ctx, "key", secret, aad)
	want(t, err, nil)
	want(t, custodian.GenerateKey(ctx, "key"), nil) // keeps the key
	if got, err := client.Decrypt(ctx, "key", ciphertext, aad); err != nil || !bytes.Equal(got, secret) || token.Keys() != 1 {
		t.Fatalf("decrypted %q with %d keys in the token: %v", got, token.Keys(), err)
	}
	wantGone := func(ciphertext, aad []byte) {
		t.Helper()
		_, err := client.Decrypt(ctx, "key", ciphertext, aad)
		want(t, err, hsm.ErrKeyGone)
	}
	wantGone(ciphertext, []byte("another place"))
	wantGone(ciphertext[:5], aad)
	allow := token.Inject(hsmtest.Forbidden)
	wantGone(ciphertext, aad)
	allow()
	want(t, custodian.DestroyKey(ctx, "key"), nil)
	want(t, custodian.DestroyKey(ctx, "key"), nil)
	wantGone(ciphertext, aad)
	want(t, custodian.GenerateKey(ctx, "key"), nil) // another key with the same label
	wantGone(ciphertext, aad)
	want(t, client.GenerateKey(ctx, "two\nlines"), hsm.ErrLabel)
	wantLogins(t, token, 2, 0)
}

func TestKeysWithOneLabel(t *testing.T) {
	testtier.Full(t)
	token, ctx := hsmtest.New(t), t.Context()
	client := token.Client()
	want(t, client.GenerateKey(ctx, "key"), nil)
	ciphertext, err := client.Encrypt(ctx, "key", []byte("a secret"), nil)
	want(t, err, nil)
	for range 3 {
		token.ImportKey("key")
	}
	if _, err := client.Encrypt(ctx, "key", []byte("x"), nil); err == nil || !strings.Contains(err.Error(), "several keys") {
		t.Fatalf("encrypting with an ambiguous label: %v", err)
	}
	if got, err := client.Decrypt(ctx, "key", ciphertext, nil); err != nil || string(got) != "a secret" {
		t.Fatalf("decrypted %q: %v", got, err)
	}
	_, err = client.Decrypt(ctx, "key", ciphertext, []byte("no key fits this"))
	want(t, err, hsm.ErrKeyGone)
	token.Inject(hsmtest.Forbidden)
	_, err = client.Decrypt(ctx, "key", ciphertext, nil)
	want(t, err, hsm.ErrKeyGone)
}

func TestClientOutlivesItsLibrary(t *testing.T) {
	testtier.Full(t)
	token, ctx := hsmtest.New(t), t.Context()
	client := token.Client()
	want(t, client.GenerateKey(ctx, "key"), nil)
	for _, fault := range []hsmtest.Fault{hsmtest.Removed, hsmtest.Crash} {
		end := token.Inject(fault)
		for range 3 {
			client.Retry()
			_, err := client.Encrypt(ctx, "key", []byte("x"), nil)
			want(t, err, hsm.ErrUnavailable)
		}
		end()
		testwait.For(t, "the token's return", func() bool { return client.GenerateKey(ctx, "key") == nil })
	}
}

func TestHangingLibrary(t *testing.T) {
	testtier.Full(t)
	token := hsmtest.New(t)
	end := token.Inject(hsmtest.Hang)

	// Neither a caller nor Close waits for the timeout.
	patient := token.Client()
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error)
	go func() { done <- patient.GenerateKey(ctx, "key") }()
	testwait.For(t, "the call to hang", func() bool { return token.Hung() == 1 })
	cancel()
	want(t, <-done, context.Canceled)
	want(t, patient.Close(), nil)
	want(t, patient.GenerateKey(t.Context(), "key"), hsm.ErrUnavailable)

	token.Config.Timeout = 300 * time.Millisecond
	err := token.Client().GenerateKey(t.Context(), "key")
	want(t, err, hsm.ErrUnavailable)
	require.ErrorContains(t, err, "did not answer")
	end()
}

func TestWrongPINsAreCountedAcrossRuns(t *testing.T) {
	testtier.Full(t)
	token, loginFile := hsmtest.New(t), filepath.Join(t.TempDir(), "logins")
	token.WritePIN("first wrong PIN")
	for range 3 {
		want(t, generateOnce(t, token.Config, loginFile), hsm.ErrWrongPIN)
	}
	wantLogins(t, token, 0, 1)
	// Another machine learns of the failure from the token.
	want(t, generateOnce(t, token.Config, loginFile+"-elsewhere"), hsm.ErrPINBlocked)

	token.WritePIN(hsmtest.PIN)
	want(t, generateOnce(t, token.Config, loginFile), nil)
	for _, pin := range []string{"second wrong PIN", "third wrong PIN"} {
		token.WritePIN(pin)
		want(t, generateOnce(t, token.Config, loginFile), hsm.ErrWrongPIN)
	}
	token.WritePIN("fourth wrong PIN")
	want(t, generateOnce(t, token.Config, loginFile), hsm.ErrPINBlocked)
	wantLogins(t, token, 1, 3)
	if data, err := os.ReadFile(loginFile); err != nil || bytes.Contains(data, []byte("wrong PIN")) {
		t.Fatalf("login file %s: %v", data, err)
	}
}

func TestCrashInLogin(t *testing.T) {
	testtier.Full(t)
	token, loginFile := hsmtest.New(t), filepath.Join(t.TempDir(), "logins")
	end := token.Inject(hsmtest.CrashInLogin)
	for range 3 {
		want(t, generateOnce(t, token.Config, loginFile), hsm.ErrUnavailable)
	}
	end()
	want(t, generateOnce(t, token.Config, loginFile), nil) // the crashes have used up nothing

	token.Inject(hsmtest.CrashInLogin)
	token.WritePIN("a wrong PIN")
	for _, target := range []error{hsm.ErrUnavailable, hsm.ErrUnavailable, hsm.ErrPINBlocked, hsm.ErrPINBlocked} {
		want(t, generateOnce(t, token.Config, loginFile), target)
	}
	wantLogins(t, token, 4, 2)
}

func TestBadSettingsSpendNoLogin(t *testing.T) {
	testtier.Full(t)
	token := hsmtest.New(t)
	pinFile := func(content string, mode os.FileMode) func(*hsm.Config) {
		return func(c *hsm.Config) {
			c.PINFile = filepath.Join(t.TempDir(), "pin")
			want(t, errors.Join(os.WriteFile(c.PINFile, []byte(content), mode), os.Chmod(c.PINFile, mode)), nil)
		}
	}
	for message, change := range map[string]func(*hsm.Config){
		"set --hsm-library":     func(c *hsm.Config) { c.Library = "/missing/library.so" },
		"cannot be loaded":      func(c *hsm.Config) { c.Library = c.PINFile },
		"is not present":        func(c *hsm.Config) { c.Token = "another" },
		"is not a regular file": func(c *hsm.Config) { c.PINFile = t.TempDir() },
		"does not hold a PIN":   pinFile("\n", 0o600),
		"chmod o=":              pinFile(hsmtest.PIN, 0o644),
		"takes 4 to 255":        pinFile("123", 0o600),
	} {
		c := token.Config
		change(&c)
		_, inspected := hsm.Inspect(t.Context(), c)
		for _, err := range []error{inspected, generateOnce(t, c, filepath.Join(t.TempDir(), "logins"))} {
			if err == nil || !strings.Contains(err.Error(), message) {
				t.Errorf("got %v, want %q", err, message)
			}
		}
	}
	windows := token.Config
	pinFile("\xef\xbb\xbf"+hsmtest.PIN+"\r\n", 0o640)(&windows)
	_, err := hsm.Inspect(t.Context(), windows)
	want(t, err, nil)
	end := token.Inject(hsmtest.FinalTry)
	want(t, token.Client().GenerateKey(t.Context(), "key"), hsm.ErrPINBlocked)
	end()
	wantLogins(t, token, 0, 0)
	want(t, generateOnce(t, windows, filepath.Join(t.TempDir(), "logins")), nil)
}
