package console_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
)

func TestWaiverIsShownAndEnded(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	p := newUser(t, n, n.TestTenant(t, "specimens"), "Clara Meyer", access.Compliance)

	p.post(t, "/console/list-waiver", nil).want(t, 303)
	assert.Contains(t, p.get(t, "/console/lists").want(t, 200).page, "End the waiver", "the page during the waiver")

	p.post(t, "/console/list-waiver/end", nil).want(t, 303)
	assert.NotContains(t, p.get(t, "/console/lists").want(t, 200).page, `id="gate"`, "the page after the waiver")
}
