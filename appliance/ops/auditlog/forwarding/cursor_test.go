package forwarding_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/ops/auditlog/forwarding"
	"gatehouse/store/testwait"
)

const goldenSink = "syslog+tls://siem.example:6514"

func golden(t testing.TB) []byte {
	b, err := os.ReadFile(filepath.Join("testdata", "cursor"))
	must(t, err)
	return b
}

// A cursor's name and format are stable, because later releases read them.
func TestCursorFormat(t *testing.T) {
	t.Parallel()
	b, err := forwarding.ReencodeCursor(golden(t), goldenSink)
	require.NoError(t, err, "%s", b)
	assert.Equal(t, string(golden(t)), string(b), "ReencodeCursor")
	l := newLogs()
	path := filepath.Join(t.TempDir(), "e")
	h := newHarness(t, l, "file://"+path)
	l.add(tenant, 7)
	l.restart(system, 2, 3)
	h.begin()
	h.sent(10)
	h.end()
	want := strings.Split(string(golden(t)), "\n")
	got := strings.Split(h.cursor(), "\n")
	got[1], got[4], want[1], want[4] = "", "", "", "" // the sink, and so the checksum, differ
	same(t, "cursor", got, want)
	if left, _ := filepath.Glob(filepath.Join(h.config.Dir, "*")); len(left) != 1 {
		t.Errorf("the folder holds %v", left)
	}
}

func TestDamagedCursor(t *testing.T) {
	t.Parallel()
	for name, damage := range map[string]func(string) string{
		"a digit":      func(s string) string { return strings.Replace(s, "e1 10\n", "e1 11\n", 1) },
		"cut":          func(s string) string { return s[:len(s)-10] },
		"empty":        func(string) string { return "" },
		"another sink": func(string) string { return string(golden(t)) },
		"twice":        func(s string) string { return s + s },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			path := filepath.Join(t.TempDir(), "e")
			h := newHarness(t, newLogs(), "file://"+path+"?from=now")
			h.begin()
			testwait.For(t, "a cursor", func() bool { f, _ := filepath.Glob(filepath.Join(h.config.Dir, "*.cursor")); return len(f) == 1 })
			h.logs.add(tenant, 10)
			h.sent(10)
			h.end()
			cursor, _ := filepath.Glob(filepath.Join(h.config.Dir, "*.cursor"))
			text := damage(h.cursor())
			must(t, os.WriteFile(cursor[0], []byte(text), 0o600))
			_, err := forwarding.New(h.config) // an aborted start
			must(t, err)
			h.begin()
			h.sent(10) // all over again, although the sink was to start from now
			same(t, "file", lines(t, path), append(h.logs.want(tenant), h.logs.want(tenant)...))
			if kept, err := os.ReadFile(cursor[0] + ".damaged"); err != nil || string(kept) != text {
				t.Errorf("put aside: %q, %v", kept, err)
			}
			if h.said.count("cursor is damaged") != 1 {
				t.Error("nobody was warned")
			}
		})
	}
}

func TestFromNow(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "e")
	h := newHarness(t, newLogs(), "file://"+path+"?from=now")
	// Of events a millisecond apart, only the first of those to be skipped are overdue.
	h.config.AlarmAfter = time.Minute
	h.config.Now = func() time.Time { return start.Add(time.Minute + 150*time.Millisecond) }
	h.logs.add(tenant, 50)
	h.begin()
	testwait.For(t, "it has begun", func() bool { f, _ := filepath.Glob(filepath.Join(h.config.Dir, "*.cursor")); return len(f) == 1 })
	h.end()
	h.logs.add(tenant, 5) // while the node is stopped
	h.begin()
	h.sent(5)
	same(t, "file", lines(t, path), h.logs.want(tenant)[50:])
	if h.Status()[0].Alarm || h.said.count("level=ERROR") > 0 {
		t.Error("an event that is not to be sent raised the alarm")
	}
	// A log that is created later is sent whole.
	h.logs.mu.Lock()
	h.logs.names = append(h.logs.names, "ten_b")
	h.logs.mu.Unlock()
	h.logs.restart("ten_b", 1, 4)
	h.sent(9)
	same(t, "ten_b", of(lines(t, path), "ten_b"), h.logs.want("ten_b"))
}

// After a restore or a new epoch, the log is sent from its start.
func TestAnotherLog(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		epoch int64
		n     int
	}{"shorter": {1, 4}, "empty": {1, 0}, "next epoch": {2, 30}, "earlier epoch": {1, 30}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			path := filepath.Join(t.TempDir(), "e")
			h := newHarness(t, newLogs(), "file://"+path)
			first := int64(1)
			if name == "earlier epoch" {
				first = 2
			}
			h.logs.restart(tenant, first, 20)
			h.logs.add(system, 5)
			h.begin()
			h.sent(25)
			h.end()
			must(t, os.Remove(path))
			h.logs.restart(tenant, c.epoch, c.n)
			h.begin()
			testwait.For(t, "a warning", func() bool { return h.said.count("from the beginning") == 1 })
			h.logs.add(tenant, 1)
			h.sent(uint64(c.n + 1))
			same(t, "file", lines(t, path), h.logs.want(tenant))
			if n := h.said.count("from the beginning"); n != 1 {
				t.Errorf("%d warnings", n)
			}
		})
	}
}

// Unsent events of a log that a recovery closed are sent before the later ones.
func TestClosedLogIsSentToItsEnd(t *testing.T) {
	t.Parallel()
	for _, sent := range []int{0, 20} {
		path := filepath.Join(t.TempDir(), "e")
		h := newHarness(t, newLogs(), "file://"+path)
		if sent > 0 {
			h.logs.add(tenant, sent)
			h.begin()
			h.sent(uint64(sent))
			h.end()
		}
		h.logs.add(tenant, 7)
		want := h.logs.want(tenant)
		h.logs.close(tenant, 3) // closed while no forwarder was running
		want = append(want, h.logs.want(tenant)...)
		h.logs.close(tenant, 5)
		want = append(want, h.logs.want(tenant)...)
		h.logs.fail[tenant+"/e2"] = errors.New("it is damaged")
		h.begin()
		testwait.For(t, "the second waits, and what is behind it", func() bool {
			s := h.Status()[0]
			return s.Lag == 8 && strings.Contains(s.LastError, "it is damaged")
		})
		h.logs.mu.Lock()
		delete(h.logs.fail, tenant+"/e2")
		h.logs.mu.Unlock()
		h.sent(15)
		same(t, "file", lines(t, path), want)
		testwait.For(t, "nothing waits", func() bool { return h.Status()[0].Lag == 0 })
	}
}

// A closed log is not resent if the cursor is already past its end, as on a lost node.
func TestClosedLogThatIsShorter(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "e")
	h := newHarness(t, newLogs(), "file://"+path)
	h.logs.add(tenant, 20)
	h.begin()
	h.sent(20)
	h.end()
	want := h.logs.want(tenant)
	h.logs.restart(tenant, 1, 15)
	h.logs.close(tenant, 3)
	h.begin()
	h.sent(3)
	same(t, "file", lines(t, path), append(want, h.logs.want(tenant)...))
}

// An unreadable log is not skipped, and does not block the others.
func TestUnreadableLog(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "e")
	h := newHarness(t, newLogs(), "file://"+path)
	h.config.AlarmAfter = 200 * time.Millisecond
	h.logs.add(system, 5)
	h.logs.fail[system] = errors.New("the disk is broken")
	h.logs.add(tenant, 3000)
	h.begin()
	h.sent(3000)
	testwait.For(t, "error and alarm", func() bool {
		s := h.Status()[0]
		return strings.Contains(s.LastError, "system: the disk is broken") && s.Lag == 5 && s.Alarm
	})
	h.logs.mu.Lock()
	delete(h.logs.fail, system)
	h.logs.mu.Unlock()
	h.sent(3005)
	same(t, system, of(lines(t, path), system), h.logs.want(system))
	testwait.For(t, "all is well", func() bool { s := h.Status()[0]; return s.LastError == "" && !s.Alarm })
}

// If no log can be read, the lag is unknown, which also raises the alarm.
func TestUnreadableLogs(t *testing.T) {
	t.Parallel()
	h := newHarness(t, newLogs(), "file://"+filepath.Join(t.TempDir(), "e"))
	h.config.AlarmAfter = 200 * time.Millisecond
	h.logs.fail[""] = errors.New("the node is sealed")
	h.begin()
	testwait.For(t, "error and alarm", func() bool {
		s := h.Status()[0]
		return strings.Contains(s.LastError, "the node is sealed") && s.Lag == 0 && s.Alarm
	})
}

// A cursor that cannot be written does not keep events back.
func TestCursorThatCannotBeWritten(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "e")
	h := newHarness(t, newLogs(), "file://"+path)
	h.logs.add(tenant, 2500)
	h.begin()
	h.sent(2500)
	h.end() // so that no save is under way when the folder goes
	h.begin()
	must(t, os.RemoveAll(h.config.Dir))
	h.logs.add(tenant, 2500)
	h.sent(2500)
	testwait.For(t, "an error", func() bool { return strings.Contains(h.Status()[0].LastError, "cannot save the cursor") })
	must(t, os.Mkdir(h.config.Dir, 0o700))
	testwait.For(t, "no error", func() bool { return h.Status()[0].LastError == "" })
	if c := h.cursor(); !strings.Contains(c, "ten_a/e1 5000\n") {
		t.Errorf("cursor %s", c)
	}
}

func FuzzCursor(f *testing.F) {
	f.Add(golden(f))
	f.Add([]byte("gatehouse/forward-cursor/1\nsink " + goldenSink + "\na/b/e1 -1\nsha256 00\n"))
	f.Add([]byte{})
	f.Fuzz(func(t *testing.T, b []byte) {
		again, err := forwarding.ReencodeCursor(b, goldenSink)
		if err != nil && !errors.Is(err, forwarding.ErrCursor) || err == nil && string(again) != string(b) {
			t.Fatalf("%q gives %q, %v", b, again, err)
		}
	})
}
