// Package standin builds libraries that take the place of NVIDIA's under ONNX Runtime's CUDA provider: the
// CUDA runtime, the driver, cuBLAS, cuDNN and NVML. They report one T4, compute nothing, and count execution
// plans and device memory. It must never be part of the product.
package standin

import (
	"cmp"
	"context"
	"debug/elf"
	"embed"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

//go:embed src
var sources embed.FS

// core is the library with the functions in src. The others link to it, so that they share its counts.
const core = "libstandin.so"

// Build writes the libraries into dir. It takes their names and functions from the provider's file, and
// generates a stub that returns success for each function that src lacks.
func Build(ctx context.Context, provider, dir string) error {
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
		err := compile(ctx, dir, name, stubs.String(), "-x", "c", "-", "-x", "none", "-Wl,--default-symver,--no-as-needed,-rpath,$ORIGIN", core)
		if err != nil {
			return err
		}
	}
	return nil
}

// buildCore compiles src, and returns the names of the symbols that it defines.
func buildCore(ctx context.Context, dir string) (map[string]bool, error) {
	if err := os.RemoveAll(filepath.Join(dir, "src")); err != nil {
		return nil, err
	}
	if err := os.CopyFS(dir, sources); err != nil {
		return nil, err
	}
	if err := compile(ctx, dir, core, "", "src/state.c", "src/runtime.c", "src/cudnn.c", "src/nvml.c"); err != nil {
		return nil, err
	}
	f, err := elf.Open(filepath.Join(dir, core))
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
