package killpoint_test

import (
	"debug/elf"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"gatehouse/store/disk/killpoint"
)

// build builds a program that passes BlobKept and Agreed.
func build(t *testing.T, flags ...string) string {
	t.Helper()
	binary := filepath.Join(t.TempDir(), "walk")
	c := exec.Command("go", append(append([]string{"build", "-o", binary}, flags...), "./testdata/walk")...)
	out, err := c.CombinedOutput()
	require.NoError(t, err, "%s", out)
	return binary
}

// killed reports whether the program died of SIGKILL.
func killed(t *testing.T, binary, file string) bool {
	t.Helper()
	c := exec.Command(binary)
	c.Env = append(os.Environ(), killpoint.Variable+"="+file)
	err := c.Run()
	exit := (*exec.ExitError)(nil)
	if errors.As(err, &exit) && exit.Sys().(syscall.WaitStatus).Signal() == syscall.SIGKILL {
		return true
	}
	if err != nil {
		t.Fatal(err)
	}
	return false
}

func TestEachArmingKillsOnce(t *testing.T) {
	binary := build(t, "-tags", "killpoints")
	file := filepath.Join(t.TempDir(), "point")
	for _, c := range []struct {
		armed killpoint.Point
		kills bool
	}{{"", false}, {killpoint.BlobKept, true}, {killpoint.Agreed, true}, {killpoint.Applying, false}} {
		if c.armed != "" {
			if err := os.WriteFile(file, []byte(c.armed), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		if killed(t, binary, file) != c.kills {
			t.Errorf("armed with %q: killed is %v", c.armed, !c.kills)
		}
		if _, err := os.Stat(file); (c.armed == "" || c.kills) != errors.Is(err, os.ErrNotExist) {
			t.Errorf("armed with %q, the file afterwards: %v", c.armed, err)
		}
		if c.kills && killed(t, binary, file) {
			t.Errorf("armed once with %q, it was killed twice", c.armed)
		}
	}
}

// The release build has no kill points, and no overhead from them.
func TestTheProductHasNothingOfIt(t *testing.T) {
	binary := build(t, "-gcflags=gatehouse/...=") // with inlining, as in a release
	file := filepath.Join(t.TempDir(), "point")
	if err := os.WriteFile(file, []byte(killpoint.BlobKept), 0o600); err != nil {
		t.Fatal(err)
	}
	if killed(t, binary, file) {
		t.Error("a build without the tag was killed")
	}

	program, err := elf.Open(binary)
	require.NoError(t, err)
	defer program.Close()
	symbols, err := program.Symbols()
	require.NoError(t, err)
	require.NotEmpty(t, symbols, "the program's symbols")
	for _, symbol := range symbols {
		require.NotContains(t, symbol.Name, "killpoint", "a symbol of the program")
	}

	text, err := os.ReadFile(binary)
	if err != nil {
		t.Fatal(err)
	}
	if strings.Contains(string(text), killpoint.Variable) {
		t.Error("the program knows the variable")
	}
}
