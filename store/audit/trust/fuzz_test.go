package trust_test

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"gatehouse/store/audit"
	"gatehouse/store/audit/trust"
)

func seed(f *testing.F, name string) []byte {
	f.Helper()
	b, err := os.ReadFile(filepath.Join("testdata", name))
	if err != nil {
		f.Fatal(err)
	}
	return b
}

func FuzzParsePolicy(f *testing.F) {
	f.Add(seed(f, "policy"))
	f.Add([]byte(vkey(f, log1, "a")))
	f.Add([]byte("group g any g\nquorum none"))
	note := head(f, log1, 3, grown(f, 3, honest), "golden")
	f.Fuzz(func(t *testing.T, b []byte) {
		p, err := trust.ParsePolicy(b)
		if err != nil {
			require.Nil(t, p, "ParsePolicy")
			require.ErrorIs(t, err, trust.ErrPolicy)
			return
		}
		if again, err := trust.ParsePolicy([]byte(p.String())); err != nil || again.String() != p.String() {
			t.Fatalf("%q is written as %q: %v", b, p, err)
		}
		v, err := p.Verify(note, log1)
		if err == nil {
			require.NotEmpty(t, v.Keys, "Keys")
		}
		if err != nil {
			require.True(t, among(err, trust.ErrUnknownKey, trust.ErrQuorum), "among: %v", err)
		}
	})
}

func FuzzReadMemory(f *testing.F) {
	f.Add(seed(f, "state.json"))
	f.Add(seed(f, "empty.json"))
	f.Fuzz(func(t *testing.T, b []byte) {
		dir := t.TempDir()
		path, again := filepath.Join(dir, "state.json"), filepath.Join(dir, "again.json")
		if err := os.WriteFile(path, b, 0o600); err != nil {
			t.Fatal(err)
		}
		m, err := trust.ReadState(path)
		if err != nil {
			require.Nil(t, m, "ReadState")
			require.ErrorIs(t, err, trust.ErrStateFile)
			return
		}
		if err := m.Write(again); err != nil {
			t.Fatal(err)
		}
		if written, err := os.ReadFile(again); err != nil || !bytes.Equal(written, b) && !bytes.Equal(written, trust.PlainText(b)) {
			t.Fatalf("%q is written as %q: %v", b, written, err)
		}
	})
}

func FuzzParseEvidence(f *testing.F) {
	f.Add(seed(f, "rewrote.json"))
	f.Add(seed(f, "two-roots.json"))
	p := policy(f, vkey(f, log1, "golden"))
	rewrote, twoRoots := seed(f, "rewrote.json"), seed(f, "two-roots.json")
	f.Fuzz(func(t *testing.T, b []byte) {
		e, err := trust.ParseEvidence(b)
		if err != nil {
			require.Nil(t, e, "ParseEvidence")
			require.ErrorIs(t, err, trust.ErrEvidence)
			return
		}
		if again := encoded(t, e); !bytes.Equal(again, b) {
			t.Fatalf("%q is written as %q", b, again)
		}
		// Evidence cannot be forged: any that verifies names the same two checkpoints.
		if e.Check(p) == nil && !sameTexts(e, rewrote) && !sameTexts(e, twoRoots) {
			t.Fatalf("%q convinces", b)
		}
	})
}

func sameTexts(e *trust.Evidence, b []byte) bool {
	other, err := trust.ParseEvidence(b)
	text := func(note string) string { s, _, _ := strings.Cut(note, "\n\n"); return s }
	return err == nil && text(e.A) == text(other.A) && text(e.B) == text(other.B)
}

func FuzzMerge(f *testing.F) {
	b := head(f, log1, 3, grown(f, 3, honest), "a")
	w, _ := witness(f, "w.example/1", "1")
	f.Add(b, lines(cosigned(f, b, noon, w))[1], lines(b)[0])
	f.Add([]byte("x\n\n"+example+"\n"), example, example)
	f.Add(b, "— x\n\n— y AAAAAAA=", "")
	f.Fuzz(func(t *testing.T, b []byte, one, two string) {
		got, err := trust.Merge(b, one, two)
		if err != nil {
			require.Nil(t, got, "Merge")
			require.True(t, among(err, trust.ErrNote, trust.ErrSignatureLine), "among: %v", err)
			return
		}
		if i := bytes.LastIndex(b, []byte("\n\n")); !bytes.HasPrefix(got, b[:i+2]) {
			t.Fatalf("%q changes the text of %q", got, b)
		}
		if again, err := trust.Merge(got, two, one); err != nil || !bytes.Equal(again, got) {
			t.Fatalf("%q becomes %q: %v", got, again, err)
		}
		if len(lines(got)) > len(lines(b))+2 {
			t.Fatalf("%q has lines that nobody gave", got)
		}
	})
}

func FuzzCosignatureLine(f *testing.F) {
	f.Add(example)
	f.Add("— w1 " + strings.Repeat("A", 104))
	f.Fuzz(func(t *testing.T, line string) {
		name, _, at, err := trust.ParseCosignatureLine(line)
		if err != nil {
			require.ErrorIs(t, err, trust.ErrSignatureLine)
			return
		}
		_, err = at.MarshalText()
		require.NoError(t, err)
		require.GreaterOrEqual(t, at.Unix(), int64(0), "Unix")
		require.True(t, strings.HasPrefix(line, "— "+name+" "), "start of line: %q", name)
	})
}

// A note that an attacker wrote is trusted only for what the log has signed.
func FuzzVerify(f *testing.F) {
	h := grown(f, 3, honest)
	w, vkey1 := witness(f, "w.example/1", "1")
	p := policy(f, "log "+vkey(f, log1, "a"), "witness w1 "+vkey1, "quorum none")
	good := cosigned(f, head(f, log1, 3, h, "a"), noon, w)
	f.Add(good)
	f.Add(head(f, log1, 2, h, "a"))
	f.Add([]byte(nil))
	f.Fuzz(func(t *testing.T, b []byte) {
		v, err := p.Verify(b, log1)
		if err != nil {
			require.Nil(t, v, "Verify")
			require.True(t, among(err, audit.ErrCheckpoint, trust.ErrSignature, trust.ErrUnknownKey), "among: %v", err)
			return
		}
		if v.Root != root(t, v.Size, h) || len(v.Keys) != 1 {
			t.Fatalf("%q is trusted", b)
		}
	})
}
