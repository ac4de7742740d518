package console_test

import (
	"net/url"
	"strings"
	"testing"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/id"
	"gatehouse/store/testtier"
)

// What staff have done about a customer shows in the profile, the case and the reports.
func TestProfileAndReportsTellAll(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home := n.TestTenant(t, "specimens")
	officer := home.Key(t, access.Compliance)
	version := officer.Do(t, "POST", "/v1/lists", appliancetest.ListForm(t, "watch", "w-1,person,Viktor Kolobanov")).Want(t, 201).Text(t, "waiting.id")
	officer.Do(t, "POST", "/v1/lists/watch/activate", appliancetest.JSON(map[string]string{"version": version})).Want(t, 200)
	officer.AwaitRescreening(t, "watch")
	of := newCase(t, home)
	session := id.WithKind(id.Session, of)
	subject := officer.Do(t, "GET", "/v1/sessions/"+session, nil).Text(t, "subject")
	profile := "/console/customers/" + subject + "?purpose=compliance"
	p := newUser(t, n, home, "Clara", access.Compliance)
	n.Clock.Stop(t) // the sign-in must stay recent
	step := func(name, body string) {
		officer.Do(t, "POST", "/v1/cases/"+of+"/"+name, appliancetest.JSON(body)).Want(t, 200)
	}

	officer.Do(t, "POST", "/v1/cases/"+of+"/claim", nil).Want(t, 200)
	step("identity", `{"name":"Jörg Quellmüller","birth_date":"1961-02-03","document_number":"ZX4471"}`)
	if strings.Contains(p.get(t, "/console/sessions/"+session).want(t, 200).page, "<dt>Decided</dt>") {
		t.Error("a session in review has the time of a decision")
	}
	step("retake", `{"pictures":[{"slot":"selfie","reason":"selfie.blurred"}]}`)
	hold := p.get(t, "/console/customers/"+subject+"?purpose=compliance&task=hold").form(t, "/console/retention/hold").with("reason", "Inquiry")
	if to := p.submit(t, hold).want(t, 303).header.Get("Location"); !strings.Contains(to, "purpose=compliance") {
		t.Errorf("placing a hold leads to %s", to)
	}
	report := &response{page: string(officer.Do(t, "GET", "/v1/subjects/"+subject+"/report?format=html", nil, "Purpose: compliance").Want(t, 200).Body)}
	report.has(t, "When a reviewer entered the name", "watch: "+version, "Asked for other pictures. Selfie: ")
	p.get(t, profile).want(t, 200).has(t, `name="purpose" value="compliance"><button class="button compact">Lift`)

	iso := &response{page: string(officer.Do(t, "GET", "/v1/reports/iso27001", nil).Want(t, 200).Body)}
	if iso.has(t, "all but visas", "P1 "); strings.Contains(iso.page, `: "default"`) {
		t.Errorf("a setting has no value: %s", iso.page)
	}
}

func TestProfileAndReportShowBlocklist(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home := n.TestTenant(t, "specimens")
	officer := home.Key(t, access.Compliance)
	of := newCase(t, home)
	subject := officer.Do(t, "GET", "/v1/sessions/"+id.WithKind(id.Session, of), nil).Text(t, "subject")
	p := newUser(t, n, home, "Clara", access.Compliance)
	n.Clock.Stop(t) // the sign-in must stay recent
	officer.Do(t, "POST", "/v1/blocklist", appliancetest.Form(t, appliancetest.Part{Name: "reason", Bytes: []byte("tried stolen cards")},
		appliancetest.Part{Name: "session", Bytes: []byte(id.WithKind(id.Session, of))})).Want(t, 201)
	p.post(t, "/console/cases/"+of+"/assign", nil).want(t, 303)
	p.get(t, "/console/cases/"+of).want(t, 200).has(t, "withdrew the assignment")
	page := p.get(t, "/console/customers/"+subject+"?purpose=compliance").want(t, 200).
		has(t, "<b>On the blocklist", "Added to the blocklist</b> by <bdi>", "tried stolen cards").page
	if strings.Contains(page, "Add to blocklist") {
		t.Error("the profile offers the blocklist again")
	}
	report := &response{page: string(officer.Do(t, "GET", "/v1/subjects/"+subject+"/report?format=html", nil, "Purpose: compliance").Want(t, 200).Body)}
	report.has(t, "On the blocklist", "tried stolen cards", "blocklist.add")
}

// Rescreening sends an approved customer to review, and compliance confirms the sanctions match.
func TestProfileAndReportShowTrueMatch(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home := n.TestTenant(t, "specimens")
	officer := home.Key(t, access.Compliance)
	first := verifySpecimen(t, home, "K-1", "approved")
	session, subject := first.Want(t, 200).Text(t, "id"), first.Text(t, "subject")
	read := officer.Do(t, "GET", "/v1/sessions/"+session+"/result", nil, "Purpose: review").Want(t, 200)
	file := "id,type,category,name\nw-1,person,sanctions," + read.Text(t, "document.mrz.fields.given_names") + " " + read.Text(t, "document.mrz.fields.surname")
	form := appliancetest.Form(t, appliancetest.Part{Name: "list", Bytes: []byte("watch")},
		appliancetest.Part{Name: "file", Kind: "text/csv", Bytes: []byte(file + "\n")})
	version := officer.Do(t, "POST", "/v1/lists", form).Want(t, 201).Text(t, "waiting.id")
	officer.Do(t, "POST", "/v1/lists/watch/activate", appliancetest.JSON(map[string]string{"version": version})).Want(t, 200)
	officer.AwaitRescreening(t, "watch")
	p, at := newUser(t, n, home, "Clara", access.Compliance), "/console/cases/"+id.WithKind(id.Case, session)
	n.Clock.Stop(t) // the sign-in must stay recent
	p.post(t, at+"/claim", nil).want(t, 303)
	group := find(t, p.get(t, at).want(t, 200).page, `name="rationale\.(\w+)"`)
	p.post(t, at+"/hits", url.Values{"judge": {"same " + group}, "rationale." + group: {"Same passport"}}).want(t, 303)

	p.get(t, "/console/customers/"+subject+"?purpose=compliance").want(t, 200).has(t, "<b>Confirmed sanctions match")
	report := &response{page: string(officer.Do(t, "GET", "/v1/subjects/"+subject+"/report?format=html", nil, "Purpose: compliance").Want(t, 200).Body)}
	report.has(t, "Confirmed sanctions match", "Approved automatically by the rules on 20", "By ongoing monitoring", "watch: "+version)
}
