package main

import (
	"bytes"
	"slices"
	"strings"

	"gatehouse/appliance/api"
)

// screenCustomers activates a PEP list that names the customer, and judges the alert.
func (t *trial) screenCustomers() {
	for _, b := range t.banks() {
		t.run(b.compliance("lists import --name peps peps.csv"), b.compliance("lists activate peps"))
		t.await(t.office, b.compliance("lists status"), func(out string) bool { return !strings.Contains(out, "not finished") })
		c := t.claimAlert(b)
		require(slices.Contains(c.Reasons, "screening.pep"), "the case has the reasons %q", c.Reasons)
		t.run(b.compliance("case judge %s --list peps --entry p-9 --judgement false_positive --rationale-file why.txt", c.Id),
			b.compliance("case decide %s --outcome approved --reason not_listed", c.Id))
		awaitJSON(t, b.compliance("session list --state review"), func(all api.Sessions) bool { return len(all.Sessions) == 0 })
		history := b.compliance("subject screening %s --purpose review", b.customer.Subject)
		out := t.run(history)
		require(strings.Contains(out, "p-1") && strings.Contains(out, "p-9"), "the customer's history lacks a judgement:\n%s", out)
		t.remember(history)
	}
}

// sharedGroup is the group of docs/operations/backup.md, which owns the folders that all servers mount.
const sharedGroup = "4242"

// allowTier lets the service write to the storage tier.
func (t *trial) allowTier(s *server) {
	t.dropIn(s, "tier", "ReadWritePaths="+tierFolder)
}

// shareFolders gives a server's service the backup and the tier by hand, as banks did before 'install' could.
func (t *trial) shareFolders(s *server) {
	t.on(s, "groupadd --gid "+sharedGroup+" gatehouse-backup")
	t.dropIn(s, "backup", "ReadWritePaths="+backupFolder+" "+keysFolder, "SupplementaryGroups=gatehouse-backup", "UMask=0007")
	t.allowTier(s)
}

// enableTier moves the pictures of both releases off the nodes.
func (t *trial) enableTier() {
	for _, s := range t.primary {
		t.shareFolders(s)
		t.restart(s)
	}
	for _, dir := range []string{backupFolder, keysFolder, tierFolder} { // a file may be renamed meanwhile
		t.await(t.office, "cd "+dir+"; chgrp -R "+sharedGroup+" .; chmod -R g+rwX .; find . -type d -exec chmod g+s {} +", nil)
	}
	t.run("gatehouse tier enable --to " + tierFolder + " --after 0d")
	t.awaitTier(func(target api.TierTarget) bool { return target.Pictures >= int64(len(t.pictures)) })
	t.comparePictures()
}

// awaitTier waits until the tier has no problem and is accepted, and returns it.
func (t *trial) awaitTier(accept func(api.TierTarget) bool) api.TierTarget {
	tier := awaitJSON(t, "gatehouse tier status", func(s api.Tier) bool { return s.Targets != nil && len(*s.Targets) == 1 && accept((*s.Targets)[0]) })
	return (*tier.Targets)[0]
}

// writeReports writes the statistics, the evidence for an ISO 27001 audit and the KYC reports.
func (t *trial) writeReports() {
	for _, b := range t.banks() {
		totals := query[api.Statistics](t, b.compliance("report statistics")).Current.Totals
		require(totals.Reauthentications == 1 && totals.ReviewApproved == 1 && totals.Rejected == 1, "the statistics of both releases are %+v", totals)
		t.run(b.compliance("report iso27001 --force --out evidence.pdf"))
		t.requireKYCReport(b)
	}
}

// requireKYCReport requires the customer's report to have sessions of both releases, with their pictures.
func (t *trial) requireKYCReport(b *bank) {
	for _, file := range []string{"kyc.pdf", "kyc.json"} {
		t.run(b.compliance("report subject %s --purpose legal --force --out %s", b.customer.Subject, file))
	}
	require(bytes.HasPrefix(t.read("kyc.pdf"), []byte("%PDF-")), "the KYC report is no PDF")
	type session struct {
		ID       string
		Pictures []struct{ Omitted string }
	}
	sessions := decode[struct{ Sessions []session }](string(t.read("kyc.json"))).Sessions
	for _, id := range []string{b.customer.Id, b.captured} {
		i := slices.IndexFunc(sessions, func(s session) bool { return s.ID == id })
		require(i >= 0 && len(sessions[i].Pictures) >= 2, "the KYC report lacks %s, or its pictures", id)
		for _, p := range sessions[i].Pictures {
			require(p.Omitted == "", "the KYC report omits a picture of %s: %s", id, p.Omitted)
		}
	}
}

// readManual opens the manual on each node, and in the package.
func (t *trial) readManual() {
	for _, s := range t.primary {
		for path, text := range map[string]string{"/manual/": "runbook.html", "/manual/runbook.html": `id="no-majority"`,
			"/manual/audit/verifier.html": "<script"} {
			require(strings.Contains(t.request(s, "GET", path, nil, nil), text), "%s on %s lacks %s", path, s.name, text)
		}
		t.on(s, "gatehouse manual runbook | grep -i 'no majority'", "test -s /usr/share/doc/gatehouse/docs/runbook.md",
			"test -s /usr/share/doc/gatehouse/manual/index.html", "test -s /usr/share/man/man1/gatehouse.1.gz")
	}
}
