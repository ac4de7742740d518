package main

import (
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/api"
)

const standbyData = " --data /var/lib/gatehouse"

// bootWithHSM boots a server of the second site.
func (t *trial) bootWithHSM() *server {
	s := t.boot()
	t.prepareHSM(s)
	return s
}

// installStandby follows docs/operations/standby.md.
func (t *trial) installStandby() {
	t.standby = t.bootWithHSM()
	t.installPackage(t.standby, t.current)
	t.allowTier(t.standby)
	t.standby.put("secret.txt", t.read("secret.txt"))
	t.on(t.standby, "gatehouse install --standby "+backupFlags+" "+newNodeFlags, "rm secret.txt")
	t.await(t.standby, "gatehouse standby status"+standbyData, nil)
	t.requireCheck(t.standby, "standby")
	awaitJSON(t, "gatehouse backup status", func(b api.Backup) bool { return b.Standbys != nil && len(*b.Standbys) == 1 })
}

// eraseCustomer erases the first tenant's customer, whose data the standby and the tier hold.
func (t *trial) eraseCustomer() {
	b := t.first
	before := t.awaitTier(func(api.TierTarget) bool { return true })
	sessions := query[api.Subject](t, b.compliance("subject get %s --purpose review", b.customer.Subject)).Sessions
	t.run(b.compliance("subject relationship %s ended", b.customer.Subject),
		b.compliance("subject erase %s --reason subject_request --yes", b.customer.Subject))
	b.erased = append(b.erased, b.customer.Subject)
	t.awaitWebhook(b, "session.erased", b.customer.Id)

	kept := slices.DeleteFunc(slices.Clone(t.pictures), func(p picture) bool { return slices.Contains(sessions, p.session) })
	gone := int64(len(t.pictures) - len(kept))
	t.pictures = kept
	t.awaitTier(func(now api.TierTarget) bool { return now.Deletions == 0 && now.Pictures <= before.Pictures-gone })
	t.reads = slices.DeleteFunc(t.reads, func(command string) bool {
		return slices.ContainsFunc(append(sessions, b.customer.Subject), func(id string) bool { return strings.Contains(command, id[len("ses_"):]) })
	})
	t.requireErased()
}

// requireErased requires that nothing of the erased people can be read or found.
func (t *trial) requireErased() {
	for _, b := range t.banks() {
		for _, id := range b.erased {
			subject := query[api.Subject](t, b.compliance("subject get %s --purpose review", id))
			require(subject.ErasedAt != nil && len(subject.Sessions) > 0, "%s is not erased", id)
			t.refused(exitRefused, "erased", b.compliance("report subject %s --purpose legal --force --out kyc.json", id))
			for _, session := range subject.Sessions {
				t.refused(exitRefused, "erased", b.compliance("session result %s --purpose review", session))
				t.refused(exitRefused, "erased", b.compliance("session evidence %s document_front --purpose review --force --out fetched", session))
			}
		}
	}
	customers, _ := t.searchFace(t.first, customerSelfie)
	require(customers == 0, "a search finds the erased customer's face")
}

// loseSite cuts the power of the primary site, and promotes the standby. A promotion may lose the last seconds, so
// the site is lost once the backup has all that is compared afterwards.
func (t *trial) loseSite() {
	t.rememberSession(t.second, t.verifyAgain(t.second).Id)
	t.record()
	t.run("gatehouse backup now")
	t.moveOffice(t.standby)
	lost := time.Now()
	for _, s := range t.primary {
		s.powerOff()
	}
	for _, profile := range approvers() {
		t.run("gatehouse standby approve --old-site stopped --profile " + profile + standbyData)
	}
	t.run("gatehouse standby promote" + standbyData)
	t.redirectProfiles()
	t.awaitServing(t.standby)
	t.awaitUnlocked(1)
	t.comparedAfterPromotion = t.compare()
	s := t.verifyAgain(t.second)
	t.recovery = time.Since(lost)
	t.awaitWebhook(t.second, "session.decided", s.Id)
	t.requireForwarded(s.Id, t.standby)
}

// moveOffice takes the staff's files to another server.
func (t *trial) moveOffice(to *server) {
	t.run("tar -cf office.tar *.json *.jpg *.policy *.state secret.txt")
	to.put("office.tar", t.read("office.tar"))
	t.office = to
	t.run("tar -xf office.tar")
}

// redirectProfiles points the staff's profiles to the office's node.
func (t *trial) redirectProfiles() {
	for name := range strings.FieldsSeq(t.run(`grep -l '"gh_' *.json`)) {
		t.write(name, encode(map[string]string{"server": t.office.url(), "ca": string(t.office.certificate()), "key": t.key(name)}))
	}
	t.run("install -D -m 600 " + t.first.profile("admin") + " " + rootProfile)
}

// checkNewSite checks what the comparison after the promotion does not cover.
func (t *trial) checkNewSite() {
	t.requireErased()
	t.requireRefusals()
	t.requireFaces(t.second)
	t.requireFindings()
	t.requireKYCReport(t.second)
	tier := t.awaitTier(func(target api.TierTarget) bool { return !target.ReadOnly })
	require(tier.Pictures > 0, "the new site has no pictures in the tier")
	t.await(t.office, "gatehouse backup status", nil)
}

// growNewSite adds a server to the promoted standby.
func (t *trial) growNewSite() {
	s := t.bootWithHSM()
	t.shareFolders(s)
	t.install(s, t.current, newNodeFlags)
	t.joined = s
	t.awaitUnlocked(2)
	t.on(s, "test ! -e /var/lib/gatehouse-key/key")
}

// restartOldSite powers the old servers on. A majority must stop for good, and systemd must leave them stopped. The
// last node may miss the fence: without a leader it cannot unseal with its HSM, so it must serve nobody.
func (t *trial) restartOldSite() {
	for _, s := range t.primary {
		t.powerOn(s)
	}
	isFenced := func(s *server) bool {
		out := t.on(s, "systemctl show gatehouse --property=ActiveState,ExecMainStatus")
		return strings.Contains(out, "ActiveState=failed") && strings.Contains(out, "ExecMainStatus=15")
	}
	running := slices.Clone(t.primary)
	t.until("at most one node of the old site runs", func() bool {
		running = slices.DeleteFunc(running, isFenced)
		return len(running) <= 1
	})
	for _, s := range running {
		const exitUnavailable = "5"
		t.on(s, "code=0; gatehouse tenant list --server "+s.url()+" || code=$?; test $code = "+exitUnavailable)
	}
	t.comparePictures()
}

// restoreFromBackup loses the second site too, and follows docs/operations/restore.md on a bare server.
func (t *trial) restoreFromBackup() {
	s := t.bootWithHSM()
	t.installPackage(s, t.current)
	t.allowTier(s)
	t.record()
	t.run("gatehouse backup now")
	t.moveOffice(s)
	t.standby.powerOff()
	t.joined.powerOff()
	t.run("gatehouse install --restore --from " + backupFolder + " --keys-from " + keysFolder + " " + newNodeFlags + " <secret.txt")
	t.redirectProfiles()
	t.awaitServing(s)
	t.awaitUnlocked(1)
	t.compare()
	t.checkNewSite()
}
