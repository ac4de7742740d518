// Package pack reads model packs: the models that the engine runs, their licence, origin and limitations, and
// the calibration of their scores.
//
// A pack is a directory or an uncompressed zip file, from which models are read in place. A pack with a wrong
// hash, or without a licence or a calibration, is rejected.
package pack

import (
	"archive/zip"
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// Limits on the sizes that a pack may declare, checked before allocating.
const (
	maxManifestSize = 1 << 20 // 1 MiB: the default manifest is 10 KiB
	maxModelSize    = 1 << 30 // 1 GiB: ONNX files are limited to 2 GiB
	maxModels       = 64
	maxCrops        = 8 // per liveness model; each is one inference
	minWeight       = 0.001
	maxWeight       = 1000.0
)

// Pack is an opened model pack. Its bytes must not be changed.
type Pack struct {
	Manifest
	Calibration Calibration
	files       map[string][]byte
	name        string // set for built-in packs
}

// OpenPath opens a pack directory or pack file.
func OpenPath(path string) (*Pack, error) {
	st, err := os.Stat(path)
	if err != nil {
		return nil, fmt.Errorf("model pack %s: %w", path, errors.Unwrap(err))
	}
	if st.IsDir() {
		p, err := newReader(dirSource(path)).open(ManifestFile)
		if err != nil {
			return nil, fmt.Errorf("model pack %s: %w", path, err)
		}
		return p, nil
	}
	if st.Size() > maxModels*maxModelSize || !st.Mode().IsRegular() {
		return nil, fmt.Errorf("model pack %s: %w: %d bytes", path, ErrFormat, st.Size())
	}
	b, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("model pack: %w", err)
	}
	p, err := Open(b)
	if err != nil {
		return nil, fmt.Errorf("model pack %s: %w", path, err)
	}
	return p, nil
}

// Open opens a pack file held in memory. The models are subslices of b.
func Open(b []byte) (*Pack, error) {
	src, err := newZipSource(b)
	if err != nil {
		return nil, err
	}
	return newReader(src).open(ManifestFile)
}

// source reads a named file, refusing more than limit bytes before reading.
type source interface {
	read(name string, limit int64) ([]byte, error)
}

// reader opens the packs of one source, and verifies each file only once.
type reader struct {
	src      source
	verified map[File][]byte
}

func newReader(src source) *reader { return &reader{src, map[File][]byte{}} }

func (r *reader) open(manifest string) (*Pack, error) {
	b, err := r.src.read(manifest, maxManifestSize)
	if err != nil {
		if errors.Is(err, ErrFormat) {
			return nil, err
		}
		return nil, fmt.Errorf("%w: %w", ErrFormat, err)
	}
	p := &Pack{files: map[string][]byte{}}
	if err := decodeStrictJSON(b, &p.Manifest); err != nil {
		return nil, fmt.Errorf("%w: %s: %v", ErrFormat, manifest, err)
	}
	if err := p.Manifest.validate(); err != nil {
		return nil, err
	}
	for i := range p.Models {
		m := &p.Models[i]
		if p.files[m.File.Name], err = r.readVerified(m.File); err != nil {
			return nil, err
		}
		if p.files[m.Licence.File.Name], err = r.readVerified(m.Licence.File); err != nil {
			return nil, fmt.Errorf("licence of %s: %w", m.File.Name, err)
		}
	}
	if b, err = r.readVerified(p.Manifest.Calibration); err != nil {
		return nil, err
	}
	if err := decodeStrictJSON(b, &p.Calibration); err != nil {
		return nil, fmt.Errorf("%s: %w: %v", p.Manifest.Calibration.Name, ErrCalibration, err)
	}
	if p.IsDraft() {
		return nil, &DraftError{p}
	}
	if err := p.Calibration.validate(p.Dimension()); err != nil {
		return nil, fmt.Errorf("%s: %w", p.Manifest.Calibration.Name, err)
	}
	return p, nil
}

// Name returns the name by which operators refer to the pack.
func (p *Pack) Name() string { return cmp.Or(p.name, p.ID+"-"+p.Version) }

// IsStarter reports whether this is the fallback pack of a build without the MiniFASNet files, or has inherited its liveness
// model. That model fails many live faces, so it accuses nobody, and callers show StarterWarning.
func (p *Pack) IsStarter() bool {
	isFallback := func(m *Model) bool { return m.File.Name == starterLivenessFile }
	return p.ID == StarterID || slices.ContainsFunc(p.Find(FaceLiveness), isFallback)
}

// Bytes returns the contents of a model file.
func (p *Pack) Bytes(m *Model) []byte { return p.files[m.File.Name] }

// Find returns the models for a task, in manifest order.
func (p *Pack) Find(t Task) []*Model {
	var found []*Model
	for i := range p.Models {
		if p.Models[i].Task == t {
			found = append(found, &p.Models[i])
		}
	}
	return found
}

// FindOne returns the only model for a task.
func (p *Pack) FindOne(t Task) (*Model, error) {
	if f := p.Find(t); len(f) == 1 {
		return f[0], nil
	}
	return nil, fmt.Errorf("model for %s %w", t, ErrMissing)
}

func decodeStrictJSON(b []byte, v any) error {
	d := json.NewDecoder(bytes.NewReader(b))
	d.DisallowUnknownFields()
	if err := d.Decode(v); err != nil {
		return err
	}
	if d.More() {
		return errors.New("unexpected data after the JSON document")
	}
	return nil
}

func (m *Manifest) validate() error {
	if m.Format != FormatVersion {
		return fmt.Errorf("%w: format %d; this gatehouse reads format %d", ErrFormat, m.Format, FormatVersion)
	}
	if m.ID == "" || m.Version == "" || len(m.Models) == 0 || len(m.Models) > maxModels {
		return fmt.Errorf("%w: id, version and 1 to %d models are needed", ErrFormat, maxModels)
	}
	if m.Calibration.Name == "" {
		return fmt.Errorf("the pack %w", ErrCalibration)
	}
	one := map[Task]bool{FaceDetect: true, FaceMesh: true, FaceVisibility: true, FaceLandmarks: true, TextDetect: true, TextRecognise: true, MRZRecognise: true}
	seen := map[Task]bool{}
	for i := range m.Models {
		mod := &m.Models[i]
		if err := mod.validate(); err != nil {
			return fmt.Errorf("%s: %w", mod.File.Name, err)
		}
		if !one[mod.Task] && mod.Task != FaceEmbed && mod.Task != FaceLiveness && !mod.Task.IsObsolete() {
			return fmt.Errorf("%s: %w: unknown task %q", mod.File.Name, ErrFormat, mod.Task)
		}
		if one[mod.Task] && seen[mod.Task] {
			return fmt.Errorf("%s: %w: duplicate model for task %s", mod.File.Name, ErrFormat, mod.Task)
		}
		seen[mod.Task] = true
	}
	return nil
}

func (m *Model) validate() error {
	in := &m.Input
	c := in.Colour.Channels()
	switch {
	case m.Licence.SPDX == "" || m.Licence.File.Name == "":
		return ErrLicence
	case m.Provenance.Upstream == "" || m.Provenance.TrainingData == "":
		return fmt.Errorf("%w: provenance is required (use \"unknown\" if it is not known)", ErrFormat)
	case m.Name == "" || in.Name == "" || len(m.Outputs) == 0:
		return fmt.Errorf("%w: name, input.name and outputs are needed", ErrFormat)
	case in.Layout != NCHW && in.Layout != NHWC, in.Colour != RGB && in.Colour != BGR && in.Colour != Grey:
		return fmt.Errorf("%w: invalid input.layout %q or input.colour %q", ErrFormat, in.Layout, in.Colour)
	case len(in.Mean) != c || len(in.Std) != c:
		return fmt.Errorf("%w: input.mean and input.std need %d values", ErrFormat, c)
	case in.Width < 0 || in.Height < 0 || in.Width > 4096 || in.Height > 4096 || in.Batch < 0 || in.Batch > 64:
		return fmt.Errorf("%w: input size %d×%d or batch size %d is out of range", ErrFormat, in.Width, in.Height, in.Batch)
	case m.Task == FaceEmbed && (m.Dimensions < 1 || m.Dimensions > 8192):
		return fmt.Errorf("%w: dimensions %d", ErrFormat, m.Dimensions)
	case m.Weight != 0 && !(m.Weight >= minWeight && m.Weight <= maxWeight):
		return fmt.Errorf("%w: weight must be %g to %g", ErrFormat, minWeight, maxWeight)
	case m.Liveness != nil && !m.Liveness.isValid():
		return fmt.Errorf("%w: liveness needs 1 to %d crop_scales of at least 1, and a live_class from 0 to %d", ErrFormat, maxCrops, LivenessClasses-1)
	}
	for _, s := range in.Std {
		if s <= 0 {
			return fmt.Errorf("%w: input.std must be positive", ErrFormat)
		}
	}
	return nil
}

func (u *LivenessConfig) isValid() bool {
	n := len(u.CropScales)
	return 0 < n && n <= maxCrops && slices.Min(u.CropScales) >= 1 && 0 <= u.LiveClass && u.LiveClass < LivenessClasses
}

func (r *reader) readVerified(f File) ([]byte, error) {
	if b, ok := r.verified[f]; ok {
		return b, nil
	}
	if !filepath.IsLocal(f.Name) || strings.ContainsRune(f.Name, '\\') {
		return nil, fmt.Errorf("%w: file name %q points outside the pack", ErrFormat, f.Name)
	}
	if f.Bytes < 0 || f.Bytes > maxModelSize {
		return nil, fmt.Errorf("%s: %w: %d bytes", f.Name, ErrFormat, f.Bytes)
	}
	b, err := r.src.read(f.Name, f.Bytes)
	if err != nil {
		return nil, err
	}
	if sum := sha256.Sum256(b); hex.EncodeToString(sum[:]) != f.SHA256 {
		return nil, fmt.Errorf("%s %w: the file was changed or damaged", f.Name, ErrHash)
	}
	r.verified[f] = b
	return b, nil
}

type dirSource string

func (d dirSource) read(name string, limit int64) ([]byte, error) {
	root, err := os.OpenRoot(string(d))
	if err != nil {
		return nil, err
	}
	defer root.Close()
	// Do not block if the file is a FIFO.
	f, err := root.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%s %w", name, ErrMissing)
	}
	if err != nil { // also a link that leaves the directory
		return nil, fmt.Errorf("%w: %w", ErrFormat, err)
	}
	defer f.Close()
	st, err := f.Stat()
	if err != nil {
		return nil, err
	}
	if st.Size() > limit || !st.Mode().IsRegular() {
		return nil, fmt.Errorf("%s: %w: %d bytes, at most %d expected", name, ErrFormat, st.Size(), limit)
	}
	b := make([]byte, st.Size())
	if _, err := io.ReadFull(f, b); err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return b, nil
}

type zipSource struct {
	all []byte
	z   *zip.Reader
}

func newZipSource(b []byte) (zipSource, error) {
	z, err := zip.NewReader(bytes.NewReader(b), int64(len(b)))
	if err != nil {
		return zipSource{}, fmt.Errorf("%w: %v", ErrFormat, err)
	}
	return zipSource{b, z}, nil
}

func (s zipSource) read(name string, limit int64) ([]byte, error) {
	for _, f := range s.z.File {
		if f.Name != name {
			continue
		}
		if f.Method != zip.Store || f.CompressedSize64 != f.UncompressedSize64 {
			return nil, fmt.Errorf("%s: %w: entries must be stored, not compressed", name, ErrFormat)
		}
		off, err := f.DataOffset()
		if err != nil {
			return nil, fmt.Errorf("%s: %w: %v", name, ErrFormat, err)
		}
		n := f.UncompressedSize64
		if n > uint64(limit) || off < 0 || uint64(off) > uint64(len(s.all)) || n > uint64(len(s.all))-uint64(off) {
			return nil, fmt.Errorf("%s: %w: %d bytes, at most %d expected", name, ErrFormat, n, limit)
		}
		b := s.all[off : uint64(off)+n : uint64(off)+n]
		// A manifest holds the other files' hashes but has none itself, so check its CRC.
		if isEarlier, _ := path.Match(EarlierManifests, name); (isEarlier || name == ManifestFile) && crc32.ChecksumIEEE(b) != f.CRC32 {
			return nil, fmt.Errorf("%s: %w: CRC mismatch: the file was changed or damaged", name, ErrFormat)
		}
		return b, nil
	}
	return nil, fmt.Errorf("%s %w", name, ErrMissing)
}

// Errors of this package. Each is wrapped with the file that caused it.
var (
	ErrFormat      = errors.New("not a model pack")
	ErrHash        = errors.New("does not match its recorded SHA-256")
	ErrMissing     = errors.New("is missing from the model pack")
	ErrLicence     = errors.New("has no licence in the model pack")
	ErrCalibration = errors.New("has no usable calibration in the model pack")
)
