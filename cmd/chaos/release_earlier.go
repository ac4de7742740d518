package main

import (
	"fmt"
	"os"
	"path/filepath"

	"gatehouse/appliance/api"
)

const (
	auditFile    = "/var/log/gatehouse/audit.jsonl"
	receiverCA   = "/etc/receiver.pem"
	backupFolder = "/mnt/backup"
	keysFolder   = "/mnt/keys"
	tierFolder   = "/mnt/tier"
	tokenFolder  = "/var/lib/softhsm/tokens"
)

// nodeFlags are the flags of 'gatehouse install' on every server.
const nodeFlags = "--forward file://" + auditFile + " --webhook-ca " + receiverCA

// boot boots a server that mounts the shared folders, and has the webhook receiver's certificate.
func (t *trial) boot() *server {
	s := t.bootBare()
	s.put("receiver.pem", []byte(t.receiver.certificate))
	t.on(s, "install -m 644 receiver.pem "+receiverCA)
	return s
}

// formCluster installs the previous release on three servers, as its manual says.
func (t *trial) formCluster() {
	before := t.built("before/*.deb")
	t.current = t.built("now/*.deb")
	t.startReceiver()
	t.share(backupFolder, keysFolder, tierFolder, tokenFolder)
	for range 3 {
		s := t.boot()
		t.dropIn(s, "backup", "ReadWritePaths="+backupFolder+" "+keysFolder)
		t.install(s, before, nodeFlags)
		t.primary = append(t.primary, s)
	}
	t.awaitSteady()
	t.shareProfile()
	t.run("cp " + rootProfile + " " + t.first.profile("admin"))
}

// holder is the invented holder of a specimen passport.
type holder struct {
	Fields struct {
		Surname    string
		GivenNames string `json:"given_names"`
		Birth      struct{ ISO string }
	}
}

// drawPassport is the command that draws the customer's passport.
const drawPassport = "gatehouse specimen --portrait " + customerPortrait + " --seed 2"

// populateBanks gives two tenants data of every kind.
func (t *trial) populateBanks() {
	for _, name := range []string{customerPortrait, customerSelfie, laterSelfie, impostorSelfie} {
		b, err := os.ReadFile(filepath.Join(t.settings.samples, name))
		must(err)
		t.office.put(name, b)
	}
	h := query[holder](t, drawPassport+" --out passport.jpg").Fields
	t.run("gatehouse specimen --portrait " + customerPortrait + " --seed 3 --out stolen.jpg")
	t.write("own.csv", fmt.Sprintf("id,type,name,birth_date\np-1,person,%s %s,%s\np-2,organisation,Utopia Trading,\n", h.GivenNames, h.Surname, h.Birth.ISO))
	t.write("peps.csv", fmt.Sprintf("id,type,name,birth_date,category\np-9,person,%s %s,%s,pep\n", h.GivenNames, h.Surname, h.Birth.ISO))
	t.write("why.txt", "A reason from the trial.\n")
	t.write("settings.yaml", "format: 1\nreview: {minutes: [10, 60, 300, 1500]}\nbranding: {name: Specimen Bank}\n")
	t.write("rules.yaml", `format: 1
name: bank
version: "1"
extends: default
rules:
  - {id: bank.narrow_match, when: 'value("face.match") < 0.3', outcome: review, reason: bank.narrow_match, text: the faces hardly match}
`)
	for _, b := range t.banks() {
		t.enrol(b, "")
		t.configure(b)
		t.verifyPeople(b)
		t.clearOwnListHit(b)
		t.eraseApplicant(b)
	}
	t.run("gatehouse tenant quota " + t.second.id + " --verifications-per-minute 600 --faces 100000")
}

// configure gives a tenant users, a revoked client, settings, rules, retention periods and a webhook.
func (t *trial) configure(b *bank) {
	t.run(b.admin("user invite --role reviewer --name Reviewer"),
		b.admin("user disable %s", query[api.User](t, b.admin("user invite --role auditor --name 'Former auditor'")).Id))
	former := query[struct{ Client api.Client }](t, b.admin("client create --name former --role operator --out %s", b.profile("former")))
	const periods = "--pictures 5y --templates 2y --results 5y"
	t.run(b.admin("client revoke %s", former.Client.Id),
		b.admin("settings activate settings.yaml"), b.admin("rules activate rules.yaml"),
		b.admin("client create --name officer --role compliance --out %s", b.profile("officer")), // on its first day, compliance counts as its creator
		b.command("officer", "retention set "+periods), b.compliance("retention approve "+periods))
	b.webhookSecret = query[struct{ Secret string }](t, b.admin("webhook add %s", t.receiver.url)).Secret
	t.remember(b.admin("user list"), b.admin("client list"), b.admin("settings show"), b.admin("rules show"), b.admin("retention show"))
}

// verifyPeople approves a customer, and rejects, blocks and holds somebody with a stolen passport.
func (t *trial) verifyPeople(b *bank) {
	b.customer = t.verify(b, "customer", api.SessionStateApproved, "--document passport.jpg --selfie", customerSelfie, "--metadata product=loan")
	b.impostor = t.verify(b, "impostor", api.SessionStateRejected, "--document stolen.jpg --selfie", impostorSelfie)
	t.keepPictures(b, b.customer.Id, "passport.jpg", customerSelfie)
	t.keepPictures(b, b.impostor.Id, "stolen.jpg", impostorSelfie)
	t.awaitWebhook(b, "session.decided", b.customer.Id)
	entry := query[api.BlocklistEntry](t, b.compliance("blocklist add --session %s --reason-file why.txt", b.impostor.Id))
	t.run(b.compliance("blocklist add %s --reason-file why.txt", impostorSelfie),
		b.compliance("hold set %s --reason-file why.txt", b.impostor.Subject),
		b.compliance("subject relationship %s active", b.customer.Subject))
	t.requireFaces(b)
	for _, s := range []api.Session{b.customer, b.impostor} {
		t.rememberSession(b, s.Id)
		t.remember(b.compliance("subject get %s --purpose review", s.Subject))
	}
	t.remember(b.compliance("session list"), b.compliance("blocklist list"), b.compliance("blocklist show %s --purpose review", entry.Id),
		b.compliance("hold list"), b.compliance("hold show %s --purpose legal", b.impostor.Subject))
}

func (t *trial) rememberSession(b *bank, session string) {
	t.remember(b.compliance("session get %s", session), b.compliance("session result %s --purpose review", session))
}

// clearOwnListHit activates a list that names the customer, and judges the hit a false positive.
func (t *trial) clearOwnListHit(b *bank) {
	t.run(b.compliance("lists import --name own own.csv"), b.compliance("lists activate own"))
	c := t.claimAlert(b)
	t.run(b.compliance("case judge %s --list own --entry p-1 --judgement false_positive --rationale-file why.txt", c.Id),
		b.compliance("case decide %s --outcome approved --reason not_listed", c.Id))
	t.awaitState(b, b.customer.Id, api.SessionStateApproved)
	t.remember(b.compliance("case show %s --purpose review", c.Id), b.compliance("lists show own p-1"))
}

// eraseApplicant erases somebody who has uploaded a document and then withdrawn.
func (t *trial) eraseApplicant(b *bank) {
	s := query[api.Session](t, b.branch("session create "+consent))
	t.run(b.branch("session put %s document_front stolen.jpg", s.Id), b.compliance("subject erase %s --reason subject_request --yes", s.Subject))
	b.erased = append(b.erased, s.Subject)
	t.remember(b.compliance("subject get %s --purpose review", s.Subject))
}

// sandbox is a test tenant, with the work that the upgrade finds unfinished.
type sandbox struct {
	*bank
	inReview, inRetake api.Session
}

// populateSandbox creates a session of every outcome.
func (t *trial) populateSandbox() {
	b := &bank{name: "sandbox"}
	t.enrol(b, "--test")
	t.run("gatehouse specimen test --out specimens")
	pictures := func(selfie string) string {
		return "--document specimens/approved.jpg --selfie specimens/" + selfie + ".jpg"
	}
	for _, state := range []api.SessionState{api.SessionStateApproved, api.SessionStateRejected} {
		t.rememberSession(b, t.verify(b, string(state), state, pictures(string(state))).Id)
	}
	reviewed := t.verify(b, "reviewed", api.SessionStateReview, pictures("review"))
	t.approve(b, reviewed)
	t.sandbox = sandbox{bank: b, inReview: t.verify(b, "waiting", api.SessionStateReview, pictures("review"))}
	verify := b.branch("session verify --json %s", consent) + " "
	t.sandbox.inRetake = decode[api.Session](t.refused(exitRefused, "selfie.blurred", verify+pictures("selfie.blurred")))
	failed, _ := t.try(verify + pictures("failed")) // its state is checked instead of the exit code
	for _, s := range []api.Session{reviewed, t.sandbox.inReview, t.sandbox.inRetake, t.awaitState(b, decode[api.Session](failed).Id, api.SessionStateFailed)} {
		t.remember(b.compliance("session get %s", s.Id))
	}
	t.remember(b.compliance("case list"), b.compliance("case show %s --purpose review", *reviewed.Case))
}

// protectCluster enables the backup and replaces all keys. The rotation has pauses, so it goes on during the upgrade.
func (t *trial) protectCluster() {
	t.run("chown gatehouse: "+backupFolder+" "+keysFolder, "gatehouse backup secret >secret.txt",
		"gatehouse backup enable --to "+backupFolder+" --keys-to "+keysFolder+" --secret-file secret.txt",
		"gatehouse keys rotate", "gatehouse audit rotate-key", "gatehouse cluster rotate-authority",
		"echo 'a passphrase for emergencies' | gatehouse seal add passphrase")
	t.await(t.office, "gatehouse backup status", nil)
	t.run("gatehouse backup verify " + backupFlags)
	t.requireForwarded(t.first.customer.Id, t.primary...)
}

// backupFlags names the backup to a command that reads it.
const backupFlags = "--from " + backupFolder + " --keys-from " + keysFolder + " --secret-file secret.txt"
