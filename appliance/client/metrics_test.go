package client_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/client"
)

func TestParseSamples(t *testing.T) {
	got, err := client.ParseSamples(
		[]byte("# HELP a Help.\n# TYPE a gauge\na 1\nb{route=\"GET /v1/sessions/{session}\",code=\"200\"} 2.5e+06\n\nunknown NaN\n"))
	want := client.Samples{"a": 1, `b{route="GET /v1/sessions/{session}",code="200"}`: 2.5e6}
	require.NoError(t, err)
	assert.Equal(t, want, got, "ParseSamples")
	for _, bad := range []string{"<html>", "a b", "a"} {
		_, err := client.ParseSamples([]byte(bad))
		assert.ErrorIs(t, err, client.ErrAnswer, "%q", bad)
	}
}
