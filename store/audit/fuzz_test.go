package audit_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"github.com/stretchr/testify/require"

	"gatehouse/store/audit"
)

func among(err error, sentinels ...error) bool {
	for _, s := range sentinels {
		if errors.Is(err, s) {
			return true
		}
	}
	return false
}

func FuzzDecodeLeaf(f *testing.F) {
	f.Add(encode(f, small()))
	f.Add(encode(f, full()))
	f.Add(bytes.Replace(encode(f, full()), []byte("document.process"), []byte("document.later"), 1))
	f.Add([]byte(`{"v":1,"v":1}`))
	f.Add(bytes.Repeat([]byte(`{"data":`), 1000))
	f.Fuzz(func(t *testing.T, b []byte) {
		l, err := audit.DecodeLeaf(b)
		// Whatever the fast path accepts, the slow path reads identically.
		if fast, ok := audit.ParseLeaf(b); ok && len(b) <= audit.MaxLeaf {
			if slow, err := audit.Patient(b); err != nil || !reflect.DeepEqual(fast, slow) {
				t.Fatalf("%q: %+v, patiently %+v, %v", b, fast, slow, err)
			}
		}
		if err != nil {
			require.Nil(t, l, "DecodeLeaf")
			require.True(t, among(err, audit.ErrLeaf, audit.ErrLeafTooLarge, audit.ErrNotCanonical, audit.ErrText), "among: %v", err)
			return
		}
		// An action of a later release can be read, but not written.
		if l.Action.Valid() && !bytes.Equal(encode(t, l), b) || canonical(t, l) != string(b) {
			t.Fatalf("%q is not canonical", b)
		}
	})
}

func FuzzParseCheckpoint(f *testing.F) {
	f.Add(signed(f, log1, 0))
	f.Add(signed(f, log1, 5))
	f.Add([]byte("a/b/e1\n1\n"))
	verifiers := known(f, log1, "seed")
	f.Fuzz(func(t *testing.T, b []byte) {
		c, err := audit.ParseCheckpoint(b)
		if err != nil {
			require.Nil(t, c, "ParseCheckpoint")
			require.ErrorIs(t, err, audit.ErrCheckpoint)
		} else if !bytes.HasPrefix(b, []byte(c.Text()+"\n")) || len(c.Signatures) != 0 {
			t.Fatalf("%q gives %+v", b, c)
		}
		c, err = audit.VerifyCheckpoint(b, log1, verifiers)
		if err == nil {
			require.NotEmpty(t, c.Signatures, "Signatures")
		}
		if err != nil {
			require.True(t, among(err, audit.ErrCheckpoint, audit.ErrSignature), "among: %v", err)
		}
	})
}

func FuzzParseProof(f *testing.F) {
	p := proofOf(f, 4, 7)
	f.Add(p.Encode())
	p.Extra = []byte("extra")
	f.Add(p.Encode())
	f.Add(proofOf(f, 0, 1).Encode())
	verifiers := known(f, log1, "seed")
	f.Fuzz(func(t *testing.T, b []byte) {
		p, err := audit.ParseProof(b)
		if err != nil {
			require.Nil(t, p, "ParseProof")
			require.ErrorIs(t, err, audit.ErrProofFile)
			return
		}
		if !bytes.Equal(p.Encode(), b) {
			t.Fatalf("%q has another spelling", b)
		}
		_, err = p.Verify([]byte("no leaf of any tree"), log1, verifiers)
		require.True(t, among(err, audit.ErrProof, audit.ErrSignature, audit.ErrSize), "among: %v", err)
	})
}

func FuzzLastSigned(f *testing.F) {
	path := filepath.Join(f.TempDir(), "last-signed")
	if _, err := openSigner(f, path, "seed").Sign(log1, 5, grown(f, 5)); err != nil {
		f.Fatal(err)
	}
	good, err := os.ReadFile(path)
	if err != nil {
		f.Fatal(err)
	}
	f.Add(good)
	f.Add([]byte("gatehouse/last-signed/1\n"))
	f.Fuzz(func(t *testing.T, b []byte) {
		path := filepath.Join(t.TempDir(), "last-signed")
		if err := os.WriteFile(path, b, 0o600); err != nil {
			t.Fatal(err)
		}
		s, err := audit.OpenSigner(path, nil)
		require.Equal(t, err != nil, s == nil, "OpenSigner == nil: %v", err)
		if err != nil {
			require.ErrorIs(t, err, audit.ErrLastSigned)
		}
	})
}
