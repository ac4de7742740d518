package hsm_test

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"gatehouse/store/keys/hsm"
	"gatehouse/store/keys/hsm/hsmtest"
	"gatehouse/store/testtier"
)

const (
	knownKey = "the golden key of exactly 32 B.."
	secret   = "a secret"
	place    = "its place"
)

func wantText(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Fatalf("got %v, want %q", err, text)
	}
}

// openAsEarlierRelease decrypts the only form that release 0.4.0 knows.
func openAsEarlierRelease(t *testing.T, ciphertext []byte) string {
	block, err := aes.NewCipher([]byte(knownKey))
	want(t, err, nil)
	gcm, err := cipher.NewGCM(block)
	want(t, err, nil)
	plaintext, _ := gcm.Open(nil, ciphertext[:12], ciphertext[12:], []byte(place))
	return string(plaintext)
}

func TestVendorsConventions(t *testing.T) {
	testtier.Full(t)
	token, ctx := hsmtest.New(t), t.Context()
	token.ImportKnownKey("key", knownKey)
	token.ImportKey("other")
	client := token.Client()
	for _, c := range []struct {
		vendor []hsmtest.Fault
		prefix string // empty for the first form
	}{
		{nil, ""},
		{[]hsmtest.Fault{hsmtest.ZeroIV}, ""},
		{[]hsmtest.Fault{hsmtest.AppendedIV}, "gate-hsm\x02"},
		{[]hsmtest.Fault{hsmtest.AppendedIV, hsmtest.NoIV}, "gate-hsm\x02"},
		{[]hsmtest.Fault{hsmtest.NoGCM}, "gate-hsm\x03"},
		{[]hsmtest.Fault{hsmtest.ZeroIV, hsmtest.KeptIV}, "gate-hsm\x03"},
	} {
		t.Run(fmt.Sprint(c.vendor), func(t *testing.T) {
			for _, f := range c.vendor {
				defer token.Inject(f)()
			}
			ciphertext, err := client.Encrypt(ctx, "key", []byte(secret), []byte(place))
			want(t, err, nil)
			again, err := client.Encrypt(ctx, "key", []byte(secret), []byte(place))
			want(t, err, nil)
			if !bytes.HasPrefix(ciphertext, []byte(c.prefix)) || bytes.Equal(ciphertext, again) {
				t.Fatalf("encrypted to %q, and then to %q", ciphertext, again)
			}
			if got, err := client.Decrypt(ctx, "key", ciphertext, []byte(place)); err != nil || string(got) != secret {
				t.Fatalf("decrypted %q: %v", got, err)
			}
			if c.prefix == "" && openAsEarlierRelease(t, ciphertext) != secret {
				t.Fatal("the first form has changed")
			}

			wantGone := func(label string, ciphertext []byte, aad string) {
				t.Helper()
				_, err := client.Decrypt(ctx, label, ciphertext, []byte(aad))
				want(t, err, hsm.ErrKeyGone)
			}
			wantGone("other", ciphertext, place)
			wantGone("key", ciphertext, "another place")
			for i := len(c.prefix); i < len(ciphertext); i += 7 { // reaches each field
				changed := slices.Clone(ciphertext)
				changed[i] ^= 1
				wantGone("key", changed, place)
				wantGone("key", ciphertext[:i], place)
			}
			defer token.Inject(hsmtest.Forbidden)()
			wantGone("key", ciphertext, place)
		})
	}
	wantLogins(t, token, 1, 0)
}

func TestGoldenForms(t *testing.T) {
	testtier.Full(t)
	token := hsmtest.New(t)
	token.ImportKnownKey("key", knownKey)
	client := token.Client()
	text, err := os.ReadFile("testdata/forms.json")
	want(t, err, nil)
	var forms [3][]byte
	want(t, json.Unmarshal(text, &forms), nil)
	for i, ciphertext := range forms {
		if got, err := client.Decrypt(t.Context(), "key", ciphertext, []byte(place)); err != nil || string(got) != secret {
			t.Errorf("form %d gives %q: %v", i+1, got, err)
		}
	}
	_, err = client.Decrypt(t.Context(), "key", []byte("gate-hsm\x04 of a later release"), nil)
	want(t, err, hsm.ErrUnavailable) // ErrKeyGone would lock a tenant
}

func TestFailingTokenKeepsItsForm(t *testing.T) {
	testtier.Full(t)
	token := hsmtest.New(t)
	token.ImportKey("key")
	token.Inject(hsmtest.Failing)
	_, err := token.Client().Encrypt(t.Context(), "key", []byte(secret), nil)
	want(t, err, hsm.ErrUnavailable)
}

func TestMissingMechanismsAreNamed(t *testing.T) {
	testtier.Full(t)
	token, ctx := hsmtest.New(t), t.Context()
	token.ImportKey("key")
	wantLacks := func(lacks ...hsm.Mechanism) {
		t.Helper()
		if found, err := hsm.Inspect(ctx, token.Config); err != nil || !slices.Equal(found.Lacks, lacks) {
			t.Fatalf("the token lacks %v, want %v: %v", found.Lacks, lacks, err)
		}
	}
	wantLacks()
	for _, f := range []hsmtest.Fault{hsmtest.NoGCM, hsmtest.NoCBC, hsmtest.NoKeyGen} {
		token.Inject(f)
	}
	wantLacks(hsm.CBC, hsm.GCM, hsm.KeyGen)
	wantLogins(t, token, 0, 0)
	client := token.Client()
	_, err := client.Encrypt(ctx, "key", []byte(secret), nil)
	wantText(t, err, "neither CKM_AES_GCM nor CKM_AES_CBC")
	wantText(t, client.GenerateKey(ctx, "new"), "lacks CKM_AES_KEY_GEN")
}

func TestSlotChoosesAmongTokensWithOneLabel(t *testing.T) {
	testtier.Full(t)
	token, ctx := hsmtest.New(t), t.Context()
	first, second := token.AddTwin(), token.AddTwin()
	inspect := func(slot, label string) error {
		c := token.Config
		c.Slot, c.Token = slot, label
		_, err := hsm.Inspect(ctx, c)
		return err
	}
	wantText(t, inspect("", token.Config.Token), first)
	wantText(t, inspect("0xffffffffff", token.Config.Token), "correct --hsm-slot")
	wantText(t, inspect("-1", token.Config.Token), "not a slot's number")
	wantText(t, inspect(first, "another"), "is not present")

	token.Config.Slot = first
	want(t, token.Client().GenerateKey(ctx, "key"), nil)
	_, err := token.Client().Encrypt(ctx, "key", []byte(secret), nil)
	want(t, err, nil)
	token.Config.Slot = second
	_, err = token.Client().Encrypt(ctx, "key", []byte(secret), nil)
	want(t, err, hsm.ErrKeyGone)
}
