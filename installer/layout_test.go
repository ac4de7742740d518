package installer_test

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/installer"
)

func TestReleasesLieSideBySide(t *testing.T) {
	l := installer.Layout{Root: t.TempDir()}
	for _, v := range []string{"1.0.0", "1.1.0"} {
		if err := l.InstallRelease(v, strings.NewReader("release "+v)); err != nil {
			t.Fatal(err)
		}
		if now, err := l.Current(); now != map[string]string{"1.0.0": "", "1.1.0": "1.0.0"}[v] || err != nil {
			t.Errorf("placing %s made %q current, %v", v, now, err)
		}
		if err := l.SwitchRelease(v); err != nil {
			t.Fatal(err)
		}
	}
	running := func(current, previous string) {
		t.Helper()
		now, err1 := l.Current()
		before, err2 := l.Previous()
		if now != current || before != previous || errors.Join(err1, err2) != nil {
			t.Errorf("current %q, previous %q, %v %v; want %q and %q", now, before, err1, err2, current, previous)
		}
		b, err := os.ReadFile(l.Home() + "/current/bin/gatehouse")
		if string(b) != "release "+current || err != nil {
			t.Errorf("the service would run %q, %v", b, err)
		}
	}
	running("1.1.0", "1.0.0")
	if err := l.SwitchRelease("1.1.0"); err != nil { // again: previous stays what it was
		t.Fatal(err)
	}
	running("1.1.0", "1.0.0")
	if err := l.SwitchRelease("1.0.0"); err != nil {
		t.Fatal(err)
	}
	running("1.0.0", "1.1.0")
	st, err := os.Stat(l.Binary("1.0.0"))
	require.NoError(t, err)
	assert.EqualValues(t, 0o755, st.Mode().Perm(), "Perm")
}

func TestAReleaseIsPlacedWholeOrNotAtAll(t *testing.T) {
	l := installer.Layout{Root: t.TempDir()}
	broken := io.MultiReader(strings.NewReader("half"), iotest.ErrReader(io.ErrUnexpectedEOF))
	if err := l.InstallRelease("2.0.0", broken); !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("a binary that ends early: %v", err)
	}
	left, err := os.ReadDir(l.Home() + "/releases")
	if err != nil || len(left) > 0 {
		t.Errorf("left behind: %v, %v", left, err)
	}
	if err := l.InstallRelease("2.0.0", strings.NewReader("whole")); err != nil {
		t.Fatal(err)
	}
	if err := l.InstallRelease("2.0.0", strings.NewReader("another")); !errors.Is(err, fs.ErrExist) {
		t.Errorf("the same version again: %v", err)
	}
	for _, v := range []string{"", "..", "../3", "3/0", ".new", "3 0"} {
		if err := l.InstallRelease(v, strings.NewReader("x")); !errors.Is(err, installer.ErrVersion) {
			t.Errorf("version %q: %v", v, err)
		}
		if err := l.SwitchRelease(v); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("switched to %q: %v", v, err)
		}
	}
	if all, err := l.Releases(); err != nil || !slices.Equal(all, []string{"2.0.0"}) {
		t.Errorf("releases %q, %v", all, err)
	}
}
