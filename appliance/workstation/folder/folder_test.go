package folder_test

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/workstation/folder"
)

func TestReadFindsPicturesOnlyInsideTheFolder(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "pictures")
	require.NoError(t, os.MkdirAll(dir+"/Sub", 0o700))
	for _, name := range []string{"../outside.jpg", "Sub/Mu\u0308ller.JPG", "ab.jpg", "AB.jpg", "huge.jpg"} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(name), 0o600))
	}
	require.NoError(t, os.Truncate(dir+"/huge.jpg", 1<<30))
	require.NoError(t, os.Symlink("../outside.jpg", dir+"/link.jpg"))
	require.NoError(t, syscall.Mkfifo(dir+"/pipe", 0o600))
	f, err := folder.Open(folder.Beside(dir+"/customers.csv", ""))
	require.NoError(t, err)
	defer f.Close()

	for name, want := range map[string]string{"AB.jpg": "AB.jpg", "Pictures/ab.jpg": "ab.jpg", "sub/müller.jpg": "Sub/Mu\u0308ller.JPG"} {
		got, err := f.Read(name)
		require.NoError(t, err, name)
		assert.Equal(t, want, string(got), name)
	}
	for name, want := range map[string]string{
		"../outside.jpg": "escapes",
		dir + "/ab.jpg":  "escapes",
		"link.jpg":       "escapes",
		"LINK.jpg":       "escapes",
		"Ab.jpg":         "write it exactly",
		"none.jpg":       "no such file",
		"huge.jpg":       "larger than",
		"pipe":           "not a regular file",
		"Sub":            "not a regular file",
	} {
		_, err := f.Read(name)
		assert.ErrorContains(t, err, want, name)
	}
}

func FuzzPath(f *testing.F) {
	dir := filepath.Join(f.TempDir(), "pictures")
	require.NoError(f, os.MkdirAll(dir+"/Sub", 0o700))
	require.NoError(f, os.WriteFile(dir+"/Sub/a", []byte("inside"), 0o600))
	require.NoError(f, os.WriteFile(dir+"/../a", []byte("outside"), 0o600))
	require.NoError(f, os.Symlink("..", dir+"/up"))
	f.Add("Pictures/sub/A")
	f.Add("sub/../UP/a")
	f.Fuzz(func(t *testing.T, name string) {
		pictures, err := folder.Open(dir)
		require.NoError(t, err)
		defer pictures.Close()
		if content, err := pictures.Read(name); err == nil {
			assert.Equal(t, "inside", string(content), "the file at %q", name)
		}
	})
}
