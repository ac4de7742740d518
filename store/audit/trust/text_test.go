package trust_test

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"

	"gatehouse/store/audit/trust"
)

// savedForms returns a text as Windows editors and mail programs leave it.
func savedForms(t *testing.T, text string) map[string]string {
	windows := strings.ReplaceAll(text, "\n", "\r\n")
	wide := func(order unicode.Endianness, bom unicode.BOMPolicy) string {
		s, err := unicode.UTF16(order, bom).NewEncoder().String(windows)
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	return map[string]string{
		"CRLF": windows, "BOM": "\ufeff" + windows, "no last line feed": strings.TrimSpace(text),
		"UTF-16LE": wide(unicode.LittleEndian, unicode.UseBOM), "UTF-16BE": wide(unicode.BigEndian, unicode.UseBOM),
		"mail": strings.NewReplacer(" ", "\u00a0", "\n", "\u200b \r\n").Replace(text) + "\r\n",
	}
}

func TestSavedFilesAreRead(t *testing.T) {
	t.Parallel()
	read := func(name string) []byte {
		b, err := os.ReadFile(filepath.Join("testdata", name))
		if err != nil {
			t.Fatal(err)
		}
		return b
	}
	want, err := trust.ParsePolicy(read("policy"))
	if err != nil {
		t.Fatal(err)
	}
	policies := savedForms(t, want.String())
	policies["a Windows code page"] = strings.ReplaceAll(want.String(), " ", "\xa0")
	for name, text := range policies {
		if p, err := trust.ParseSaved([]byte(text), trust.ParsePolicy); err != nil || p.String() != want.String() {
			t.Errorf("policy, %s: %v", name, err)
		}
	}
	state, path := read("state2.json"), filepath.Join(t.TempDir(), "state")
	for name, text := range savedForms(t, string(state)) {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		m, err := trust.ReadState(path)
		if err != nil {
			t.Fatalf("state, %s: %v", name, err)
		}
		if again, err := m.Encode(); err != nil || !bytes.Equal(again, state) {
			t.Errorf("state, %s: %s, %v", name, again, err)
		}
	}
}

func FuzzPlainText(f *testing.F) {
	f.Add([]byte("\xff\xfel\x00\r\x00\n\x00"))
	f.Add([]byte("log\xa0key \r\n\r"))
	f.Fuzz(func(t *testing.T, b []byte) {
		if got := trust.PlainText(b); bytes.ContainsAny(got, "\r\u00a0\ufeff") || len(got) > 3*len(b)+1 {
			t.Fatalf("%q becomes %q", b, got)
		}
	})
}
