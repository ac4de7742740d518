package rest

import (
	"slices"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
)

// queries has the description's query parameters.
func TestQueries(t *testing.T) {
	t.Parallel()
	doc, err := openapi3.NewLoader().LoadFromData([]byte(api.Description))
	require.NoError(t, err)
	for _, r := range access.Routes() {
		item := doc.Paths.Value(r.Path)
		var want []string
		for _, p := range append(item.Parameters, item.GetOperation(r.Method).Parameters...) {
			if p.Value.In == "query" {
				want = append(want, p.Value.Name)
			}
		}
		got, known := QueryParams(r.Operation)
		slices.Sort(got)
		slices.Sort(want)
		require.True(t, known, "known: %s", r.Operation)
		assert.Equal(t, want, got, "QueryParams: %s", r.Operation)
	}
	if _, known := QueryParams("nothing"); known {
		t.Error("an operation that the description does not have is known")
	}
}

// The limits in the OpenAPI description match the code.
func TestLimits(t *testing.T) {
	t.Parallel()
	doc, err := openapi3.NewLoader().LoadFromData([]byte(api.Description))
	require.NoError(t, err)
	s := doc.Components.Parameters["Limit"].Value.Schema.Value
	assert.Equal(t, 1.0, *s.Min, "Min")
	assert.Equal(t, float64(maxLimit), *s.Max, "Max")
	for _, c := range []struct {
		schema string
		valid  func(string) bool
	}{
		{"Slot", func(v string) bool { return api.Slot(v).Valid() }},
		{"Role", func(v string) bool { return api.Role(v).Valid() }},
		{"Purpose", func(v string) bool { return api.Purpose(v).Valid() }},
		{"ErasureReason", func(v string) bool { return api.ErasureReason(v).Valid() }},
	} {
		for _, v := range doc.Components.Schemas[c.schema].Value.Enum {
			if !c.valid(v.(string)) {
				t.Errorf("%s: %v is not known", c.schema, v)
			}
		}
		assert.False(t, c.valid(""), "%s takes anything: valid", c.schema)
		assert.False(t, c.valid("other"), "%s takes anything: valid", c.schema)
	}
}
