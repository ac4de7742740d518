package testbed

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// clockVariable is the environment variable that names the file with a process's clock offset.
const clockVariable = "TESTBED_CLOCK_OFFSET"

// offsetSource is added to package time. It keeps the offset up to date.
const offsetSource = `package time

import (
	"sync/atomic"
	"syscall"
)

var wallOffset atomic.Int64

func init() {
	file, ok := syscall.Getenv("` + clockVariable + `")
	if !ok {
		return
	}
	load := func() {
		if b, _ := readFile(file); len(b) > 0 {
			d, _ := ParseDuration(string(b[:len(b)-1]))
			wallOffset.Store(int64(d / Second))
		}
	}
	load()
	go func() {
		for range Tick(100 * Millisecond) {
			load()
		}
	}()
}
`

// WriteClockOverlay writes an overlay for 'go build' into dir, and returns its path. In a program built with it,
// ClockOffset shifts the wall clock of every call to time.Now and leaves the monotonic clock alone, as setting a
// server's clock does. The kernel cannot do that for one process.
func WriteClockOverlay(ctx context.Context, dir string) (string, error) {
	root, err := exec.CommandContext(ctx, "go", "env", "GOROOT").Output()
	if err != nil {
		return "", fmt.Errorf("go env GOROOT: %w", err)
	}
	pkg := filepath.Join(string(bytes.TrimSpace(root)), "src", "time")
	source, err := os.ReadFile(filepath.Join(pkg, "time.go"))
	if err != nil {
		return "", err
	}
	const reading = "func Now() Time {\n\tsec, nsec, mono := runtimeNow()\n"
	if !bytes.Contains(source, []byte(reading)) {
		return "", errors.New("time.Now has changed in this release of Go: adapt WriteClockOverlay")
	}
	source = bytes.Replace(source, []byte(reading), []byte(reading+"\tsec += wallOffset.Load()\n"), 1)
	replaced := map[string]string{}
	for name, content := range map[string][]byte{"time.go": source, "offset.go": []byte(offsetSource)} {
		file := filepath.Join(dir, name+".overlay")
		replaced[filepath.Join(pkg, name)] = file
		if err := os.WriteFile(file, content, 0o600); err != nil {
			return "", err
		}
	}
	b, err := json.Marshal(map[string]any{"Replace": replaced})
	if err != nil {
		return "", err
	}
	path := filepath.Join(dir, "overlay.json")
	return path, os.WriteFile(path, b, 0o600)
}
