package main

import (
	"fmt"
	"os"
	"slices"
	"strings"
)

// exitUntrusted is the exit code of 'audit verify' for a key that the policy lacks.
const exitUntrusted = 21

// verifyBundle returns the auditor's command, which uses one policy and one state file throughout.
func (b *bank) verifyBundle() string {
	return fmt.Sprintf("gatehouse audit verify %[1]s.ekab --trust %[1]s.policy --state %[1]s.state", b.name)
}

// exportBundle exports the events since the auditor's last bundle.
func (t *trial) exportBundle(b *bank, flags string) {
	t.run(b.compliance("audit export --force --out %s.ekab --from %d %s", b.name, b.auditedUntil, flags))
}

// audit has the auditor verify the next bundle, and returns the number of erasures in it.
func (t *trial) audit(b *bank, flags string) (erasures int) {
	v := query[struct {
		Good     bool
		From, To int64
		Erasures int
	}](t, b.verifyBundle()+" "+flags)
	require(v.Good && v.From == b.auditedUntil && v.To > v.From, "after %d events, the auditor has found %+v", b.auditedUntil, v)
	b.auditedUntil = v.To
	return v.Erasures
}

// beginAudits gives each tenant's auditor a trust policy and a first bundle.
func (t *trial) beginAudits() {
	for _, b := range t.banks() {
		const nonce = "--nonce before-the-upgrade"
		t.run(b.compliance("audit trust") + " >" + b.name + ".policy")
		t.exportBundle(b, nonce)
		require(t.audit(b, nonce) > 0, "the bundle has no erasure")
	}
}

// continueAudits verifies this release's bundles with the policies and state files of the previous one.
func (t *trial) continueAudits() {
	for _, b := range t.banks() {
		const nonce = "--nonce after-the-upgrade"
		t.exportBundle(b, nonce)
		erasures := t.audit(b, nonce)
		require(b != t.first || erasures > 0, "the bundle lacks the customer's erasure")
	}
	t.run(t.first.compliance("subject certificate %s --out erased.txt", t.first.customer.Subject),
		"gatehouse audit certificate erased.txt --trust "+t.first.name+".policy")
}

// auditNewSite verifies the rest of the closed logs, and the new ones. A promotion begins an epoch, whose logs the
// auditor must add to the policy.
func (t *trial) auditNewSite() {
	for _, b := range t.banks() {
		t.exportBundle(b, "--epoch 1")
		t.refused(exitUntrusted, "/e2", b.verifyBundle())
		t.run(fmt.Sprintf("%s | grep '^log .*/e2+' >>%s.policy", b.compliance("audit trust"), b.name))
		t.audit(b, "")
		const nonce = "--nonce after-the-promotion"
		b.auditedUntil = 0
		t.exportBundle(b, nonce)
		t.audit(b, nonce)
	}
}

// requireForwarded waits until one of the servers has forwarded an audit event about the session.
func (t *trial) requireForwarded(session string, servers ...*server) {
	t.until("an event of "+session+" is forwarded", func() bool {
		return slices.ContainsFunc(servers, func(s *server) bool {
			events, err := os.ReadFile(s.path(auditFile)) // only leaders have the file
			return err == nil && strings.Contains(string(events), session)
		})
	})
}
