package hsm

import (
	"bytes"
	"strings"
	"testing"
)

func FuzzParseEnvelope(f *testing.F) {
	for _, start := range []string{"", formMark, formMark + "\x02", formMark + "\x03"} {
		f.Add([]byte(start))
		f.Add([]byte(start + strings.Repeat("x", 80)))
	}
	f.Fuzz(func(t *testing.T, ciphertext []byte) {
		if e, err := parseEnvelope(ciphertext); err == nil && (!bytes.Equal(e.bytes(), ciphertext) || len(e.sealed) < tagBytes) {
			t.Fatalf("%q gives %+v", ciphertext, e)
		}
	})
}
