package bundle_test

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/mod/sumdb/note"

	"gatehouse/installer/bundle"
	"gatehouse/store/testtier"
)

// key is a release signing key.
type key struct {
	note.Signer
	public string
}

func newKey(t *testing.T, name string) key {
	t.Helper()
	// The seed is the name, so that the test file can be made again.
	secret, public, err := note.GenerateKey(strings.NewReader(fmt.Sprintf("%-32s", name)), name)
	if err != nil {
		t.Fatal(err)
	}
	s, err := note.NewSigner(secret)
	if err != nil {
		t.Fatal(err)
	}
	return key{s, public}
}

func keys(t *testing.T, need int, all ...key) *bundle.Keys {
	t.Helper()
	text := fmt.Sprint(need)
	for _, k := range all {
		text += "," + k.public
	}
	k, err := bundle.ParseKeys(text)
	if err != nil {
		t.Fatal(err)
	}
	return k
}

var content = map[string]string{"gatehouse": strings.Repeat("program ", 100), "NOTICE": "notices\n"}

func source(name string) bundle.Source {
	return bundle.Source{Name: name, Bytes: int64(len(content[name])), From: strings.NewReader(content[name])}
}

// made returns a bundle with these signatures.
func made(t *testing.T, signers ...key) []byte {
	t.Helper()
	var b bytes.Buffer
	if err := bundle.Write(&b, "1.2.3", []bundle.Source{source("gatehouse"), source("NOTICE")}); err != nil {
		t.Fatal(err)
	}
	for _, s := range signers {
		var next bytes.Buffer
		if _, err := bundle.Sign(&next, bytes.NewReader(b.Bytes()), int64(b.Len()), s); err != nil {
			t.Fatal(err)
		}
		b = next
	}
	return b.Bytes()
}

func open(b []byte, k *bundle.Keys) (*bundle.Bundle, error) {
	return bundle.Open(bytes.NewReader(b), int64(len(b)), k)
}

func TestABundleIsWhatWasSigned(t *testing.T) {
	anna, ben, cleo := newKey(t, "anna.example"), newKey(t, "ben.example"), newKey(t, "cleo.example")
	b := made(t, anna, cleo)
	got, err := open(b, keys(t, 2, anna, ben, cleo))
	if err != nil {
		t.Fatal(err)
	}
	assert.Equal(t, "1.2.3", got.Version, "Version")
	assert.Equal(t, fmt.Sprintf("%x", sha256.Sum256(b)), got.SHA256, "SHA256")
	require.Len(t, got.Signers, 2, "Signers")
	assert.Regexp(t, `^cleo\.example\+`, got.Signers[1])
	for name, want := range content {
		f, err := got.File(name)
		if err != nil {
			t.Fatal(err)
		}
		b, err := io.ReadAll(f)
		require.NoError(t, err, name)
		assert.Equal(t, want, string(b), "%s: ReadAll", name)
	}
	if _, err := got.File("other"); err == nil {
		t.Error("it has a file that nobody put there")
	}
	if !bytes.Equal(b, made(t, anna, cleo)) {
		t.Error("the same files gave other bytes")
	}
}

// A program can recognise a bundle by its contents.
func TestAKnownBundle(t *testing.T) {
	for _, b := range [][]byte{made(t), made(t, newKey(t, "anna.example"))} {
		text := b[512 : 512+bytes.Index(b[512:], []byte("\n\n"))+1]
		got, err := bundle.OpenWithManifest(bytes.NewReader(b), int64(len(b)), text)
		require.NoError(t, err)
		assert.Len(t, got.Files, 2, "Files")
		if _, err := bundle.OpenWithManifest(bytes.NewReader(b), int64(len(b)),
			bytes.Replace(text, []byte("1.2.3"), []byte("1.2.4"), 1)); !errors.Is(err, bundle.ErrOther) {
			t.Errorf("another one: %v", err)
		}
		i := bytes.Index(b, []byte("program program"))
		b[i]++
		if _, err := bundle.OpenWithManifest(bytes.NewReader(b), int64(len(b)), text); !errors.Is(err, bundle.ErrChanged) {
			t.Errorf("changed: %v", err)
		}
	}
}

// A bundle with any changed byte is refused.
func TestEveryByteCounts(t *testing.T) {
	testtier.Full(t)
	anna, ben := newKey(t, "anna.example"), newKey(t, "ben.example")
	b, k := made(t, anna, ben), keys(t, 1, anna, ben)
	for i := range b {
		bit := byte(1) << (i % 8)
		b[i] ^= bit
		if _, err := open(b, k); err == nil {
			t.Errorf("byte %d is %q, and it was opened", i, b[i])
		}
		b[i] ^= bit
	}
	for _, other := range [][]byte{nil, b[:512], b[:len(b)-1], append(bytes.Clone(b), 0)} {
		if _, err := open(other, k); err == nil {
			t.Errorf("%d bytes of %d were opened", len(other), len(b))
		}
	}
}

func TestWhoSigned(t *testing.T) {
	anna, ben, eve := newKey(t, "anna.example"), newKey(t, "ben.example"), newKey(t, "eve.example")
	for name, c := range map[string]struct {
		signers []key
		keys    *bundle.Keys
		want    error
	}{
		"nobody":              {nil, keys(t, 1, anna), bundle.ErrSignatures},
		"one of two":          {[]key{anna}, keys(t, 2, anna, ben), bundle.ErrSignatures},
		"one of two, twice":   {[]key{anna, anna}, keys(t, 2, anna, ben), bundle.ErrSignatures},
		"a stranger":          {[]key{eve}, keys(t, 1, anna, ben), bundle.ErrKey},
		"a stranger as well":  {[]key{eve, anna, ben}, keys(t, 2, anna, ben), bundle.ErrKey},
		"a development build": {[]key{anna}, &bundle.Keys{}, bundle.ErrNoKeys},
	} {
		_, err := open(made(t, c.signers...), c.keys)
		assert.ErrorIs(t, err, c.want, name)
	}
	// A duplicated signature counts once.
	b := made(t, anna)
	line := b[bytes.Index(b, []byte("\n\n— "))+2:]
	line = line[:bytes.IndexByte(line, '\n')+1]
	twice := bytes.Replace(b, line, append(bytes.Clone(line), line...), 1)
	if _, err := open(twice, keys(t, 1, anna)); err == nil {
		t.Error("a signature that is there twice was accepted")
	}
}

func TestTheMediumChangesLater(t *testing.T) {
	anna := newKey(t, "anna.example")
	b := made(t, anna)
	got, err := open(b, keys(t, 1, anna))
	if err != nil {
		t.Fatal(err)
	}
	b[bytes.Index(b, []byte("program program"))] = 'P'
	f, err := got.File(bundle.Program)
	if err != nil {
		t.Fatal(err)
	}
	_, err = io.ReadAll(f)
	assert.ErrorIs(t, err, bundle.ErrChanged)
}

func TestKeysThatAreNone(t *testing.T) {
	anna := newKey(t, "anna.example")
	for text, says := range map[string]string{
		anna.public:                             "number of required signatures",
		"2," + anna.public:                      "1 to 1",
		"0," + anna.public:                      "1 to 1",
		"1,nonsense":                            "not a release key",
		"1," + anna.public + "\n" + anna.public: "there twice",
		"1," + strings.Replace(anna.public, "anna", "bert", 1): "not a release key",
	} {
		_, err := bundle.ParseKeys(text)
		assert.ErrorContains(t, err, says, "%q", text)
	}
	if k, err := bundle.ParseKeys("\n"); err != nil || k.Threshold() != 0 || len(k.Names()) != 0 {
		t.Errorf("no keys: %+v, %v", k, err)
	}
}

func TestNamesOfFiles(t *testing.T) {
	for _, name := range []string{"", ".hidden", "a/b", "../gatehouse", "release", strings.Repeat("a", 101)} {
		err := bundle.Write(io.Discard, "1.2.3", []bundle.Source{{Name: name, Bytes: 1, From: strings.NewReader("x")}})
		assert.ErrorIs(t, err, bundle.ErrFormat, "%q", name)
	}
}

// A format 1 bundle from the release that introduced it stays readable, also by any tar.
func TestGolden(t *testing.T) {
	const file = "testdata/format-1.bundle"
	anna, ben := newKey(t, "anna.example"), newKey(t, "ben.example")
	b, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	got, err := open(b, keys(t, 2, anna, ben))
	require.NoError(t, err)
	assert.Equal(t, "1.2.3", got.Version, "Version")
	if !bytes.Equal(b, made(t, anna, ben)) {
		t.Error("what is written now differs: a change of the format needs a number of its own")
	}
	var names []string
	for r := tar.NewReader(bytes.NewReader(b)); ; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		names = append(names, fmt.Sprintf("%s %o", h.Name, h.Mode))
	}
	if got := strings.Join(names, ", "); got != "release 644, gatehouse 755, NOTICE 644" {
		t.Errorf("tar finds %s", got)
	}
}
