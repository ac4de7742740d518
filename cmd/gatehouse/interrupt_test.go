package main_test

import (
	"bufio"
	"bytes"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"gatehouse/store/testtier"
)

// Ctrl-C or a closed terminal stops a long batch. Finished results are printed, and the last line reports that the rest was
// skipped.
func TestInterruptedBatch(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	const files = 500
	signal.Notify(make(chan os.Signal, 1), syscall.SIGHUP) // or under nohup, the command would inherit that it is ignored
	for _, signal := range []os.Signal{os.Interrupt, syscall.SIGTERM, syscall.SIGHUP} {
		t.Run(signal.String(), func(t *testing.T) {
			c := command(t, append([]string{"document", "read", "--jsonl"}, slices.Repeat([]string{passport}, files)...)...)
			stdout, err := c.StdoutPipe()
			require.NoError(t, err)
			lines := bufio.NewReader(stdout)
			var rest []byte
			o := interrupt(t, c, signal, func() error {
				_, err := lines.ReadString('\n')
				return err
			}, func() { rest, _ = io.ReadAll(lines) })
			// Those under way, and the last line.
			n := bytes.Count(rest, []byte("\n"))
			require.NotZero(t, n, "count of []byte(\\n): %q", o.stderr)
			require.LessOrEqual(t, n, files/2, "count of []byte(\\n)")
			o.stdout = string(rest[bytes.LastIndexByte(bytes.TrimSpace(rest), '\n')+1:])
			o.assertProblem(t, 1, "", "interrupted")
		})
	}
}

// A command that reads from an idle pipe can be interrupted.
func TestInterruptedWhileReading(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	for _, args := range [][]string{
		{"face", "inspect", obama}, {"face", "compare", obama}, {"document", "read"},
		{"verify", "--document", passport, "--selfie"}, {"specimen", "--out", filepath.Join(t.TempDir(), "x.png"), "--portrait"},
	} {
		t.Run(strings.Join(args[:2], " "), func(t *testing.T) {
			pipe := filepath.Join(t.TempDir(), "pipe.jpg")
			require.NoError(t, syscall.Mkfifo(pipe, 0o600))
			c := command(t, append(args, pipe)...)
			o := interrupt(t, c, os.Interrupt, func() error {
				w, err := os.OpenFile(pipe, os.O_WRONLY, 0) // waits for the reader
				if err == nil {
					t.Cleanup(func() { w.Close() })
				}
				return err
			}, func() {})
			if o.code != 1 {
				t.Errorf("exit code %d", o.code)
			}
			o.assertErrorLine(t, "interrupted")
		})
	}
}

// interrupt starts a command and sends the signal when begun returns; meanwhile
// reads its output.
func interrupt(t *testing.T, c *exec.Cmd, signal os.Signal, begun func() error, meanwhile func()) commandResult {
	t.Helper()
	var errOut strings.Builder
	c.Stderr = &errOut
	require.NoError(t, c.Start())
	err := begun()
	if err == nil {
		err = c.Process.Signal(signal)
	}
	if err != nil {
		t.Error(err)
		c.Process.Kill()
	}
	meanwhile()
	c.Wait()
	return commandResult{code: c.ProcessState.ExitCode(), stderr: errOut.String()}
}
