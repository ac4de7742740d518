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

func TestEarlierReleaseGetsAdviceToUpgrade(t *testing.T) {
	t.Parallel()
	refusal := func(status int, kind string) reply {
		return reply{status, map[string]any{"type": "urn:gatehouse:problem:" + kind, "status": status, "detail": "not known", "next": "see /v1/openapi.yaml"}}
	}
	n := newFakeNode(t, map[string]reply{
		"POST /v1/cluster/invitations":       refusal(400, "unknown-member"),
		"PUT /v1/cluster/members/a/capacity": refusal(404, "no-such-route"),
	})
	for _, line := range []string{"cluster invite --no-vote", "cluster resize a --workers 1"} {
		o := n.run(t, words(line)...)
		assert.Equal(t, 3, o.code, "%s: exit code: %+v", line, o)
		assert.Contains(t, o.stderr, "upgrade all nodes", line)
	}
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
