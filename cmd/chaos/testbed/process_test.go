package testbed_test

import (
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/cmd/chaos/testbed"
	"gatehouse/store/disk/killpoint"
	"gatehouse/store/testwait"
)

func TestKillAndRestart(t *testing.T) {
	t.Parallel()
	w := open(t, 1)
	_, err := w.m[0].Launch(server(w.m[0]))
	is(t, err, testbed.ErrActive)
	w.p[0].Kill()
	var exit *exec.ExitError
	if err := w.p[0].Err(); !errors.As(err, &exit) || exit.Sys().(syscall.WaitStatus).Signal() != syscall.SIGKILL {
		t.Errorf("it ended with %v", err)
	}
	if _, err := w.state(0, time.Second); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("a killed server: %v", err)
	}
	w.start(t, 0)
	if err := w.p[0].Stop(); !errors.As(err, &exit) || exit.Sys().(syscall.WaitStatus).Signal() != syscall.SIGTERM {
		t.Errorf("stopped, it ended with %v", err)
	}
}

func TestPause(t *testing.T) {
	t.Parallel()
	w := open(t, 1)
	paused, err := w.m[0].Pause(t.Context())
	ok(t, err)
	if _, err := w.state(0, short); err == nil {
		t.Error("a paused process answers")
	}
	ok(t, paused.End())
	before := w.must(t, 0).Writes
	testwait.For(t, "it goes on", func() bool { return w.must(t, 0).Writes > before })
	if paused, err = w.m[0].Pause(t.Context()); err != nil {
		t.Fatal(err)
	}
	w.p[0].Kill()
	ok(t, paused.End())
	_, err = w.m[0].Pause(t.Context())
	is(t, err, os.ErrProcessDone)
}

func TestClockOffset(t *testing.T) {
	t.Parallel()
	w := open(t, 1)
	for _, d := range []time.Duration{90 * time.Second, -time.Hour} {
		f, err := w.m[0].ClockOffset(d)
		ok(t, err)
		if got := w.must(t, 0).Offset; got != d.String() {
			t.Errorf("the program reads %q", got)
		}
		ok(t, f.End())
		if got := w.must(t, 0).Offset; got != "0s" {
			t.Errorf("after the end the program reads %q", got)
		}
	}
}

func TestKillAt(t *testing.T) {
	t.Parallel()
	w := open(t, 1)
	told := func(want killpoint.Point) {
		t.Helper()
		if got := w.must(t, 0).Point; got != string(want) || w.m[0].Armed() != (want != "") {
			t.Errorf("the program reads %q, and not %q", got, want)
		}
	}
	told("")
	for _, p := range []killpoint.Point{killpoint.Agreed, killpoint.BlobKept} {
		f, err := w.m[0].KillAt(p)
		ok(t, err)
		told(p)
		_, err = w.m[0].KillAt(p)
		is(t, err, testbed.ErrActive)
		if p == killpoint.BlobKept { // as the program does before it dies
			ok(t, os.Remove(filepath.Join(w.m[0].Dir(), "killpoint")))
			told("")
		}
		ok(t, f.End())
		told("")
	}
}

func TestTimeline(t *testing.T) {
	t.Parallel()
	w := open(t, 1)
	full, err := w.FillDisk(t.Context(), w.m[0], 0)
	ok(t, err)
	ok(t, full.End())
	w.p[0].Kill()
	ok(t, w.Close())
	b, err := os.ReadFile(filepath.Join(w.dir, "timeline.jsonl"))
	ok(t, err)
	var told []string
	var last time.Time
	for line := range strings.Lines(string(b)) {
		var e testbed.Event
		ok(t, json.Unmarshal([]byte(line), &e))
		if e.At.Before(last) {
			t.Errorf("%s is told late", line)
		}
		last = e.At
		told = append(told, strings.TrimSpace(e.What+" "+e.Fault+" "+e.Where))
	}
	require.Len(t, told, len(w.Timeline()), "told")
	assert.Regexp(t, `^open`, told[0])
	for i, want := range []string{"start  m1", "begin full disk m1", "end full disk m1", "kill  m1", "exit  m1", "close"} {
		if told[i+1] != want {
			t.Errorf("%q, and not %q, in %q", told[i+1], want, told)
		}
	}
}

func TestClosed(t *testing.T) {
	t.Parallel()
	w := open(t, 1)
	ok(t, w.Close())
	ok(t, w.Close())
	_, err := w.FillDisk(t.Context(), w.m[0], 0)
	is(t, err, testbed.ErrClosed)
	_, err = w.m[0].Launch(server(w.m[0]))
	is(t, err, testbed.ErrClosed)
	_, err = w.AddMachine(t.Context(), 0)
	is(t, err, testbed.ErrClosed)
	_, err = w.AddClient(t.Context())
	is(t, err, testbed.ErrClosed)
}

func TestBadValues(t *testing.T) {
	t.Parallel()
	w := open(t, 1)
	_, err := w.AddMachine(t.Context(), 1<<20)
	is(t, err, testbed.ErrConfig)
	_, err = w.Slow(t.Context(), w.m[0], 0)
	is(t, err, testbed.ErrConfig)
	_, err = w.Slow(t.Context(), w.m[0], 1)
	is(t, err, testbed.ErrConfig)
	_, err = w.SlowDisk(t.Context(), w.m[0], 0)
	is(t, err, testbed.ErrConfig)
	_, err = w.FillDisk(t.Context(), w.m[0], -1)
	is(t, err, testbed.ErrConfig)
	_, err = w.Cut(t.Context(), w.m[0], false) // from no other machine
	is(t, err, testbed.ErrConfig)
	_, err = w.Dial(t.Context(), "tcp", "localhost:9000")
	is(t, err, testbed.ErrConfig)
	w.p[0].Kill()
	_, err = testbed.Open(t.Context(), testbed.Config{Dir: w.dir})
	is(t, err, testbed.ErrConfig)
	_, err = w.m[0].Launch(exec.Command("/does/not/exist"))
	assert.ErrorIs(t, err, os.ErrNotExist)
	w.start(t, 0) // the failed start does not block this one
}
