package installer

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"gatehouse/store/disk"
)

const (
	cudaPackName = "gatehouse-cuda.pack"
	// CUDAPack is the path by which the service finds the CUDA pack. It leads into the current release, so an
	// upgrade or a rollback switches the program and its pack at once.
	CUDAPack = current + "/" + cudaPackName

	gpuUnitFile   = "/etc/systemd/system/gatehouse-gpu.service"
	gpuDropInFile = customUnit + ".d/gpu.conf"
)

var (
	//go:embed gatehouse-gpu.service
	gpuUnit string
	//go:embed gpu.conf
	gpuDropIn string
)

// GPUSetup describes what the service needs for its GPUs.
type GPUSetup struct {
	Access      bool   // the node uses a GPU, or may be given one while it runs
	NeedsPack   bool   // the configuration names CUDAPack
	Pack        string // a verified CUDA pack to copy into the release; may be empty
	RemovePacks bool   // delete the CUDA packs of all releases
}

// CUDAPackOf returns the path of a version's CUDA pack.
func (l Layout) CUDAPackOf(version string) string {
	return filepath.Join(l.Release(version), cudaPackName)
}

// InstallCUDAPack atomically puts a CUDA pack into an installed release. The pack of another release is
// linked, which saves 2 GB; any other file is copied, because its owner could change it later.
func (l Layout) InstallCUDAPack(version, from string) error {
	to := l.CUDAPackOf(version)
	temp := to + ".new"
	if err := os.Remove(temp); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	defer os.Remove(temp)
	if !isUnderDir(from, l.Home()) || os.Link(from, temp) != nil {
		f, err := os.Open(from)
		if err != nil {
			return err
		}
		defer f.Close()
		if err := writeNew(temp, f, 0o644); err != nil {
			return err
		}
	}
	if err := os.Rename(temp, to); err != nil {
		return err
	}
	return disk.SyncDir(filepath.Dir(to))
}

// writeNew creates a file with exactly this mode, and syncs it.
func writeNew(path string, from io.Reader, mode fs.FileMode) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return err
	}
	_, err = io.Copy(f, from)
	return errors.Join(err, f.Chmod(mode), f.Sync(), f.Close())
}

// packSteps returns the step that copies the CUDA pack. It fails if the service would start without one.
func (i *Installation) packSteps() ([]Step, error) {
	if !i.GPU.NeedsPack {
		return nil, nil
	}
	runs, err := i.Current()
	if err != nil {
		return nil, err
	}
	if runs == "" {
		runs = i.Version
	}
	if _, err := os.Stat(i.CUDAPackOf(runs)); err != nil {
		if runs != i.Version {
			return nil, fmt.Errorf("the service runs release %s, which has no CUDA pack: run this command with that release's program, %s", runs, Command)
		}
		if i.GPU.Pack == "" {
			return nil, fmt.Errorf("the configuration uses a GPU, but %s is missing: add --runtime with the CUDA pack of this release, or --device cpu",
				i.CUDAPackOf(runs))
		}
	}
	if i.GPU.Pack == "" {
		return nil, nil
	}
	to := i.CUDAPackOf(i.Version)
	if same, err := sameContents(to, i.GPU.Pack); same || err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	return []Step{{"copy the CUDA pack to " + to, func(ctx context.Context) error {
		if err := i.InstallCUDAPack(i.Version, i.GPU.Pack); err != nil {
			return err
		}
		return i.Relabel(ctx, i.Run, to)
	}}}, nil
}

// librarySteps returns the step that unpacks the CUDA pack into the release.
func (i *Installation) librarySteps() ([]Step, error) {
	_, err := os.Stat(i.CUDAPackOf(i.Version))
	hasPack := err == nil || i.GPU.Pack != ""
	if !i.GPU.NeedsPack || !hasPack || i.hasLibraries(i.Version) {
		return nil, nil
	}
	return []Step{{"unpack the CUDA pack into " + i.librariesOf(i.Version), func(ctx context.Context) error {
		if err := i.InstallLibraries(i.Version, i.PackSum); err != nil {
			return err
		}
		return i.AllowReleases(ctx, i.Run)
	}}}, nil
}

// packRemovalSteps returns the steps that delete the CUDA packs and libraries of a node that no longer uses a GPU.
func (i *Installation) packRemovalSteps() (steps []Step, err error) {
	if !i.GPU.RemovePacks {
		return nil, nil
	}
	versions, err := i.Releases()
	for _, v := range versions {
		for _, path := range []string{i.CUDAPackOf(v), i.librariesOf(v)} {
			if _, err := os.Lstat(path); err == nil {
				steps = append(steps, Step{"remove " + path, func(ctx context.Context) error { return errors.Join(os.RemoveAll(path), i.updateTrust(ctx)) }})
			}
		}
	}
	return steps, err
}

// gpuUnits returns the paths and texts of the systemd files for GPUs. Without a GPU the texts are empty.
func (i *Installation) gpuUnits() [][2]string {
	if !i.GPU.Access {
		return [][2]string{{gpuDropInFile, ""}, {gpuUnitFile, ""}}
	}
	return [][2]string{{gpuUnitFile, gpuUnit}, {gpuDropInFile, gpuDropIn}}
}
