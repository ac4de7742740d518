package bundle_test

import (
	"bytes"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"gatehouse/store/audit/bundle"
)

// published is a bundle that is the same in every process.
func published(t testing.TB) (*world, []byte, bundle.Options) {
	t.Helper()
	b, err := os.ReadFile("testdata/second.ekab")
	if err != nil {
		t.Fatal(err)
	}
	w := newWorld(t)
	o := w.options()
	o.FirstUse, o.Secret = true, w.secret
	good(t, b, o)
	return w, b, o
}

// Any input yields a verdict, and only what the log's key has signed is valid.
func FuzzVerify(f *testing.F) {
	_, b, o := published(f)
	f.Add(b)
	f.Add(b[:5000])
	f.Add(pack(f, members(f, b)[:4]))
	f.Fuzz(func(t *testing.T, forged []byte) {
		v := verify(t, forged, o)
		require.Equal(t, bytes.Equal(forged, b), v.Good, "Good")
	})
}

// Any file may be changed and the manifest re-signed. If the bundle stays valid, the change must be in
// untrusted content.
func FuzzMember(f *testing.F) {
	w, b, o := published(f)
	all := members(f, b)
	for i, p := range all {
		f.Add(uint8(i), p.body)
	}
	f.Fuzz(func(t *testing.T, which uint8, body []byte) {
		changed := all[int(which)%len(all)].name
		if changed == "bundle.json" {
			forged := append([]part{{changed, body}, {"bundle.sig", seal(t, body, w.log)}}, all[2:]...)
			v := verify(t, pack(t, forged), o)
			if v.Good {
				require.Equal(t, string(all[0].body), string(body), "body")
			}
			return
		}
		if changed == "bundle.sig" {
			forged := append([]part{all[0], {changed, body}}, all[2:]...)
			verify(t, pack(t, forged), o) // the key may have signed at another time
			return
		}
		v := verify(t, edit(t, b, only(changed, func([]byte) []byte { return body }), w.log), o)
		if was := member(t, b, changed); v.Good && !bytes.Equal(body, was) && !free(changed, body, was) {
			t.Fatalf("%s: %q is taken: %+v", changed, body, v)
		}
	})
}

// free reports whether a valid bundle may have a file changed from was to now.
func free(member string, now, was []byte) bool {
	switch member {
	case "keys.jsonl", "report.html": // untrusted content
		return true
	case "disclosures.jsonl": // less may be disclosed
		return bytes.HasPrefix(was, now)
	}
	// Signatures of keys that nobody knows may follow in a checkpoint.
	text, _, _ := bytes.Cut(was, []byte("\n\n"))
	return strings.Contains(member, "checkpoint") && bytes.HasPrefix(now, append(text, "\n\n"...))
}

// A key for disclosures has one spelling.
func FuzzParseKeys(f *testing.F) {
	w := newWorld(f)
	secret, err := w.secret.Text()
	if err != nil {
		f.Fatal(err)
	}
	f.Add(secret)
	f.Add(w.secret.Recipient().String())
	f.Fuzz(func(t *testing.T, text string) {
		if s, err := bundle.ParseSecret(text); err == nil {
			again, err := s.Text()
			require.NoError(t, err)
			require.Equal(t, string(bytes.TrimSpace([]byte(text))), again, "again")
		}
		r, err := bundle.ParseRecipient(text)
		if err == nil {
			require.Equal(t, string(bytes.TrimSpace([]byte(text))), r.String(), "ParseRecipient")
		}
	})
}

// Names count only as they were signed, and in one encoding.
func FuzzNames(f *testing.F) {
	const name, signed = `Zoë "Z" <b>`, `{"id":"cli_1","name":"Zoë \"Z\" <b>"}` + "\n"
	w := newWorld(f).grow(f, 8, 8)
	e := w.export(f, 0, 8)
	e.ActorName = func(string) string { return name }
	b := write(f, e)
	if v := verify(f, bytes.Replace(b, []byte("Zoë"), []byte("Noë"), 1), w.options()); v.Code != bundle.CodeManifest || v.Names != nil {
		f.Errorf("with a changed name: %+v", v)
	}
	for _, body := range []string{signed, signed + signed, strings.TrimSpace(signed), " " + signed, `{"id":"cli_1","name":""}` + "\n"} {
		f.Add(body)
	}
	f.Fuzz(func(t *testing.T, body string) {
		v := verify(t, edit(t, b, only("names.jsonl", func([]byte) []byte { return []byte(body) }), w.log), w.options())
		if body == signed {
			require.Equal(t, name, v.Names["cli_1"], "Names[cli_1]")
		}
		if v.Good {
			require.Len(t, v.Names, strings.Count(body, "\n"), "Names")
		}
	})
}
