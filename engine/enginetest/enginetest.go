// Package enginetest opens the built assets for tests and measurements. The
// product never imports it.
package enginetest

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/engine"
	"gatehouse/engine/onnx"
	"gatehouse/engine/onnx/onnxtest"
	"gatehouse/engine/pack"
)

// Asset reads a file of build/assets, wherever in the tree the test runs.
func Asset(t testing.TB, name string) []byte {
	t.Helper()
	b, err := ReadAsset(name)
	require.NoError(t, err)
	return b
}

// ReadAsset is like Asset, but returns the error.
func ReadAsset(name string) ([]byte, error) {
	dir, err := buildDir()
	if err != nil {
		return nil, err
	}
	b, err := mapOrRead(filepath.Join(dir, "assets", name))
	if err != nil {
		return nil, fmt.Errorf("%w; run make assets", err)
	}
	return b, nil
}

// mappedSize is the size from which an asset is mapped. Only the pack and the runtime reach it.
const mappedSize = 16 << 20

// mapOrRead returns a private copy of a file. A large one stays mapped until the process ends, as it does in the program. On the
// heap, it would cost its page faults, and those of the garbage that the collector then allows.
func mapOrRead(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()

	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	if info.Size() < mappedSize {
		return os.ReadFile(path)
	}
	return syscall.Mmap(int(f.Fd()), 0, int(info.Size()), syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_PRIVATE)
}

// buildDir returns the folder build of the checkout that holds the working directory.
func buildDir() (string, error) {
	dir, err := os.Getwd()
	if err != nil {
		return "", err
	}
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return filepath.Join(dir, "build"), nil
		}
	}
	return "", errors.New("no go.mod above the test")
}

// Inferences returns the cache that all tests of the checkout share.
func Inferences() (onnxtest.Cache, error) {
	dir, err := buildDir()
	return onnxtest.Cache(filepath.Join(dir, "inferences")), err
}

// Runtime returns the configuration of the built runtime.
func Runtime(t testing.TB) onnx.Config {
	return onnx.Config{
		Runtime: onnx.Library{SOName: "libonnxruntime.so.1", Bytes: Asset(t, "libonnxruntime.so")},
		Support: []onnx.Library{
			{SOName: "libgcc_s.so.1", Bytes: Asset(t, "libgcc_s.so.1")},
			{SOName: "libstdc++.so.6", Bytes: Asset(t, "libstdc++.so.6")},
		},
		Deadline: time.Hour, // A test's GPU computes on a busy CPU.
	}
}

// Config returns the configuration of an engine with the built runtime, decoders and default pack.
func Config(t testing.TB) engine.Config {
	t.Helper()
	return engine.Config{Runtime: Runtime(t), Pack: Pack(t), Decoders: ReadAsset}
}

// CachedConfig is like Config, but the engine computes only what no test has computed before. It is for tests outside
// the engine, which need a model's result but not its running.
func CachedConfig(t testing.TB) engine.Config {
	t.Helper()
	c := Config(t)
	cache, err := Inferences()
	must(t, err)
	c.Runtime.Cache = cache
	return c
}

// Pack opens the default pack.
func Pack(t testing.TB) *pack.Pack {
	t.Helper()
	return Packs(t)[0]
}

// Packs returns the built-in packs, newest first. All tests of a process share them, so copy one before you change it.
func Packs(t testing.TB) []*pack.Pack {
	t.Helper()
	packs, err := builtinPacks()
	require.NoError(t, err)
	return slices.Clone(packs)
}

var builtinPacks = sync.OnceValues(func() ([]*pack.Pack, error) {
	file, err := ReadAsset(pack.BuiltinFile)
	if err != nil {
		return nil, err
	}
	return pack.OpenBuiltin(file)
})

// Open opens an engine over the default pack until the test ends.
func Open(t testing.TB) *engine.Engine {
	t.Helper()
	e, err := engine.Open(Config(t))
	require.NoError(t, err)
	t.Cleanup(func() {
		assert.NoError(t, e.Close())
	})
	return e
}

// processEngine is an engine that lives as long as the process.
type processEngine struct {
	sync.Mutex
	engine *engine.Engine
}

func (p *processEngine) get(t testing.TB, config func(testing.TB) engine.Config) *engine.Engine {
	t.Helper()
	p.Lock()
	defer p.Unlock()
	if p.engine == nil {
		e, err := engine.Open(config(t))
		must(t, err)
		p.engine = e
	}
	return p.engine
}

var shared, cached processEngine

// Shared returns one engine for all tests of a process, so that its models are loaded only once.
// A test that closes, changes or measures its engine must use Open.
func Shared(t testing.TB) *engine.Engine {
	t.Helper()
	return shared.get(t, Config)
}

// Cached is like Shared, for an engine with CachedConfig.
func Cached(t testing.TB) *engine.Engine {
	t.Helper()
	return cached.get(t, CachedConfig)
}
