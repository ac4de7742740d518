package hsm

import (
	"bytes"
	"testing"

	"gatehouse/store/textfile"
)

func FuzzParsePIN(f *testing.F) {
	f.Add([]byte("\xef\xbb\xbf12 34\r\n"))
	f.Add([]byte("\xff\xfe1\x002\x00"))
	f.Fuzz(func(t *testing.T, data []byte) {
		if pin, ok := parsePIN(data); ok && (len(pin) == 0 || bytes.ContainsAny(pin, "\x00\r\n") || !bytes.Contains(textfile.DecodeSecret(data), pin)) {
			t.Fatalf("%q gives the PIN %q", data, pin)
		}
	})
}
