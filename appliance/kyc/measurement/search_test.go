package measurement_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/picture"
)

func nobody() *measurement.SearchResult {
	s := measurement.ListResult{Compared: 12, Engine: "exact", Threshold: 0.4, ThresholdFMR: 1e-3, FPIR: 0.01, Candidates: []measurement.Candidate{}}
	return &measurement.SearchResult{Subjects: s, Blocklist: s}
}

// The search result is part of the decision, which is made again if the result changes.
func TestDecideWithSearchResult(t *testing.T) {
	v := measurement.New(enginetest.Cached(t), rules(t), clock(today)).WithSpecimenWaiver()
	run := started(t, v, measurement.Evidence{Document: passport(t).jpeg, Selfie: photo(t, "obama2")})
	asked, _ := run.Template()
	run.RecordSearch(time.Millisecond)
	m, err := run.Wait()
	if err != nil {
		t.Fatal(err)
	}
	_, timed := m.TimingsMS()["search"]
	if !slices.Equal(asked.Vector, m.Template().Vector) || asked.Model != m.Template().Model || len(asked.Vector) == 0 || !timed {
		t.Errorf("asked for %d numbers of %q; %v", len(asked.Vector), asked.Model, m.TimingsMS())
	}
	one := measurement.Candidate{ID: "ses_1", Subject: "sub_1", Similarity: 0.7, FMR: 1e-8, FPIR: 1e-7}
	same, less, linked := one, one, one
	linked.ID, linked.Subject, linked.Same = "ses_4", "sub_4", "sub_1"
	same.ID, less.ID, less.Subject, less.FMR = "ses_2", "ses_3", "sub_3", 1e-4
	with := func(change func(*measurement.SearchResult)) *measurement.SearchResult {
		l := nobody()
		change(l)
		return l
	}
	passed, failed, missing := engine.Passed, engine.Failed, engine.Unavailable
	for _, c := range []struct {
		name           string
		search         *measurement.SearchResult
		unique, listed engine.Status
		persons        float64
		outcome        ruleset.Outcome
		reasons        []string
	}{
		{"nobody", nobody(), passed, passed, 0, ruleset.Accepted, nil},
		{"one face of one person", with(func(l *measurement.SearchResult) {
			l.Subjects.Candidates = []measurement.Candidate{one}
		}), failed, passed, 1, ruleset.Review, []string{"duplicate.face"}},
		{"two faces of one person", with(func(l *measurement.SearchResult) {
			l.Subjects.Candidates = []measurement.Candidate{one, same}
		}), failed, passed, 1, ruleset.Review, []string{"duplicate.face"}},
		{"one person whom the bank has twice", with(func(l *measurement.SearchResult) {
			l.Subjects.Candidates = []measurement.Candidate{one, linked}
		}), failed, passed, 1, ruleset.Review, []string{"duplicate.face"}},
		{"two persons", with(func(l *measurement.SearchResult) {
			l.Subjects.Candidates = []measurement.Candidate{one, same, less}
		}), failed, passed, 2, ruleset.Review, []string{"duplicate.face"}},
		{"blocked", with(func(l *measurement.SearchResult) {
			l.Blocklist.Candidates = []measurement.Candidate{one}
		}), passed, failed, 0, ruleset.Review, []string{"blocklist.face"}},
		{"both", with(func(l *measurement.SearchResult) {
			l.Subjects.Candidates, l.Blocklist.Candidates = []measurement.Candidate{one}, []measurement.Candidate{one}
		}), failed, failed, 1, ruleset.Review, []string{"duplicate.face", "blocklist.face"}},
		{"others were not compared", with(func(l *measurement.SearchResult) { l.Subjects.Others = 3 }), missing, passed,
			0, ruleset.Review, []string{"duplicate.not_searched"}},
		{"blocked ones were not compared", with(func(l *measurement.SearchResult) { l.Blocklist.Others = 1 }), passed,
			missing, 0, ruleset.Review, []string{"blocklist.not_searched"}},
		{"one, and others were not compared", with(func(l *measurement.SearchResult) {
			l.Subjects.Others, l.Subjects.Candidates = 3, []measurement.Candidate{one}
		}), failed, passed, 1, ruleset.Review, []string{"duplicate.face"}},
		{"two documents", with(func(l *measurement.SearchResult) {
			l.Applicants, l.Documents, l.MaxDocuments = &measurement.ListResult{}, 2, 3
		}), passed, passed, 0, ruleset.Accepted, nil},
		{"a third document", with(func(l *measurement.SearchResult) {
			l.Applicants, l.Documents, l.MaxDocuments = &measurement.ListResult{}, 3, 3
		}), passed, passed, 0, ruleset.Review, []string{"duplicate.attempts"}},
		{"applicants of another model", with(func(l *measurement.SearchResult) {
			l.Applicants, l.Documents, l.MaxDocuments = &measurement.ListResult{Others: 2}, 1, 3
		}), passed, passed, 0, ruleset.Accepted, nil},
		{"not asked", nil, missing, missing, 0, ruleset.Review, []string{"duplicate.not_searched", "blocklist.not_searched"}},
		{"nobody, after all", nobody(), passed, passed, 0, ruleset.Accepted, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			r, err := m.Decide(t.Context(), c.search)
			if err != nil {
				t.Fatal(err)
			}
			var codes []string
			for _, reason := range r.Reasons {
				codes = append(codes, reason.Code)
			}
			unique, listed := signal(t, r, ruleset.Unique), signal(t, r, ruleset.NotListed)
			assert.Equal(t, c.unique, unique.Status, "unique.Status")
			assert.Equal(t, c.listed, listed.Status, "listed.Status")
			assert.Equal(t, c.outcome, r.Decision, "Decision")
			assert.Equal(t, c.reasons, codes, "codes")
			assert.Same(t, c.search, r.Likeness, "Likeness")
			assert.Equal(t, rules(t).Version(), r.Rules, "Rules")
			if c.unique != missing {
				assert.Equal(t, c.persons, *unique.Value, "unique.Value")
				assert.Contains(t, unique.Note, "compared with 12 faces")
			}
			if c.unique == failed && (unique.FMR == nil || *unique.FMR != one.FMR) {
				t.Errorf("the FMR is not the most similar one's: %+v", unique)
			}
			added := 2
			if c.search != nil && c.search.Applicants != nil {
				added++
			}
			if n := slices.IndexFunc(r.Signals, func(s engine.Signal) bool { return s.Name == ruleset.Unique }); len(r.Signals)-n != added {
				t.Errorf("the signals are added to each other: %d after %d", len(r.Signals), n)
			}
		})
	}
	l := nobody()
	l.Subjects.Beyond = true
	r, err := m.Decide(t.Context(), l)
	require.NoError(t, err)
	assert.Contains(t, signal(t, r, ruleset.Unique).Note, "above what the calibration measured")
}

// Without a face there is no search, and without a gallery there is no search result.
func TestNothingToAskFor(t *testing.T) {
	v := measurement.New(enginetest.Cached(t), rules(t), clock(today)).WithSpecimenWaiver()
	in := measurement.Evidence{Document: passport(t).jpeg, Selfie: jpeg(t, picture.New(64, 64))}
	run := started(t, v, in)
	_, asked := run.Template()
	m, err := run.Wait()
	if err != nil || asked || len(m.Template().Vector) > 0 {
		t.Fatalf("asked %v: %+v, %v", asked, m, err)
	}
	r, err := m.Decide(t.Context(), nil)
	require.NoError(t, err)
	assert.Equal(t, engine.Unavailable, signal(t, r, ruleset.Unique).Status, "signal.Status: %+v", r)
	assert.Equal(t, ruleset.Review, r.Decision, "Decision")
	in.Selfie = photo(t, "obama2")
	if r = verified(t, v, in); slices.ContainsFunc(r.Signals, func(s engine.Signal) bool {
		return s.Name == ruleset.Unique || s.Name == ruleset.NotListed
	}) || r.Likeness != nil {
		t.Errorf("without a gallery: %+v", r.Signals)
	}
}

// A run is stopped if the gallery fails. It must free its place for the next one.
func TestStoppedRunsFreeTheirPlaces(t *testing.T) {
	e := enginetest.Cached(t)
	v := measurement.New(e, rules(t), clock(today)).WithSpecimenWaiver()
	in := measurement.Evidence{Document: passport(t).jpeg, Selfie: photo(t, "obama2")}
	for range e.Workers() + 3 {
		run := started(t, v, in)
		run.Stop()
		m, err := run.Wait()
		assert.ErrorIs(t, err, context.Canceled)
		assert.Nil(t, m, "Wait")
	}
}

func started(t *testing.T, v *measurement.Verifier, in measurement.Evidence) *measurement.Run {
	t.Helper()
	run, err := v.Start(t.Context(), in)
	if err != nil {
		t.Fatal(err)
	}
	return run
}
