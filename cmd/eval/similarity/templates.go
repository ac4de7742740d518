package similarity

import (
	"crypto/sha256"
	"encoding/gob"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"gatehouse/cmd/eval/figure"
	"gatehouse/engine/pack"
)

// Templates holds the vectors of named pictures in one slice.
type Templates struct {
	Names   []string
	Dim     int
	Vectors []float32
}

// Of returns the vector of picture i.
func (t *Templates) Of(i int) []float32 { return t.Vectors[i*t.Dim : (i+1)*t.Dim] }

// CacheFile returns the cache path for templates, derived from the pack and the picture names. If the pictures are aligned
// already, packs with the same recognisers share the file.
func CacheFile(p *pack.Pack, names []string, aligned bool) string {
	h := sha256.New()
	fmt.Fprintln(h, p.RecogniserDigest())
	for _, m := range slices.Concat(p.Find(pack.FaceDetect), p.Find(pack.FaceLandmarks), p.Find(pack.FaceMesh)) {
		if !aligned {
			fmt.Fprintln(h, m.SHA256)
		}
	}
	for _, n := range names {
		fmt.Fprintln(h, n)
	}
	return filepath.Join(figure.BuildDir, "eval", fmt.Sprintf("templates-%x.gob", h.Sum(nil)[:8]))
}

// ReadTemplates reads cached templates. It returns nil if there are none.
func ReadTemplates(file string) (*Templates, error) {
	f, err := os.Open(file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer f.Close()
	var t Templates
	if err := gob.NewDecoder(f).Decode(&t); err != nil {
		return nil, fmt.Errorf("%s: %w; remove it", file, err)
	}
	if t.Dim < 1 || len(t.Vectors) != t.Dim*len(t.Names) {
		return nil, fmt.Errorf("%s is not whole; remove it", file)
	}
	return &t, nil
}

// Write saves the templates atomically.
func (t *Templates) Write(file string) (err error) {
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return err
	}
	f, err := os.CreateTemp(filepath.Dir(file), ".templates-*")
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			os.Remove(f.Name())
		}
	}()
	if err := errors.Join(gob.NewEncoder(f).Encode(t), f.Close()); err != nil {
		return err
	}
	return os.Rename(f.Name(), file)
}
