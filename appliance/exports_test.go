package appliance_test

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// Two slow downloads hold all export slots, and a third is refused until one ends. An interrupted export is
// audited, since it had begun.
func TestExportsInTheMiddle(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	n, in := startWithInternals(t)
	auditor := n.Home.Key(t, access.Auditor)
	c := callerOf(n.Home, auditor)
	// 16 MB, more than the connections' buffers take.
	filler := strings.Repeat("x", 5000)
	for range 100 {
		var all []*command.Event
		for range command.MaxEvents {
			e := proposal.Event(c, audit.AccessResult, "session", "ses_x")
			e.Facts = map[string]string{"filler": filler}
			all = append(all, e)
		}
		require.NoError(t, in.Records().Record(t.Context(), c, all...))
	}
	slow := func() *http.Response {
		res, err := n.Dial(t, nil).Do(auditor.Request(t, "POST", "/v1/audit/exports", appliancetest.JSON(`{}`), "X-Request-Id: slow"))
		require.NoError(t, err)
		t.Cleanup(func() { res.Body.Close() })
		require.Equal(t, 200, res.StatusCode, "res.StatusCode: %s, %d", res.Status, res.ContentLength)
		require.GreaterOrEqual(t, res.ContentLength, int64(16<<20), "res.ContentLength")
		return res
	}
	small := func(who *appliancetest.Client) *appliancetest.Response {
		return who.Do(t, "POST", "/v1/audit/exports", appliancetest.JSON(`{"to":1}`))
	}
	left := slow()
	small(auditor).Want(t, 409).Refused(t, "busy")
	other := n.Tenant(t).Key(t, access.Auditor)
	small(other).Want(t, 200) // a slow reader blocks nobody else
	var begun struct{ Events []appliancetest.Leaf }
	auditor.Do(t, "POST", "/v1/audit/search", appliancetest.JSON(`{"action":"audit.export"}`)).Want(t, 200).JSON(t, &begun)
	if len(begun.Events) != 1 {
		t.Errorf("of an export whose bytes are under way the log has %+v", begun.Events)
	}
	left.Body.Close() // its client is gone
	testwait.For(t, "the abandoned export to end", func() bool { return small(auditor).Status == 200 })
	testwait.For(t, "the log to say that an export was cut off", func() bool { return strings.Contains(n.Log(), "an export was cut off") })
	whole := slow()
	got, err := io.Copy(io.Discard, whole.Body)
	require.NoError(t, err)
	assert.Equal(t, whole.ContentLength, got, "Copy")
	for range 3 { // its slot is free
		small(auditor).Want(t, 200)
	}
}
