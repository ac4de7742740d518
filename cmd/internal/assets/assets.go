// Package assets embeds the third-party files of the single binary: the inference runtime with its C++
// libraries, the picture decoders, the default model pack, the font and photographs for specimens, the fonts of
// reports, and all licences. `make assets` downloads and verifies them, and links them into the folder
// built; nothing is downloaded later.
package assets

import (
	"crypto/sha256"
	_ "embed"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"unsafe"

	"github.com/klauspost/compress/zstd"
	"golang.org/x/sys/unix"
)

//go:embed built/libonnxruntime.so.zst
var libonnxruntime []byte

//go:embed built/libstdc++.so.6.zst
var libstdcxx []byte

//go:embed built/libgcc_s.so.1
var libgcc []byte

//go:embed built/libde265.so.0.zst
var libde265 []byte

//go:embed built/libdav1d.so.7.zst
var libdav1d []byte

//go:embed built/libopenjp2.so.7.zst
var libopenjp2 []byte

//go:embed built/libpdfium.so.zst
var libpdfium []byte

//go:embed built/default.pack
var defaultPack []byte

//go:embed built/OCRB.otf
var ocrB []byte

//go:embed built/samples/obama.jpg
var portrait []byte

//go:embed built/samples/obama2.jpg
var selfie []byte

//go:embed built/THIRD_PARTY.txt.zst
var thirdParty []byte

//go:embed built/cuda.json
var cudaList []byte

//go:embed built/sums.json
var sums []byte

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
	if a.isCompressed() {
		return unpacked(string(a), a.Bytes())
	}
	return verified(string(a), a.Bytes())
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

// Release lets the system unmap the largest embedded files, which are needed only while they are loaded. They stay valid: the
// next use reads them from the program's file again.
func Release() {
	page := os.Getpagesize()
	for _, b := range [][]byte{defaultPack, libonnxruntime} {
		b = b[min(len(b), int(-uintptr(unsafe.Pointer(unsafe.SliceData(b)))%uintptr(page))):]
		_ = unix.Madvise(b[:len(b)/page*page], unix.MADV_DONTNEED) // only an optimisation
	}
}

// verified returns b if it has the hash that the build recorded for name.
func verified(name string, b []byte) ([]byte, error) {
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
func (a Asset) Bytes() []byte {
	switch a {
	case ONNXRuntime:
		return libonnxruntime
	case LibStdCxx:
		return libstdcxx
	case LibGCC:
		return libgcc
	case LibDe265:
		return libde265
	case LibDav1d:
		return libdav1d
	case LibOpenJP2:
		return libopenjp2
	case LibPDFium:
		return libpdfium
	case DefaultPack:
		return defaultPack
	case OCRB:
		return ocrB
	case Portrait:
		return portrait
	case Selfie:
		return selfie
	case CUDAPack:
		return cudaList
	case ThirdParty:
		return thirdParty
	}
	return nil
}
