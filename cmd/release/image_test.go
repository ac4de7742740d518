package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// smallImage returns the archive of an image whose files hold their own names, and had the given mode on the build host.
func smallImage(t *testing.T, mode fs.FileMode) []byte {
	root := t.TempDir()
	for _, name := range []string{"program", "LICENSE", "NOTICE", "cmd/assets/licences/lgpl-2.1.txt", "build/assets/libgcc_s.so.1",
		"build/assets/libstdc++.so.6", "unpacked/" + libraryDir + "/ld-linux-x86-64.so.2", "unpacked/" + libraryDir + "/libc.so.6"} {
		require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(root, name)), 0o700), "the folder of %s", name)
		require.NoError(t, os.WriteFile(filepath.Join(root, name), []byte(name), mode), "writing %s", name)
	}

	image, err := buildImage(root, filepath.Join(root, "unpacked"), filepath.Join(root, "program"), "1.2.3")
	require.NoError(t, err, "building the image")
	var archive bytes.Buffer
	require.NoError(t, image.write(&archive), "writing the image")
	return archive.Bytes()
}

func readTree(t *testing.T, archive []byte) tree {
	files := tree{}
	for r := tar.NewReader(bytes.NewReader(archive)); ; {
		header, err := r.Next()
		if err == io.EOF {
			return files
		}
		require.NoError(t, err, "reading a header")
		data, err := io.ReadAll(r)
		require.NoError(t, err, "reading %s", header.Name)
		files[header.Name] = member{header.Typeflag, header.Mode, data}
	}
}

func decompress(t *testing.T, data []byte) []byte {
	z, err := gzip.NewReader(bytes.NewReader(data))
	require.NoError(t, err, "opening gzip data")
	plain, err := io.ReadAll(z)
	require.NoError(t, err, "decompressing")
	return plain
}

func TestImageDoesNotDependOnTheBuildHost(t *testing.T) {
	assert.True(t, bytes.Equal(smallImage(t, 0o600), smallImage(t, 0o777)), "want the same bytes from other folders and modes")
}

func TestImageIsConsistentAndOpenToAnyUser(t *testing.T) {
	layout := readTree(t, smallImage(t, 0o600))
	blob := func(d descriptor) []byte {
		data := layout[d.path()].data
		require.Equal(t, d.Digest, fmt.Sprintf("sha256:%x", sha256.Sum256(data)), "the digest of the %s", d.MediaType)
		require.Len(t, data, d.Size, "the size of the %s", d.MediaType)
		return data
	}

	var index struct{ Manifests [1]descriptor }
	require.NoError(t, json.Unmarshal(layout["index.json"].data, &index), "the index")
	var manifest struct {
		Config descriptor
		Layers []descriptor
	}
	require.NoError(t, json.Unmarshal(blob(index.Manifests[0]), &manifest), "the manifest")

	modes := map[string]int64{}
	for _, layer := range manifest.Layers {
		plain := decompress(t, blob(layer))
		assert.Contains(t, string(blob(manifest.Config)), fmt.Sprintf("sha256:%x", sha256.Sum256(plain)), "the layers in the configuration")
		for name, m := range readTree(t, plain) {
			modes[name] = m.mode
		}
	}
	assert.Subset(t, modes, map[string]int64{
		"usr/":                               0o755,
		"usr/bin/gatehouse":                  0o755,
		libraryDir + "/ld-linux-x86-64.so.2": 0o755,
		libraryDir + "/libc.so.6":            0o644,
	}, "the modes in the image")
}

func TestChartHasTheVersionOfTheRelease(t *testing.T) {
	archive := filepath.Join(t.TempDir(), chartArchive)
	require.NoError(t, writeChart("../..", "1.2.3", archive), "packaging the chart")
	data, err := os.ReadFile(archive)
	require.NoError(t, err, "reading the chart")

	chart := readTree(t, decompress(t, data))
	assert.Contains(t, string(chart["gatehouse/Chart.yaml"].data), "\nversion: 1.2.3\nappVersion: \"1.2.3\"\n", "the chart's metadata")
	assert.Contains(t, chart, "gatehouse/templates/_helpers.tpl", "the chart's files")
}
