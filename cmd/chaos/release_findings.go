package main

import (
	"slices"
	"strings"

	"gatehouse/appliance/api"
)

// legacy is a tenant whose customers came from a file, with an alert that is open and a forgery that is known.
type legacy struct {
	*bank
	alert api.Case
}

// populateLegacy records the customers and findings that the upgrade must keep.
func (t *trial) populateLegacy() {
	b := &bank{name: "legacy"}
	t.enrol(b, "")
	t.run(b.admin("client create --name officer --role compliance --out %s", b.profile("officer")))
	t.write("customers.csv", "reference,name,birth_date\nK-1,Anna Maria Eriksson,1974-08-12\nK-2,Erika Mustermann,1964-08-12\n")
	t.write("watched.csv", "id,type,name,birth_date\nw-1,person,Erika Mustermann,1964-08-12\n")
	t.run(b.compliance("lists import --name watched watched.csv"), b.compliance("lists activate watched"),
		b.compliance("customers screen customers.csv --monitor --out screened.csv"))
	open := awaitJSON(t, b.compliance("case list --desk compliance"), func(all api.Cases) bool { return len(all.Cases) > 0 })
	t.legacy = legacy{b, open.Cases[0]}

	forger := t.verify(b, "forger", api.SessionStateApproved, "--document passport.jpg --selfie", customerSelfie)
	of := "cas_" + strings.TrimPrefix(forger.Id, "ses_")
	t.run(b.compliance("case reopen %s --note-file why.txt", of), b.compliance("case claim %s", of),
		b.compliance("case decide %s --outcome rejected --reason document_forged", of))
	t.awaitState(b, forger.Id, api.SessionStateRejected)
	t.rememberSession(b, forger.Id)
	t.remember(b.compliance("session list"), b.compliance("case show %s --purpose review", t.legacy.alert.Id))
}

// useFindings waits for the report on the old decisions, judges the old alert, and gives an imported customer a face.
func (t *trial) useFindings() {
	b, alert := t.legacy.bank, t.legacy.alert
	awaitJSON(t, b.compliance("report faces"), func(r api.FaceChanges) bool { return r.Contradictions != nil })
	t.run(b.compliance("case claim %s", alert.Id),
		b.compliance("case judge %s --list watched --entry w-1 --judgement false_positive --rationale-file why.txt", alert.Id),
		b.compliance("case decide %s --outcome approved --reason not_listed", alert.Id),
		b.command("officer", "case claim %s", alert.Id), // an exact hit takes two
		b.command("officer", "case decide %s --outcome approved --reason not_listed", alert.Id))
	t.awaitState(b, alert.Session, api.SessionStateMonitored)

	t.write("faces.csv", "reference,name,birth_date,selfie,risk\nK-1,Anna Maria Eriksson,1974-08-12,"+impostorSelfie+",high\n")
	t.run(b.command("officer", "customers import faces.csv --legal-basis legal_obligation"), b.compliance("customers import faces.csv --approve"))
	t.remember(b.compliance("customers imports"))
	t.requireFindings()
}

// requireFindings requires that the forger is recognised, and cannot take over the imported customer.
func (t *trial) requireFindings() {
	b := t.legacy.bank
	s := t.verify(b, "K-1", api.SessionStateReview, "--document passport.jpg --selfie", customerSelfie)
	c := query[api.Case](t, b.compliance("case show %s --purpose review", *s.Case))
	for _, reason := range []string{"finding.shared", "subject.changed", "subject.other_face"} {
		require(slices.Contains(c.Reasons, reason), "want a case with the reason %s, got %q", reason, c.Reasons)
	}
	customers, _ := t.searchFace(b, impostorSelfie)
	require(customers == 1, "the imported face matches %d customers, want 1", customers)
}
