package host

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/cmd/internal/assets"
	"gatehouse/installer"
	"gatehouse/installer/bundle"
	"gatehouse/installer/upgrade"
)

// ownPackSum returns the SHA-256 of the manifest of the only CUDA pack that this program accepts.
func ownPackSum() (string, error) {
	manifest, err := assets.CUDAPack.Open()
	sum := sha256.Sum256(manifest)
	return hex.EncodeToString(sum[:]), err
}

// checkCUDAPack reads a whole CUDA pack, and checks that its manifest has this SHA-256.
func checkCUDAPack(file, sum string) error {
	if err := installer.ReadCUDAPack(file, sum, func(*bundle.Bundle) error { return nil }); err != nil {
		return &cli.InputError{File: file, Err: cli.UnwrapPathError(cli.ExplainCUDAPackError(err))}
	}
	return nil
}

// checkRuntime checks the CUDA pack of a node that uses a GPU.
func (r *runFlags) checkRuntime() []installer.Check {
	if r.setting("runtime") == "" {
		return nil
	}
	check := installer.Check{Name: "CUDA pack", Verdict: installer.Pass, Found: r.setting("runtime")}
	sum, err := ownPackSum()
	if err == nil {
		err = checkCUDAPack(check.Found, sum)
	}
	unusable := cli.CheckCUDA(r.setting("runtime"), filepath.Join(r.config.Data, "cuda"))
	if err = cmp.Or(err, unusable); err == nil {
		return []installer.Check{check}
	}
	check.Verdict, check.Found, check.Remedy = installer.Fail, err.Error(), "run 'gatehouse install --runtime FILE' with the CUDA pack of this release"
	if unusable == nil { // the node starts from the unpacked files
		check.Verdict = installer.Warn
	}
	return []installer.Check{check}
}

// provideCUDAPack makes sure that a release will find its CUDA pack unpacked, if the node uses a GPU or a pack is
// given. The release keeps a valid pack of its own, or gets the given one, or shares that of the current
// release if it accepts it. Otherwise nothing is changed, and the error is upgrade.ErrUnfit.
func provideCUDAPack(ctx context.Context, l installer.Layout, version, given string) error {
	r := newRunFlags()
	file := filepath.Join("/", l.Root, installer.ConfigFile)
	if _, err := os.Stat(file); !errors.Is(err, fs.ErrNotExist) {
		// Only two settings matter here. The others may belong to a later release, and must not prevent a rollback.
		readSettings(file, r.flags)
	}
	own := r.setting("runtime")
	usesGPU := own != ""
	if !usesGPU && given == "" {
		return nil
	}
	v, err := readReleaseVersions(ctx, l.Binary(version))
	if err != nil {
		return fmt.Errorf("release %s %w: %w", version, upgrade.ErrUnfit, err)
	}
	if usesGPU && own != installer.CUDAPack {
		if err := checkCUDAPack(filepath.Join("/", l.Root, own), v.CUDAPack); err != nil {
			return fmt.Errorf("release %s %w: the configuration names a CUDA pack that it cannot use (%v). Run 'gatehouse install --runtime %s', "+
				"which keeps a pack with each release, and then this command with --runtime and the pack of release %[1]s", version, upgrade.ErrUnfit, err, own)
		}
		if given == "" {
			return nil
		}
	}
	if given != "" {
		if err := checkCUDAPack(given, v.CUDAPack); err != nil {
			return err
		}
	}
	now, err := l.Current()
	if err != nil {
		return err
	}
	if checkCUDAPack(l.CUDAPackOf(version), v.CUDAPack) == nil {
		if upgrade.CompareVersions(version, now) < 0 { // it has run as it is, and a full disk must not prevent a rollback
			return nil
		}
		return l.InstallLibraries(version, v.CUDAPack)
	}
	if given == "" {
		if given = l.CUDAPackOf(now); checkCUDAPack(given, v.CUDAPack) != nil {
			return fmt.Errorf("release %s %w: the node uses a GPU, and the release's CUDA pack is missing or damaged; name it with --runtime FILE",
				version, upgrade.ErrUnfit)
		}
	}
	if err := l.InstallCUDAPack(version, given); err != nil {
		return fmt.Errorf("cannot copy the CUDA pack, which takes about 2 GB: %w", err)
	}
	return l.InstallLibraries(version, v.CUDAPack)
}
