package main_test

import (
	"bufio"
	"os"
	"strings"
	"testing"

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
	if err != nil {
		t.Fatal(err)
	}
	lines := bufio.NewScanner(stderr)
	for lines.Scan() && !strings.Contains(lines.Text(), "paused until") {
	}
	pause := lines.Text()
	if err := wait.Process.Signal(os.Interrupt); err != nil {
		t.Error(err)
	}
	for lines.Scan() { // Wait closes the pipe
	}
	if err := wait.Wait(); wait.ProcessState.ExitCode() != 1 || !strings.Contains(pause, "keys to replace") || !strings.Contains(pause, "pause 1 of 2") {
		t.Errorf("%v after %q", err, pause)
	}
	if o := s.runAs(t, "admin", "keys", "status"); !strings.Contains(o.stdout, pause) {
		t.Errorf("the status lacks %q: %+v", pause, o)
	}
}
