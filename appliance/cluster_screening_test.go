package appliance_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/kyc/screening/synthetic"
	"gatehouse/store/testtier"
)

// screeningJSON is a screening response without its per-request salt.
type screeningJSON struct {
	Alerts  int
	Missing string
	Lists   []map[string]any
	Hits    []struct {
		List, Version, Entry string
		Score                float64
		Certain, Alert       bool
		Parts                []map[string]any
	}
}

// testScreening checks that every node returns identical scores, and that new settings apply to the next request
// on any node.
func (c *testCluster) testScreening(t *testing.T) {
	testtier.Sequential(t)
	home := c.Nodes[0].Tenant(t)
	officers := c.clientPerNode(home.Key(t, access.Compliance))
	admins := c.clientPerNode(home.Admin)
	ops := c.clientPerNode(home.Key(t, access.Operator, access.Reviewer))
	people, err := synthetic.New(1)
	require.NoError(t, err)
	var rows []string
	var asked []map[string]any
	for i := range 500 {
		p := people.Person()
		rows = append(rows, fmt.Sprintf("p-%d,person,%s,%s", i, p.Name(), p.Birth))
		if i%50 == 0 { // a listed person, a relative, and a namesake
			asked = append(asked, map[string]any{"name": p.Name(), "birth_date": p.Birth.String()},
				map[string]any{"name": people.Relative(p).Name(), "birth_date": p.Birth.String()},
				map[string]any{"name": p.Name(), "birth_date": "1901-02-03"})
		}
	}
	version := officers[1].Do(t, "POST", "/v1/lists", appliancetest.ListForm(t, "watch", rows...)).Want(t, 201).Text(t, "waiting.id")
	officers[2].Do(t, "POST", "/v1/lists/watch/activate", appliancetest.JSON(map[string]string{"version": version})).Want(t, 200)
	// ask each node, beginning with another one each time.
	ask := func(first int) (all []screeningJSON) {
		t.Helper()
		for i, q := range asked {
			var said [3]screeningJSON
			for n := range ops {
				at := (first + i + n) % len(ops)
				ops[at].Do(t, "POST", "/v1/screenings", appliancetest.JSON(q)).Want(t, 200).JSON(t, &said[at])
			}
			require.Equal(t, said[1], said[0], "%v: said[0]", q)
			require.Equal(t, said[2], said[0], "%v: said[0]", q)
			all = append(all, said[0])
		}
		return all
	}
	alerts := func(all []screeningJSON) (n int) {
		for i, s := range all {
			if i%3 == 0 && len(s.Lists) > 0 && (s.Alerts == 0 || s.Hits[0].Version != version) {
				t.Errorf("%v is on the list: %+v", asked[i], s)
			}
			n += s.Alerts
		}
		return n
	}
	usual := alerts(ask(0))
	settle := func(by int, path, document string) {
		t.Helper()
		admins[by].Do(t, "POST", path, appliancetest.JSON(map[string]string{"document": document})).Want(t, 200)
	}
	settle(1, "/v1/settings", "format: 1\nscreening: {alert_rate: 0.05}\n")
	if n := alerts(ask(2)); n <= usual {
		t.Errorf("%d alerts where one of twenty strangers may be one, %d before", n, usual)
	}
	c.Nodes[2].At(home.NewKey(t, access.Compliance)).
		Do(t, "POST", "/v1/settings", appliancetest.JSON(map[string]string{"document": "format: 1\nscreening: {without: [watch]}\n"})).Want(t, 200)
	change := officers[0].Do(t, "GET", "/v1/settings", nil).Want(t, 200).Number(t, "waiting.change")
	officers[0].Do(t, "POST", "/v1/settings/approval", appliancetest.JSON(map[string]any{"change": int64(change), "approve": true})).Want(t, 200)
	all := ask(0)
	assert.Zero(t, alerts(all), "the list is left out: alerts")
	assert.Empty(t, all[0].Lists, "the list is left out: ask[0].Lists")
	admins[0].Do(t, "POST", "/v1/settings/undo", appliancetest.JSON(`{}`)).Want(t, 200)
	admins[0].Do(t, "POST", "/v1/settings/undo", appliancetest.JSON(`{}`)).Want(t, 200)
	if n := alerts(ask(1)); n != usual {
		t.Errorf("%d alerts by the program's settings, %d before", n, usual)
	}
}
