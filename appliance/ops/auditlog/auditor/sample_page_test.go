package auditor

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/audit/bundle"
	"gatehouse/store/audit/sample"
)

func TestSamplePageReversesNoText(t *testing.T) {
	page, err := renderSample(&bundle.Verdict{Sample: &sample.Sample{Request: &sample.Request{Outcome: "a\u202eb שרה"}}})
	require.NoError(t, err)
	assert.Contains(t, string(page), "ab שרה", "the page")
}
