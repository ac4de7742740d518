package rest_test

import (
	"slices"
	"strings"
	"testing"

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
	if strings.Contains(string(a.Body), "forged") || a.Text(t, "created_by") != c.ID {
		t.Errorf("%s", a.Body)
	}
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
	if made.Text(t, "state") != "review" || made.Text(t, "decision.outcome") != "review" || strings.Contains(string(made.Body), "not_listed") {
		t.Errorf("a blocked face: %s", made.Body)
	}
	first := *op // a client of the first release sees no change
	first.Released = true
	for _, c := range []*appliancetest.Client{&first, officer} {
		if a := c.Do(t, "GET", "/v1/sessions/"+id, nil).Want(t, 200); !strings.Contains(string(a.Body), `"face.not_listed.failed"`) {
			t.Errorf("a blocked face: %s", a.Body)
		}
	}
	f := search(t, officer, p.Selfie)
	if c := f.Blocklist.Candidates; f.Blocklist.Outcome != "found" || f.Blocklist.Compared != 1 || len(c) != 1 || c[0].Entry != entry || c[0].Session != "" {
		t.Errorf("%+v", f.Blocklist)
	}
	removed := officer.Do(t, "DELETE", "/v1/blocklist/"+entry+"?reason=error", nil).Want(t, 200)
	if removed.Text(t, "id") != entry || removed.Text(t, "removed_at") == "" {
		t.Errorf("%s", removed.Body)
	}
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
	if !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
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
			if l.Object["id"] != entry || l.Object["type"] != "blocklist_entry" || l.Data["source"] != id ||
				l.Data["model"] == nil || l.PII["reason"] == "" || l.Subject == "" {
				t.Errorf("%+v", l)
			}
		case "add template.enrol":
			if l.Object["id"] != entry {
				t.Errorf("%+v", l)
			}
		case "add access.template":
			if l.Object["id"] != id || l.Subject != made.Text(t, "subject") {
				t.Errorf("%+v", l)
			}
		case "look access.subject":
			if l.Object["id"] != entry || l.Reason != "review" {
				t.Errorf("%+v", l)
			}
		case "remove blocklist.remove":
			if l.Object["id"] != entry || l.Reason != "legal" {
				t.Errorf("%+v", l)
			}
		default:
			t.Errorf("%s %s", request, l.Action)
		}
	}
	if len(seen) != 5 {
		t.Errorf("%v", seen)
	}
	log := home.Key(t, access.Auditor).Do(t, "GET", "/v1/audit/events?limit=200", nil).Want(t, 200)
	if strings.Contains(string(log.Body), "forged") || strings.Contains(appliancetest.NodeOf(t).Log(), "forged") {
		t.Error("a log has the reason")
	}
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
		if a := officer.Do(t, "DELETE", "/v1/blocklist/"+entry+bad, nil); a.Status != 400 {
			t.Errorf("%q: %d %s", bad, a.Status, a.Body)
		}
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
		if a.Status != 201 && a.Status != 429 { // more than the concurrency limit
			t.Errorf("%d %s", a.Status, a.Body)
		}
	}
	officer.Do(t, "POST", "/v1/blocklist", faceForm(t, p.Selfie, "reason", "another"), "Idempotency-Key: block").Refused(t, "idempotency-key-reused")
	if counts := appliancetest.Counts(home.Leaves(t)); counts["blocklist.add"] != 2 || counts["template.enrol"] != 2 {
		t.Errorf("%v", counts)
	}
	officer.Do(t, "DELETE", "/v1/blocklist/"+first.Text(t, "id")+"?reason=error", nil).Want(t, 200)
	same("after its removal")
	n.Restart(t, nil)
	awaitReady(t, home)
	same("after a restart")
	if f := search(t, officer, p.Selfie); f.Blocklist.Compared != 1 || len(f.Blocklist.Candidates) != 0 {
		t.Errorf("after a restart: %+v", f.Blocklist)
	}
}

// awaitReady waits until the galleries are loaded after a start.
func awaitReady(t *testing.T, home *appliancetest.Tenant) {
	t.Helper()
	monitor := home.Key(t, access.Monitor)
	testwait.For(t, "the node to become ready", func() bool { return monitor.Do(t, "GET", "/readyz", nil).Status == 200 })
}
