package rest_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

const why = "gave a forged passport on 3 March; Müller knows more"

// blockFace puts a face on the blocklist and returns the entry's id.
func blockFace(t *testing.T, c *appliancetest.Client, face []byte, pairs ...string) string {
	t.Helper()
	a := c.Do(t, "POST", "/v1/blocklist", faceForm(t, face, append([]string{"reason", why}, pairs...)...)).Want(t, 201)
	if got := a.Header.Get("Location"); got != "/v1/blocklist/"+a.Text(t, "id") {
		t.Errorf("Location: %s", got)
	}
	assert.NotContains(t, string(a.Body), "forged")
	assert.Equal(t, c.ID, a.Text(t, "created_by"), "created_by")
	return a.Text(t, "id")
}

// A face that was blocked is found by the next verification and by a search.
func TestBlockedFaceIsFound(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	_, home := newTenant(t)
	op, officer := home.Key(t, access.Operator), home.Key(t, access.Compliance)
	p := appliancetest.Evidence(t)
	entry := blockFace(t, officer, p.Selfie)
	made := verifySelfie(t, op, "customer 1", p.Selfie)
	id := made.Text(t, "id")
	assert.Equal(t, "review", made.Text(t, "state"), "a blocked face: state")
	assert.Equal(t, "review", made.Text(t, "decision.outcome"), "a blocked face: decision.outcome")
	assert.NotContains(t, string(made.Body), "not_listed", "a blocked face")
	assert.Contains(t, string(officer.Do(t, "GET", "/v1/sessions/"+id, nil).Want(t, 200).Body), "face.not_listed.failed", "what compliance sees")
	f := search(t, officer, p.Selfie)
	c := f.Blocklist.Candidates
	assert.Equal(t, "found", f.Blocklist.Outcome, "Blocklist.Outcome")
	assert.Equal(t, 1, f.Blocklist.Compared, "Blocklist.Compared")
	require.Len(t, c, 1, "Blocklist.Candidates")
	assert.Equal(t, entry, c[0].Entry, "Blocklist.Candidates[0].Entry")
	assert.Empty(t, c[0].Session, "Blocklist.Candidates[0].Session")
	removed := officer.Do(t, "DELETE", "/v1/blocklist/"+entry+"?reason=error", nil).Want(t, 200)
	assert.Equal(t, entry, removed.Text(t, "id"), "id")
	assert.NotEmpty(t, removed.Text(t, "removed_at"), "removed_at")
	for _, c := range []struct{ method, path string }{{"GET", entry}, {"DELETE", entry + "?reason=error"}} {
		officer.Do(t, c.method, "/v1/blocklist/"+c.path, nil, purpose).Refused(t, "not-found")
	}
}

func TestBlocklistIsPaged(t *testing.T) {
	t.Parallel()
	_, home := newTenant(t)
	officer, staff := home.Key(t, access.Compliance), home.Key(t, access.Reviewer)
	p := appliancetest.Evidence(t)
	var want, got []string
	for range 3 { // the same face may be blocked again
		want = append(want, blockFace(t, officer, p.Stranger))
	}
	before := len(home.Leaves(t))
	for cursor := ""; ; {
		var page struct {
			Entries []struct {
				ID     string
				Reason *string
			}
			Next string
		}
		a := staff.Do(t, "GET", "/v1/blocklist?limit=2"+cursor, nil).Want(t, 200)
		a.JSON(t, &page)
		for _, e := range page.Entries {
			got = append(got, e.ID)
			if e.Reason != nil {
				t.Errorf("the list has reasons: %s", a.Body)
			}
		}
		if page.Next == "" {
			break
		}
		cursor = "&cursor=" + page.Next
	}
	assert.Equal(t, want, got, "result")
	if after := len(home.Leaves(t)); after != before+1 { // the reading of the log itself
		t.Errorf("listing added %d events", after-before-1)
	}
	_, neighbour := newTenant(t)
	if a := neighbour.Key(t, access.Compliance).Do(t, "GET", "/v1/blocklist", nil).Want(t, 200); strings.Contains(string(a.Body), "blk_") {
		t.Errorf("another tenant sees %s", a.Body)
	}
	staff.Do(t, "GET", "/v1/blocklist?limit=0", nil).Refused(t, "bad-value")
	staff.Do(t, "GET", "/v1/blocklist?cursor=!", nil).Refused(t, "bad-value")
}

// Reading or changing the blocklist is audited, without the reason.
func TestBlocklistIsLogged(t *testing.T) {
	t.Parallel()
	_, home := newTenant(t)
	officer := home.Key(t, access.Compliance)
	p := appliancetest.Evidence(t)
	made := verifySelfie(t, home.Key(t, access.Operator), "", p.Selfie)
	id := made.Text(t, "id")
	entry := officer.Do(t, "POST", "/v1/blocklist", faceForm(t, nil, "reason", why, "session", id), "X-Request-Id: add").Want(t, 201).Text(t, "id")
	shown := officer.Do(t, "GET", "/v1/blocklist/"+entry, nil, purpose, "X-Request-Id: look").Want(t, 200)
	wantFields(t, shown, "session", id, "reason", why)
	officer.Do(t, "DELETE", "/v1/blocklist/"+entry+"?reason=legal", nil, "X-Request-Id: remove").Want(t, 200)
	seen := map[string]int{}
	for _, l := range home.Leaves(t) {
		request := l.Req.RequestID
		if request != "add" && request != "look" && request != "remove" {
			continue
		}
		seen[request+" "+l.Action]++
		switch request + " " + l.Action {
		case "add blocklist.add":
			assert.Equal(t, entry, l.Object["id"], "Object[id]")
			assert.Equal(t, "blocklist_entry", l.Object["type"], "Object[type]")
			assert.Equal(t, id, l.Data["source"], "Data[source]")
			require.NotNil(t, l.Data["model"], "Data[model]")
			assert.NotEmpty(t, l.PII["reason"], "PII[reason]")
			assert.NotEmpty(t, l.Subject, "Subject")
		case "add template.enrol":
			assert.Equal(t, entry, l.Object["id"], "Object[id]: %+v", l)
		case "add access.template":
			assert.Equal(t, id, l.Object["id"], "Object[id]")
			assert.Equal(t, made.Text(t, "subject"), l.Subject, "Subject")
		case "look access.subject":
			assert.Equal(t, entry, l.Object["id"], "Object[id]")
			assert.Equal(t, "review", l.Reason, "Reason")
		case "remove blocklist.remove":
			assert.Equal(t, entry, l.Object["id"], "Object[id]")
			assert.Equal(t, "legal", l.Reason, "Reason")
		default:
			t.Errorf("request %s has the unexpected action %s", request, l.Action)
		}
	}
	assert.Len(t, seen, 5, "seen")
	log := home.Key(t, access.Auditor).Do(t, "GET", "/v1/audit/events?limit=200", nil).Want(t, 200)
	assert.NotContains(t, string(log.Body), "forged", "a log has the reason")
	assert.NotContains(t, appliancetest.NodeOf(t).Log(), "forged", "a log has the reason")
}

func TestBlocklistRefuses(t *testing.T) {
	t.Parallel()
	_, home := newTenant(t)
	op, officer := home.Key(t, access.Operator), home.Key(t, access.Compliance)
	p := appliancetest.Evidence(t)
	open := op.Create(t)
	for _, c := range []struct {
		name, kind string
		body       *appliancetest.Body
	}{
		{"no reason", "bad-value", faceForm(t, p.Selfie)},
		{"an empty reason", "bad-value", faceForm(t, p.Selfie, "reason", " \n")},
		{"a long reason", "bad-value", faceForm(t, p.Selfie, "reason", strings.Repeat("ä", 1001))},
		{"a very long reason", "too-large", faceForm(t, p.Selfie, "reason", strings.Repeat("x", 4001))},
		{"no text", "bad-value", faceForm(t, p.Selfie, "reason", "\xff\xfe")},
		{"neither", "bad-value", faceForm(t, nil, "reason", why)},
		{"both", "bad-value", faceForm(t, p.Selfie, "reason", why, "session", open)},
		{"no face", "not-a-picture", faceForm(t, blankPicture(t), "reason", why)},
		{"no session", "not-found", faceForm(t, nil, "reason", why, "session", appliancetest.UnknownIDs()["session"])},
		{"not decided", "not-found", faceForm(t, nil, "reason", why, "session", open)},
		{"another part", "unknown-member", faceForm(t, p.Selfie, "reason", why, "k", "1")},
		{"no form", "media-type", appliancetest.JSON(`{"reason":"x"}`)},
	} {
		if a := officer.Do(t, "POST", "/v1/blocklist", c.body); a.Problem(t) != c.kind {
			t.Errorf("%s: %d %s, want %s", c.name, a.Status, a.Body, c.kind)
		}
	}
	if a := officer.Do(t, "GET", "/v1/blocklist", nil).Want(t, 200); strings.Contains(string(a.Body), "blk_") {
		t.Errorf("what was refused is on the list: %s", a.Body)
	}
	if f := search(t, officer, p.Selfie); f.Blocklist.Compared != 0 {
		t.Errorf("what was refused is in the gallery: %+v", f.Blocklist)
	}
	officer.Do(t, "POST", "/v1/blocklist", faceForm(t, p.Selfie, "reason", strings.Repeat("ä", 1000))).Want(t, 201)
}

func TestBlocklistOfOthers(t *testing.T) {
	t.Parallel()
	_, home := newTenant(t)
	officer := home.Key(t, access.Compliance)
	entry := blockFace(t, officer, appliancetest.Evidence(t).Stranger)
	_, neighbour := newTenant(t)
	stranger := neighbour.Key(t, access.Compliance)
	for _, id := range []string{entry, "blk_", "x", appliancetest.UnknownIDs()["session"], strings.ToUpper(entry), "%00"} {
		stranger.Do(t, "GET", "/v1/blocklist/"+id, nil, purpose).Refused(t, "not-found")
		stranger.Do(t, "DELETE", "/v1/blocklist/"+id+"?reason=legal", nil).Refused(t, "not-found")
	}
	for _, bad := range []string{"X: y", "Purpose: ", "Purpose: curiosity"} {
		officer.Do(t, "GET", "/v1/blocklist/"+entry, nil, bad).Refused(t, "bad-value")
	}
	for _, bad := range []string{"", "?reason=", "?reason=because", "?reason=legal&now=1"} {
		a := officer.Do(t, "DELETE", "/v1/blocklist/"+entry+bad, nil)
		assert.Equal(t, 400, a.Status, "%q: Status: %s", bad, a.Body)
	}
	staff := home.Key(t, access.Reviewer)
	staff.Do(t, "DELETE", "/v1/blocklist/"+entry+"?reason=legal", nil).Refused(t, "forbidden")
	staff.Do(t, "POST", "/v1/blocklist", faceForm(t, appliancetest.Evidence(t).Selfie, "reason", why)).Refused(t, "forbidden")
	staff.Do(t, "GET", "/v1/blocklist/"+entry, nil, purpose).Want(t, 200)
}

// The same request again adds nothing, and gets the same answer also when the
// entry was removed since, and after a restart.
func TestBlockAgain(t *testing.T) {
	t.Parallel()
	n, home := newTenant(t)
	officer := home.Key(t, access.Compliance)
	p := appliancetest.Evidence(t)
	form := faceForm(t, p.Selfie, "reason", why)
	first := officer.Do(t, "POST", "/v1/blocklist", form, "Idempotency-Key: block").Want(t, 201)
	same := func(when string) {
		t.Helper()
		if a := officer.Do(t, "POST", "/v1/blocklist", form, "Idempotency-Key: block").Want(t, 201); string(a.Body) != string(first.Body) {
			t.Errorf("%s: %s, first %s", when, a.Body, first.Body)
		}
	}
	same("again")
	for _, a := range postConcurrently(t, 4, officer, "/v1/blocklist", faceForm(t, p.Stranger, "reason", why), "Idempotency-Key: at once") {
		assert.Contains(t, []int{201, 429}, a.Status, "Status: %s", a.Body) // more than the concurrency limit
	}
	officer.Do(t, "POST", "/v1/blocklist", faceForm(t, p.Selfie, "reason", "another"), "Idempotency-Key: block").Refused(t, "idempotency-key-reused")
	counts := appliancetest.Counts(home.Leaves(t))
	assert.Equal(t, 2, counts["blocklist.add"], "counts[blocklist.add]")
	assert.Equal(t, 2, counts["template.enrol"], "counts[template.enrol]")
	officer.Do(t, "DELETE", "/v1/blocklist/"+first.Text(t, "id")+"?reason=error", nil).Want(t, 200)
	same("after its removal")
	n.Restart(t, nil)
	awaitReady(t, home)
	same("after a restart")
	f := search(t, officer, p.Selfie)
	assert.Equal(t, 1, f.Blocklist.Compared, "after a restart: Blocklist.Compared")
	assert.Empty(t, f.Blocklist.Candidates, "after a restart: Blocklist.Candidates")
}

// awaitReady waits until the galleries are loaded after a start.
func awaitReady(t *testing.T, home *appliancetest.Tenant) {
	t.Helper()
	monitor := home.Key(t, access.Monitor)
	testwait.For(t, "the node to become ready", func() bool { return monitor.Do(t, "GET", "/readyz", nil).Status == 200 })
}
