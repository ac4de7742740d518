package subsystem

import (
	"cmp"
	"context"
	"debug/elf"
	"embed"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"gatehouse/engine/onnx"
)

//go:embed standin
var standInSources embed.FS

// standInCore is the library with the functions in standin. The others link to it, so that they share its counts.
const standInCore = "libstandin.so"

// buildStandIn writes libraries into dir that take the place of NVIDIA's: the CUDA runtime, the driver, cuBLAS, cuDNN and
// NVML. They report one T4, compute nothing, and count execution plans and device memory.
// It takes their names and functions from the provider's file, and
// generates a stub that returns success for each function that the C sources lack.
func buildStandIn(ctx context.Context, provider, dir string) error {
	libraries, err := requiredFunctions(provider)
	if err != nil {
		return fmt.Errorf("reading the CUDA provider: %w", err)
	}
	written, err := buildCore(ctx, dir)
	if err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(libraries)) {
		var stubs strings.Builder
		for _, function := range libraries[name] {
			if !written[function] {
				fmt.Fprintf(&stubs, "int %s(void) { return 0; }\n", function)
			}
		}
		// NVIDIA's symbols have the library's name as their version.
		err := compile(ctx, dir, name, stubs.String(), "-x", "c", "-", "-x", "none", "-Wl,--default-symver,--no-as-needed,-rpath,$ORIGIN", standInCore)
		if err != nil {
			return err
		}
	}
	return nil
}

// buildCore compiles standin, and returns the names of the symbols that it defines.
func buildCore(ctx context.Context, dir string) (map[string]bool, error) {
	if err := os.RemoveAll(filepath.Join(dir, "standin")); err != nil {
		return nil, err
	}
	if err := os.CopyFS(dir, standInSources); err != nil {
		return nil, err
	}
	if err := compile(ctx, dir, standInCore, "", "standin/state.c", "standin/runtime.c", "standin/cudnn.c", "standin/nvml.c"); err != nil {
		return nil, err
	}
	f, err := elf.Open(filepath.Join(dir, standInCore))
	if err != nil {
		return nil, err
	}
	defer f.Close()
	symbols, err := f.DynamicSymbols()
	defined := map[string]bool{}
	for _, s := range symbols {
		defined[s.Name] = s.Section != elf.SHN_UNDEF
	}
	return defined, err
}

// compile runs the C compiler in dir, with stdin as its input, to make the shared library name.
func compile(ctx context.Context, dir, name, stdin string, args ...string) error {
	args = append([]string{"-shared", "-fPIC", "-O1", "-Wall", "-Wl,-soname," + name, "-o", name}, args...)
	cmd := exec.CommandContext(ctx, cmp.Or(os.Getenv("CC"), "cc"), args...)
	cmd.Dir, cmd.Stdin = dir, strings.NewReader(stdin)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("compiling the stand-in's %s: %w\n%s", name, err, out)
	}
	return nil
}

// requiredFunctions returns, by the name of each of NVIDIA's libraries, the functions that the provider calls.
func requiredFunctions(provider string) (map[string][]string, error) {
	f, err := elf.Open(provider)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	cudnn, err := cudnnFunctions(f)
	if err != nil {
		return nil, err
	}
	// These are opened at run time: cuDNN by the provider, under either name, and NVML by the engine.
	libraries := map[string][]string{"libcudnn.so": cudnn, "libcudnn.so.9": cudnn, "libnvidia-ml.so.1": nil}
	linked, err := f.ImportedLibraries()
	if err != nil {
		return nil, err
	}
	symbols, err := f.ImportedSymbols()
	if err != nil {
		return nil, err
	}
	for _, name := range linked {
		if !strings.HasPrefix(name, "libcu") {
			continue
		}
		var functions []string
		for _, s := range symbols {
			if s.Library == name {
				functions = append(functions, s.Name)
			}
		}
		libraries[name] = functions
	}
	return libraries, nil
}

// cudnnFunctions returns the names that the provider may look up in cuDNN. They are among its string constants.
func cudnnFunctions(provider *elf.File) ([]string, error) {
	section := provider.Section(".rodata")
	if section == nil {
		return nil, errors.New("it has no section .rodata")
	}
	constants, err := section.Data()
	if err != nil {
		return nil, err
	}
	names := map[string]bool{}
	for _, match := range regexp.MustCompile(`(cudnn[A-Z]\w+)\x00`).FindAllSubmatch(constants, -1) {
		names[string(match[1])] = true
	}
	return slices.Sorted(maps.Keys(names)), nil
}

// stateVariable names the file in which the libraries keep their counts.
const stateVariable = "STANDIN_STATE"

// cudaFault is an error number of the CUDA runtime.
type cudaFault int64

// outOfMemory is a fault after which CUDA works again.
const outOfMemory cudaFault = 2

// deviceCounts is what the libraries have counted. It has the layout of struct state in standin/standin.h.
type deviceCounts struct {
	Fault      cudaFault
	Plans      int64 // cuDNN execution plans built
	Executions int64 // runs of such plans
	Handles    int64 // cuBLAS and cuDNN handles created
	Used, Peak int64 // bytes of device memory
	Sleeps     int64 // waits for the device in which the thread would sleep
	Spins      int64 // waits in which it would keep its core busy
}

// standInState is the file that the libraries share with their observer.
type standInState struct{ file *os.File }

// newStandInState creates the file with all counts at zero. Call it before the process loads the libraries.
func newStandInState(path string) (*standInState, error) {
	if err := os.WriteFile(path, make([]byte, binary.Size(deviceCounts{})), 0o600); err != nil {
		return nil, err
	}
	if err := os.Setenv(stateVariable, path); err != nil {
		return nil, err
	}
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return nil, err
	}
	return &standInState{f}, nil
}

// Counts returns the current counts. They are consistent with each other only while the device is idle.
func (s *standInState) Counts() (c deviceCounts, err error) {
	if err := binary.Read(io.NewSectionReader(s.file, 0, int64(binary.Size(c))), binary.NativeEndian, &c); err != nil {
		return c, fmt.Errorf("reading the stand-in's counts: %w", err)
	}
	return c, nil
}

// Inject makes every copy from the device fail with the fault, until it is called with 0.
func (s *standInState) Inject(f cudaFault) error {
	return binary.Write(io.NewOffsetWriter(s.file, 0), binary.NativeEndian, f)
}

// Close closes the file. The libraries go on counting in it.
func (s *standInState) Close() error { return s.file.Close() }

// observedDevice is the product's CUDA device. It counts the batches that the provider completes.
type observedDevice struct {
	onnx.CUDA
	// latency is added to each batch. The stand-in answers at once, so that requests would never queue up.
	latency atomic.Int64
	loads   atomic.Int64 // networks, including those that were loaded again with more memory

	mu      sync.Mutex
	batches map[network]int
}

// network identifies a model in one shape.
type network struct{ model, shape string }

func networkOf(model string, shape onnx.Shape) network { return network{model, fmt.Sprint(shape)} }

// Load implements onnx.Device.
func (d *observedDevice) Load(spec onnx.NetworkSpec) (onnx.LoadedModel, error) {
	loaded, err := d.CUDA.Load(spec)
	if err != nil {
		return nil, err
	}
	d.loads.Add(1)
	return &observedModel{loaded, d, spec.Name}, nil
}

// takeBatches returns the number of batches of each network since the last call.
func (d *observedDevice) takeBatches() map[network]int {
	d.mu.Lock()
	defer d.mu.Unlock()
	defer clear(d.batches)
	return maps.Clone(d.batches)
}

type observedModel struct {
	onnx.LoadedModel
	device *observedDevice
	name   string
}

// Run implements onnx.LoadedModel.
func (m *observedModel) Run(shape []int64, data []float32) ([]onnx.Output, error) {
	d := m.device
	time.Sleep(time.Duration(d.latency.Load()))
	out, err := m.LoadedModel.Run(shape, data)
	if err != nil {
		return nil, err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.batches[networkOf(m.name, shape)]++
	return out, nil
}
