package audit_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/transparency-dev/formats/log"
	"golang.org/x/mod/sumdb/note"
	"golang.org/x/mod/sumdb/tlog"

	"gatehouse/store/audit"
)

func openSigner(t testing.TB, path string, seeds ...string) *audit.Signer {
	t.Helper()
	s, err := audit.OpenSigner(path, keys(t, seeds...))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func signed(t testing.TB, origin string, size int64) []byte {
	t.Helper()
	s := openSigner(t, filepath.Join(t.TempDir(), "last-signed"), "seed")
	b, err := s.Sign(origin, size, grown(t, size))
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func known(t testing.TB, origin, seed string) note.Verifiers {
	_, v := key(t, origin, seed)
	return note.VerifierList(v)
}

func TestOrigin(t *testing.T) {
	long := strings.Repeat("a", 64)
	for _, c := range []struct {
		cluster, tenant string
		epoch           int64
		want            string
	}{
		{"clu_1", "ten_1", 1, "clu_1/ten_1/e1"},
		{"bank.example", audit.System, 12, "bank.example/system/e12"},
		{long, long, 1<<53 - 1, long + "/" + long + "/e9007199254740991"},
		{"", "t", 1, ""}, {"c", "", 1, ""}, {"c", "t", 0, ""}, {"c", "t", -1, ""}, {"c", "t", 1 << 53, ""},
		{"a b", "t", 1, ""}, {"c", "t+", 1, ""}, {"c/d", "t", 1, ""}, {"c", "..", 1, ""}, {"c", "é", 1, ""}, {long + "a", "t", 1, ""},
	} {
		got, err := audit.Origin(c.cluster, c.tenant, c.epoch)
		assert.Equal(t, c.want, got, "%+v: Origin", c)
		assert.Equal(t, c.want != "", err == nil, "%+v: whether Origin succeeds: %v", c, err)
		if err != nil {
			assert.ErrorIs(t, err, audit.ErrOrigin, "%+v", c)
		}
		if err == nil {
			if cluster, tenant, epoch, err := audit.ParseOrigin(got); cluster != c.cluster || tenant != c.tenant || epoch != c.epoch || err != nil {
				t.Errorf("%q gives %q %q %d %v", got, cluster, tenant, epoch, err)
			}
		}
	}
	for _, s := range []string{"", "a", "a/b", "a/b/c", "a/b/1", "a/b/e", "a/b/e0", "a/b/e01", "a/b/e+1", "a/b/e1/", "/a/b/e1", "a/b/e99999999999999999999"} {
		_, _, _, err := audit.ParseOrigin(s)
		assert.ErrorIs(t, err, audit.ErrOrigin, "%q", s)
	}
}

func TestCheckpointIsReadByOthers(t *testing.T) {
	m := grown(t, 70)
	for _, size := range []int64{0, 1, 70} {
		b := signed(t, log1, size)
		_, v := key(t, log1, "seed")
		theirs, _, n, err := log.ParseCheckpoint(b, log1, v)
		if err != nil {
			t.Fatal(err)
		}
		r := root(t, size, m)
		assert.Equal(t, log1, theirs.Origin, "theirs.Origin")
		assert.Equal(t, uint64(size), theirs.Size, "theirs.Size")
		assert.Equal(t, string(r[:]), string(theirs.Hash), "theirs.Hash")
		assert.Len(t, n.Sigs, 1, "Sigs")
		ours, err := audit.VerifyCheckpoint(b, log1, note.VerifierList(v))
		require.NoError(t, err)
		assert.Equal(t, log1, ours.Origin, "ours.Origin")
		assert.Equal(t, size, ours.Size, "ours.Size")
		assert.Equal(t, r, ours.Root, "ours.Root")
		assert.Len(t, ours.Signatures, 1, "ours.Signatures")
		assert.Equal(t, n.Text, ours.Text(), "Text")
		bare, err := audit.ParseCheckpoint(b)
		require.NoError(t, err)
		assert.Equal(t, size, bare.Size, "bare.Size")
		assert.Equal(t, r, bare.Root, "bare.Root")
		assert.Empty(t, bare.Signatures, "bare.Signatures")
	}
}

func TestCosignaturesAndUnknownKeys(t *testing.T) {
	b := signed(t, log1, 5)
	cosigner, cosignerV := key(t, "nod_2", "cosigner")
	stranger, _ := key(t, "nod_9", "stranger")
	_, logV := key(t, log1, "seed")
	n, err := note.Open(b, note.VerifierList(logV))
	if err != nil {
		t.Fatal(err)
	}
	b, err = note.Sign(n, cosigner, stranger)
	if err != nil {
		t.Fatal(err)
	}
	c, err := audit.VerifyCheckpoint(b, log1, note.VerifierList(logV, cosignerV))
	require.NoError(t, err)
	require.Len(t, c.Signatures, 2, "Signatures")
	assert.Equal(t, log1, c.Signatures[0].Name, "Signatures[0].Name")
	assert.Equal(t, "nod_2", c.Signatures[1].Name, "Signatures[1].Name")
	// A cosignature alone is not enough.
	_, err = audit.VerifyCheckpoint(b, log1, note.VerifierList(cosignerV))
	assert.ErrorIs(t, err, audit.ErrSignature)
}

// During key rotation, pinning either key verifies, also with other implementations.
func TestCheckpointOfTwoKeys(t *testing.T) {
	s := openSigner(t, filepath.Join(t.TempDir(), "last-signed"), "new", "old")
	b, err := s.Sign(log1, 5, grown(t, 5))
	if err != nil {
		t.Fatal(err)
	}
	for _, seed := range []string{"new", "old"} {
		c, err := audit.VerifyCheckpoint(b, log1, known(t, log1, seed))
		require.NoError(t, err, seed)
		assert.Len(t, c.Signatures, 1, "%s: Signatures", seed)
		assert.EqualValues(t, 5, c.Size, "%s: Size", seed)
		_, v := key(t, log1, seed)
		_, _, _, err = log.ParseCheckpoint(b, log1, v)
		assert.NoError(t, err, seed)
	}
	_, fresh := key(t, log1, "new")
	_, old := key(t, log1, "old")
	c, err := audit.VerifyCheckpoint(b, log1, note.VerifierList(old, fresh))
	require.NoError(t, err)
	require.Len(t, c.Signatures, 2, "Signatures")
	assert.Equal(t, fresh.KeyHash(), c.Signatures[0].Hash, "Signatures[0].Hash")
	_, err = audit.VerifyCheckpoint(b, log1, known(t, log1, "other"))
	assert.ErrorIs(t, err, audit.ErrSignature)
}

func TestCheckpointOfOthersRefused(t *testing.T) {
	b := signed(t, log1, 5)
	for name, c := range map[string]struct {
		b      []byte
		origin string
		known  note.Verifiers
	}{
		"no key":                  {b, log1, nil},
		"another key of the name": {b, log1, known(t, log1, "other")},
		"another epoch":           {b, log2, known(t, log1, "seed")},
		"another epoch and key":   {b, log2, known(t, log2, "seed")},
		"altered size":            {[]byte(strings.Replace(string(b), "\n5\n", "\n6\n", 1)), log1, known(t, log1, "seed")},
		"altered origin":          {[]byte(strings.Replace(string(b), log1, log2, 1)), log2, known(t, log1, "seed")},
		"same key, two names": {[]byte(strings.Replace(string(b), "clu_a", "clu_b", 1)), "clu_b/ten_b/e1",
			known(t, log1, "seed")},
	} {
		got, err := audit.VerifyCheckpoint(c.b, c.origin, c.known)
		assert.Nil(t, got, "%s: VerifyCheckpoint", name)
		assert.ErrorIs(t, err, audit.ErrSignature, name)
	}
}

func TestMalformedCheckpoint(t *testing.T) {
	good := string(signed(t, log1, 5))
	r := root(t, 5, grown(t, 5)).String()
	sig := good[strings.Index(good, "\n— "):]
	for name, s := range map[string]string{
		"nothing":          "",
		"cut":              good[:len(good)-1],
		"no signature":     good[:strings.Index(good, "— ")],
		"carriage returns": strings.ReplaceAll(good, "\n", "\r\n"),
		"zero before":      strings.Replace(good, "\n5\n", "\n05\n", 1),
		"plus":             strings.Replace(good, "\n5\n", "\n+5\n", 1),
		"negative":         strings.Replace(good, "\n5\n", "\n-5\n", 1),
		"beyond 2^53":      strings.Replace(good, "\n5\n", "\n9007199254740992\n", 1),
		"beyond 2^64":      strings.Replace(good, "\n5\n", "\n18446744073709551616\n", 1),
		"short root":       strings.Replace(good, r, r[4:], 1),
		"loose root":       strings.Replace(good, r, r[:42]+string(r[42]+1)+"=", 1),
		"no root":          log1 + "\n5\n" + sig,
		"extension":        log1 + "\n5\n" + r + "\nmore\n" + sig,
		"blank extension":  log1 + "\n5\n" + r + "\n\nmore\n" + sig,
		"no log":           strings.Replace(good, log1+"\n", "example.com/log\n", 1),
		"empty, not empty": strings.Replace(good, "\n5\n", "\n0\n", 1),
		"too large":        good + strings.Repeat(good[strings.Index(good, "— "):], audit.MaxCheckpoint/100),
		"many signatures":  good + strings.Repeat(good[strings.Index(good, "— "):], 101),
	} {
		c, err := audit.ParseCheckpoint([]byte(s))
		assert.Nil(t, c, "%s: ParseCheckpoint", name)
		assert.ErrorIs(t, err, audit.ErrCheckpoint, name)
	}
}

func TestEveryBitOfACheckpointCounts(t *testing.T) {
	b := signed(t, log1, 5)
	c, err := audit.VerifyCheckpoint(b, log1, known(t, log1, "seed"))
	if err != nil {
		t.Fatal(err)
	}
	for i := range len(c.Text()) {
		for bit := range 8 {
			b[i] ^= 1 << bit
			if got, err := audit.VerifyCheckpoint(b, log1, known(t, log1, "seed")); err == nil {
				t.Fatalf("byte %d, bit %d: %+v", i, bit, got)
			}
			b[i] ^= 1 << bit
		}
	}
}

func ExampleCheckpoint_Text() {
	c := audit.Checkpoint{Origin: "bank/system/e1", Size: 3, Root: tlog.Hash{1, 2, 3}}
	fmt.Print(c.Text())
	// Output:
	// bank/system/e1
	// 3
	// AQIDAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=
}
