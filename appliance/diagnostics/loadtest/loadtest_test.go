package loadtest

import (
	"context"
	"encoding/xml"
	"errors"
	"io"
	"math"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// cluster is a fake with a number of workers, one second per verification, and a bounded queue. It runs on
// synctest's clock, so no test depends on the machine's speed.
type cluster struct {
	workers, queue int

	mu      sync.Mutex
	free    chan struct{}
	inside  int
	broken  bool // answers 500
	leaking bool // latency and memory grow with each request
	done    int
}

func (c *cluster) verify(ctx context.Context) Outcome {
	c.mu.Lock()
	if c.free == nil {
		c.free = make(chan struct{}, c.workers)
	}
	full, broken, work := c.inside >= c.workers+c.queue, c.broken, time.Second
	if c.leaking {
		work += time.Duration(c.done) * time.Second / 100
	}
	if !full {
		c.inside++
	}
	c.mu.Unlock()
	switch {
	case full:
		return Outcome{Kind: Refused}
	case broken:
		return Outcome{Kind: "internal"}
	}
	c.free <- struct{}{}
	time.Sleep(work)
	<-c.free
	c.mu.Lock()
	defer c.mu.Unlock()
	c.inside--
	c.done++
	return Outcome{Document: work / 2, Face: work / 4, Work: work}
}

func (c *cluster) nodes(context.Context) []Node {
	c.mu.Lock()
	defer c.mu.Unlock()
	n := Node{Name: "server-1", Waiting: max(0, c.inside-c.workers), Memory: 1e9}
	if c.leaking {
		n.Memory += float64(c.done) * 10e6
	}
	return []Node{n}
}

func test(t *testing.T, c *cluster, p Profile, rate float64, length time.Duration) *Result {
	t.Helper()
	r, err := (&Test{Profile: p, Rate: rate, Length: length, Verify: c.verify, Nodes: c.nodes}).Run(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func near(a, b, share float64) bool { return math.Abs(a-b) <= share*b }

func (r *Result) verdict(what string) Verdict {
	for _, f := range r.Findings {
		if f.What == what {
			return f.Verdict
		}
	}
	return ""
}

// Every mode measures 120 a minute on a cluster with that capacity.
func TestWhatAClusterCarries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &cluster{workers: 2, queue: 20}
		carries, err := MeasureThroughput(t.Context(), 2, c.verify)
		if err != nil || !near(carries, 120, 0.1) {
			t.Errorf("%v a minute, %v", carries, err)
		}
		r := test(t, c, Ramp, Ramp.Rate(carries), 5*time.Minute)
		if !near(r.Most, 120, 0.05) || r.Refused == 0 || !r.Passed() {
			t.Errorf("the ramp found %+v", r)
		}
	})
}

// Back-pressure neither ends a measurement nor changes its result, and refused callers do not flood the node.
func TestThroughputUnderBackPressure(t *testing.T) {
	for _, workers := range []int{1, 2, 16} {
		for _, queue := range []int{0, workers, 2 * workers} {
			synctest.Test(t, func(t *testing.T) {
				c := &cluster{workers: workers, queue: queue}
				var refused atomic.Int64
				carries, err := MeasureThroughput(t.Context(), workers, func(ctx context.Context) Outcome {
					o := c.verify(ctx)
					if o.Kind == Refused {
						refused.Add(1)
					}
					return o
				})
				if err != nil || !near(carries, 60*float64(workers), 0.01) {
					t.Errorf("%d workers, a queue of %d: %v a minute, %v", workers, queue, carries, err)
				}
				if n := int(refused.Load()); n == 0 || queue > 0 && n > 2*workers {
					t.Errorf("%d workers, a queue of %d: %d were refused", workers, queue, n)
				}
			})
		}
	}
}

func TestThroughputOfAClusterWithoutRoom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		if _, err := MeasureThroughput(t.Context(), 2, (&cluster{}).verify); !errors.Is(err, ErrNoRoom) {
			t.Errorf("everything was refused: %v", err)
		}
	})
}

// Each slow verification delays the next, and the open-loop measurement shows it.
func TestSlowServerIsNotFlattered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := test(t, &cluster{workers: 1, queue: 1000}, Steady, 120, time.Minute) // twice its capacity
		assert.Equal(t, 120, r.Due, "Due")
		assert.Equal(t, 120, r.Decided, "Decided")
		assert.True(t, near(r.Times[0].P99, 60_000, 0.05), "near: %+v", r)
		assert.True(t, near(r.Times[0].P50, 30_000, 0.05), "near: %+v", r)
		if r.Times[3].P99 != 1000 || r.Times[1].P50 != 500 {
			t.Errorf("the stages are %+v", r.Times)
		}
		if r.verdict("accepted work keeps its time") != CheckFailed || r.Passed() {
			t.Errorf("waits that grow are judged %+v", r.Findings)
		}
		if strings.Contains(r.Text(), "promised") {
			t.Errorf("a steady load is not judged by the promise for overload:\n%s", r.Text())
		}
	})
}

func TestSaturationIsJudged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		good := test(t, &cluster{workers: 2, queue: 3}, Saturation, 240, 10*time.Minute)
		if !good.Passed() || good.Refused < 500 || len(good.Findings) != 4 {
			t.Errorf("a good cluster: %+v", good.Findings)
		}
		for _, f := range good.Findings {
			if f.Verdict != CheckPassed {
				t.Errorf("a good cluster: %+v", f)
			}
		}
		long := test(t, &cluster{workers: 2, queue: 100}, Saturation, 240, 10*time.Minute)
		if long.verdict("accepted work keeps its time") != CheckFailed || long.verdict("normal again within 5 s") != CheckFailed {
			t.Errorf("one that lets all wait for a minute: %+v", long.Findings)
		}
		leaks := test(t, &cluster{workers: 2, queue: 20, leaking: true}, Saturation, 240, 10*time.Minute)
		if leaks.verdict("memory is flat") != CheckFailed || leaks.Passed() {
			t.Errorf("one that grows: %+v", leaks.Findings)
		}
		broken := test(t, &cluster{workers: 2, queue: 1 << 20, broken: true}, Steady, 60, time.Minute)
		if broken.verdict("only success and 429") != CheckFailed || len(broken.Errors) != 1 || broken.Errors[0] != (ErrorCount{"internal", 60}) {
			t.Errorf("one that fails: %+v %+v", broken.Findings, broken.Errors)
		}
	})
}

func TestSpikes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := test(t, &cluster{workers: 2, queue: 3}, Spike, 20, 10*time.Minute)
		var due []int
		for _, p := range r.Phases {
			due = append(due, int(math.Round(p.Due)))
		}
		if len(due) != 5 || due[0] != 20 || due[1] != 100 || due[3] != 200 || due[4] != 20 {
			t.Errorf("due a minute: %v", due)
		}
		assert.Zero(t, r.Phases[1].Refused, "Phases[1].Refused")
		assert.NotZero(t, r.Phases[3].Refused, "Phases[3].Refused")
		require.NotNil(t, r.Recovery, "Recovery")
		assert.GreaterOrEqual(t, r.Phases[3].P95, r.Phases[3].P50, "Phases[3].P95")
		assert.Equal(t, CheckPassed, r.verdict("normal again within 5 s"), "verdict")
	})
}

func TestInterrupted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 90*time.Second)
		defer cancel()
		c := &cluster{workers: 2, queue: 20}
		r, err := (&Test{Profile: Hours, Rate: 60, Length: 8 * time.Hour, Verify: c.verify}).Run(ctx)
		require.NoError(t, err)
		assert.True(t, r.Interrupted, "Interrupted")
		assert.False(t, r.Passed(), "Passed: %+v", r)
		assert.LessOrEqual(t, r.Failed, 0, "Failed")
		assert.Equal(t, 90, r.Decided+r.CutOff, "Decided + CutOff")
		assert.LessOrEqual(t, r.CutOff, 2, "CutOff")
		assert.LessOrEqual(t, r.Seconds, 95.0, "Seconds")
	})
}

func TestWrongSchedules(t *testing.T) {
	for _, w := range []Test{{Profile: "flood", Rate: 1, Length: time.Minute}, {Profile: Steady, Rate: 0, Length: time.Minute},
		{Profile: Steady, Rate: math.NaN(), Length: time.Minute},
		{Profile: Steady, Rate: 1e9, Length: time.Minute}, {Profile: Steady, Rate: 1, Length: time.Second}, {Profile: Hours, Rate: 1, Length: 25 * time.Hour}} {
		_, err := w.Run(t.Context())
		assert.ErrorIs(t, err, ErrSchedule, "%+v", w)
	}
	if _, err := MeasureThroughput(t.Context(), 2, func(context.Context) Outcome { return Outcome{Kind: "retake"} }); !errors.Is(err, ErrPictures) {
		t.Errorf("pictures that decide nothing: %v", err)
	}
}

// The page is well-formed, loads and runs nothing, and has a table for what it draws.
func TestPage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := test(t, &cluster{workers: 2, queue: 20}, Saturation, 240, 5*time.Minute)
		r.Nodes[0].Node = `<script>alert("x")</script>`
		var b strings.Builder
		if err := r.WriteHTML(&b); err != nil {
			t.Fatal(err)
		}
		elements := map[string]int{}
		d := xml.NewDecoder(strings.NewReader(b.String()))
		for {
			token, err := d.Token()
			if errors.Is(err, io.EOF) {
				break
			} else if err != nil {
				t.Fatal(err)
			}
			if e, ok := token.(xml.StartElement); ok {
				elements[e.Name.Local]++
				for _, a := range e.Attr {
					if a.Name.Local == "src" || a.Name.Local == "href" {
						t.Errorf("it loads %s", a.Value)
					}
				}
			}
		}
		require.LessOrEqual(t, elements["script"], 0, "elements[script]")
		assert.GreaterOrEqual(t, elements["svg"], 6, "elements[svg]")
		assert.GreaterOrEqual(t, elements["table"], 5, "elements[table]")
		assert.GreaterOrEqual(t, elements["tr"], slicesShown, "elements[tr]")
		text := r.Text()
		assert.Contains(t, text, "accepted work keeps its time")
		if !strings.Contains(text, "server-1") {
			assert.Contains(t, text, "script")
		}
	})
}
