package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"runtime/debug"
	"strings"
	"sync"

	"gatehouse/cmd/internal/assets"
	"gatehouse/engine"
	"gatehouse/engine/onnx"
	"gatehouse/engine/pack"
	"gatehouse/engine/picture"
)

// OpenEngine checks the files inside the binary and opens the engine over the
// built-in model pack, or the one that --models names. It stops waiting for a GPU when ctx ends.
func (c *Call) OpenEngine(ctx context.Context) (*engine.Engine, error) {
	config, err := c.EngineConfig()
	if err != nil {
		return nil, err
	}
	e, err := engine.Open(config)
	hasGPU := len(config.Runtime.Devices) > 0
	assets.Release()
	debug.FreeOSMemory() // of the runtime's library, which would otherwise let the heap grow by twice its size
	if err == nil && hasGPU {
		context.AfterFunc(ctx, e.AbandonDevices)
		if err = cmp.Or(e.Warm(), ctx.Err()); err != nil {
			return nil, errors.Join(err, e.Close())
		}
		for _, d := range e.Devices() {
			if d.Fault() != "" {
				fmt.Fprintf(c.Err, "gatehouse: warning: the CPU takes over from %s: %s\n", d.Name, OneLine(d.Fault()))
			}
		}
	}
	return e, err
}

// EngineConfig returns the engine that the flags describe. With a GPU, it may restart the process.
func (c *Call) EngineConfig() (engine.Config, error) {
	config, err := c.engineConfig(c.OpenPack)
	if err == nil && len(config.Runtime.Devices) > 0 {
		err = c.PrepareForGPUs(&config)
	}
	return config, err
}

// NodeEngineConfig is like EngineConfig, but also returns the built-in packs, among which a node's cluster chooses.
// It leaves PrepareForGPUs to the node, which outlives its failure.
func (c *Call) NodeEngineConfig() (config engine.Config, builtin []*pack.Pack, err error) {
	config, err = c.engineConfig(func() (_ *pack.Pack, err error) {
		if builtin, err = builtinPacks(); err != nil {
			return nil, err
		}
		if c.Models == "" {
			return builtin[0], nil
		}
		return c.OpenPack()
	})
	return config, builtin, err
}

// PrepareForGPUs makes config use the runtime of the CUDA pack. It may restart the process.
func (c *Call) PrepareForGPUs(config *engine.Config) error {
	library, err := c.cudaRuntime()
	if err == nil {
		config.Runtime.Runtime = library
	}
	return err
}

func (c *Call) engineConfig(openPack func() (*pack.Pack, error)) (none engine.Config, err error) {
	if c.Workers < 0 {
		return none, Usagef("--workers must be at least 1, not %d; leave it out for the default", c.Workers)
	}
	devices, both, err := ParseDevices(c.Device)
	if err != nil {
		return none, err
	}
	var (
		p        *pack.Pack
		runtime  onnx.Config
		wg       sync.WaitGroup
		packErr  error
		assetErr error
	)
	// Both hash their files, 85 MB in total, so run them concurrently.
	wg.Go(func() { p, packErr = openPack() })
	wg.Go(func() { runtime, assetErr = c.loadRuntimeConfig() })
	wg.Wait()
	if err := cmp.Or(packErr, assetErr); err != nil {
		return none, err
	}
	runtime.Devices, runtime.Both = devices, both
	return engine.Config{Runtime: runtime, Pack: p, Decoders: assets.Library}, nil
}

// OpenPack opens the pack that --models names by its path or, if there is no such path, by its built-in name.
// Without the flag it opens the newest built-in pack.
func (c *Call) OpenPack() (*pack.Pack, error) {
	var pathErr error
	if c.Models != "" {
		p, err := pack.OpenPath(c.Models)
		if _, statErr := os.Lstat(c.Models); !errors.Is(statErr, fs.ErrNotExist) {
			if errors.Is(err, pack.ErrHash) {
				return nil, withRemedy(err, "copy the pack again from where it was built")
			}
			return p, withRemedy(err, "set --models to the directory or file of a model pack, or leave it out")
		}
		pathErr = err
	}
	builtin, err := builtinPacks()
	if err != nil {
		return nil, err
	}
	var names []string
	for _, p := range builtin {
		if c.Models == "" || c.Models == p.Name() {
			return p, nil
		}
		names = append(names, p.Name())
	}
	return nil, fmt.Errorf("%w; set --models to the directory or file of a model pack, or to %s, or leave it out", pathErr, strings.Join(names, " or "))
}

// builtinPacks opens the built-in packs, which verifies their models' hashes.
func builtinPacks() ([]*pack.Pack, error) {
	file, err := assets.DefaultPack.Bytes()
	if err != nil {
		return nil, err
	}
	builtin, err := pack.OpenBuiltin(file)
	return builtin, withRemedy(err, "copy the gatehouse binary again from its release")
}

// withRemedy adds a remedy to an error of a pack, unless it includes its own.
func withRemedy(err error, remedy string) error {
	if err == nil || errors.As(err, new(*pack.DraftError)) {
		return err
	}
	return fmt.Errorf("%w; %s", err, remedy)
}

func (c *Call) loadRuntimeConfig() (onnx.Config, error) {
	cfg := onnx.Config{Workers: c.Workers, FP16: c.FP16, Cache: c.Build.Inferences, Loaded: assets.Release}
	for _, l := range []struct {
		asset assets.Asset
		name  string
		to    func(onnx.Library)
	}{
		{assets.LibGCC, "libgcc_s.so.1", func(l onnx.Library) { cfg.Support = append(cfg.Support, l) }},
		{assets.LibStdCxx, "libstdc++.so.6", func(l onnx.Library) { cfg.Support = append(cfg.Support, l) }},
		{assets.ONNXRuntime, "libonnxruntime.so.1", func(l onnx.Library) { cfg.Runtime = l }},
	} {
		b, err := l.asset.Open()
		if err != nil {
			return cfg, err
		}
		l.to(onnx.Library{SOName: l.name, Bytes: b})
	}
	return cfg, nil
}

// OpenDecodedPicture reads and decodes a picture file.
func OpenDecodedPicture(ctx context.Context, e *engine.Engine, file string) (*picture.Picture, error) {
	return DecodeFile(ctx, file, e.Decode)
}

// DecodeFile reads a file and returns the result of decode.
func DecodeFile[T any](ctx context.Context, file string, decode func(context.Context, []byte) (T, error)) (none T, err error) {
	b, err := ReadFile(ctx, file)
	if err != nil {
		return none, err
	}
	p, err := decode(ctx, b)
	if err != nil {
		return none, WrapPictureError(file, err)
	}
	return p, nil
}
