package recipe

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"gatehouse/engine"
	"gatehouse/engine/onnx"
	"gatehouse/engine/pack"
)

// Builder builds packs.
type Builder struct {
	// Engine's pack is the base, which supplies the tasks that a recipe does not name.
	Engine engine.Config
	// Dir is the folder from which the recipe's relative paths start.
	Dir      string
	Download func(ctx context.Context, f HubFile, limit int64) ([]byte, error)
}

// Build returns the pack of a parsed recipe. It is a draft if the base pack's match rates do not apply to it.
func (b *Builder) Build(ctx context.Context, r *Recipe) (*pack.Pack, error) {
	runtime, err := onnx.Open(b.Engine.Runtime)
	if err != nil {
		return nil, err
	}
	base := b.Engine.Pack
	manifest, files := pack.Manifest{ID: r.ID, Version: r.Version}, map[string][]byte{}
	reuse := func(m pack.Model) {
		manifest.Models = append(manifest.Models, m)
		files[m.File.Name], files[m.Licence.File.Name] = base.Bytes(&m), base.LicenceText(&m)
	}
	for i := range r.Models {
		m := &r.Models[i]
		if m.Task.IsObsolete() {
			continue
		}
		if m.Builtin != "" {
			reuse(*findModel(base, m.Builtin))
		} else {
			own, err := b.addOwn(ctx, runtime, m, files)
			if err != nil {
				return nil, fmt.Errorf("model %s: %w", m.Name, err)
			}
			manifest.Models = append(manifest.Models, own)
		}
		if m.Weight != nil {
			manifest.Models[len(manifest.Models)-1].Weight = *m.Weight
		}
	}
	for _, m := range base.Models {
		if !slices.ContainsFunc(r.Models, func(own Model) bool { return own.Task == m.Task }) {
			reuse(m)
		}
	}
	p, err := pack.New(manifest, b.calibration(r, manifest), files)
	if err != nil {
		return nil, err
	}
	config := b.Engine
	config.Pack = p
	e, err := engine.Open(config) // the engine has further conditions for each task
	if err != nil {
		return nil, err
	}
	return p, e.Close()
}

// calibration returns those parts of the base pack's calibration that still apply.
func (b *Builder) calibration(r *Recipe, m pack.Manifest) pack.Calibration {
	base := b.Engine.Pack
	p := pack.Pack{Manifest: m, Calibration: base.Calibration}
	changesAlignment := slices.ContainsFunc(r.Models, func(m Model) bool {
		return m.Builtin == "" && (m.Task == pack.FaceDetect || m.Task == pack.FaceLandmarks || m.Task == pack.FaceMesh)
	})
	if changesAlignment || p.RecogniserDigest() != base.RecogniserDigest() {
		p.Calibration.Match = pack.MatchCalibration{}
	}
	if l := r.Liveness; l != nil {
		p.Calibration.Liveness = pack.LivenessCalibration{
			DataSet: "none", Note: "The thresholds come from the recipe. Their error rates were not measured.",
			Live: l.Live, Attack: l.Attack, MinContext: base.Calibration.Liveness.MinContext,
		}
	}
	return p.Calibration
}

// addOwn fetches and checks a model, and adds it and its licence to files.
func (b *Builder) addOwn(ctx context.Context, runtime *onnx.Runtime, m *Model, files map[string][]byte) (none pack.Model, err error) {
	licence, err := b.fetchLicence(ctx, m) // first, because it is small
	if err != nil {
		return none, fmt.Errorf("licence: %w", err)
	}
	data, origin, err := b.fetchModel(ctx, m)
	if err != nil {
		return none, err
	}
	own := pack.Model{
		File: pack.NewFile("own/"+m.Name+".onnx", data), Name: m.Name, Task: m.Task, Unmirrored: m.Unmirrored, Liveness: m.Liveness,
		Licence:    pack.Licence{File: pack.NewFile("own/"+m.Name+".licence.txt", licence), SPDX: m.Licence.SPDX},
		Provenance: m.Provenance, Limits: append([]string{}, m.Limits...),
	}
	own.Provenance.Package = cmp.Or(own.Provenance.Package, origin)
	if m.SHA256 != "" && !strings.EqualFold(m.SHA256, own.SHA256) {
		return none, fmt.Errorf("%s has the SHA-256 %s, not the recipe's %s; fetch it again, or check why it changed", origin, own.SHA256, m.SHA256)
	}
	if own.Input, own.Outputs, err = inferInterface(m, data); err != nil {
		return none, fmt.Errorf("%s: %w", origin, err)
	}
	if cast, changed := castToFloat32(data, &own); changed {
		const note = "; input and outputs cast to float32 by 'models build', from SHA-256 "
		own.Provenance.Conversion = strings.TrimPrefix(own.Provenance.Conversion+note+own.SHA256, "; ")
		data, own.File = cast, pack.NewFile(own.File.Name, cast)
	}
	if err := tryModel(ctx, runtime, &own, data); err != nil {
		return none, fmt.Errorf("%s: %w", origin, err)
	}
	if m.Dimensions != 0 && m.Dimensions != own.Dimensions {
		return none, fmt.Errorf("%s returns %d values, but the recipe declares %d dimensions; check that it is the intended model",
			origin, own.Dimensions, m.Dimensions)
	}
	files[own.File.Name], files[own.Licence.File.Name] = data, licence
	return own, nil
}

func (b *Builder) fetchLicence(ctx context.Context, m *Model) (text []byte, err error) {
	if m.Licence.HubFile != "" {
		text, err = b.Download(ctx, HubFile{Repository: m.Hub.Repository, Revision: m.Hub.Revision, Name: m.Licence.HubFile}, MaxSize)
	} else {
		text, err = readFile(b.localPath(m.Licence.File), MaxSize)
	}
	if err != nil {
		return nil, err
	}
	return text, checkLicenceText(text)
}

// fetchModel also describes the model's origin, without any path of this machine.
func (b *Builder) fetchModel(ctx context.Context, m *Model) (data []byte, origin string, err error) {
	if m.Hub != nil {
		data, err = b.Download(ctx, *m.Hub, pack.MaxModelSize)
		return data, m.Hub.String(), err
	}
	name := b.localPath(m.File)
	if entries, err := os.ReadDir(name); err == nil {
		entries = slices.DeleteFunc(entries, func(e os.DirEntry) bool {
			return !strings.EqualFold(filepath.Ext(e.Name()), ".onnx") || strings.HasPrefix(e.Name(), ".")
		})
		if len(entries) != 1 {
			return nil, "", fmt.Errorf("the folder %s holds %d ONNX files; name the model's file", name, len(entries))
		}
		name = filepath.Join(name, entries[0].Name())
	}
	data, err = readFile(name, pack.MaxModelSize)
	return data, filepath.Base(name), err
}

// localPath also accepts the backslashes of a recipe that was written on Windows.
func (b *Builder) localPath(name string) string {
	if name = strings.ReplaceAll(name, `\`, "/"); filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(b.Dir, name)
}

// readFile reads a regular file of at most limit bytes.
func readFile(name string, limit int64) ([]byte, error) {
	switch info, err := os.Stat(name); {
	case err != nil:
		return nil, fmt.Errorf("%s: %w; check the path", name, errors.Unwrap(err))
	case !info.Mode().IsRegular():
		return nil, fmt.Errorf("%s is not a file; check the path", name)
	case info.Size() > limit:
		return nil, fmt.Errorf("%s is larger than the limit of %d MiB", name, limit>>20)
	}
	return os.ReadFile(name)
}
