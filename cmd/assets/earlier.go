package main

import (
	"fmt"
	"path"
	"slices"

	"gatehouse/engine/pack"
)

// isEarlierManifest reports whether an entry of the pack is the manifest of an earlier built-in pack.
func isEarlierManifest(name string) bool {
	is, _ := path.Match(pack.EarlierManifests, name)
	return is
}

// completeEarlierPacks gives each earlier pack the models of its successor for the tasks that it does not name, and the
// liveness calibration. The repository holds only what an earlier pack needs to compute its templates and thresholds,
// which upgraded clusters use until they promote.
func (p *plan) completeEarlierPacks() error {
	var names []string
	for _, o := range p.pack {
		if isEarlierManifest(o.name) {
			names = append(names, o.name)
		}
	}
	slices.Sort(names)
	successor := pack.ManifestFile
	for _, name := range slices.Backward(names) {
		newer, err := readEntry[pack.Manifest](p, successor)
		if err != nil {
			return err
		}
		calibration, err := readEntry[pack.Calibration](p, newer.Calibration.Name)
		if err != nil {
			return err
		}
		var ownCalibration string
		err = editEntry(p, name, func(m *pack.Manifest) {
			m.ID, m.Models, ownCalibration = newer.ID, replaceModels(newer.Models, m.Models...), m.Calibration.Name
		})
		if err == nil {
			err = editEntry(p, ownCalibration, func(c *pack.Calibration) { c.Liveness = calibration.Liveness })
		}
		if err != nil {
			return fmt.Errorf("completing %s: %w", name, err)
		}
		successor = name
	}
	return nil
}
