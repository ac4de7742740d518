package console_test

import (
	"strings"
	"testing"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
)

// A reviewer sees both values of a conflict, whom the branch expected, and what the decision rests on.
func TestCaseShowsThePrintComparison(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home := n.TestTenant(t, "specimens")
	request := strings.Replace(appliancetest.Request(""), "{", `{"expected":{"name":"Anna <b>Eriksson"},`, 1)
	form := appliancetest.Form(t, appliancetest.Part{Name: "session", Kind: "application/json", Bytes: []byte(request)},
		appliancetest.Part{Name: "document_front", Kind: "image/jpeg", Bytes: appliancetest.Outcome(t, "document.print")},
		appliancetest.Part{Name: "selfie", Kind: "image/jpeg", Bytes: appliancetest.Outcome(t, "approved")})
	branch := home.Key(t, access.Operator)
	at := "/console/cases/" + branch.Decided(t, branch.Do(t, "POST", "/v1/verifications?wait=30s", form)).Text(t, "case")
	p := newUser(t, n, home, "Rita Meyer", access.Reviewer)
	p.post(t, at+"/claim", nil).want(t, 303)
	page := p.get(t, at).want(t, 200).page
	for text, want := range map[string]int{
		`class="flagged"`: 1, "<mark>": 1, " conflicting</span>": 1, ">confirmed<": 4, "Anna &lt;b&gt;Eriksson": 1,
		"document checked visually, presence from staff, who attended the customer": 1,
	} {
		if got := strings.Count(page, text); got != want {
			t.Errorf("the page has %q %d times, want %d", text, got, want)
		}
	}
}
