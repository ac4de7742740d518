//go:build !embed

package assets

import (
	"fmt"
	"os"
	"path/filepath"
	"syscall"
)

// startDir is where the process began, which a test may leave.
var startDir, _ = os.Getwd()

func read(name string) ([]byte, error) { return readAbove(startDir, name) }

// readAbove looks for the built files in dir and above it. Libraries among them are executed, so it passes
// over those of another user, who could have left them in a shared folder such as /tmp.
func readAbove(dir, name string) ([]byte, error) {
	for ; filepath.IsAbs(dir) && dir != "/"; dir = filepath.Dir(dir) {
		path := filepath.Join(dir, "cmd/internal/assets/built", name)
		if info, err := os.Stat(path); err == nil && int(info.Sys().(*syscall.Stat_t).Uid) == os.Getuid() {
			return os.ReadFile(path)
		}
	}
	return nil, fmt.Errorf("this build lacks %s: build the program with 'make', or run 'make assets' and start it in the checkout", name)
}

// Release does nothing, because the garbage collector frees files that were read.
func Release() {}
