package ruleset_test

import (
	"context"
	"encoding/json"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine"
)

var needed = []string{ruleset.MRZ, ruleset.MRZValid, ruleset.MRZTrusted, ruleset.Dates, ruleset.Unexpired, ruleset.Portrait, ruleset.SelfieFace,
	ruleset.SingleFace, ruleset.EyeDistance, ruleset.NoAttack, ruleset.Liveness, ruleset.PossibleFace, ruleset.Match, ruleset.Unique, ruleset.NotListed,
	ruleset.Visible, ruleset.Single, ruleset.SelfieSharp, ruleset.Exposed, ruleset.NotDocument}

// scale holds the threshold and value of each signal that a score uses.
var scale = map[string][2]float64{ruleset.NoAttack: {0.3, 0.98}, ruleset.Liveness: {0.5, 0.98}, ruleset.PossibleFace: {0.4, 0.7}, ruleset.Match: {0.5, 0.7}}

func number(v float64) *float64 { return &v }

// signals returns an accepted person's signals with these changes; "" omits one.
func signals(change map[string]engine.Status) []engine.Signal {
	var all []engine.Signal
	for _, n := range append(slices.Clone(needed), ruleset.SamePerson) {
		status, changed := change[n]
		if !changed && n != ruleset.SamePerson {
			status = engine.Passed
		}
		if status == "" {
			continue
		}
		s := engine.Signal{Name: n, Status: status}
		if x, ok := scale[n]; ok && status != engine.Unavailable {
			s.Threshold, s.Value = number(x[0]), number(x[1])
			if status == engine.Failed {
				s.Value = number(x[0] / 2)
			}
		}
		all = append(all, s)
	}
	return all
}

func standard(t testing.TB) *ruleset.Rules {
	t.Helper()
	r, err := ruleset.Default()
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func decided(t testing.TB, r *ruleset.Rules, signals []engine.Signal) ruleset.Decision {
	t.Helper()
	d, err := r.Decide(context.Background(), signals)
	if err != nil {
		t.Fatal(err)
	}
	return d
}

func TestDecide(t *testing.T) {
	rules := standard(t)
	for _, c := range []struct {
		name   string
		change map[string]engine.Status
		want   ruleset.Outcome
		first  string
	}{
		{"all passed", nil, ruleset.Accepted, ""},
		{"different persons", map[string]engine.Status{ruleset.Match: engine.Failed, ruleset.PossibleFace: engine.Failed},
			ruleset.Rejected, ruleset.PossibleFace},
		{"doubtful match", map[string]engine.Status{ruleset.Match: engine.Failed}, ruleset.Review, ruleset.Match},
		{"attack", map[string]engine.Status{ruleset.NoAttack: engine.Failed, ruleset.Liveness: engine.Failed}, ruleset.Review, ruleset.NoAttack},
		{"liveness not assessable", map[string]engine.Status{ruleset.NoAttack: engine.Unavailable, ruleset.Liveness: engine.Unavailable},
			ruleset.Review, ruleset.NoAttack},
		{"expired", map[string]engine.Status{ruleset.Unexpired: engine.Failed}, ruleset.Rejected, ruleset.Unexpired},
		{"untrusted", map[string]engine.Status{ruleset.MRZTrusted: engine.Failed}, ruleset.Review, ruleset.MRZTrusted},
		{"two faces", map[string]engine.Status{ruleset.SingleFace: engine.Failed}, ruleset.Review, ruleset.SingleFace},
		{"a frame of another person", map[string]engine.Status{ruleset.SamePerson: engine.Failed}, ruleset.Rejected, ruleset.SamePerson},
		{"a duplicate", map[string]engine.Status{ruleset.Unique: engine.Failed}, ruleset.Review, ruleset.Unique},
		{"on the blocklist", map[string]engine.Status{ruleset.NotListed: engine.Failed}, ruleset.Review, ruleset.NotListed},
		{"gallery not complete", map[string]engine.Status{ruleset.Unique: engine.Unavailable, ruleset.NotListed: engine.Unavailable},
			ruleset.Review, ruleset.Unique},
		{"frames not judged", map[string]engine.Status{ruleset.SamePerson: engine.Unavailable}, ruleset.Accepted, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			d := decided(t, rules, signals(c.change))
			if d.Outcome != c.want {
				t.Fatalf("outcome %s, want %s: %+v", d.Outcome, c.want, d.Reasons)
			}
			if c.first == "" && len(d.Reasons) != 0 || c.first != "" && d.Reasons[0].Signal != c.first {
				t.Errorf("reasons %+v, want %s first", d.Reasons, c.first)
			}
			require.NotNil(t, d.Reasons, "Reasons")
			assert.Equal(t, rules.Version(), d.RuleSet.String(), "RuleSet")
		})
	}
}

// No combination of missing, unavailable, failed or invalid signals is accepted.
func TestNoMissingSignalPasses(t *testing.T) {
	rules := standard(t)
	for _, n := range needed {
		for _, status := range []engine.Status{"", engine.Unavailable, engine.Failed, "PASSED"} {
			d := decided(t, rules, signals(map[string]engine.Status{n: status}))
			assert.NotEqual(t, ruleset.Accepted, d.Outcome, "%s %q: Outcome", n, status)
			require.NotEmpty(t, d.Reasons, "%s %q: Reasons", n, status)
			assert.NotEmpty(t, d.Reasons[0].Text, "%s %q: Reasons[0].Text", n, status)
			assert.NotEmpty(t, d.Reasons[0].Rule, "%s %q: Reasons[0].Rule", n, status)
			assert.NotEmpty(t, d.Reasons[0].Code, "%s %q: Reasons[0].Code", n, status)
		}
		s := signals(nil)
		i := slices.IndexFunc(s, func(s engine.Signal) bool { return s.Name == n })
		s[i].Value = number(math.NaN())
		if d := decided(t, rules, s); d.Outcome != ruleset.Review {
			t.Errorf("%s of no number: %+v", n, d)
		}
		for _, status := range []engine.Status{engine.Failed, engine.Unavailable} {
			doubtful := engine.Signal{Name: n, Status: status}
			for _, twice := range [][]engine.Signal{append(signals(nil), doubtful), append([]engine.Signal{doubtful}, signals(nil)...)} {
				if d := decided(t, rules, twice); d.Outcome == ruleset.Accepted {
					t.Errorf("%s passed and %s: accepted", n, status)
				}
			}
		}
	}
	all := map[string]engine.Status{}
	for _, n := range needed {
		all[n] = engine.Unavailable
	}
	for name, s := range map[string][]engine.Signal{"nothing": nil, "all unavailable": signals(all)} {
		d := decided(t, rules, s)
		assert.Equal(t, ruleset.Review, d.Outcome, "%s: Outcome", name)
		require.NotEmpty(t, d.Reasons, "%s: Reasons", name)
		assert.Equal(t, ruleset.MRZ, d.Reasons[0].Signal, "%s: Reasons[0].Signal", name)
		assert.Nil(t, d.Score, "%s: Score", name)
		assert.Nil(t, d.Weights, "%s: Weights", name)
	}
}

// Rejecting reasons come first, each group in the set's order.
func TestWorstReasonFirst(t *testing.T) {
	d := decided(t, standard(t), signals(map[string]engine.Status{ruleset.SingleFace: engine.Failed, ruleset.Unexpired: engine.Failed,
		ruleset.Match: engine.Unavailable, ruleset.PossibleFace: engine.Failed}))
	var got []string
	for _, r := range d.Reasons {
		got = append(got, r.Rule)
	}
	want := []string{"document.unexpired.failed", "face.possible_match.failed", "selfie.single_face.failed", "face.match.unavailable"}
	if !slices.Equal(got, want) || d.Outcome != ruleset.Rejected {
		t.Errorf("%s because of %v, want %v", d.Outcome, got, want)
	}
}

// What readers of a result rely on.
func TestReasonAsJSON(t *testing.T) {
	d := decided(t, standard(t), signals(map[string]engine.Status{ruleset.Unexpired: engine.Failed}))
	b, err := json.Marshal(d.Reasons)
	want := `[{"rule":"document.unexpired.failed","code":"document.expired","signal":"document.unexpired","outcome":"rejected","class":"no",` +
		`"text":"the document has expired","customer":"This document has expired. Please use a valid one."}]`
	require.NoError(t, err, "%s", b)
	assert.Equal(t, want, string(b), "Marshal")
}

func TestCancelled(t *testing.T) {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	d, err := standard(t).Decide(ctx, signals(nil))
	assert.ErrorIs(t, err, context.Canceled)
	assert.Empty(t, d.Outcome, "Outcome")
}

func BenchmarkDecide(b *testing.B) {
	rules, s := standard(b), signals(nil)
	var took []time.Duration
	for b.Loop() {
		start := time.Now()
		if _, err := rules.Decide(context.Background(), s); err != nil {
			b.Fatal(err)
		}
		took = append(took, time.Since(start))
	}
	slices.Sort(took)
	b.ReportMetric(float64(took[len(took)/2].Nanoseconds())/1e6, "p50-ms")
	b.ReportMetric(float64(took[len(took)*99/100].Nanoseconds())/1e6, "p99-ms")
}
