// Package bundle reads and writes release bundles: tar archives with the program and its
// accompanying files, signed with release keys. docs/spec/release.md specifies the format.
//
// It must never return a byte that the signatures do not cover.
package bundle

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"time"
)

// Errors for which a bundle is rejected.
var (
	ErrFormat     = errors.New("this is not a release of Gatehouse")
	ErrChanged    = errors.New("the file was changed or damaged after it was signed: copy it again from where you got it")
	ErrNoKeys     = errors.New("this program was built without release keys, so it trusts no release: use the program of a release")
	ErrKey        = errors.New("the release is signed with a key that this program does not trust")
	ErrOther      = errors.New("the bundle belongs to another release of Gatehouse")
	ErrSignatures = errors.New("too few release keys have signed it")
)

// Program is the file in a bundle that a node runs.
const Program = "gatehouse"

const (
	noteName = "release" // the first member: the signed manifest
	// maxNote limits the signed manifest. It lists about ten files, and package note reads up to a hundred
	// signatures of about a hundred bytes.
	maxNote = 64 << 10
	maxFile = 1 << 30 // eight times the size of the program or of a package
	block   = 512     // tar block size
)

// Manifest lists the files of a release. The release keys sign its JSON form.
type Manifest struct {
	Format  int    `json:"format"` // 1
	Version string `json:"version"`
	Files   []File `json:"files"` // in the order of the archive
}

// File describes a file in a bundle.
type File struct {
	Name   string `json:"name"`
	Bytes  int64  `json:"bytes"`
	SHA256 string `json:"sha256"`
}

// Bundle is a verified release bundle.
type Bundle struct {
	Manifest
	Signers []string // the names of the release keys
	SHA256  string   // SHA-256 of the whole file

	note  []byte
	from  io.ReaderAt
	start map[string]int64
}

// Open verifies a bundle, from its first byte to its last.
func Open(from io.ReaderAt, size int64, keys *Keys) (*Bundle, error) {
	return open(from, size, keys.verify)
}

// OpenWithManifest verifies that a bundle has the given manifest, regardless of who signed it.
func OpenWithManifest(from io.ReaderAt, size int64, manifest []byte) (*Bundle, error) {
	return OpenWithManifestSum(from, size, fmt.Sprintf("%x", sha256.Sum256(manifest)))
}

// OpenWithManifestSum is like OpenWithManifest, for a manifest of which only the SHA-256 is known.
func OpenWithManifestSum(from io.ReaderAt, size int64, sum string) (*Bundle, error) {
	return open(from, size, func(msg []byte) ([]byte, []string, error) {
		n, err := parseNote(msg)
		if err == nil {
			err = checkCanonical(n, msg)
		}
		if err != nil {
			return nil, nil, err
		}
		if fmt.Sprintf("%x", sha256.Sum256([]byte(n.Text))) != sum {
			return nil, nil, ErrOther
		}
		return []byte(n.Text), nil, nil
	})
}

func open(from io.ReaderAt, size int64, verify func(note []byte) (text []byte, signers []string, err error)) (*Bundle, error) {
	b := &Bundle{from: from, start: map[string]int64{}}
	all := sha256.New()
	in := &stickyReader{Reader: io.TeeReader(io.NewSectionReader(from, 0, size), all)}
	head := in.read(block)
	first, err := tar.NewReader(bytes.NewReader(head)).Next()
	if in.err != nil || err != nil || first.Name != noteName || first.Size < 1 || first.Size > maxNote {
		return nil, ErrFormat
	}
	if !bytes.Equal(head, tarHeader(noteName, first.Size)) {
		return nil, ErrChanged
	}
	b.note = in.read(first.Size)
	in.expect(padding(first.Size))
	if in.err != nil {
		return nil, in.err
	}
	text, signers, err := verify(b.note)
	if err != nil {
		return nil, err
	}
	if b.Signers = signers; json.Unmarshal(text, &b.Manifest) != nil || b.Format < 1 {
		return nil, ErrFormat
	}
	if b.Format > 1 {
		return nil, fmt.Errorf("release %s comes in format %d, and this program reads format 1: install an earlier release first", b.Version, b.Format)
	}
	for _, f := range b.Files {
		if err := f.check(); err != nil {
			return nil, err
		}
		in.expect(tarHeader(f.Name, f.Bytes))
		b.start[f.Name] = in.at
		if sum := in.readAndHash(f.Bytes); in.err == nil && sum != f.SHA256 {
			in.err = fmt.Errorf("%s: %w", f.Name, ErrChanged)
		}
		in.expect(padding(f.Bytes))
		if in.err != nil {
			return nil, in.err
		}
	}
	in.expect(make([]byte, 2*block)) // the end of an archive
	if in.err == nil && in.at != size {
		in.err = ErrChanged
	}
	b.SHA256 = hex.EncodeToString(all.Sum(nil))
	return b, in.err
}

// File returns a reader for a file in the bundle. If the data has changed since it was verified, the reader
// fails with ErrChanged instead of io.EOF.
func (b *Bundle) File(name string) (io.Reader, error) {
	for _, f := range b.Files {
		if f.Name == name {
			return &verifyingReader{from: io.NewSectionReader(b.from, b.start[name], f.Bytes), hash: sha256.New(), want: f.SHA256}, nil
		}
	}
	return nil, fmt.Errorf("release %s has no file %s", b.Version, name)
}

// File names have no directory part and need no tar extensions.
var plainName = regexp.MustCompile(`^[0-9A-Za-z][0-9A-Za-z._+~-]{0,99}$`)

func (f *File) check() error {
	if !plainName.MatchString(f.Name) || f.Name == noteName || f.Bytes < 1 || f.Bytes > maxFile {
		return fmt.Errorf("%w: invalid manifest entry %.100q of %d bytes", ErrFormat, f.Name, f.Bytes)
	}
	return nil
}

// tarHeader returns a member's tar header. It is canonical, so it needs no signature.
func tarHeader(name string, size int64) []byte {
	h := tar.Header{Typeflag: tar.TypeReg, Name: name, Size: size, Mode: 0o644, ModTime: time.Unix(0, 0), Format: tar.FormatUSTAR}
	if name == Program {
		h.Mode = 0o755
	}
	var b bytes.Buffer
	if err := tar.NewWriter(&b).WriteHeader(&h); err != nil {
		panic(err) // names and sizes were checked, and a bytes.Buffer cannot fail
	}
	return b.Bytes()
}

func padding(size int64) []byte { return make([]byte, (block-size%block)%block) }

// stickyReader keeps the first error. A premature end is reported as ErrChanged.
type stickyReader struct {
	io.Reader
	at  int64
	err error
}

func (r *stickyReader) read(n int64) []byte {
	b := make([]byte, n)
	if r.err == nil {
		var k int
		k, r.err = io.ReadFull(r.Reader, b)
		r.at += int64(k)
		r.err = wrapTruncation(r.err)
	}
	return b
}

// expect reads len(want) bytes and fails unless they equal want.
func (r *stickyReader) expect(want []byte) {
	if got := r.read(int64(len(want))); r.err == nil && !bytes.Equal(got, want) {
		r.err = ErrChanged
	}
}

func (r *stickyReader) readAndHash(n int64) string {
	h := sha256.New()
	if r.err == nil {
		var k int64
		k, r.err = io.CopyN(h, r.Reader, n)
		r.at += k
		r.err = wrapTruncation(r.err)
	}
	return hex.EncodeToString(h.Sum(nil))
}

func wrapTruncation(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return ErrChanged
	}
	return err
}
