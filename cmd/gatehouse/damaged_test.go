package main_test

import (
	"archive/zip"
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"gatehouse/store/testtier"
)

// One changed byte in any embedded file fails the commands that need it, and the error names the file.
func TestDamagedBinaryNamesTheFile(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	whole, err := os.ReadFile(binary)
	require.NoError(t, err)
	damaged := filepath.Join(t.TempDir(), "gatehouse")
	copyFile(t, binary, damaged)
	models := []string{"models", "verify"}
	type corruption struct {
		asset string
		at    int // in the asset
		args  []string
		names string
	}
	var corruptions []corruption
	for _, a := range []struct {
		name string
		args []string
	}{
		{"libonnxruntime.so", models}, {"libstdc++.so.6", models}, {"libgcc_s.so.1", models},
		{"libonnxruntime.so", []string{"verify", "--document", passport, "--selfie", obama2}},
		{"OCRB.otf", []string{"specimen", "--portrait", obama, "--out", filepath.Join(t.TempDir(), "x.png")}},
		{"THIRD_PARTY.txt", []string{"licences"}},
	} {
		corruptions = append(corruptions, corruption{a.name, len(asset(t, a.name)) / 2, a.args, a.name})
	}
	// The first byte of the sums is their first brace.
	corruptions = append(corruptions, corruption{"sums.json", 0, []string{"licences"}, "sums.json"})
	packFile := asset(t, "default.pack")
	z, err := zip.NewReader(bytes.NewReader(packFile), int64(len(packFile)))
	require.NoError(t, err)
	for _, f := range z.File {
		start, err := f.DataOffset()
		require.NoError(t, err)
		at := int(start) + int(f.UncompressedSize64)/2
		if strings.HasPrefix(f.Name, "pack") && strings.HasSuffix(f.Name, ".json") { // a digit: it stays good JSON
			at = int(start) + bytes.Index(packFile[start:], []byte(`"version": "`)) + len(`"version": "`)
		}
		corruptions = append(corruptions, corruption{"default.pack", at, models, f.Name})
	}
	if len(corruptions) < 7+1+9 {
		t.Fatalf("only %d places to damage", len(corruptions))
	}
	offsets := map[string]int{} // of each asset in the program
	for _, w := range corruptions {
		if _, ok := offsets[w.asset]; !ok {
			offsets[w.asset] = bytes.Index(whole, asset(t, w.asset))
		}
		t.Run(w.asset+" "+w.names, func(t *testing.T) {
			begin := offsets[w.asset]
			if begin < 0 {
				t.Fatalf("%s does not lie in the binary as it is", w.asset)
			}
			place := int64(begin + w.at)
			writeByteAt(t, damaged, place, whole[place]^1)
			defer writeByteAt(t, damaged, place, whole[place])
			c := command(t, append(w.args, "--json")...)
			c.Path = damaged
			o := run(t, c)
			o.assertProblem(t, 1, "", w.names)
			if !strings.Contains(o.stderr, "release") {
				t.Errorf("no remedy: %q", o.stderr)
			}
		})
	}
	t.Run("two files, one sentence", func(t *testing.T) {
		for _, name := range []string{"default.pack", "libgcc_s.so.1"} {
			place := int64(offsets[name] + len(asset(t, name))/2)
			writeByteAt(t, damaged, place, whole[place]^1)
			defer writeByteAt(t, damaged, place, whole[place])
		}
		c := command(t, "models", "verify", "--json")
		c.Path = damaged
		run(t, c).assertProblem(t, 1, "", ".onnx", "release")
	})
}

// asset returns an asset as it is embedded in the binary.
func asset(t *testing.T, name string) []byte {
	t.Helper()
	b, err := os.ReadFile(assets + name + ".zst")
	if errors.Is(err, fs.ErrNotExist) {
		b, err = os.ReadFile(assets + name)
	}
	require.NoError(t, err)
	return b
}

// writeByteAt changes one byte of a program that does not run.
func writeByteAt(t *testing.T, name string, at int64, b byte) {
	t.Helper()
	f, err := os.OpenFile(name, os.O_WRONLY, 0)
	require.NoError(t, err)
	defer f.Close()
	_, err = f.WriteAt([]byte{b}, at)
	require.NoError(t, err)
}
