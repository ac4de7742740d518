package replica_test

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"gatehouse/cluster/replica"
	"gatehouse/store/testwait"
)

func scrubbing(t replica.Limits) {
	quick(t)
	*t.ScrubFirst, *t.ScrubEvery = 0, 100*time.Millisecond
	*t.ScrubRate = 1 << 30
}

func TestScrub(t *testing.T) {
	t.Parallel()
	c := build(t, 2, scrubbing)
	a, b := c.nodes[0], c.nodes[1]
	var names []string
	for range 20 {
		names = append(names, keep(t, random(100<<10), a, b))
	}
	c.name(names...)
	alone := keep(t, random(1000), a) // has no copy
	c.name(alone)
	orphan := keep(t, random(1000), a) // the state does not name it
	for i, name := range append(names[:3:3], alone, orphan) {
		a.damage(t, name, flip(50*i))
	}
	a.run(t)
	testwait.For(t, "all are repaired", func() bool { return hasAll(a, names) })
	testwait.For(t, "a whole scrub", func() bool { return !a.Stats().LastScrub.IsZero() })
	testwait.For(t, "they are told of", func() bool {
		repaired, lost, _ := a.told()
		return len(repaired) == 3 && len(lost) == 1 && lost[0] == alone
	})
	scrubbed := a.Stats().LastScrub
	testwait.For(t, "another scrub", func() bool { return a.Stats().LastScrub.After(scrubbed) })
	a.afterPasses(t)
	if repaired, lost, _ := a.told(); len(repaired) != 3 || len(lost) != 1 {
		t.Errorf("repaired %v, lost %v", repaired, lost)
	}
	kept, err := os.ReadDir(filepath.Join(a.dir, "quarantine"))
	if err != nil || len(kept) != 5 {
		t.Errorf("%d in quarantine, %v", len(kept), err)
	}
	s := a.Stats()
	assert.EqualValues(t, 5, s.Rotten, "Rotten")
	assert.EqualValues(t, 3, s.Repaired, "Repaired")
	assert.Equal(t, 1, s.Lost, "Lost")
	assert.Equal(t, 1, s.Missing, "Missing")
	assert.GreaterOrEqual(t, s.Scrubbed, int64(20), "Scrubbed")
	if n := b.gets.Load(); n < 3 {
		t.Errorf("%d transfers", n)
	}
}

func TestScrubKeepsItsRate(t *testing.T) {
	t.Parallel()
	c := build(t, 1, func(t replica.Limits) { scrubbing(t); *t.ScrubRate, *t.ScrubEvery = 1<<20, time.Hour })
	a := c.nodes[0]
	for range 4 {
		c.name(keep(t, random(400<<10), a))
	}
	begun := time.Now()
	a.run(t)
	testwait.For(t, "a whole scrub", func() bool { return !a.Stats().LastScrub.IsZero() })
	if took := time.Since(begun); took < time.Second { // 1.56 MiB, less the burst
		t.Errorf("%v is too fast", took)
	}
	if n := a.Stats().Scrubbed; n != 4 {
		t.Errorf("%d blobs of 4", n)
	}
}
