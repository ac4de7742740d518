package console_test

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/testtier"
)

// A reviewer sees what is wrong with a chip, on the case page and in the report. The branch does not.
func TestCaseShowsTheChip(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home := n.Tenant(t)
	branch, staff := home.Key(t, access.Operator), home.Key(t, access.Compliance)
	id := branch.Filled(t)
	branch.PutChip(t, id, appliancetest.Answered(t, appliancetest.Chip(t), "0102030405060708")).Want(t, 200)
	path := "/v1/sessions/" + id
	a := branch.Decided(t, branch.Do(t, "POST", path+"/submit?wait=30s", nil))
	result := branch.Do(t, "GET", path+"/result", nil, "Purpose: verification").Want(t, 200).Body
	assert.Equal(t, "review", a.Text(t, "state"), "state")
	assert.NotContains(t, string(a.Body), "document.chip")
	assert.NotContains(t, string(result), `"chip"`)
	if r := staff.Do(t, "GET", path+"/result", nil, "Purpose: review").Want(t, 200); r.Text(t, "chip.clone") != "suspected" {
		t.Errorf("staff see %s", r.Body)
	}
	if !slices.ContainsFunc(home.Leaves(t), func(l appliancetest.Leaf) bool { return l.Data["document.chip.original"] == "failed 0" }) {
		t.Error("the audit log lacks the failed check")
	}

	at, p := "/console/cases/"+a.Text(t, "case"), newUser(t, n, home, "Rita Meyer", access.Reviewer)
	p.post(t, at+"/claim", nil).want(t, 303)
	page, portrait := p.get(t, at).want(t, 200).page, "/console/sessions/"+id+"/pictures/chip?purpose=review"
	for _, text := range []string{"Suspected: wrong response", "Chip cloning: suspected", "Chip and print", "Waived: signed under the test CSCA", portrait} {
		if !strings.Contains(page, text) {
			t.Errorf("the page lacks %q", text)
		}
	}
	p.get(t, portrait, "Sec-Fetch-Dest: image", "Sec-Fetch-Site: same-origin").want(t, 200)

	var report struct {
		Sessions []struct {
			Chip     struct{ Status string }
			Pictures []struct {
				Slot string
				JPEG []byte
			}
		}
	}
	require.NoError(t, json.Unmarshal(staff.Do(t, "GET", path+"/report", nil, "Purpose: review").Want(t, 200).Body, &report))
	x := report.Sessions[0]
	last := x.Pictures[len(x.Pictures)-1]
	assert.Equal(t, "authentic", x.Chip.Status, "Chip.Status")
	assert.Equal(t, "chip", last.Slot, "last.Slot")
	assert.NotEmpty(t, last.JPEG, "last.JPEG")
}

// A selfie that matches the print must not be the first thing that a reviewer sees of another person's chip.
func TestCaseOpensOnDifferingPortraits(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home := n.Tenant(t)
	branch := home.Key(t, access.Operator)
	id := branch.Filled(t)
	branch.PutChip(t, id, appliancetest.ChipShowing(t, "samples/biden.jpg")).Want(t, 200)
	a := branch.Decided(t, branch.Do(t, "POST", "/v1/sessions/"+id+"/submit?wait=30s", nil))
	at, p := "/console/cases/"+a.Text(t, "case"), newUser(t, n, home, "Rita Meyer", access.Reviewer)
	p.post(t, at+"/claim", nil).want(t, 303)
	if page := p.get(t, at).want(t, 200).page; !strings.Contains(page, " checked>Chip and print") {
		t.Errorf("the page opens on another pair: %s", page)
	}
}
