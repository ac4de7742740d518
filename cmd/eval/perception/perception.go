// Package perception opens the engine with the program's embedded files, and creates the selfie and passport
// pictures for speed measurements.
package perception

import (
	"gatehouse/cmd/internal/assets"
	"gatehouse/engine"
	"gatehouse/engine/onnx"
	"gatehouse/engine/pack"
)

// Packs returns the built-in model packs, newest first.
func Packs() ([]*pack.Pack, error) { return pack.OpenBuiltin(assets.DefaultPack.Bytes()) }

// Open opens the engine with the embedded files and loads all models. If workers is 0, there is one per core.
func Open(workers int) (*engine.Engine, error) {
	c := onnx.Config{Workers: workers}
	for _, l := range []struct {
		asset assets.Asset
		name  string
	}{{assets.LibGCC, "libgcc_s.so.1"}, {assets.LibStdCxx, "libstdc++.so.6"}, {assets.ONNXRuntime, "libonnxruntime.so.1"}} {
		b, err := l.asset.Open()
		if err != nil {
			return nil, err
		}
		lib := onnx.Library{SOName: l.name, Bytes: b}
		if l.asset == assets.ONNXRuntime {
			c.Runtime = lib
		} else {
			c.Support = append(c.Support, lib)
		}
	}
	return OpenWith(c)
}

// OpenWith is like Open, with the caller's libraries and devices.
func OpenWith(c onnx.Config) (*engine.Engine, error) {
	packs, err := Packs()
	if err != nil {
		return nil, err
	}
	e, err := engine.Open(engine.Config{Runtime: c, Pack: packs[0], Decoders: assets.Library})
	if err != nil {
		return nil, err
	}
	if err := e.Warm(); err != nil {
		return nil, err
	}
	return e, nil
}

// Dimension is the length of the default pack's templates.
const Dimension = 320
