package access_test

import (
	"bytes"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/access"
)

func TestKeys(t *testing.T) {
	seen := map[string]bool{}
	for range 100 {
		text, hash, err := access.NewKey(rand.Reader)
		require.NoError(t, err)
		require.False(t, seen[text], "seen[text]: %q", text)
		require.Regexp(t, `^gh_`, text)
		require.Len(t, text, 61, "text")
		require.Equal(t, sha256.Sum256([]byte(text)), hash, "hash")
		seen[text] = true
		got, err := access.HashKey(text)
		require.NoError(t, err, "%q", text)
		assert.Equal(t, hash, got, "%q: HashKey", text)
		for i := range text { // every single letter is covered by the checksum
			b := []byte(text)
			if b[i]++; b[i] == '_' {
				b[i] = 'x'
			}
			if _, err := access.HashKey(string(b)); !errors.Is(err, access.ErrKey) {
				t.Fatalf("%q for %q: %v", b, text, err)
			}
		}
		for _, bad := range []string{"", "gh_", text[3:], text + "0", text[:60], " " + text, text + "\n", strings.ToUpper(text)} {
			_, err := access.HashKey(bad)
			assert.ErrorIs(t, err, access.ErrKey, "%q", bad)
		}
	}
	_, _, err := access.NewKey(iotest.ErrReader(io.ErrClosedPipe))
	assert.ErrorIs(t, err, io.ErrClosedPipe)
	if _, _, err := access.NewKey(bytes.NewReader(make([]byte, 31))); err == nil {
		t.Error("a key of 31 bytes")
	}
}

func TestSetupCodes(t *testing.T) {
	text, hash, err := access.NewCode(rand.Reader)
	require.NoError(t, err)
	require.Len(t, strings.ReplaceAll(text, "-", ""), 26, "text")
	for _, typed := range []string{text, strings.ToLower(text), strings.ReplaceAll(text, "-", ""), strings.ReplaceAll(text, "-", " "),
		strings.ReplaceAll(text, "0", "O"), strings.ReplaceAll(text, "1", "l")} {
		if access.HashCode(typed) != hash {
			t.Errorf("%q is not %q", typed, text)
		}
	}
	other := []byte(text)
	other[0] = map[bool]byte{true: 'B', false: 'A'}[other[0] == 'A']
	if access.HashCode(string(other)) == hash || access.HashCode(text[:len(text)-1]) == hash || access.HashCode("") == hash {
		t.Error("another code has the same hash")
	}
	if _, _, err := access.NewCode(bytes.NewReader(make([]byte, 25))); err == nil {
		t.Error("a code of 25 bytes")
	}
}

// Roles have only the permissions that the table lists.
func TestRoles(t *testing.T) {
	for _, r := range access.Routes() {
		for _, role := range access.Roles() {
			may := access.Caller{Roles: []access.Role{role}}.CanAccess(r)
			if want := len(r.Roles) == 0 || slices.Contains(r.Roles, role); may != want {
				t.Errorf("%s as %s: %v", r.Operation, role, may)
			}
		}
		for _, c := range []access.Caller{{}, {Roles: []access.Role{"root"}}, {Client: "cli_1"}} {
			if c.CanAccess(r) != (len(r.Roles) == 0) {
				t.Errorf("%s for %+v", r.Operation, c)
			}
		}
	}
	open := 0
	seen := map[string]bool{}
	for _, r := range access.Routes() {
		if len(r.Roles) == 0 {
			open++
		}
		if r.Audit != "" && !r.Audit.Valid() {
			t.Errorf("%s: there is no action %s", r.Operation, r.Audit)
		}
		if seen[r.Operation] || seen[r.Method+r.Path] {
			t.Errorf("%s is twice in the table", r.Operation)
		}
		seen[r.Operation], seen[r.Method+r.Path] = true, true
	}
	if open != 2 {
		t.Errorf("%d routes are open to everybody", open)
	}
}

func FuzzHashKey(f *testing.F) {
	good, _, err := access.NewKey(rand.Reader)
	if err != nil {
		f.Fatal(err)
	}
	f.Add(good)
	f.Add("gh_")
	f.Add(strings.Repeat("\xff", 61))
	f.Fuzz(func(t *testing.T, text string) {
		hash, err := access.HashKey(text)
		if err != nil {
			assert.ErrorIs(t, err, access.ErrKey, "%q", text)
			assert.Equal(t, [32]byte{}, hash, "%q: hash", text)
			assert.LessOrEqual(t, len(err.Error()), 100, "%q: length of HashKey", text)
			return
		}
		if hash != sha256.Sum256([]byte(text)) {
			t.Errorf("%q has another hash", text)
		}
	})
}
