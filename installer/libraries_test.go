package installer_test

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/installer"
	"gatehouse/installer/bundle"
)

func TestLibrariesOfAnotherReleaseAreRemoved(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"cards.json", "liba.so.1", "libb.so.1"} {
		if err := os.WriteFile(dir+"/"+name, nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	b := &bundle.Bundle{Manifest: bundle.Manifest{Files: []bundle.File{{Name: "liba.so.1"}, {Name: "libb.so.2"}}}}
	require.NoError(t, errors.Join(os.Symlink("liba.so.1", dir+"/liba.so"), os.Symlink("libb.so.1", dir+"/libb.so")))
	require.NoError(t, installer.UnpackLibraries(b, nil, dir))
	target, err := os.Readlink(dir + "/libb.so")
	require.NoError(t, err)
	assert.Equal(t, "libb.so.2", target, "target of the unversioned name")
	if left, err := fs.Glob(os.DirFS(dir), "*"); err != nil || fmt.Sprint(left) != "[cards.json liba.so liba.so.1 libb.so]" {
		t.Errorf("left: %v, %v", left, err)
	}
}

func TestInstallRepairsTheLibraries(t *testing.T) {
	i := image(t)
	addGPU(t, i)
	require.NoError(t, os.Remove(i.Root+gpuLibrary))
	save(t, i.Root, gpuLibrary, "damaged")
	i.GPU.Pack = ""
	runSteps(t, i)
	b, err := os.ReadFile(i.Root + gpuLibrary)
	require.NoError(t, err)
	assert.Equal(t, "library", string(b), "the library after another installation")
}
