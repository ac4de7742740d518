package pack

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
)

// BuiltinFile is the name of the program's embedded pack file.
const BuiltinFile = "default.pack"

// EarlierManifests matches the manifests of the earlier packs in the program's embedded pack file.
const EarlierManifests = "pack-*.json"

// OpenBuiltin opens the packs in the program's embedded file, newest first. They share the bytes of the models
// that they have in common. Each is named after its template space, which is the same in a starter build.
func OpenBuiltin(b []byte) ([]*Pack, error) {
	src, err := newZipSource(b)
	if err != nil {
		return nil, err
	}
	var manifests []string
	for _, f := range src.z.File {
		if isEarlier, _ := path.Match(EarlierManifests, f.Name); isEarlier {
			manifests = append(manifests, f.Name)
		}
	}
	slices.Sort(manifests)
	manifests = append(manifests, ManifestFile)
	var packs []*Pack
	r := newReader(src)
	for _, name := range slices.Backward(manifests) {
		p, err := r.open(name)
		if err != nil {
			return nil, fmt.Errorf("the built-in model pack: %w", err)
		}
		p.name, _, _ = strings.Cut(p.Calibration.Match.EmbeddingID, "/")
		packs = append(packs, p)
	}
	return packs, nil
}

// supersededVisibility is the hash of the visibility model of 0.5.0, which that release copied into a bank's packs. It refuses clear glasses.
const supersededVisibility = "5b687908cee31213fd1c1cd33eaadceea06cc46fe5c03c0ddd00e48c5360dae1"

// Complete returns the pack with the built-in mesh and visibility models, if it lacks its own. Packs of earlier releases do,
// and the selfie checks and the challenge need them. The templates stay the same.
func (p *Pack) Complete(builtin func() (*Pack, error)) (*Pack, error) {
	if i := slices.IndexFunc(p.Models, func(m Model) bool { return m.Task == FaceVisibility && m.SHA256 == supersededVisibility }); i >= 0 {
		q := *p
		q.Models = slices.Delete(slices.Clone(p.Models), i, i+1)
		p = &q
	}
	for _, loan := range []struct{ of, as Task }{{FaceMesh, FaceMesh}, {FaceVisibility, FaceVisibility}, {FaceVisibility, FaceScene}} {
		if slices.ContainsFunc(p.Models, func(m Model) bool { return m.Task == loan.as || loan.as == FaceScene && m.SeesScene() }) {
			continue
		}
		from, err := builtin()
		if err != nil {
			return nil, err
		}
		m, err := from.FindOne(loan.of)
		if err != nil {
			return nil, err
		}
		q, lent := *p, *m
		if loan.as == FaceScene {
			lent.Task, lent.Name = FaceScene, "face.scene"
		}
		lent.File.Name, lent.Licence.File.Name = "builtin/"+m.File.Name, "builtin/"+m.Licence.File.Name
		q.Models, q.files = append(slices.Clip(p.Models), lent), maps.Clone(p.files)
		q.files[lent.File.Name], q.files[lent.Licence.File.Name] = from.Bytes(m), from.LicenceText(m)
		p = &q
	}
	return p, nil
}
