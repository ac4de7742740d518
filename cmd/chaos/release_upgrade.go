package main

import (
	"slices"

	"gatehouse/appliance/api"
)

// upgrade takes the cluster to this release. The load has a tenant of its own, so that the others stay as they were.
func (t *trial) upgrade() {
	load := &bank{name: "load"}
	t.enrol(load, "")
	t.run(load.admin("client create --name load --role operator --role auditor --out %s", load.profile("sender")))
	t.remember("gatehouse tenant list")
	t.record()
	t.rollOut("release", t.key(load.profile("sender")), rollout{bundle: t.built("now/*.bundle"), commands: []string{"apply", "back", "apply"}})
	t.compare()
	t.remember(load.compliance("session list --state review --limit 200"))
}

// finalise finalises the upgrade, and brings the package and the unit up to date.
func (t *trial) finalise() {
	for _, s := range t.primary {
		t.on(s, "gatehouse install", "rm gatehouse.bundle")
		t.installPackage(s, t.current)
	}
	t.refused(exitRefused, "accept specimens", "gatehouse cluster finalise")
	t.write("choices.yaml", "trial: true\n") // the released program verifies specimens only in a trial
	t.run("gatehouse cluster finalise --preview choices.yaml", "gatehouse cluster finalise choices.yaml")
	for _, b := range t.banks() { // the name matcher is new, and finds nobody whom the previous one has missed
		r := awaitJSON(t, b.compliance("rescreening status"), func(r api.FullRescreening) bool { return r.Stage != "previewing" })
		require(r.Stage == "finished", "the rescreening: %s", r.Summary)
		t.requireFaces(b)
	}
	t.comparedAfterUpgrade = t.compare()
}

// finishOldWork finishes a retake and a review that the previous release began.
func (t *trial) finishOldWork() {
	b, retake := t.sandbox.bank, t.sandbox.inRetake.Id
	t.run(b.branch("session put %s selfie specimens/approved.jpg", retake), b.branch("session submit %s", retake))
	t.awaitState(b, retake, api.SessionStateApproved)
	t.approve(b, t.sandbox.inReview)
	t.requireRefusals()
}

// requireRefusals requires that a revoked key and a legal hold of the previous release are still in force.
func (t *trial) requireRefusals() {
	const exitDenied = 4
	for _, b := range t.banks() {
		t.refused(exitDenied, "", b.command("former", "session list"))
		t.refused(exitRefused, "hold", b.compliance("subject erase %s --reason subject_request --yes", b.impostor.Subject))
	}
}

// approvers returns the profiles of two platform administrators.
func approvers() []string { return []string{"approver-1.json", "approver-2.json"} }

// migrateModels follows docs/operations/models.md.
func (t *trial) migrateModels() {
	before := query[api.Models](t, "gatehouse models status")
	const next = "gatehouse-default-2" // the cluster has the newest pack already
	t.run("gatehouse models import " + next)
	awaitJSON(t, "gatehouse models status", func(m api.Models) bool {
		return m.Recomputation != nil && m.Recomputation.Finished && !slices.ContainsFunc(m.Nodes, func(n api.ModelNode) bool {
			return len(n.Packs) < 2 || slices.ContainsFunc(n.Packs, func(p api.ModelLoad) bool { return !p.Loaded })
		})
	})
	t.run("gatehouse models shadow")
	t.verifyAgain(t.second)
	for _, profile := range approvers() {
		t.run("gatehouse client create --role platform_admin --name " + profile + " --out " + profile)
	}
	for _, profile := range approvers() {
		t.run("gatehouse models promote --profile " + profile)
	}
	t.run("gatehouse models retire " + before.Active.Name)
	after := awaitJSON(t, "gatehouse models status", func(m api.Models) bool { return !m.Deleting })
	require(after.Active.Name == next && after.Other == nil, "after the migration, %s is active", after.Active.Name)
	for _, b := range t.banks() {
		t.requireFaces(b)
		t.reauthenticate(b)
	}
	t.requireFindings()
}

// verifyAgain verifies the customer once more, who must be recognised and approved.
func (t *trial) verifyAgain(b *bank) api.Session {
	s := t.verify(b, "customer", api.SessionStateApproved, "--document passport.jpg --selfie", customerSelfie)
	require(s.Subject == b.customer.Subject, "the customer has become %s", s.Subject)
	t.keepPictures(b, s.Id, "passport.jpg", customerSelfie)
	return s
}

// reauthenticate compares a new selfie with the customer's face on file.
func (t *trial) reauthenticate(b *bank) {
	t.rememberSession(b, t.verify(b, "customer", api.SessionStateApproved, "--kind reauthentication --attended --selfie", laterSelfie).Id)
}
