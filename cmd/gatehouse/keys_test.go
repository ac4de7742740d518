package main_test

import (
	"bufio"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/testtier"
)

// --wait and the status say why a rotation pauses, and until when.
func TestKeyRotationExplainsItsPause(t *testing.T) {
	testtier.Full(t)
	t.Parallel() // it mostly waits for the node's next step
	s := startNode(t)
	wait := command(t, "keys", "rotate", "--wait", "--profile", s.profile("admin"))
	stderr, err := wait.StderrPipe()
	if err == nil {
		err = wait.Start()
	}
	require.NoError(t, err)
	lines := bufio.NewScanner(stderr)
	for lines.Scan() && !strings.Contains(lines.Text(), "paused until") {
	}
	pause := lines.Text()
	assert.NoError(t, wait.Process.Signal(os.Interrupt))
	for lines.Scan() { // Wait closes the pipe
	}
	err = wait.Wait()
	assert.Equal(t, 1, wait.ProcessState.ExitCode(), "ExitCode: %v", err)
	assert.Contains(t, pause, "keys to replace", "%v", err)
	assert.Contains(t, pause, "pause 1 of 2", "%v", err)
	if o := s.runAs(t, "admin", "keys", "status"); !strings.Contains(o.stdout, pause) {
		t.Errorf("the status lacks %q: %+v", pause, o)
	}
}
