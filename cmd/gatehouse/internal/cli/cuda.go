package cli

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"gatehouse/cmd/internal/assets"
	"gatehouse/engine/onnx"
	"gatehouse/installer"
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
	dir, err := locateCUDA(c.CUDA.Pack, c.CUDA.Dir, installer.UnpackLibraries)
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

// locateCUDA returns the directory from which the pack's libraries are loaded: that of the installed release if it has
// them all, and otherwise dir. If files are missing or altered in dir, it opens the pack and calls provide.
func locateCUDA(pack, dir string, provide func(b *bundle.Bundle, missing []bundle.File, dir string) error) (string, error) {
	known, err := assets.CUDAPack.Open()
	if err != nil {
		return "", err
	}
	var list bundle.Manifest
	if err := json.Unmarshal(known, &list); err != nil {
		return "", err
	}
	if pack == installer.CUDAPack && len(installer.MissingLibraries(list.Files, installer.CUDALibraries)) == 0 {
		return filepath.EvalSymlinks(installer.CUDALibraries) // an upgrade moves the link while this process runs
	}
	if dir, err = filepath.Abs(dir); err != nil {
		return "", err
	}
	if err := checkNoexec(dir); err != nil {
		return "", err
	}
	missing := installer.MissingLibraries(list.Files, dir)
	if len(missing) == 0 {
		return dir, nil
	}
	err = installer.ReadCUDAPack(pack, fmt.Sprintf("%x", sha256.Sum256(known)), func(b *bundle.Bundle) error { return provide(b, missing, dir) })
	return dir, ExplainCUDAPackError(err)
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

// CheckCUDA checks that a node would find or could unpack the pack's libraries. It writes nothing.
func CheckCUDA(pack, dir string) error {
	_, err := locateCUDA(pack, dir, func(*bundle.Bundle, []bundle.File, string) error { return nil }) // opening the pack has verified it
	return err
}

// checkNoexec refuses a directory, which need not exist yet, if the loader cannot map libraries from it.
func checkNoexec(dir string) error {
	var st unix.Statfs_t
	at := dir
	for unix.Statfs(at, &st) != nil && at != filepath.Dir(at) {
		at = filepath.Dir(at)
	}
	if st.Flags&unix.ST_NOEXEC != 0 {
		return fmt.Errorf("the CUDA libraries cannot be loaded from %s, whose disk is mounted noexec: unpack them into the release with "+
			"'gatehouse install --runtime FILE', or link that directory to another disk", dir)
	}
	return nil
}
