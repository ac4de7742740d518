package appliance_test

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// A listed passport raises its alert although the selfie is unusable, and also if none ever comes.
func TestUnfinishedSessionsAreScreened(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := appliancetest.Start(t) // whose workers are free
	c, listed := n.Home.Key(t, access.Operator, access.Compliance), appliancetest.Evidence(t).Document
	var wall bytes.Buffer
	require.NoError(t, specimen.WriteJPEG(&wall, picture.New(640, 480), 92))

	holder := specimen.RandomHolder(7, time.Now())
	list := appliancetest.ListForm(t, "watch", "w-1,person,"+holder.GivenNames+" "+holder.Surname)
	version := c.Do(t, "POST", "/v1/lists", list).Want(t, 201).Text(t, "waiting.id")
	c.Do(t, "POST", "/v1/lists/watch/activate", appliancetest.JSON(map[string]string{"version": version})).Want(t, 200)

	verify := func(reference string, document []byte) *appliancetest.Response {
		return c.Decided(t, c.Do(t, "POST", "/v1/verifications?wait=30s", appliancetest.VerificationFormOf(t, reference, document, wall.Bytes())))
	}
	honest := verify("K-1", appliancetest.PassportOf(t, "biden", 12))
	assert.Equal(t, "collecting", honest.Text(t, "state"), "state of an honest customer")
	a := verify("K-2", listed)
	assert.Equal(t, "review", a.Text(t, "state"), "state of a listed person")
	assert.Contains(t, string(a.Body), "screening.no_hit.failed", "reasons of a listed person")

	abandoned := c.Create(t)
	c.Put(t, abandoned, "document_front", listed).Want(t, 200)
	n.Clock.Advance(session.TTL)
	testwait.For(t, "the case of the abandoned session", func() bool {
		return c.Do(t, "GET", "/v1/sessions/"+abandoned, nil).Text(t, "state") == "review"
	})
	a = c.Do(t, "GET", "/v1/cases/cas_"+strings.TrimPrefix(abandoned, "ses_"), nil, "Purpose: review").Want(t, 200)
	assert.Contains(t, a.Text(t, "reasons"), "screening.hit", "reasons of the abandoned session")
	testwait.For(t, "the expiry of the honest session", func() bool {
		return c.Do(t, "GET", "/v1/sessions/"+honest.Text(t, "id"), nil).Text(t, "state") == "expired"
	})
}
