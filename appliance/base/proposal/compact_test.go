package proposal

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The golden value was written by zlib, from the description in FORMAT.md.
func TestGoldenCompactJSON(t *testing.T) {
	if sum := fmt.Sprintf("%x", sha256.Sum256(compactDictionary)); sum != "04eb15fabe289fbaeccd95e6090159a58afa9c7858f3badfe61a8bb03e27da86" {
		t.Fatal("the dictionary has changed, so stored results can no longer be read")
	}
	const want = `{"outcome":"approved","score":97.5,"reasons":[],"signals":[{"name":"document.zone","value":1,"unit":"boolean","status":"passed"}]}`
	golden, _ := hex.DecodeString("01c33f016f690e1a7fa4e1143cd00d00")
	for _, stored := range [][]byte{golden, []byte(want)} {
		got, err := expand(stored)
		require.NoError(t, err, "%s", got)
		assert.Equal(t, want, string(got), "expand")
	}
}

func TestCompactJSONShortensOnlyNumbers(t *testing.T) {
	for text, want := range map[string]string{
		`[0.9970523177775745,-15.08166520998306,1.2345678901234e-7,0.7,1234567890123456789]`: `[0.9970523,-15.081665,1.2345679e-07,0.7,1234567890123456789]`,
		`{"a \" 0.12345678901234":"\\","b":"0.12345678901234"}`:                              `{"a \" 0.12345678901234":"\\","b":"0.12345678901234"}`,
	} {
		b, _ := new(Proposer).compact([]byte(text))
		if got, err := expand(b); err != nil || string(got) != want {
			t.Errorf("%s became %s, %v", text, got, err)
		}
	}
	if b, err := new(Proposer).compact(make([]byte, maxExpanded+1)); err != nil {
		t.Fatal(err)
	} else if _, err := expand(b); err == nil {
		t.Error("a value above the limit was expanded")
	}
}

func FuzzCompactJSON(f *testing.F) {
	b, _ := new(Proposer).compact([]byte(`{"outcome":"approved"}`))
	f.Add(b)
	f.Add(compactDictionary[:200])
	f.Fuzz(func(t *testing.T, b []byte) {
		if text, _ := expand(bytes.Clone(b)); len(text) > max(len(b), maxExpanded) {
			t.Fatalf("%d bytes", len(text))
		}
		b = bytes.ReplaceAll(b, []byte("."), nil) // so that no number is shortened
		small, _ := new(Proposer).compact(b)
		if got, err := expand(small); err != nil || !bytes.Equal(got, b) {
			t.Fatalf("%q became %q, %v", b, got, err)
		}
	})
}

func TestCompactLeavesNothingToTheNextText(t *testing.T) {
	p, text := &Proposer{}, []byte(`{"outcome":"approved","name":"Emeka Zoltowska"}`)
	first, err := p.compact(text)
	require.NoError(t, err)
	second, err := p.compact(text)
	require.NoError(t, err)
	assert.Equal(t, first, second)
}
