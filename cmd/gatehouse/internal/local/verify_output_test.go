package local

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine/document"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/specimen"
	"gatehouse/store/state"
)

// simulateResult decides on a passport with a fault, which is the name of a specimen. It runs no model.
func simulateResult(t *testing.T, kind, fault string) *measurement.Result {
	t.Helper()
	rules, err := ruleset.Default()
	require.NoError(t, err)

	engine := enginetest.Cached(t)
	faces := specimen.NewTemplateGenerator(1, engine.Faces.Dimension())
	scene := measurement.Scene{
		Holder:        *specimen.RandomHolder(1, time.Now()),
		Portrait:      faces.Template(1, 0),
		Selfie:        faces.Template(1, 1),
		DocumentFault: fault,
	}
	verifier := measurement.New(engine, rules, time.Now).WithScope(measurement.Scope{Kind: kind})
	verifier = verifier.WithScenes(func(measurement.Evidence) measurement.Scene { return scene })

	result, err := verifier.Verify(t.Context(), measurement.Evidence{})
	require.NoError(t, err)
	return result
}

func TestSummaryFitsAScreen(t *testing.T) {
	for _, c := range []struct{ fault, decision, next string }{
		{"", "APPROVED", "a node also screens"},
		{"document.blurred", "RETAKE", "take another picture for --document"},
		{"document.unconfirmed", "REVIEW", "on a node, a reviewer decides"},
		{"document.expired", "REJECTED", "use a valid document"},
	} {
		summary := new(VerifyFiles).summarise(simulateResult(t, state.KindIdentity, c.fault))

		assert.Contains(t, summary, "Decision: "+c.decision, "decision on %q", c.fault)
		assert.Contains(t, summary, "Next: "+c.next, "next step after %q", c.fault)
		assert.Less(t, strings.Count(summary, "\n"), 24, "lines for %q", c.fault)
	}
}

func TestDocumentAloneOnATerminalAndInAPipe(t *testing.T) {
	result := simulateResult(t, state.KindDocument, "")
	summary := new(VerifyFiles).summarise(result)
	piped := describeVerification(result)

	assert.Contains(t, summary, "Decision: APPROVED\n  only the document was judged", "on a terminal")
	assert.Contains(t, summary, result.Document.MRZ.Fields.Surname, "on a terminal")
	assert.NotContains(t, summary, ruleset.MRZValid, "on a terminal")
	assert.Contains(t, (&VerifyFiles{signals: true}).summarise(result), ruleset.MRZValid, "with --signals")
	assert.Contains(t, piped, "Decision: ACCEPTED\n  only the document was judged", "in a pipe")
	assert.Contains(t, piped, ruleset.MRZValid, "in a pipe")
}

func TestInvalidMRZOnlyAddsToAPipe(t *testing.T) {
	withMRZ := simulateResult(t, state.KindDocument, "")
	withoutMRZ := simulateResult(t, state.KindDocument, "")
	withoutMRZ.Document = &document.Document{Type: "passport", Fields: map[string]document.Field{"surname": {Value: "CARMEN"}}}

	for _, result := range []*measurement.Result{withMRZ, withoutMRZ} {
		released := strings.Split(describeVerification(result), "\n")
		result.Document.InvalidMRZ = &mrz.Invalid{Fields: &mrz.Fields{Surname: "CARMEN"}}
		piped := describeVerification(result)

		assert.Subset(t, strings.Split(piped, "\n"), released, "lines with an invalid MRZ")
		assert.Contains(t, piped, "reads as CARMEN; born", "a holder without given names")
	}
}

func TestNextStepFitsTheResult(t *testing.T) {
	one, both := &VerifyFiles{}, &VerifyFiles{Back: "back.jpg"}
	oneSide := simulateResult(t, state.KindDocument, "document.back_missing")
	assert.Contains(t, one.nextStep(oneSide), "add the card's other side", "with one picture")
	assert.Contains(t, both.nextStep(oneSide), "only one side was found", "with two pictures")

	expired := simulateResult(t, state.KindDocument, "document.expired")
	oneSide.Signals = expired.Signals
	assert.Contains(t, one.nextStep(oneSide), "this one has expired", "with one side of an expired card")

	blurred := simulateResult(t, state.KindDocument, "document.blurred")
	expired.Reasons = append(expired.Reasons, blurred.Reasons...)
	assert.Contains(t, one.summarise(blurred), "blurred; take another one", "reason of a retake")
	assert.Contains(t, one.summarise(expired), "blurred\n", "reason beside a rejection")
}
