// Package assets embeds the third-party files of the single binary: the inference runtime with its C++
// libraries, the picture decoders, the default model pack, the font and photographs for specimens, the fonts of
// reports, and all licences. `make assets` downloads and verifies them, and links them into the folder
// built; nothing is downloaded later.
//
// Only a build with the tag embed, as make and releases run it, contains them. Any other build reads them from the
// checkout that it runs in, so that the go command works before make, and tests link quickly.
package assets

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/klauspost/compress/zstd"
)

// ErrAsset reports that an embedded file differs from what was built.
var ErrAsset = errors.New("is damaged inside this binary: copy gatehouse again from its release")

// Asset names an embedded file.
type Asset string

// Library returns the embedded shared library with the given file name.
func Library(name string) ([]byte, error) { return Asset(name).Open() }

// The embedded files.
const (
	ONNXRuntime Asset = "libonnxruntime.so"
	LibStdCxx   Asset = "libstdc++.so.6"
	LibGCC      Asset = "libgcc_s.so.1"
	LibDe265    Asset = "libde265.so.0"
	LibDav1d    Asset = "libdav1d.so.7"
	LibOpenJP2  Asset = "libopenjp2.so.7"
	LibPDFium   Asset = "libpdfium.so"
	DefaultPack Asset = "default.pack"
	OCRB        Asset = "OCRB.otf"
	ThirdParty  Asset = "THIRD_PARTY.txt"
	// The manifest of the CUDA pack that belongs to this program.
	CUDAPack Asset = "cuda.json"
	// Two photographs of one person, for load tests.
	Portrait Asset = "samples/obama.jpg"
	Selfie   Asset = "samples/obama2.jpg"
)

// Open returns the contents of an embedded file, which must not be modified. It returns ErrAsset if they do
// not match the hash recorded by the build.
func (a Asset) Open() ([]byte, error) {
	b, err := a.Bytes()
	if err != nil {
		return nil, err
	}
	if a.isCompressed() {
		return unpacked(string(a), b)
	}
	return verified(string(a), b)
}

// unpacked is like verified for a compressed file.
func unpacked(name string, packed []byte) ([]byte, error) {
	r, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1))
	if err != nil {
		return nil, err
	}
	defer r.Close()
	b, err := r.DecodeAll(packed, nil)
	if err != nil {
		return nil, fmt.Errorf("%s %w", name, ErrAsset)
	}
	return verified(name, b)
}

// verified returns b if it has the hash that the build recorded for name.
func verified(name string, b []byte) ([]byte, error) {
	sums, err := read("sums.json")
	if err != nil {
		return nil, err
	}
	var want map[string]string
	if err := json.Unmarshal(sums, &want); err != nil {
		return nil, fmt.Errorf("sums.json %w", ErrAsset)
	}
	if sum := sha256.Sum256(b); hex.EncodeToString(sum[:]) != want[name] {
		return nil, fmt.Errorf("%s %w", name, ErrAsset)
	}
	return b, nil
}

// isCompressed reports whether the asset is embedded with zstd, at about a third of its size.
func (a Asset) isCompressed() bool {
	return slices.Contains([]Asset{ONNXRuntime, LibStdCxx, LibPDFium, LibDe265, LibDav1d, LibOpenJP2, ThirdParty}, a)
}

// Bytes returns the embedded bytes without decompressing or verifying them. It is for files that carry their
// own integrity check.
func (a Asset) Bytes() ([]byte, error) {
	if a.isCompressed() {
		return read(string(a) + ".zst")
	}
	return read(string(a))
}

// Font returns the embedded font file with the given name, or ErrAsset if it is damaged.
func Font(name string) ([]byte, error) {
	b, err := read("fonts/" + name + ".zst")
	if err != nil {
		return nil, err
	}
	return unpacked("fonts/"+name, b)
}
