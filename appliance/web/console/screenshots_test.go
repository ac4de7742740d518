package console_test

import (
	"bytes"
	"flag"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/page"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/engine/document/mrz"
	"gatehouse/store/id"
)

var screenshotDir = flag.String("screenshots", "", "retake the screenshots of the manual in this `directory`")

// TestManualScreenshots is 'make screenshots'. Its node never gets a photograph, so no page can show a real face.
func TestManualScreenshots(t *testing.T) {
	if *screenshotDir == "" {
		t.Skip("left to make screenshots")
	}
	bank := newPicturedBank(t)
	officer := newUser(t, bank.node, bank.Tenant, "Demo user", access.Operator, access.Reviewer, access.Compliance, access.TenantAdmin)
	b, easel := openPicturedTab(t, bank.node, officer), openTab(t, bank.node, nil)
	var pictures drawings
	take := func(name, path string, height int64) {
		officer.get(t, "/console/"+path).want(t, 200)
		b.setDisplay(display{width: 1280, height: height, scale: 1})
		b.goTo("/console/" + path)
		b.stopRefreshing()
		b.useOwnFont()
		b.showDrawings(pictures)
		b.saveWebP("compliance/console-" + name)
	}
	takeCase := func(name string, a applicant) {
		path := "cases/" + id.WithKind(id.Case, a.session)
		officer.post(t, "/console/"+path+"/claim", nil).want(t, 303)
		pictures = easel.drawPerson(a.holder)
		take(name, path, 800)
	}
	take("overview", "overview?days=7", 800)
	take("verification", "sessions/new", 640)
	take("customers", "customers", 640)
	take("settings", "settings", 640)
	officer.post(t, "/console/retention", url.Values{"pictures": {"60"}, "templates": {"60"}, "results": {"60"}}).want(t, 303)
	take("retention", "retention", 640)

	listed := bank.verifyWoman(t, "approved")
	version := bank.importList(t, fmt.Sprintf("U-2,person,%s %s,%s,sanctions", listed.holder.GivenNames, listed.holder.Surname, listed.holder.Birth))
	take("list", "lists/utopia", 640)
	bank.activateList(t, version)
	takeCase("alert", listed)
	take("findings", "customers/"+listed.subject+"?purpose=compliance", 640)

	takeCase("review", bank.verifyWoman(t, "review"))
	easel.showHTML(1720, 800, fmt.Sprintf(phoneBesideConsole, dataURL(bank.photograph(t, pictures.passport)), dataURL(b.png())))
	easel.saveWebP("evaluate/console-case")
}

// openPicturedTab opens a tab that has no scroll bars, and may show drawings.
func openPicturedTab(t *testing.T, n *appliancetest.Node, p *person) *tab {
	t.Helper()
	b := openTab(t, n, p)
	call(b, page.SetBypassCSP, page.SetBypassCSPParams{Enabled: true})
	call(b, emulation.SetScrollbarsHidden, emulation.SetScrollbarsHiddenParams{Hidden: true})
	return b
}

func (b *tab) saveWebP(name string) {
	b.t.Helper()
	data := call(b, page.CaptureScreenshot, page.CaptureScreenshotParams{Format: page.CaptureScreenshotFormatWebp, Quality: new(int64(55))}).Data
	assert.Less(b.t, len(data), 100_000, "bytes of %s, which the program embeds", name)
	require.NoError(b.t, os.WriteFile(filepath.Join(*screenshotDir, name+".webp"), data, 0o644))
}

// picturedBank is a test tenant with a week of verifications.
type picturedBank struct {
	*appliancetest.Tenant
	node      *appliancetest.Node
	branches  []*appliancetest.Client
	customers int
}

// applicant is a person whom the test tenant has invented.
type applicant struct {
	session, subject string
	holder           *mrz.Fields
}

func newPicturedBank(t *testing.T) *picturedBank {
	t.Helper()
	const day = 24 * time.Hour
	n := startBrowserNode(t, func(n *appliancetest.Node) { n.Clock.Advance(-7 * day) })
	bank := &picturedBank{Tenant: n.TestTenant(t, "specimens"), node: n}
	for _, name := range []string{"Central", "Harbour", "Online"} {
		request := object{"name": name, "branch": name, "roles": []access.Role{access.Operator}}
		bank.branches = append(bank.branches, n.As(bank.Admin.Do(t, "POST", "/v1/clients", appliancetest.JSON(request)).Want(t, 201).Text(t, "key")))
	}
	tariff := `{"currency":"EUR","compute_hour":0.4,"storage_gb_month":0.05,"storage_months":60,"review_hour":45,"price_per_check":1.25}`
	bank.Admin.Do(t, "PUT", "/v1/tariff", appliancetest.JSON(tariff)).Want(t, 200)
	bank.activateList(t, bank.importList(t))
	for i, approvals := range []int{5, 7, 6, 9, 8, 10, 6} {
		n.Clock.Advance(day)
		for range approvals {
			bank.verify(t, "approved")
		}
		if i%2 == 0 {
			bank.verify(t, "rejected")
		} else {
			bank.approve(t, bank.verify(t, "review"))
		}
	}
	bank.verify(t, "review")
	n.Clock.Advance(10 * time.Minute)
	return bank
}

func (p *picturedBank) verify(t *testing.T, outcome string) applicant {
	t.Helper()
	p.customers++
	picture := appliancetest.Outcome(t, outcome)
	form := appliancetest.VerificationFormOf(t, fmt.Sprint("K-", 1000+p.customers), picture, picture)
	session := p.branches[p.customers%len(p.branches)].Do(t, "POST", "/v1/verifications?wait=30s", form).Want(t, 200)
	var result struct{ Document struct{ MRZ mrz.Reading } }
	p.Key(t, access.Compliance).Do(t, "GET", "/v1/sessions/"+session.Text(t, "id")+"/result", nil, "Purpose: review").Want(t, 200).JSON(t, &result)
	return applicant{session.Text(t, "id"), session.Text(t, "subject"), &result.Document.MRZ.Fields}
}

// verifyWoman verifies applicants until one has a short name that suits the drawn face. Names and sexes are random.
func (p *picturedBank) verifyWoman(t *testing.T, outcome string) applicant {
	t.Helper()
	for range 200 {
		a := p.verify(t, outcome)
		name := a.holder.GivenNames
		if a.holder.Sex == "F" && len(name) > 1 && strings.HasSuffix(name, "A") && len(name+a.holder.Surname) < 25 {
			return a
		}
	}
	require.FailNow(t, "want a woman among the invented holders")
	return applicant{}
}

func (p *picturedBank) approve(t *testing.T, a applicant) {
	t.Helper()
	reviewer, path := p.Key(t, access.Reviewer), "/v1/cases/"+id.WithKind(id.Case, a.session)
	reviewer.Do(t, "POST", path+"/claim", nil).Want(t, 200)
	p.node.Clock.Advance(time.Minute)
	reviewer.Do(t, "POST", path+"/decision", appliancetest.JSON(`{"outcome":"approved","reason":"same_person"}`)).Want(t, 200)
}

func (p *picturedBank) importList(t *testing.T, entries ...string) (version string) {
	t.Helper()
	file := "id,type,name,birth_date,category\nU-1,organisation,Utopia Trading,,sanctions\n" + strings.Join(append(entries, ""), "\n")
	form := appliancetest.Form(t, appliancetest.Part{Name: "list", Bytes: []byte("utopia")},
		appliancetest.Part{Name: "file", Kind: "text/csv", Bytes: []byte(file)})
	form.Bytes = bytes.ReplaceAll(form.Bytes, []byte("filename=x"), []byte("filename=utopia.csv"))
	return p.Key(t, access.Compliance).Do(t, "POST", "/v1/lists", form).Want(t, 201).Text(t, "waiting.id")
}

func (p *picturedBank) activateList(t *testing.T, version string) {
	t.Helper()
	officer := p.Key(t, access.Compliance)
	officer.Do(t, "POST", "/v1/lists/utopia/activate", appliancetest.JSON(object{"version": version})).Want(t, 200)
	officer.AwaitRescreening(t, "utopia")
}

// photograph returns a screenshot of the capture page on a phone, which has just photographed the passport.
func (p *picturedBank) photograph(t *testing.T, passport string) []byte {
	t.Helper()
	branch := p.node.Home.Key(t, access.Operator) // a test tenant's page has a notice that customers never see
	link := branch.Do(t, "POST", "/v1/sessions", appliancetest.JSON(`{"kind":"identity","capture":{}}`)).Want(t, 201).Text(t, "capture_link.url")
	b := openPicturedTab(t, p.node, nil)
	b.setDisplay(display{width: 390, height: 740, scale: 1})
	call(b, emulation.SetTouchEmulationEnabled, emulation.SetTouchEmulationEnabledParams{Enabled: true})
	call(b, page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{Source: fmt.Sprintf(passportCamera, passport)})
	b.goTo(link[strings.Index(link, "/capture/"):])
	b.click("#start")
	b.waitFor(`document.body.dataset.state === "consent"`)
	b.click("[type=checkbox]")
	b.click("#continue")
	b.waitFor(`document.querySelector("#preview[src]")?.checkVisibility()`) // the shutter is automatic
	evaluate[string](b, `document.querySelector(".brand bdi").textContent = "Specimen Bank"`)
	b.useOwnFont()
	b.awaitPictures()
	return b.png()
}
