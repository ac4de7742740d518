package main_test

import (
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// A resize lasts until the restart and says so. A change in the configuration file is applied by SIGHUP.
func TestResizeAndReload(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	s, file := startNode(t), filepath.Join(t.TempDir(), "gatehouse.yaml")
	s.stop(t)
	writeFile(t, file, []byte("workers: 1\n"))
	s.Flags = []string{"--config", file, "--runtime", file + ".missing"} // a broken CUDA pack must not stop a node on the CPU
	s.start(t)
	says := func(line, want string) {
		t.Helper()
		if o := s.runAs(t, "admin", words(line)...); !strings.Contains(o.stdout+o.stderr, want) {
			t.Errorf("%s does not say %q: %+v", line, want, o)
		}
	}
	reload := func(text, logs string) {
		t.Helper()
		before := strings.Count(s.log.String(), logs)
		writeFile(t, file, []byte(text))
		require.NoError(t, s.Signal(syscall.SIGHUP))
		testwait.Until(t, func() bool { return strings.Count(s.log.String(), logs) > before }, s.log.String)
	}
	says("cluster resize --workers 3", "After a restart it will have 1 worker and device cpu again")
	says("cluster resize --device cuda:0", "usable CUDA pack: --runtime "+file+".missing")
	reload("workers: 1\n", "SIGHUP is ignored")
	reload("workers: 2\ndevice: cuda:0\n", "was not reloaded")
	reload("workers: 010\n", "was not reloaded")
	says("cluster status", "runs with 3 workers and device cpu until it restarts")
	reload("workers: 2\n", "the node was resized")
	says("cluster resize --device cpu", "2 workers and device cpu, as it is configured")
	s.stop(t)
}

func TestNodeWithALostCUDAPackServesOnTheCPU(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	s := startNode(t)
	s.stop(t)
	s.Flags = []string{"--device", "cuda:0", "--runtime", filepath.Join(t.TempDir(), "lost.pack")}
	s.start(t)
	testwait.Until(t, func() bool { return strings.Contains(s.log.String(), "device_failed") }, s.log.String)
	assert.Contains(t, s.log.String(), "copy the CUDA pack again", "the remedy in the log")
	s.stop(t)
}
