package rest_test

import (
	"slices"
	"testing"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

type list struct {
	Templates, Segments int
	Kernel              string
	Threshold           float64
	Graph               *struct {
		Templates int
		Bytes     int64
		Recall    float64
	}
}

type stats struct {
	Model                           string
	Subjects, Blocklist, Applicants list
	Task                            *struct {
		Name     string
		Busy     bool
		Done, Of int
		Error    string
	}
}

func getGallery(t *testing.T, c *appliancetest.Client) (s stats) {
	t.Helper()
	c.Do(t, "GET", "/v1/gallery", nil).Want(t, 200).JSON(t, &s)
	return s
}

// rebuildGallery runs a gallery task to completion.
func rebuildGallery(t *testing.T, c *appliancetest.Client, body string) stats {
	t.Helper()
	c.Do(t, "POST", "/v1/gallery/rebuild", appliancetest.JSON(body)).Want(t, 202)
	var s stats
	testwait.For(t, "the rebuild to end", func() bool { s = getGallery(t, c); return s.Task == nil || !s.Task.Busy })
	return s
}

func checkGallery(t *testing.T, c *appliancetest.Client, templates int) {
	t.Helper()
	var r struct {
		OK                                   bool
		Templates, Missing, Different, Extra int
		First                                *string
	}
	c.Do(t, "POST", "/v1/gallery/verify", nil).Want(t, 200).JSON(t, &r)
	if !r.OK || r.Templates != templates || r.Missing+r.Different+r.Extra != 0 || r.First != nil {
		t.Errorf("%+v, want %d templates", r, templates)
	}
}

func TestGallery(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	_, home := newTenant(t)
	op, officer, admin := home.Key(t, access.Operator), home.Key(t, access.Compliance), home.Key(t, access.TenantAdmin)
	p := appliancetest.Evidence(t)
	monitor := home.Key(t, access.Monitor)
	empty := getGallery(t, monitor)
	if empty.Model == "" || empty.Subjects.Templates != 0 || empty.Subjects.Threshold <= 0 || empty.Subjects.Graph != nil || empty.Task != nil {
		t.Errorf("%+v", empty)
	}
	checkGallery(t, home.Key(t, access.Auditor), 0)
	verifySelfie(t, op, "customer 1", p.Selfie)
	verifySelfie(t, op, "customer 2", p.Stranger)
	gone := verifySelfie(t, op, "customer 3", p.Document)
	blockFace(t, officer, p.Stranger)
	officer.Do(t, "DELETE", "/v1/subjects/"+gone.Text(t, "subject")+"?reason=error", nil).Want(t, 200)
	if s := getGallery(t, monitor); s.Subjects.Templates != 1 || s.Applicants.Templates != 1 || s.Blocklist.Templates != 1 ||
		s.Subjects.Kernel == "" || s.Subjects.Threshold < empty.Subjects.Threshold {
		t.Errorf("%+v", s)
	}
	checkGallery(t, admin, 3)
	if s := rebuildGallery(t, admin, `{}`); s.Task.Name != "rebuild" || s.Task.Error != "" || s.Task.Done != s.Task.Of ||
		s.Subjects.Templates != 1 || s.Applicants.Templates != 1 || s.Blocklist.Templates != 1 {
		t.Errorf("%+v %+v", s, s.Task)
	}
	checkGallery(t, officer, 3)
	if f := search(t, officer, p.Stranger); len(f.Subjects.Candidates) != 0 || len(f.Blocklist.Candidates) != 1 || f.Applicants != nil {
		t.Errorf("after the rebuild: %+v %+v", f.Subjects, f.Blocklist)
	}
	if f := search(t, officer, p.Stranger, "list", "applicants"); f.Subjects != nil || f.Blocklist != nil || len(f.Applicants.Candidates) != 1 {
		t.Errorf("after the rebuild: %+v", f)
	}
	// The next is found in the new gallery.
	verifySelfie(t, op, "customer 4", p.Selfie)
	if f := search(t, officer, p.Selfie, "list", "applicants"); len(f.Applicants.Candidates) != 1 {
		t.Errorf("enrolled after the rebuild: %+v", f.Applicants)
	}
}

// A search in the HNSW index is marked as such, and reports its recall.
func TestGraph(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	_, home := newTenant(t)
	op, officer := home.Key(t, access.Operator), home.Key(t, access.Compliance)
	p := appliancetest.Evidence(t)
	made := verifySelfie(t, op, "customer 1", p.Selfie)
	again := verifySelfie(t, op, "customer 1", p.Selfie)
	sessions := []string{made.Text(t, "id"), again.Text(t, "id")}
	form := faceForm(t, p.Selfie, "engine", "graph")
	officer.Do(t, "POST", "/v1/faces/search", form, purpose).Want(t, 409).Refused(t, "no-graph")
	if s := rebuildGallery(t, officer, `{"graph":true}`); s.Task.Name != "graph" || s.Task.Error != "" ||
		s.Subjects.Graph == nil || s.Subjects.Graph.Templates != 2 {
		t.Fatalf("%+v %+v", s, s.Task)
	}
	f := search(t, officer, p.Selfie, "engine", "graph")
	if f.Subjects.Engine != "graph" || f.Subjects.Recall == nil || *f.Subjects.Recall <= 0 || len(f.Subjects.Candidates) != 2 ||
		!slices.Contains(sessions, f.Subjects.Candidates[0].Session) {
		t.Errorf("%+v", f.Subjects)
	}
	if f := search(t, officer, p.Selfie, "engine", "graph", "list", "blocklist"); f.Blocklist.Engine != "exact" {
		t.Errorf("%+v", f.Blocklist)
	}
	// The blocklist is still searched exactly.
	blockFace(t, officer, p.Selfie)
	f = search(t, officer, p.Selfie, "engine", "graph")
	if f.Subjects.Engine != "graph" || f.Blocklist.Engine != "exact" || len(f.Blocklist.Candidates) != 1 || len(f.Subjects.Candidates) != 2 {
		t.Errorf("%+v %+v", f.Subjects, f.Blocklist)
	}
}

func TestGalleryIsLogged(t *testing.T) {
	t.Parallel()
	_, home := newTenant(t)
	admin := home.Key(t, access.TenantAdmin)
	for range 2 { // the second starts nothing
		admin.Do(t, "POST", "/v1/gallery/rebuild", appliancetest.JSON(`{"graph":false}`), "Idempotency-Key: rebuild").Want(t, 202)
	}
	admin.Do(t, "POST", "/v1/gallery/rebuild", appliancetest.JSON(`{"graph":true}`), "Idempotency-Key: rebuild").Refused(t, "idempotency-key-reused")
	for range 2 { // each looks
		admin.Do(t, "POST", "/v1/gallery/verify", nil, "Idempotency-Key: verify").Want(t, 200)
	}
	rebuilt, compared := 0, 0
	for _, l := range home.Leaves(t) {
		switch l.Action {
		case "gallery.rebuild":
			if rebuilt++; l.Data["task"] != "rebuild" || l.Object["id"] != home.ID || l.Actor["id"] != admin.ID {
				t.Errorf("%+v", l)
			}
		case "gallery.verify":
			if compared++; l.Data["templates"] != "0" || l.Data["missing"] != "0" || l.Result != "ok" {
				t.Errorf("%+v", l)
			}
		}
	}
	if rebuilt != 1 || compared != 2 {
		t.Errorf("%d rebuilds and %d comparisons in the log", rebuilt, compared)
	}
}

func TestGalleryRefuses(t *testing.T) {
	t.Parallel()
	_, home := newTenant(t)
	admin := home.Key(t, access.TenantAdmin)
	for body, kind := range map[string]string{`{"graph":1}`: "bad-value", `{"tenant":"x"}`: "unknown-member", `[]`: "bad-value", `{`: "malformed"} {
		admin.Do(t, "POST", "/v1/gallery/rebuild", appliancetest.JSON(body)).Refused(t, kind)
	}
	admin.Do(t, "POST", "/v1/gallery/verify", appliancetest.JSON(`{}`)).Refused(t, "malformed")
	for _, role := range []access.Role{access.Operator, access.Reviewer, access.Monitor} {
		c := home.Key(t, role)
		c.Do(t, "POST", "/v1/gallery/rebuild", appliancetest.JSON(`{}`)).Refused(t, "forbidden")
		c.Do(t, "POST", "/v1/gallery/verify", nil).Refused(t, "forbidden")
	}
	home.Key(t, access.Operator).Do(t, "GET", "/v1/gallery", nil).Refused(t, "forbidden")
	if n := appliancetest.Counts(home.Leaves(t)); n["gallery.rebuild"]+n["gallery.verify"] != 0 {
		t.Errorf("what was refused is in the log: %v", n)
	}
}
