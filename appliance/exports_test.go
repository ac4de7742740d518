package appliance_test

import (
	"io"
	"net/http"
	"strings"
	"testing"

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
		if err := in.Records().Record(t.Context(), c, all...); err != nil {
			t.Fatal(err)
		}
	}
	slow := func() *http.Response {
		res, err := n.Dial(t, nil).Do(auditor.Request(t, "POST", "/v1/audit/exports", appliancetest.JSON(`{}`), "X-Request-Id: slow"))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { res.Body.Close() })
		if res.StatusCode != 200 || res.ContentLength < 16<<20 {
			t.Fatalf("%s, %d bytes", res.Status, res.ContentLength)
		}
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
	if got, err := io.Copy(io.Discard, whole.Body); err != nil || got != whole.ContentLength {
		t.Errorf("%d of %d bytes, %v", got, whole.ContentLength, err)
	}
	for range 3 { // its slot is free
		small(auditor).Want(t, 200)
	}
}
