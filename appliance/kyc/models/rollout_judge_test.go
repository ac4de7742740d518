package models

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"gatehouse/store/state"
)

// traffic describes a canary by the probability of each event in a session.
type traffic struct {
	failed, stuck, slow, confused float64
	// pairs maps the active pack's and the canary's check of the match to its probability. In the remaining sessions
	// both match.
	pairs []checkPair
	alone bool // there is no other customer to compare with
}

type checkPair struct {
	active, next Check
	share        float64
}

// session appends the findings of one random session.
func (tr traffic) session(r *rand.Rand, to []uint32) []uint32 {
	switch x := r.Float64(); {
	case x < tr.stuck:
		return append(to, uint32(tried|failed|stuck))
	case x < tr.stuck+tr.failed:
		return append(to, uint32(tried|failed))
	case x < tr.stuck+tr.failed+tr.slow:
		to = append(to, uint32(tried|timed|slow))
	default:
		to = append(to, uint32(tried|timed))
	}
	c := Comparison{Active: Verdict{Match: Passed, Stranger: Refuted}, Next: Verdict{Match: Passed, Stranger: Refuted}}
	x := r.Float64()
	for _, p := range tr.pairs {
		if x -= p.share; x < 0 {
			c.Active.Match, c.Next.Match = p.active, p.next
			break
		}
	}
	if r.Float64() < tr.confused {
		c.Next.Stranger = Passed
	}
	if tr.alone {
		c.Active.Stranger, c.Next.Stranger = Unmeasured, Unmeasured
	}
	return append(to, uint32(c.finding()))
}

// TestFalseAlarms measures how often a healthy canary is rolled back within its first 2,000 sessions.
func TestFalseAlarms(t *testing.T) {
	const runs, sessions = 400, 2000
	for _, c := range []struct {
		name string
		traffic
		most float64
	}{
		{"equal", traffic{confused: 0.001, slow: 0.005, pairs: []checkPair{{Passed, Doubtful, 0.01}, {Doubtful, Passed, 0.01}}}, 0.01},
		{"better", traffic{confused: 0.001, pairs: []checkPair{{Passed, Doubtful, 0.01}, {Doubtful, Passed, 0.15}, {Refuted, Passed, 0.1}}}, 0.01},
		{"impostors", traffic{confused: 0.003, pairs: []checkPair{{Passed, Refuted, 0.013}, {Refuted, Passed, 0.003}, {Refuted, Refuted, 0.984}}}, 0.01},
		{"0.1 % errors", traffic{failed: 0.001}, 0.02},
		{"1 % slow", traffic{slow: 0.01}, 0.01},
	} {
		r, alarms := rand.New(rand.NewPCG(1, 2)), 0
		var findings []uint32
		for range runs {
			findings = findings[:0]
			for range sessions {
				findings = c.session(r, findings)
			}
			if judge(findings) != "" {
				alarms++
			}
		}
		t.Logf("%s: %d of %d", c.name, alarms, runs)
		if float64(alarms) > c.most*runs {
			t.Errorf("%s: %d of %d healthy canaries were rolled back", c.name, alarms, runs)
		}
	}
}

// TestDetection measures how many sessions a faulty canary gets, after a long healthy run.
func TestDetection(t *testing.T) {
	const runs, giveUp = 101, 3000
	for _, c := range []struct {
		name string
		traffic
		median int
		says   string
	}{
		{"always fails", traffic{failed: 1}, 3, "errors above 1 %"},
		{"always hangs", traffic{stuck: 1}, 2, "errors above 1 %"},
		{"5 % errors", traffic{failed: 0.05}, 80, "errors above 1 %"},
		{"2 % errors", traffic{failed: 0.02}, 200, "errors above 1 %"},
		{"always slow", traffic{slow: 1}, 5, "p95"},
		{"10 % slow", traffic{slow: 0.1}, 100, "p95"},
		{"nobody matches", traffic{pairs: []checkPair{{Passed, Refuted, 1}}}, 5, "shifted"},
		{"finds no face", traffic{pairs: []checkPair{{Passed, Unmeasured, 1}}}, 5, "shifted"},
		{"10 % fewer match", traffic{pairs: []checkPair{{Passed, Doubtful, 0.1}}}, 100, "shifted"},
		{"everybody matches", traffic{confused: 1}, 4, "another customer"},
		{"impostors match, nobody on file", traffic{alone: true, pairs: []checkPair{{Refuted, Passed, 1}}}, 8, "another person"},
	} {
		r := rand.New(rand.NewPCG(3, 4))
		var needed []int
		for range runs {
			findings, n, reason := slices.Repeat([]uint32{uint32(tried | timed), uint32(paired | stranger)}, 25), 0, ""
			for ; reason == "" && n < giveUp; n++ {
				findings = c.session(r, findings)
				reason = judge(findings[max(0, len(findings)-state.MaxFindings):])
			}
			if needed = append(needed, n); !strings.Contains(reason, c.says) {
				t.Fatalf("%s: after %d sessions: %q", c.name, n, reason)
			}
		}
		slices.Sort(needed)
		t.Logf("%s: median %d, p95 %d", c.name, needed[runs/2], needed[runs*95/100])
		if needed[runs/2] > c.median {
			t.Errorf("%s: rolled back after a median of %d sessions, want at most %d", c.name, needed[runs/2], c.median)
		}
	}
}
