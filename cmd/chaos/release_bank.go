package main

import (
	"fmt"
	"strings"

	"gatehouse/appliance/api"
)

// The people's files in the office. The customer's passport has another picture of them than their selfie.
const (
	customerPortrait = "obama.jpg"
	customerSelfie   = "obama2.jpg"
	laterSelfie      = "obama3.jpg"
	impostorSelfie   = "biden.jpg"
)

// bank is a tenant. Its staff's profiles are the files NAME-ROLE.json in the office.
type bank struct {
	name, id      string
	webhookSecret string
	customer      api.Session // approved by the previous release
	impostor      api.Session // rejected, blocked and on hold
	erased        []string    // subjects
	captured      string      // the customer's session with a capture link
	auditedUntil  int64
}

func (b *bank) profile(role string) string { return b.name + "-" + role + ".json" }

// command returns a gatehouse command that a member of the staff runs.
func (b *bank) command(role, format string, args ...any) string {
	return "gatehouse " + fmt.Sprintf(format, args...) + " --profile " + b.profile(role)
}

func (b *bank) admin(format string, args ...any) string  { return b.command("admin", format, args...) }
func (b *bank) branch(format string, args ...any) string { return b.command("branch", format, args...) }
func (b *bank) compliance(format string, args ...any) string {
	return b.command("compliance", format, args...)
}

func (t *trial) banks() []*bank { return []*bank{t.first, t.second} }

// enrol creates a tenant with the flags of 'tenant create', unless it is the first, and its staff's credentials.
func (t *trial) enrol(b *bank, flags string) {
	if b != t.first {
		t.run(fmt.Sprintf("gatehouse tenant create --organisation '%s bank' --out %s %s", b.name, b.profile("admin"), flags))
	}
	b.id = query[struct{ Tenant string }](t, b.admin("client create --name branch --role operator --out %s", b.profile("branch"))).Tenant
	t.run(b.admin("client create --name compliance --role compliance --role reviewer --role auditor --out %s", b.profile("compliance")))
}

// consent is the flags with which a branch records a consent.
const consent = "--consent-text 1 --consent-channel branch"

// verify has the branch verify somebody, with the flags of 'session verify', and requires the state.
func (t *trial) verify(b *bank, reference string, want api.SessionState, flags ...string) api.Session {
	s := query[api.Session](t, "echo "+reference+" | "+b.branch("session verify --subject-ref-file - %s %s", consent, strings.Join(flags, " ")))
	return t.awaitState(b, s.Id, want)
}

// awaitState waits until a session has been verified, and requires the state.
func (t *trial) awaitState(b *bank, session string, want api.SessionState) api.Session {
	get := b.compliance("session get %s --wait 30s", session)
	s := awaitJSON(t, get, func(s api.Session) bool {
		return s.State != api.SessionStateSubmitted && s.State != api.SessionStateProcessing
	})
	if s.State != want {
		must(fmt.Errorf("want a session that is %s, got:\n%s", want, t.run(get)))
	}
	return s
}

// keepPictures notes the pictures of a session, which must stay readable.
func (t *trial) keepPictures(b *bank, session, document, selfie string) {
	t.pictures = append(t.pictures, picture{b, session, "document_front", document}, picture{b, session, "selfie", selfie})
}

// claimAlert waits for the case that a screening list has opened for the customer, and claims it.
func (t *trial) claimAlert(b *bank) api.Case {
	c := awaitJSON(t, b.compliance("case list --desk compliance"), func(all api.Cases) bool { return len(all.Cases) > 0 }).Cases[0]
	require(c.Subject == b.customer.Subject, "the alert is about %s, not about the customer", c.Subject)
	t.run(b.compliance("case claim %s", c.Id))
	return c
}

// approve has compliance approve a session that is in review.
func (t *trial) approve(b *bank, s api.Session) {
	require(s.Case != nil, "%s has no case", s.Id)
	t.run(b.compliance("case claim %s", *s.Case), b.compliance("case decide %s --outcome approved --reason same_person", *s.Case))
	t.awaitState(b, s.Id, api.SessionStateApproved)
}

// searchFace returns the number of customers and of blocklist entries that have the face in a file.
func (t *trial) searchFace(b *bank, file string) (customers, blocked int) {
	found := query[struct{ Subjects, Blocklist api.FaceMatches }](t, b.compliance("gallery search %s --purpose review", file))
	return len(found.Subjects.Candidates), len(found.Blocklist.Candidates)
}

// requireFaces requires that a search finds the customer, and the impostor's two blocklist entries.
func (t *trial) requireFaces(b *bank) {
	customers, blocked := t.searchFace(b, customerSelfie)
	require(customers > 0 && blocked == 0, "the customer's face matches %d customers and %d blocklist entries", customers, blocked)
	customers, blocked = t.searchFace(b, impostorSelfie)
	require(customers == 0 && blocked == 2, "the impostor's face matches %d customers and %d blocklist entries", customers, blocked)
}
