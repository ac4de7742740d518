package histories

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/testtier"
)

func TestMain(m *testing.M) {
	debug.SetGCPercent(800) // the heap is small, so the default would collect many times in each history
	m.Run()
}

func numberFromEnv(t *testing.T, name string, otherwise uint64) uint64 {
	if os.Getenv(name) == "" {
		return otherwise
	}
	n, err := strconv.ParseUint(os.Getenv(name), 10, 64)
	require.NoError(t, err, "parsing %s", name)
	return n
}

// TestStories plays the stories that have once ended wrongly. Each is a paragraph that begins with its title.
func TestStories(t *testing.T) {
	testtier.Sequential(t)
	text, err := os.ReadFile("testdata/stories.txt")
	require.NoError(t, err, "reading the stories")
	s := newStage(t)
	for paragraph := range strings.SplitSeq(strings.TrimSpace(string(text)), "\n\n") {
		lines := strings.Split(paragraph, "\n")
		if !strings.Contains(lines[0], os.Getenv("STORY")) {
			continue
		}
		story, broken := s.replay(lines[1:])
		if broken != nil {
			t.Errorf("%s breaks %q: %s\n%s", lines[0], broken.rule, broken.detail, strings.Join(story, "\n"))
		} else if testing.Verbose() {
			t.Logf("== %s\n%s", lines[0], strings.Join(withoutEnding(story), "\n"))
		}
	}
}

func TestRandomHistories(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	const perStage = 250 // bounds the pictures that a stage accumulates
	from, n := numberFromEnv(t, "SEED", 1), uint64(testtier.Sweep(30, 5_000))
	if os.Getenv("SEED") != "" {
		n = 1
	}
	n = numberFromEnv(t, "HISTORIES", n)
	total := &tally{counts: map[string]int{}, failed: map[string][]uint64{}}
	t.Cleanup(func() { t.Logf("%d histories from seed %d\n%s", n, from, total) })
	hasStopped := func() bool { return t.Failed() && flag.Lookup("test.failfast").Value.String() == "true" }
	for start := from; start < from+n; start += perStage {
		t.Run(fmt.Sprint(start), func(t *testing.T) {
			t.Parallel()
			s := newStage(t)
			for seed := start; seed < min(start+perStage, from+n) && !hasStopped(); seed++ {
				clear(s.counts)
				story, broken := s.invent(seed)
				if total.add(seed, s.counts, broken) {
					story, broken = s.shrink(story, broken)
					t.Errorf("SEED=%d breaks %q: %s\n%s", seed, broken.rule, broken.detail, strings.Join(story, "\n"))
				} else if n == 1 {
					t.Log(strings.Join(story, "\n"))
				}
			}
		})
	}
}

// tally adds up the histories of all stages.
type tally struct {
	mu     sync.Mutex
	counts map[string]int
	failed map[string][]uint64 // seeds by rule
}

// add reports whether the history is among the first that break its rule, and so is worth shrinking.
func (t *tally) add(seed uint64, counts map[string]int, broken *violation) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	for name, n := range counts {
		t.counts[name] += n
	}
	if broken == nil {
		return false
	}
	t.failed[broken.rule] = append(t.failed[broken.rule], seed)
	return len(t.failed[broken.rule]) <= 5
}

func (t *tally) String() string {
	var out strings.Builder
	for _, name := range slices.Sorted(maps.Keys(t.counts)) {
		fmt.Fprintf(&out, "%8d  %s\n", t.counts[name], name)
	}
	for _, rule := range slices.Sorted(maps.Keys(t.failed)) {
		seeds := t.failed[rule]
		fmt.Fprintf(&out, "%d histories break %q, such as %v\n", len(seeds), rule, seeds[:min(len(seeds), 10)])
	}
	return out.String()
}

func TestSeedRepeatsItsHistory(t *testing.T) {
	s := newStage(t)
	story, _ := s.invent(1)
	again, _ := s.invent(1)
	assert.Equal(t, story, again, "the same seed")
	again, _ = s.replay(story)
	assert.Equal(t, story, again, "the printed story")
}
