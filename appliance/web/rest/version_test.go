package rest_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
)

func TestUnknownVersion(t *testing.T) {
	t.Parallel()
	_, op := newOperator(t)
	for _, v := range []string{"4", "0", "", "2.0", "two"} {
		r := op.Request(t, "GET", "/v1/sessions", nil)
		r.Header.Set("Gatehouse-Version", v)
		a, err := op.Send(r)
		require.NoError(t, err)
		a.Refused(t, "bad-value")
		assert.Equal(t, "Gatehouse-Version", a.Text(t, "field"), "%q: field", v)
		assert.Contains(t, a.Text(t, "detail"), "serves 2 to 3", "%q", v)
	}
}

// A route refuses a request without a version if, and only if, the description says that it needs one.
func TestEveryRouteNeedsTheVersionThatItDescribes(t *testing.T) {
	t.Parallel()
	all := *appliancetest.NodeOf(t).Home.NewKey(t, access.Roles()...)
	all.NoVersion = true
	paths := appliancetest.Description(t).Paths

	for _, route := range appliancetest.Routes() {
		isDescribed := paths.Value(route.Path).Parameters.GetByInAndName("header", "Gatehouse-Version") != nil
		if len(route.Roles) == 0 || route.HasTrait(access.Local|access.Sealed) {
			if route.Method == "GET" && !isDescribed {
				assert.NotEqual(t, 400, all.Do(t, "GET", route.Path, nil).Status, "status of %s without a version", route.Path)
			}
			continue
		}
		assert.True(t, isDescribed, "whether %s describes the header", route.Path)

		path, _, _ := appliancetest.Example(t, route, appliancetest.UnknownIDs())
		for _, headers := range [][]string{nil, {"Gatehouse-Version: 1"}} {
			answer, err := all.Send(all.Request(t, route.Method, path, nil, headers...))
			require.NoError(t, err)
			assert.Equal(t, 400, answer.Status, "status of %s with %q", route.Operation, headers)
			if route.Method != "HEAD" {
				assert.True(t, strings.HasPrefix(answer.Text(t, "next"), "send the header Gatehouse-Version: 3"), "next step of %s", route.Operation)
			}
		}
	}
}
