package measurement

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine"
	"gatehouse/engine/chip"
	"gatehouse/engine/document"
	"gatehouse/engine/document/layout"
	"gatehouse/engine/enginetest"
)

func TestUnfinishedReadingIsRetaken(t *testing.T) {
	rules, err := ruleset.Default()
	require.NoError(t, err)
	v := New(enginetest.Shared(t), rules, time.Now)
	for name, change := range map[string]func(*simulation){
		"a passport": func(*simulation) {},
		"no MRZ":     func(s *simulation) { s.document = &document.Document{Outcome: layout.UnknownLayout} },
		"an authentic chip": func(s *simulation) {
			s.chip, s.reading = &chipCheck{matched: true, portrait: s.portrait}, &reading{chip: document.ChipAgrees}
			s.chip.Status = chip.Authentic
		},
	} {
		t.Run(name, func(t *testing.T) {
			s, err := v.newSimulation("seed", nil)
			require.NoError(t, err)
			require.NoError(t, s.compareFaces())
			s.document.Print = &document.PrintCheckResult{Sufficient: true, Legible: true}
			change(s)
			s.document.Unfinished = true
			signals := s.signals(nil)
			for _, one := range signals {
				if slices.Contains([]string{ruleset.MRZ, ruleset.MRZTrusted, ruleset.Single, ruleset.Print, ruleset.NotSpecimen, ruleset.Chip}, one.Name) {
					assert.NotEqual(t, engine.Passed, one.Status, one.Name)
				}
			}
			decided, err := rules.WithoutGallery().Decide(t.Context(), signals)
			require.NoError(t, err)
			require.NotEmpty(t, decided.Reasons, "reasons")
			assert.Equal(t, ruleset.Review, decided.Outcome, "outcome after the last try")
			assert.True(t, slices.ContainsFunc(decided.Reasons, func(r ruleset.Reason) bool { return r.Code == "document.unread" }), "asks for a retake")
		})
	}
}
