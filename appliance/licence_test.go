package appliance_test

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/specimen"
	"gatehouse/store/testtier"
)

func TestLicenceByOwnLayout(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	today := time.Date(2026, 11, 24, 9, 0, 0, 0, time.UTC) // on another day, other dates would be printed and read
	n := appliancetest.Start(t, func(n *appliancetest.Node) { n.Clock.Advance(time.Until(today)) })
	c := n.Tenant(t).Key(t, access.Operator, access.Reviewer, access.Compliance)
	s, err := specimen.DrawCard(specimen.EULicence, specimen.Options{Seed: 7, Portrait: appliancetest.Portrait(t, "samples/obama.jpg"),
		Today: today, Font: enginetest.Asset(t, "OCRB.otf")})
	require.NoError(t, err)
	var licence bytes.Buffer
	require.NoError(t, specimen.WriteJPEG(&licence, s.Image, 92))
	settings := func(text string) *appliancetest.Response {
		return c.Do(t, "POST", "/v1/settings", appliancetest.JSON(map[string]string{"document": "format: 1\n" + text}))
	}
	const layouts = "layouts: [{name: roads-office, type: driving_licence, base: iso-18013, titles: [Roads office]}]\n"
	if a := settings(strings.Replace(layouts, "iso-18013", "iso", 1)); !bytes.Contains(a.Body, []byte("must be one of")) {
		t.Errorf("a wrong layout: %s", a.Body)
	}
	settings(layouts+"documents: [{type: driving_licence}]\n").Want(t, 200)

	a := verifyExpectingRules(t, c, appliancetest.Request("1"), licence.Bytes(), "document.machine_readable.failed")
	result := c.Do(t, "GET", "/v1/sessions/"+a.Text(t, "id")+"/result", nil, "Purpose: review").Want(t, 200)
	for path, want := range map[string]string{"layout": "roads-office", "type": "driving_licence", "fields.birth.value": s.Fields.Birth.ISO,
		"fields.birth.sources": "[print]", "fields.birth.agree": "true"} {
		if got := result.Text(t, "document."+path); got != want {
			t.Errorf("%s is %q, want %q", path, got, want)
		}
	}
}
