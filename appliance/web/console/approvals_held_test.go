package console_test

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/browser"
	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/api"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

const approvals = "/console/approvals"

// approveAll approves everything that waits, because the console does not name a proposal to its proposer.
func approveAll(t *testing.T, second *appliancetest.Client) {
	t.Helper()
	var waiting struct{ Approvals []struct{ ID string } }
	second.Do(t, "GET", "/v1/approvals", nil).Want(t, 200).JSON(t, &waiting)
	require.NotEmpty(t, waiting.Approvals, "proposals")
	for _, one := range waiting.Approvals {
		second.Do(t, "PUT", "/v1/approvals/"+one.ID, nil).Want(t, 200)
	}
}

// In a live tenant, a key, an invitation, the end of a hold and an erasure wait on the page Approvals for a second person.
func TestHeldActs(t *testing.T) {
	t.Parallel()
	const notice, secret = "A second person must approve this", `id="secret"><code>([^<]+)`
	n := appliancetest.NodeOf(t)
	home := n.Tenant(t)
	anna := newUser(t, n, home, "Anna Meyer", access.TenantAdmin, access.Compliance)
	ben := newUser(t, n, home, "Ben Meyer", access.TenantAdmin, access.Compliance)
	branch, officer := home.Key(t, access.Operator), home.Key(t, access.Compliance)
	subject := branch.Do(t, "GET", "/v1/sessions/"+branch.Create(t), nil).Want(t, 200).Text(t, "subject")
	n.Clock.Stop(t) // the sign-ins must stay recent
	// action returns where Ben's button for the only request leads, once he has seen the texts.
	action := func(t *testing.T, button string, texts ...string) string {
		t.Helper()
		page := ben.get(t, approvals).want(t, 200).has(t, "Requested by <bdi>Anna Meyer").has(t, texts...).page
		return find(t, page, `action="(/console/approvals/\w+/`+button+`)"`)
	}

	t.Run("a key", func(t *testing.T) {
		page := anna.post(t, integrations+"/clients", url.Values{"name": {"Back <office>"}, "role": {"reviewer"}}).want(t, 202).
			has(t, notice, "Save the key now", `download="back-office.json"`).page
		key := find(t, page, secret)
		file, err := base64.StdEncoding.DecodeString(find(t, page, `href="data:application/json;base64,([^"]+)"`))
		require.NoError(t, err)
		var profile api.Profile
		require.NoError(t, json.Unmarshal(file, &profile))
		assert.Equal(t, key, profile.Key, "the profile's key")
		n.As(key).Do(t, "GET", "/v1/cases", nil).Want(t, 401)

		approve := action(t, "approve", "Create an API client", "Back &lt;office&gt;", "<dt><bdi>Roles</bdi></dt><dd><bdi>reviewer")
		anna.get(t, approvals).want(t, 200).has(t, "Your request", ">Withdraw<").lacks(t, approve, key)
		anna.post(t, approve, nil).want(t, 409)
		ben.follow(t, approve, nil).has(t, "has taken effect", "No pending approvals.").lacks(t, key)
		n.As(key).Do(t, "GET", "/v1/cases", nil).Want(t, 200)
	})

	t.Run("an invitation", func(t *testing.T) {
		invite := func(name string) (link string) {
			page := anna.post(t, "/console/staff", url.Values{"name": {name}, "role": {"reviewer"}}).want(t, 202).has(t, notice, "Save the link now").page
			link = strings.TrimPrefix(find(t, page, secret), "https://"+n.Address())
			newVisitor(t, n).get(t, link).want(t, 404)
			return link
		}
		link := invite("Eve Adams")
		ben.follow(t, action(t, "reject", "Eve Adams"), nil).has(t, "Nothing has changed", "No pending approvals.")
		newVisitor(t, n).get(t, link).want(t, 404)

		link = invite("Rita Adams")
		ben.post(t, action(t, "approve", "Rita Adams"), nil).want(t, 303)
		newVisitor(t, n).get(t, link).want(t, 200).has(t, "Rita Adams")
	})

	customer := "/console/customers/" + subject
	t.Run("the end of a hold", func(t *testing.T) {
		anna.post(t, "/console/retention/hold", url.Values{"held": {subject}, "reason": {"court order"}}).want(t, 303)
		anna.get(t, "/console/retention").want(t, 200).has(t, ">Propose to lift<")
		anna.post(t, "/console/retention/lift", url.Values{"held": {subject}}).want(t, 202).has(t, notice)
		anna.get(t, customer+"?purpose=compliance").want(t, 200).has(t, "It takes two people to lift one")
		ben.post(t, action(t, "approve", "Lift or shorten a legal hold", `href="`+customer+`"`), nil).want(t, 303)
	})

	t.Run("an erasure", func(t *testing.T) {
		anna.get(t, customer+"/erase").want(t, 200).has(t, "A second person must approve it first")
		anna.post(t, customer+"/erase", url.Values{"reason": {"error"}, "confirm": {subject}}).want(t, 202).has(t, notice).lacks(t, `id="secret"`)
		anna.get(t, customer+"?purpose=compliance").want(t, 200).lacks(t, "was erased")

		approve := action(t, "approve", "Erase a person", "cannot be undone", `href="`+customer+`"`)
		ben.post(t, approve, nil).want(t, 303)
		officer.Do(t, "GET", "/v1/subjects/"+subject+"/certificate", nil).Want(t, 200)
		ben.post(t, approve, nil).want(t, 404)
	})

	logged := map[string][]string{}
	for _, l := range home.Leaves(t) {
		if l.Result == "ok" {
			logged[l.Req.Route] = append(logged[l.Req.Route], l.Action)
		}
	}
	acts := []string{"client.create", "user.create", "retention.hold.clear", "subject.erase.restrict"}
	assert.Equal(t, acts, logged["POST "+approvals+"/{approval}/approve"], "events of the approvals")
	assert.Equal(t, []string{"config.reject"}, logged["POST "+approvals+"/{approval}/reject"], "events of the rejection")
}

// The notice and the requests of held acts are accessible, and their buttons work.
func TestHeldActsInBrowser(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := startBrowserNode(t)
	anna := newUser(t, n, n.Home, "Anna Meyer", access.TenantAdmin, access.Compliance)
	ben := newUser(t, n, n.Home, "Ben Meyer", access.TenantAdmin, access.Compliance)
	erase := "/console/customers/" + verifyEvidence(t, n.Home, "K-1").Text(t, "subject") + "/erase"
	n.Clock.Stop(t) // the sign-ins must stay recent, however slow the browser is
	shows := func(text string) string { return fmt.Sprintf("document.body.innerText.includes(%q)", text) }

	b := openTab(t, n, anna)
	b.goTo(integrations)
	b.do(sendKeys("#create [name=name]", "Branch 17"), sendKeys("#branch", "North"))
	b.click("#create [name=may_vouch]")
	b.click("#create button")
	b.waitAndAudit("held key", shows("Save the key now"))
	downloads := t.TempDir()
	call(b, browser.SetDownloadBehavior, browser.SetDownloadBehaviorParams{
		Behavior:         browser.SetDownloadBehaviorBehaviorAllow,
		BrowserContextID: chromedp.FromContext(b.ctx).BrowserContextID,
		DownloadPath:     downloads,
	})
	b.click("#download")
	testwait.For(t, "the profile is saved", func() bool {
		_, err := os.Stat(filepath.Join(downloads, "branch-17.json"))
		return err == nil
	})

	b.goTo(erase)
	b.waitAndAudit("held erasure", shows("A second person must approve it first"))
	anna.post(t, erase, url.Values{"reason": {"subject_request"}, "confirm": {find(t, erase, `(sub_\w+)`)}}).want(t, 202)
	anna.post(t, "/console/staff", url.Values{"name": {"Rita Adams"}, "role": {"reviewer"}}).want(t, 202)

	b = openTab(t, n, ben)
	b.goTo(approvals)
	b.waitAndAudit("held acts", shows("Branch 17"))
	b.submitAndWait(`[action$="/approve"] button`, `document.querySelectorAll(".approvals > li").length === 2`)
}
