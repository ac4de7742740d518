package rest_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/api"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/id"
)

func TestIfMatch(t *testing.T) {
	t.Parallel()
	home := appliancetest.NodeOf(t).TestTenant(t, "specimens")
	staff, op := home.Key(t, access.Compliance), home.Key(t, access.Operator)
	ifMatch := func(c *appliancetest.Client, path string) string {
		tag := c.Do(t, "GET", path, nil, "Purpose: review").Want(t, 200).Header.Get("ETag")
		require.NotEmpty(t, tag, path)
		return "If-Match: " + tag
	}

	of := verifySpecimen(t, home, "K-1", "duplicate.face").Text(t, "case")
	seen := ifMatch(staff, "/v1/cases/"+of)
	postToCase(t, staff, of, "claim", nil, seen).Want(t, 200)
	postToCase(t, staff, of, "decision", approve, seen, "Idempotency-Key: 1").Want(t, 200)
	postToCase(t, staff, of, "decision", approve, seen, "Idempotency-Key: 1").Want(t, 200)
	postToCase(t, staff, of, "reopen", map[string]string{"note": "an appeal"}, seen).Refused(t, "changed").Want(t, 412)
	postToCase(t, staff, of, "claim", nil, "If-Match: 7").Refused(t, "bad-value")
	staff.Do(t, "POST", "/v1/cases/next", nil, seen).Refused(t, "bad-value")

	session := op.Create(t)
	seen = ifMatch(op, "/v1/sessions/"+session)
	op.Put(t, session, "selfie", appliancetest.Outcome(t, "approved"), seen).Want(t, 200)
	op.Do(t, "POST", "/v1/sessions/"+session+"/cancel", nil, seen).Refused(t, "changed")
	op.Do(t, "POST", "/v1/sessions/"+session+"/cancel", nil, ifMatch(op, "/v1/sessions/"+session)).Want(t, 200)

	var list api.Clients
	home.Admin.Do(t, "GET", "/v1/clients", nil).Want(t, 200).JSON(t, &list)
	seen = "If-Match: " + *list.Clients[slices.IndexFunc(list.Clients, func(c api.Client) bool { return c.Id == op.ID })].Etag
	home.Admin.Do(t, "PUT", "/v1/clients/"+op.ID+"/branch", appliancetest.JSON(`{"branch":"Harbour"}`), seen).Want(t, 200)
	home.Admin.Do(t, "PUT", "/v1/clients/"+op.ID+"/branch", appliancetest.JSON(`{"branch":"Hill"}`), seen).Refused(t, "changed")
}

// A new route of an object takes If-Match by itself, so its description must say so.
func TestDescriptionKnowsIfMatch(t *testing.T) {
	t.Parallel()
	kinds := map[string]id.Kind{"case": id.Case, "session": id.Session, "subject": id.Subject, "user": id.User, "client": id.Client, "webhook": id.Webhook}
	description := appliancetest.Description(t)
	for _, r := range access.Routes() {
		path := regexp.MustCompile(`\{\w+\}`).ReplaceAllStringFunc(r.Path, func(name string) string {
			return id.FromHash(kinds[strings.Trim(name, "{}")], [32]byte{})
		})
		_, isVersioned := access.ObjectOf(path)
		changes := r.Method != "GET" && !slices.Contains([]string{"tryRules", "trySettings", "checkProvider", "testWebhook"}, r.Operation)
		header := description.Paths.Find(r.Path).GetOperation(r.Method).Parameters.GetByInAndName(openapi3.ParameterInHeader, "If-Match")
		assert.Equal(t, isVersioned && changes, header != nil, r.Operation)
	}
}

func TestHoldTakesItsLastDay(t *testing.T) {
	t.Parallel()
	home := appliancetest.NodeOf(t).TestTenant(t, "specimens")
	home.Admin.Do(t, "POST", "/v1/settings", appliancetest.JSON(map[string]string{"document": "format: 1\ntime_zone: America/New_York"})).Want(t, 200)
	staff, path := home.Key(t, access.Compliance), "/v1/holds/"+home.Key(t, access.Operator).Create(t)

	var hold api.Hold
	staff.Do(t, "PUT", path, appliancetest.JSON(`{"reason":"court order","last_day":"2100-01-31"}`)).Want(t, 200).JSON(t, &hold)
	assert.Equal(t, "2100-02-01T05:00:00Z", hold.Until.Format(time.RFC3339))
	staff.Do(t, "PUT", path, appliancetest.JSON(`{"reason":"court order","last_day":"2100-01-31","until":"2100-01-31T00:00:00Z"}`)).Refused(t, "bad-value")
}
