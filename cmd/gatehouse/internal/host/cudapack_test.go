package host

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/installer"
	"gatehouse/installer/bundle"
	"gatehouse/installer/upgrade"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func writeFile(t *testing.T, path, text string) {
	t.Helper()
	must(t, errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), 0o644)))
}

// smallPack writes a CUDA pack with one tiny library, and returns it with the sum of its manifest.
func smallPack(t *testing.T, library string) (file, sum string) {
	t.Helper()
	var b bytes.Buffer
	must(t, bundle.Write(&b, "cuda-1", []bundle.Source{{Name: "libcudart.so.13", Bytes: int64(len(library)), From: strings.NewReader(library)}}))
	file = filepath.Join(t.TempDir(), "cuda.pack")
	writeFile(t, file, b.String())
	r := tar.NewReader(&b)
	_, err := r.Next()
	must(t, err)
	note, err := io.ReadAll(r)
	must(t, err)
	return file, fmt.Sprintf("%x", sha256.Sum256(note[:bytes.LastIndex(note, []byte("}\n"))+2]))
}

func TestUpgradeCarriesTheCUDAPack(t *testing.T) {
	oldPack, oldSum := smallPack(t, "old")
	newPack, newSum := smallPack(t, "new")
	l := installer.Layout{Root: t.TempDir()}
	for version, sum := range map[string]string{"1.0.0": oldSum, "1.0.1": oldSum, "2.0.0": newSum} {
		must(t, l.InstallRelease(version, strings.NewReader(`#!/bin/sh`+"\n"+`echo '{"cuda_pack": "`+sum+`"}'`)))
	}
	must(t, l.SwitchRelease("1.0.0"))
	provide := func(version, given string) error { return provideCUDAPack(t.Context(), l, version, given) }
	refused := func(err error, words string) {
		t.Helper()
		if _, missing := os.Stat(l.CUDAPackOf("2.0.0")); err == nil || !strings.Contains(err.Error(), words) || missing == nil {
			t.Errorf("%v, want %q and no pack", err, words)
		}
	}
	must(t, provide("2.0.0", "")) // a node without a GPU needs none

	// The administrator's own pack serves for as long as the releases accept it.
	must(t, os.Link(oldPack, l.Root+"/own.pack"))
	writeFile(t, l.Root+installer.ConfigFile, "device: cuda:0\nruntime: /own.pack\n")
	must(t, provide("1.0.1", ""))
	refused(provide("2.0.0", newPack), "gatehouse install --runtime /own.pack")

	writeFile(t, l.Root+installer.ConfigFile, "a-later-setting: 1\ndevice: cuda:0\nruntime: "+installer.CUDAPack+"\n")
	must(t, l.InstallCUDAPack("1.0.0", oldPack))
	must(t, provide("1.0.0", ""))
	must(t, provide("1.0.1", ""))
	a, err1 := os.Stat(l.CUDAPackOf("1.0.0"))
	b, err2 := os.Stat(l.CUDAPackOf("1.0.1"))
	if must(t, errors.Join(err1, err2)); !os.SameFile(a, b) {
		t.Error("an unchanged pack is stored twice")
	}
	a, err1 = os.Stat(l.Release("1.0.0") + "/lib/libcudart.so")
	b, err2 = os.Stat(l.Release("1.0.1") + "/lib/libcudart.so")
	must(t, errors.Join(err1, err2))
	assert.True(t, os.SameFile(a, b), "an unchanged library is stored once")
	err := provide("2.0.0", "")
	refused(err, "--runtime FILE")
	assert.ErrorIs(t, err, upgrade.ErrUnfit)
	refused(provide("2.0.0", oldPack), "not the CUDA pack of this release")
	refused(provide("2.0.0", l.Binary("2.0.0")), "not a CUDA pack")
	refused(provide("2.0.0", l.Root), "not a CUDA pack")
	must(t, provide("2.0.0", newPack))
	must(t, l.SwitchRelease("2.0.0"))
	must(t, provide("1.0.0", ""))
	must(t, checkCUDAPack(l.CUDAPackOf("1.0.0"), oldSum))
	must(t, checkCUDAPack(l.CUDAPackOf("2.0.0"), newSum))
	for version, want := range map[string]string{"1.0.0": "old", "1.0.1": "old", "2.0.0": "new"} {
		library, err := os.ReadFile(l.Release(version) + "/lib/libcudart.so")
		require.NoError(t, err)
		assert.Equal(t, want, string(library), "the library of release %s", version)
	}
}

func TestInstallChangesOnlyTheDevices(t *testing.T) {
	pack, sum := smallPack(t, "library")
	root := t.TempDir()
	configure := func(args ...string) (*installer.Installation, error) {
		c, run := &cli.Call{}, RunCommand()
		in := installFlags{root: root, packSum: sum}
		fs := run.FlagSet(c)
		in.define(fs)
		must(t, fs.Parse(args))
		in.call = c
		i := &installer.Installation{Layout: installer.Layout{Root: root}}
		return i, in.configure(c, i)
	}
	gpuLines := func(text string) bool {
		return strings.Contains(text, "\ndevice: cuda:0\n") && strings.Contains(text, "\nruntime: "+installer.CUDAPack+"\n")
	}
	withGPU := installer.GPUSetup{Access: true, NeedsPack: true, Pack: pack}
	fresh, err := configure("--device", "cuda:0", "--runtime", pack)
	must(t, err)
	assert.Equal(t, withGPU, fresh.GPU, "fresh.GPU")
	assert.True(t, gpuLines(fresh.Config), "gpuLines: %+v", fresh)
	i, err := configure()
	must(t, err)
	writeFile(t, root+installer.ConfigFile, i.Config)
	i, err = configure("--device", "cpu")
	require.NoError(t, err)
	assert.Empty(t, i.NewConfig, "NewConfig")
	if _, err := configure("--device", "cuda:0"); err == nil || !strings.Contains(err.Error(), "--runtime") {
		t.Errorf("without a pack: %v", err)
	}
	i, err = configure("--device", "cuda:0", "--runtime", pack)
	must(t, err)
	assert.Equal(t, withGPU, i.GPU, "GPU")
	assert.Equal(t, fresh.Config, i.NewConfig, "NewConfig")
	writeFile(t, root+installer.ConfigFile, i.NewConfig)
	i, err = configure()
	require.NoError(t, err)
	assert.Empty(t, i.NewConfig, "NewConfig")
	assert.Equal(t, installer.GPUSetup{Access: true, NeedsPack: true}, i.GPU, "GPU")
	i, err = configure("--fp16")
	must(t, err)
	assert.Contains(t, i.NewConfig, "\nfp16: true\n", "NewConfig with --fp16")
	i, err = configure("--device", "cpu")
	must(t, err)
	assert.Equal(t, installer.GPUSetup{RemovePacks: true}, i.GPU, "GPU")
	assert.Contains(t, i.NewConfig, "\ndevice: cpu\n")
	assert.NotContains(t, i.NewConfig, "\nruntime:")
}

func TestReplaceSetting(t *testing.T) {
	for text, want := range map[string]string{
		"data: /d":                             "data: /d\ndevice: cuda:0\n",
		"# ours\r\ndata: /d\r\n":               "# ours\r\ndata: /d\r\ndevice: cuda:0\r\n",
		"\ufeffdevice : 'cpu'\r\ndata: /d\r\n": "\ufeffdevice: cuda:0\r\ndata: /d\r\n",
		"#device: cpu\ndevice: cuda:1\n":       "#device: cpu\ndevice: cuda:0\n",
		"{data: /d, device: cpu}\n":            "",
		"\"device\": cpu\n":                    "",
		"device:\n  cpu\n":                     "",
		"\xff\xfed\x00:\x00 \x001\x00":         "",
	} {
		if got, ok := replaceSetting(text, "device", "cuda:0"); ok != (want != "") || ok && got != want {
			t.Errorf("%q: %q, %v; want %q", text, got, ok, want)
		}
	}
}
