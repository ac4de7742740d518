package process_test

import (
	"bufio"
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/cmd/internal/process"
)

// script starts a shell script, and waits for its first line of output.
func script(t *testing.T, text string) *process.Process {
	t.Helper()
	out, in, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer out.Close()
	defer in.Close()
	cmd := exec.Command("sh", "-c", text)
	cmd.Stdout = in
	p, err := process.Start(cmd, filepath.Join(t.TempDir(), "log"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.Kill)
	if _, err := bufio.NewReader(out).ReadString('\n'); err != nil {
		t.Fatal(err)
	}
	return p
}

func TestUsageOfARunningProcess(t *testing.T) {
	p := script(t, "echo; kill -STOP $$")
	m, err := p.Memory()
	require.NoError(t, err)
	assert.Positive(t, m.Anonymous, "Anonymous")
	assert.GreaterOrEqual(t, m.Resident, m.Anonymous, "Resident")
	assert.Positive(t, m.Peak, "Peak")
	used, err := p.CPU()
	require.NoError(t, err)
	assert.GreaterOrEqual(t, used, time.Duration(0), "used")
	if p.Kill(); p.Runs() || p.Err() == nil {
		t.Errorf("after the kill: %v", p.Err())
	}
}

func TestAProcessThatDoesNotStopIsKilled(t *testing.T) {
	p := script(t, "trap '' TERM; echo first >&2; echo last >&2; echo; exec sleep 600")
	err := p.StopWithin(time.Millisecond)
	assert.ErrorIs(t, err, process.ErrRunning)
	assert.Regexp(t, `: last$`, err.Error())
	assert.False(t, p.Runs(), "Runs")
}

func TestRun(t *testing.T) {
	var n int
	require.NoError(t, process.Run(t.Context(), &n, "echo", "7"))
	assert.Equal(t, 7, n, "result")
	if err := process.Run(t.Context(), nil, "sh", "-c", "echo $((6*7)) >&2; exit 3"); err == nil || !strings.HasSuffix(err.Error(), "exit status 3: 42\n") {
		t.Errorf("a failing command: %v", err)
	}
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	if err := process.Run(ended, nil, "sleep", "600"); !errors.Is(err, context.Canceled) {
		t.Errorf("a cancelled command: %v", err)
	}
}

func TestANodeThatDoesNotStart(t *testing.T) {
	_, err := process.Program{Binary: "false", Data: filepath.Join(t.TempDir(), "data")}.Start(t.Context())
	exit := (*exec.ExitError)(nil)
	require.ErrorAs(t, err, &exit)
	assert.Equal(t, 1, exit.ExitCode(), "ExitCode")
}
