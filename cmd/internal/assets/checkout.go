//go:build !embed

package assets

import (
	"fmt"
	"os"
	"path/filepath"
	"syscall"
)

// read looks for the built files in the working directory and above it. Libraries among them are executed, so it passes
// over those of another user, who could have left them in a shared folder such as /tmp.
func read(name string) ([]byte, error) {
	dir, err := os.Getwd()
	if err != nil {
		return nil, err
	}
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		path := filepath.Join(dir, "cmd/internal/assets/built", name)
		if info, err := os.Stat(path); err == nil && int(info.Sys().(*syscall.Stat_t).Uid) == os.Getuid() {
			return os.ReadFile(path)
		}
	}
	return nil, fmt.Errorf("this build lacks %s: build the program with 'make', or run 'make assets' and start it in the checkout", name)
}

// Release does nothing, because the garbage collector frees files that were read.
func Release() {}
