package console_test

import (
	"net/url"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
)

func TestGoLiveCheckLeadsToTheForms(t *testing.T) {
	t.Parallel()
	n := appliancetest.Start(t, appliancetest.Conditions())
	officer := newUser(t, n, n.Home, "Olga Officer", access.Compliance)
	page := officer.get(t, "/console/go-live").want(t, 200).page
	for _, link := range []string{`href="/console/retention">Set the periods`, `href="/console/lists">Import a list`, `backup.html#set-it-up">Read how`} {
		assert.Contains(t, page, link)
	}

	page = newUser(t, n, n.Home, "Ada Admin", access.PlatformAdmin, access.TenantAdmin).get(t, "/console/go-live").want(t, 200).page
	for _, step := range []string{
		`/setup">Set up the backup`,
		`On the command line, run <code>gatehouse install --seal-file`,
		`keys.html#keep-the-key-file-elsewhere">Read how`,
		`On the command line, run <code>gatehouse seal add shamir`,
		`On the command line, run <code>gatehouse monitoring setup`,
	} {
		assert.Contains(t, page, step)
	}

	page = officer.get(t, "/console/go-live").page
	colleague := n.Home.NewKey(t, access.TenantAdmin)
	officer.post(t, "/console/go-live/screening", url.Values{"key": {formValue(t, page, "/console/go-live/screening", "key")}, "enabled": {"true"}})
	assert.NotContains(t, officer.get(t, "/console/go-live").page, "Two people have recorded", "after the proposal")
	colleague.Do(t, "PUT", "/v1/screenings/elsewhere", appliancetest.JSON(`{"enabled":true}`)).Want(t, 200)
	page = officer.get(t, "/console/go-live").page
	assert.Contains(t, page, "Two people have recorded")
	assert.NotContains(t, page, "Import a list")
}
