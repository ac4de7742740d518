package main

import (
	"debug/pe"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/testtier"
)

func TestReadersAreBuiltForLinuxAndWindows(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	dir := t.TempDir()
	require.NoError(t, writeReaders("../..", dir, "1.2.3"))

	printed, err := output(filepath.Join(dir, linuxReader), "--version")
	require.NoError(t, err)
	assert.Equal(t, "gatehouse-reader 1.2.3\n", string(printed), "the version")
	windows, err := pe.Open(filepath.Join(dir, windowsReader))
	require.NoError(t, err)
	defer windows.Close()
	assert.EqualValues(t, pe.IMAGE_FILE_MACHINE_AMD64, windows.Machine, "the CPU of the program for Windows")

	for _, name := range []string{linuxReader, windowsReader} {
		sbom, err := os.ReadFile(filepath.Join(dir, name+".cdx.json"))
		require.NoError(t, err)
		assert.Contains(t, string(sbom), "pkg:golang/github.com/ElMostafaIdrassi/goscard@", "the components of %s", name)
		assert.NotContains(t, string(sbom), "gmrtd", "%s must only relay", name)
	}
}
