package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"slices"

	"gatehouse/engine/pack"
)

// calibrationFile is the pack's entry that holds the thresholds.
const calibrationFile = "calibration.json"

// fallback is what a pack has instead of published models that are not available. It leaves the template space as it is.
type fallback struct {
	// Description tells whoever builds what they get instead.
	Description string `json:"description"`
	// ID renames the pack, unless it is empty.
	ID string `json:"id"`
	// Model replaces all models of its task.
	Model    pack.Model                `json:"model"`
	Liveness *pack.LivenessCalibration `json:"liveness"`
}

func readFallback(path string) (*fallback, error) {
	b, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	var f fallback
	if err := decodeStrictly(b, &f); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return &f, nil
}

// useFallback rewrites the planned manifest and calibration.
func (p *plan) useFallback(f *fallback) error {
	err := editEntry(p, pack.ManifestFile, func(m *pack.Manifest) {
		m.ID, m.Models = cmp.Or(f.ID, m.ID), replaceModels(m.Models, f.Model)
	})
	if err != nil || f.Liveness == nil {
		return err
	}
	return editEntry(p, calibrationFile, func(c *pack.Calibration) { c.Liveness = *f.Liveness })
}

// replaceModels returns others, followed by the models for the remaining tasks.
func replaceModels(models []pack.Model, others ...pack.Model) []pack.Model {
	return slices.Concat(others, slices.DeleteFunc(slices.Clone(models), func(m pack.Model) bool {
		return slices.ContainsFunc(others, func(other pack.Model) bool { return other.Task == m.Task })
	}))
}

// readEntry decodes a JSON entry of the pack that comes from the repository.
func readEntry[T any](p *plan, name string) (v T, err error) {
	o := p.find(packDir + name)
	if o == nil {
		return v, fmt.Errorf("%w: nothing becomes %s%s", errLock, packDir, name)
	}
	if err := decodeStrictly(o.join(), &v); err != nil {
		return v, fmt.Errorf("%s: %w", name, err)
	}
	return v, nil
}

// editEntry changes such an entry.
func editEntry[T any](p *plan, name string, edit func(*T)) error {
	v, err := readEntry[T](p, name)
	if err != nil {
		return err
	}
	edit(&v)
	b, err := json.MarshalIndent(v, "", "  ")
	o := p.find(packDir + name)
	o.parts[0] = inlinePart(o.parts[0].from, b)
	return err
}

// decodeStrictly refuses unknown fields, which are typing errors in the repository's files.
func decodeStrictly(b []byte, v any) error {
	d := json.NewDecoder(bytes.NewReader(b))
	d.DisallowUnknownFields()
	return d.Decode(v)
}
