package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// TestExtract extracts a file from the non-zip archives, and detects wrong contents under its name.
func TestExtract(t *testing.T) {
	var tgz bytes.Buffer
	z := gzip.NewWriter(&tgz)
	w := tar.NewWriter(z)
	for _, h := range []tar.Header{
		{Name: "package/", Typeflag: tar.TypeDir, Mode: 0o755},
		{Name: "package/link", Typeflag: tar.TypeSymlink, Linkname: "/etc/passwd"},
		{Name: "package/a", Typeflag: tar.TypeReg, Size: 5, Mode: 0o644},
	} {
		if err := w.WriteHeader(&h); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := w.Write([]byte("hello")); err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(w.Close(), z.Close()); err != nil {
		t.Fatal(err)
	}

	dir := t.TempDir()
	for name, content := range map[string]string{
		"deb/DEBIAN/control": "Package: x\nVersion: 1\nArchitecture: all\nMaintainer: nobody <n@example.org>\nDescription: x\n",
		"deb/package/a":      "hello",
	} {
		path := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(content), 0o644)); err != nil {
			t.Fatal(err)
		}
	}
	deb := filepath.Join(dir, "x.deb")
	if out, err := exec.CommandContext(t.Context(), "dpkg-deb", "--build", filepath.Join(dir, "deb"), deb).CombinedOutput(); err != nil {
		t.Fatalf("dpkg-deb: %v: %s", err, out)
	}

	want := lockedFile{Path: "package/a", Bytes: 5, SHA256: sha([]byte("hello"))}
	for _, c := range []struct {
		a     artefact
		bytes []byte
	}{
		{artefact{Kind: "npm", File: "x.tgz"}, tgz.Bytes()},
		{artefact{Kind: "deb", File: "x.deb"}, nil},
	} {
		a := c.a
		a.Files = []lockedFile{want}
		found, err := extract(t.Context(), &a, c.bytes, deb)
		require.NoError(t, err, a.File)
		assert.Equal(t, "hello", string(found[0]), "%s: found[0]", a.File)
		a.Files = []lockedFile{{Path: "package/a", Bytes: 5, SHA256: sha([]byte("world"))}}
		_, err = extract(t.Context(), &a, c.bytes, deb)
		assert.ErrorIs(t, err, errChanged, a.File)
		assert.ErrorContains(t, err, a.File+": package/a", a.File)
		a.Files = []lockedFile{{Path: "package/link", Bytes: 5, SHA256: want.SHA256}}
		_, err = extract(t.Context(), &a, c.bytes, deb)
		assert.ErrorContains(t, err, "has no file package/link", a.File)
	}
	a := artefact{Kind: "npm", File: "x.tgz", Files: []lockedFile{want}}
	if _, err := extract(t.Context(), &a, tgz.Bytes()[:tgz.Len()/2], ""); err == nil {
		t.Error("a cut archive went unnoticed")
	}
	a = artefact{Kind: "deb", File: "x.deb", Files: []lockedFile{want}}
	if _, err := extract(t.Context(), &a, nil, filepath.Join(dir, "none.deb")); err == nil {
		t.Error("a missing package went unnoticed")
	}
}
