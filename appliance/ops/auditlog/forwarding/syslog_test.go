package forwarding_test

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/ops/auditlog/forwarding"
	"gatehouse/store/audit"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

func TestSyslogCarriesEveryEvent(t *testing.T) {
	t.Parallel()
	r, l := newReceiver(t).open(), newLogs()
	results := []struct {
		result   audit.Result
		severity int
	}{{audit.OK, 6}, {audit.Denied, 4}, {audit.Refused, 4}, {audit.Failed, 3}}
	for _, x := range results {
		l.put(system, func(e *audit.Leaf) { e.Result = x.result; e.Data = map[string]any{"who": `ж "quoted" \ ]`} })
	}
	l.add(tenant, 2500) // more than a batch
	h := newHarness(t, l, r.sink(""))
	h.begin()
	r.has(l, system)
	r.has(l, tenant)
	l.add(system, 1)
	r.has(l, system)

	r.mu.Lock()
	defer r.mu.Unlock()
	seen := 0
	for i, m := range r.all {
		require.Equal(t, 13, m.facility, "facility")
		require.Equal(t, "node1.example", m.host, "host")
		require.Equal(t, "gatehouse", m.app, "app")
		require.Equal(t, "nod_1", m.process, "process")
		require.Equal(t, "session.create", m.id, "id")
		if m.data["origin"]["software"] != "gatehouse" || m.data["origin"]["swVersion"] != "1.2.3" ||
			m.data["meta"]["sequenceId"] != strconv.Itoa(i+1) || len(m.data) != 2 {
			t.Fatalf("message %d: %v", i+1, m.data)
		}
		if m.log() == system && seen < len(results) {
			if m.severity != results[seen].severity {
				t.Errorf("%s has severity %d", results[seen].result, m.severity)
			}
			if want := start.Add(time.Duration(seen)*time.Millisecond + 123456*time.Microsecond); !m.time.Equal(want) {
				t.Errorf("time %v, want %v", m.time, want)
			}
			seen++
		}
	}
	testwait.For(t, "all counted as sent", func() bool {
		s := h.Status()[0]
		return s.Sent == 2505 && s.Lag == 0 && s.LagSeconds == 0 && s.LastError == "" && s.Kind == forwarding.KindSyslog && !s.Alarm
	})
}

func TestRestartGoesOnWhereItStopped(t *testing.T) {
	t.Parallel()
	r, l := newReceiver(t).open(), newLogs()
	h := newHarness(t, l, r.sink(""))
	for range 3 {
		l.add(system, 10)
		l.add(tenant, 1200)
		h.begin()
		r.has(l, system)
		r.has(l, tenant)
		testwait.For(t, "all confirmed", func() bool { return h.Status()[0].Sent == 1210 })
		h.end()
	}
	want := "\n" + cluster + "/system/e1 30\n" + cluster + "/ten_a/e1 3600\n"
	if c := h.cursor(); !strings.Contains(c, want) {
		t.Errorf("the cursor is %s", c)
	}
}

func TestReceiverDown(t *testing.T) {
	t.Parallel()
	r, l := newReceiver(t).open(), newLogs()
	h := newHarness(t, l, r.sink(""))
	now := time.Now()
	h.config.Now = func() time.Time { return now }
	h.begin()
	testwait.For(t, "no lag", func() bool { s := h.Status()[0]; return s.Sent == 0 && s.LastError == "" })
	r.close()
	l.add(system, 300)
	l.add(tenant, 300)
	testwait.For(t, "the alarm", func() bool {
		s := h.Status()[0]
		return s.Alarm && s.Lag == 600 && s.LagSeconds > 300 && strings.Contains(s.LastError, "refused") && s.Sent == 0
	})
	time.Sleep(200 * time.Millisecond) // time for some failed attempts
	r.open()
	r.has(l, system)
	r.has(l, tenant)
	testwait.For(t, "the end of the alarm", func() bool { s := h.Status()[0]; return !s.Alarm && s.Lag == 0 && s.LastError == "" })
	for text, want := range map[string]int{"level=ERROR": 1, "no longer delayed": 1, "are not forwarded": 1, "are forwarded again": 1} {
		if n := h.said.count(text); n != want {
			t.Errorf("%q was logged %d times", text, n)
		}
	}
}

// A receiver that crashes repeatedly still gets every event.
func TestReceiverRestarts(t *testing.T) {
	t.Parallel()
	r, l := newReceiver(t).open(), newLogs()
	h := newHarness(t, l, r.sink(""))
	h.begin()
	for range 4 {
		l.add(tenant, 50)
		r.hasAll(l, tenant)
		r.hangUp()
		r.close()
		r.open()
	}
}

// The kernel of a receiver that hangs takes a few events as if all were well. They count as sent only once it has read them.
func TestReceiverHangs(t *testing.T) {
	t.Parallel()
	r, l := newReceiver(t), newLogs()
	r.serving(blocked)
	r.open()
	l.add(tenant, 10)
	h := newHarness(t, l, r.sink(""))
	h.config.Timeout = 500 * time.Millisecond
	h.begin()
	testwait.For(t, "the status to show it", func() bool { s := h.Status()[0]; return s.Lag == 10 && strings.Contains(s.LastError, "has not read") })
	r.serving(take)
	r.hasAll(l, tenant)
}

func TestResend(t *testing.T) {
	t.Parallel()
	r, l := newReceiver(t).open(), newLogs()
	l.add(tenant, 30)
	l.add(system, 5)
	f, err := forwarding.New(newHarness(t, l, r.sink("")).config)
	must(t, err)
	if n, err := f.Resend(t.Context(), forwarding.Range{Log: tenant, From: 10, To: 20}); n != 10 || err != nil {
		t.Errorf("%d events, %v", n, err)
	}
	same(t, "a range", r.events(tenant), l.want(tenant)[10:20])
	for of, want := range map[forwarding.Range]int64{{}: 35, {Since: time.Now().Add(time.Hour)}: 0, {Until: time.Unix(1, 0)}: 0} {
		if n, err := f.Resend(t.Context(), of); n != want || err != nil {
			t.Errorf("%+v: %d events, %v", of, n, err)
		}
	}
	for _, of := range []forwarding.Range{{Log: "ten_none"}, {Sink: "other"}} {
		_, err := f.Resend(t.Context(), of)
		assert.ErrorIs(t, err, forwarding.ErrRange, "%+v", of)
	}
}

// small is a socket buffer size that stays below a batch even after the kernel enlarges it.
const small = 64 << 10

// blocked completes the handshake and reads nothing more.
func blocked(r *receiver, c net.Conn) {
	_ = c.(*tls.Conn).Handshake()
}

func TestBlockedReceiverBlocksNobody(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	r, l := newReceiver(t), newLogs()
	r.buffer = small
	r.serving(blocked)
	r.open()
	path := filepath.Join(t.TempDir(), "events")
	h := newHarness(t, l, r.sink(""), "file://"+path)
	pad := strings.Repeat("x", 12<<10)
	for range 1000 { // 12 MB, more than the buffers of a connection
		l.put(tenant, func(e *audit.Leaf) { e.Data = map[string]any{"pad": pad} })
	}
	h.config.Timeout = 500 * time.Millisecond
	h.begin()
	testwait.For(t, "the file has all", func() bool { return h.Status()[1].Sent == 1000 })
	same(t, "file", lines(t, path), l.want(tenant))
	testwait.For(t, "the receiver is found stuck", func() bool {
		s := h.Status()[0]
		return s.LastError != "" && s.Lag > 0 && s.Alarm
	})
	testwait.Until(t, func() bool {
		s := h.Status()[1] // the lag is as of the last poll
		return s.LastError == "" && !s.Alarm && s.Lag == 0
	}, func() string { return fmt.Sprintf("the file to be unaffected: %+v", h.Status()[1]) })
	r.close()
	r.serving(nil)
	r.buffer = 0
	r.open()
	want := l.want(tenant)
	testwait.For(t, "the receiver has the last one", func() bool {
		return h.Status()[0].Lag == 0 && slices.Contains(r.events(tenant), want[len(want)-1])
	})
	// Data that the kernel acknowledged but nobody read is lost with the connection. The rest arrives, some
	// of it twice if a batch was interrupted on a busy machine.
	got := once(r.events(tenant))
	if len(got) > len(want) {
		t.Fatalf("%d events", len(got))
	}
	same(t, "receiver", got, want[len(want)-len(got):])
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.largest > forwarding.MaxBatch+audit.MaxLeaf {
		t.Errorf("%d bytes were held at once", l.largest)
	}
}

// once removes duplicate events.
func once(events []string) []string {
	seen := map[string]bool{}
	return slices.DeleteFunc(slices.Clone(events), func(e string) bool {
		defer func() { seen[e] = true }()
		return seen[e]
	})
}

func TestSlowReceiver(t *testing.T) {
	t.Parallel()
	r, l := newReceiver(t), newLogs()
	r.buffer = small
	r.serving(func(r *receiver, c net.Conn) { take(r, slow{c}) })
	r.open()
	l.add(tenant, 2000) // 700 kB
	h := newHarness(t, l, r.sink(""))
	h.config.Timeout = 10 * time.Second // it is slow, and so may the machine be
	h.begin()
	r.has(l, tenant)
}

type slow struct{ net.Conn }

func (s slow) Read(b []byte) (int, error) {
	time.Sleep(5 * time.Millisecond)
	return s.Conn.Read(b[:min(len(b), 2000)])
}

// A receiver that stalls beyond the timeout and cannot buffer a whole batch gets smaller ones.
func TestReceiverThatTakesLittle(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	r, l := newReceiver(t), newLogs()
	r.buffer = small
	r.serving(func(r *receiver, c net.Conn) { take(r, struct{ net.Conn }{halting{c}}) })
	r.open()
	l.add(tenant, 700)
	h := newHarness(t, l, r.sink(""))
	h.config.Timeout = 200 * time.Millisecond
	h.begin()
	testwait.For(t, "all arrive", func() bool {
		got := map[string]bool{}
		for _, e := range r.events(tenant) {
			got[e] = true
		}
		return len(got) == 700
	})
}

type halting struct{ net.Conn }

func (h halting) Read(b []byte) (int, error) {
	time.Sleep(20 * time.Millisecond) // for each 4 KiB: a record of TLS lasts 80
	return h.Conn.Read(b)
}

// If the connection ends inside a frame, the batch is resent.
func TestReceiverClosesInsideAFrame(t *testing.T) {
	t.Parallel()
	for name, after := range map[string]int{"in the length": 2, "in the header": 40, "in a later event": 40_001} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r, l := newReceiver(t), newLogs()
			r.buffer = small
			r.serving(func(r *receiver, c net.Conn) {
				r.serving(nil) // the next ones
				take(r, struct{ net.Conn }{&cutting{c, after}})
				c.(*tls.Conn).NetConn().Close()
			})
			r.open()
			l.add(tenant, 1500)
			h := newHarness(t, l, r.sink(""))
			h.begin()
			if copies := r.hasAll(l, tenant); copies == 0 && after > 1000 {
				t.Error("the batch did not come again")
			}
		})
	}
}

// cutting ends after some bytes.
type cutting struct {
	net.Conn
	left int
}

func (c *cutting) Read(b []byte) (int, error) {
	if c.left == 0 {
		return 0, io.EOF
	}
	n, err := c.Conn.Read(b[:min(len(b), c.left)])
	c.left -= n
	return n, err
}

// The cursor advances only when the receiver has read the whole batch, so a crash loses nothing.
func TestCursorWaitsForTheReceiver(t *testing.T) {
	t.Parallel()
	r, l := newReceiver(t).open(), newLogs()
	l.add(tenant, 5)
	h := newHarness(t, l, r.sink(""))
	h.begin()
	testwait.For(t, "five are confirmed", func() bool { return h.Status()[0].Sent == 5 })
	h.end()

	r.close()
	r.buffer = small
	r.serving(blocked)
	r.open()
	l.add(tenant, 700)
	h.config.Timeout = 500 * time.Millisecond
	h.begin()
	testwait.For(t, "the receiver is found stuck", func() bool { return h.Status()[0].LastError != "" })
	h.end()
	var next int
	if _, after, ok := strings.Cut(h.cursor(), tenant+"/e1 "); !ok {
		t.Fatalf("cursor %s", h.cursor())
	} else if _, err := fmt.Sscan(after, &next); err != nil || next != 5 {
		t.Fatalf("the cursor is at %d (%v)", next, err)
	}
}

func TestCertificates(t *testing.T) {
	t.Parallel()
	other := newAuthority(t)
	for name, c := range map[string]struct {
		prepare func(*receiver)
		options func(*receiver) string
		wrong   string // in the error; empty: it works
	}{
		"another authority": {func(r *receiver) {
			r.config.Certificates = []tls.Certificate{other.issue("siem.example", time.Now().Add(time.Hour))}
		}, nil, "unknown authority"},
		"another host": {func(r *receiver) {
			r.config.Certificates = []tls.Certificate{r.ca.issue("elsewhere", time.Now().Add(time.Hour))}
		}, nil, "cannot validate certificate for 127.0.0.1"},
		"expired": {func(r *receiver) {
			r.config.Certificates = []tls.Certificate{r.ca.issue("siem.example", time.Now().Add(-time.Hour))}
		}, nil, "expired"},
		"TLS 1.1":        {func(r *receiver) { r.config.MaxVersion = tls.VersionTLS11 }, nil, "protocol version"},
		"TLS 1.2":        {func(r *receiver) { r.config.MaxVersion = tls.VersionTLS12 }, nil, ""},
		"the name given": {nil, func(*receiver) string { return "&name=siem.example" }, ""},
		"another name":   {nil, func(*receiver) string { return "&name=other.example" }, "other.example"},
		"with a client's": {func(r *receiver) {
			r.config.ClientAuth = tls.RequireAndVerifyClientCert
			r.config.ClientCAs = pool(r.ca)
		},
			func(r *receiver) string { return r.ca.client("sender") }, ""},
		"without a client's": {func(r *receiver) {
			r.config.ClientAuth = tls.RequireAndVerifyClientCert
			r.config.ClientCAs = pool(r.ca)
		}, nil, "certificate required"},
		// Under TLS 1.3 the sender's handshake is long over by then.
		"refused late": {func(r *receiver) {
			r.config.VerifyConnection = func(tls.ConnectionState) error {
				time.Sleep(100 * time.Millisecond)
				return errors.New("the sender is not on the list")
			}
		}, nil, "remote error: tls"},
		"with a stranger's": {func(r *receiver) {
			r.config.ClientAuth = tls.RequireAndVerifyClientCert
			r.config.ClientCAs = pool(r.ca)
		},
			func(*receiver) string { return other.client("stranger") }, "remote error: tls"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r, l := newReceiver(t), newLogs()
			if c.prepare != nil {
				c.prepare(r)
			}
			r.open()
			options := ""
			if c.options != nil {
				options = c.options(r)
			}
			l.add(tenant, 3)
			h := newHarness(t, l, r.sink(options))
			if c.wrong != "" {
				h.config.Timeout = testwait.Timeout // the sender waits a tenth of it for the refusal
			}
			h.begin()
			if c.wrong == "" {
				r.has(l, tenant)
				return
			}
			testwait.For(t, c.wrong, func() bool { return strings.Contains(h.Status()[0].LastError, c.wrong) })
			if s := h.Status()[0]; s.Sent != 0 || len(r.events(tenant)) != 0 {
				t.Errorf("%d were sent", s.Sent)
			}
		})
	}
}

func pool(a *authority) *x509.CertPool {
	p := x509.NewCertPool()
	p.AddCert(a.cert)
	return p
}
