package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"gatehouse/cmd/internal/assets"
	"gatehouse/engine/onnx"
	"gatehouse/installer/bundle"
)

// libraryPath is the variable with the directories that the dynamic loader searches first. It is read only at
// process start.
const libraryPath = "LD_LIBRARY_PATH"

// restartedVariable holds the id of the process that restartWithLibraries has restarted.
const restartedVariable = "GATEHOUSE_CUDA_RESTARTED"

// cudaFiles holds the path of the CUDA pack and the directory it is unpacked into.
type cudaFiles struct{ Pack, Dir string }

// ParseDevices parses --device. It returns the GPUs, and whether the CPU is listed too.
func ParseDevices(list string) (gpus []onnx.Device, useCPU bool, err error) {
	seen := map[string]bool{}
	for _, name := range strings.Split(list, ",") {
		gpu, ok := onnx.ParseCUDA(name)
		switch {
		case seen[name]:
			return nil, false, Usagef("--device names %s twice", name)
		case name == "cpu":
			useCPU = true
		case ok:
			gpus = append(gpus, gpu)
		default:
			return nil, false, Usagef("--device: unknown device %q; use cpu, cuda:0, or several with commas", name)
		}
		seen[name] = true
	}
	return gpus, useCPU, nil
}

// cudaRuntime returns the ONNX Runtime of the CUDA pack. Its libraries find each other through the loader's
// path, which a running process cannot change, so it may restart the process.
func (c *Call) cudaRuntime() (none onnx.Library, err error) {
	if c.CUDA.Pack == "" {
		return none, Usagef("--device %s needs --runtime, the CUDA pack of this release", c.Device)
	}
	if c.CUDA.Dir == "" {
		cache, err := os.UserCacheDir()
		if err != nil {
			return none, fmt.Errorf("%w; set XDG_CACHE_HOME to a folder with room for the CUDA pack, about 2 GB", err)
		}
		c.CUDA.Dir = filepath.Join(cache, "gatehouse", "cuda")
	}
	dir, err := filepath.Abs(c.CUDA.Dir)
	if err == nil {
		err = unpackCUDA(c.CUDA.Pack, dir)
	}
	if err != nil {
		return none, fmt.Errorf("--runtime %s: %w", c.CUDA.Pack, err)
	}
	if err := restartWithLibraries(dir); err != nil {
		return none, err
	}
	return onnx.Library{SOName: "libonnxruntime.so.1", Path: filepath.Join(dir, "libonnxruntime.so.1")}, nil
}

// restartWithLibraries executes the program again with dir first in the library path. It
// returns nil if dir is first already, and never restarts a process twice.
func restartWithLibraries(dir string) error {
	// CUDA then numbers the GPUs as nvidia-smi does.
	if err := os.Setenv("CUDA_DEVICE_ORDER", "PCI_BUS_ID"); err != nil {
		return err
	}
	paths, pid := os.Getenv(libraryPath), strconv.Itoa(os.Getpid())
	if first, _, _ := strings.Cut(paths, ":"); first == dir {
		return nil
	}
	if os.Getenv(restartedVariable) == pid {
		return fmt.Errorf("cannot put %s first in %s: use a directory without a colon in its path, and a program file without setuid bit or capabilities",
			dir, libraryPath)
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	// Setenv replaces a variable. One appended to os.Environ would lose against the old value.
	if err := errors.Join(os.Setenv(libraryPath, strings.TrimSuffix(dir+":"+paths, ":")), os.Setenv(restartedVariable, pid)); err != nil {
		return err
	}
	return syscall.Exec(self, os.Args, os.Environ())
}

// withMissingCUDA calls use with the pack and those of its files that dir lacks or has with
// other contents. If there are none, the pack is not needed and is not opened.
func withMissingCUDA(pack, dir string, use func(*bundle.Bundle, []bundle.File) error) error {
	known, err := assets.CUDAPack.Open()
	if err != nil {
		return err
	}
	var list bundle.Manifest
	if err := json.Unmarshal(known, &list); err != nil {
		return err
	}
	missing := slices.DeleteFunc(list.Files, func(f bundle.File) bool {
		sum, err := FileSum(filepath.Join(dir, f.Name))
		return err == nil && sum == f.SHA256
	})
	if len(missing) == 0 {
		return nil
	}
	f, err := os.Open(pack)
	if err != nil {
		return err
	}
	defer f.Close()
	st, err := f.Stat()
	if err != nil {
		return err
	}
	b, err := bundle.OpenWithManifest(f, st.Size(), known)
	if err != nil {
		return ExplainCUDAPackError(err)
	}
	return use(b, missing)
}

// ExplainCUDAPackError rewords an error from opening a bundle, which speaks of releases, for a CUDA pack.
func ExplainCUDAPackError(err error) error {
	switch {
	case errors.Is(err, bundle.ErrFormat):
		return errors.New("this is not a CUDA pack: name the release's gatehouse-cuda.pack")
	case errors.Is(err, bundle.ErrOther):
		return errors.New("this is not the CUDA pack of this release: name the gatehouse-cuda.pack that was published with it")
	}
	return err
}

// CheckCUDA reads what unpackCUDA would take from the pack, and writes nothing.
func CheckCUDA(pack, dir string) error {
	return withMissingCUDA(pack, dir, func(b *bundle.Bundle, missing []bundle.File) error {
		for _, want := range missing {
			from, err := b.File(want.Name)
			if err == nil {
				_, err = io.Copy(io.Discard, from) // reading verifies the hash
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
}

// unpackCUDA checks the files in dir, and extracts missing or altered ones from the pack.
func unpackCUDA(pack, dir string) error {
	return withMissingCUDA(pack, dir, func(b *bundle.Bundle, missing []bundle.File) error { return unpackFiles(b, missing, dir) })
}

func unpackFiles(b *bundle.Bundle, missing []bundle.File, dir string) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	if err := removeOtherLibraries(b, dir); err != nil {
		return err
	}
	for _, want := range missing {
		from, err := b.File(want.Name)
		if err == nil {
			err = unpackTo(filepath.Join(dir, want.Name), from)
		}
		if err != nil {
			return err
		}
		// Some libraries are loaded by their unversioned name.
		if name, _, ok := strings.Cut(want.Name, ".so."); ok {
			if err := os.Symlink(want.Name, filepath.Join(dir, name+".so")); err != nil && !errors.Is(err, os.ErrExist) {
				return err
			}
		}
	}
	return nil
}

// removeOtherLibraries deletes the libraries that another release has unpacked into dir, and their links.
// After an upgrade or a rollback, a link would otherwise load the wrong version.
func removeOtherLibraries(b *bundle.Bundle, dir string) error {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		path, name := filepath.Join(dir, e.Name()), e.Name()
		if target, err := os.Readlink(path); err == nil {
			name = target
		}
		if strings.HasPrefix(e.Name(), "lib") && !slices.ContainsFunc(b.Files, func(f bundle.File) bool { return f.Name == name }) {
			err = errors.Join(err, os.Remove(path))
		}
	}
	return err
}

// unpackTo writes from to path atomically.
func unpackTo(path string, from io.Reader) error {
	f, err := os.CreateTemp(filepath.Dir(path), ".cuda-")
	if err != nil {
		return err
	}
	defer os.Remove(f.Name())
	_, err = io.Copy(f, from)
	if err = errors.Join(err, f.Chmod(0o500), f.Close()); err != nil {
		return err
	}
	return os.Rename(f.Name(), path)
}
