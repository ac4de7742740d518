package rest_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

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
	assert.True(t, r.OK, "OK")
	assert.Equal(t, templates, r.Templates, "Templates")
	assert.Zero(t, r.Missing+r.Different+r.Extra, "Missing + Different + Extra")
	assert.Nil(t, r.First, "First")
}

func TestGallery(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	_, home := newTenant(t)
	op := home.Key(t, access.Operator)
	officer := home.Key(t, access.Compliance)
	admin := home.Admin
	p := appliancetest.Evidence(t)
	monitor := home.Key(t, access.Monitor)
	empty := getGallery(t, monitor)
	assert.NotEmpty(t, empty.Model, "empty.Model")
	assert.Zero(t, empty.Subjects.Templates, "empty.Subjects.Templates")
	assert.Positive(t, empty.Subjects.Threshold, "empty.Subjects.Threshold")
	assert.Nil(t, empty.Subjects.Graph, "empty.Subjects.Graph")
	assert.Nil(t, empty.Task, "empty.Task")
	checkGallery(t, home.Key(t, access.Auditor), 0)
	verifySelfie(t, op, "customer 1", p.Selfie)
	verifySelfie(t, op, "customer 2", p.Stranger)
	gone := verifySelfie(t, op, "customer 3", p.Document)
	blockFace(t, officer, p.Stranger)
	officer.Do(t, "DELETE", "/v1/subjects/"+gone.Text(t, "subject")+"?reason=error", nil).Want(t, 200)
	s := getGallery(t, monitor)
	assert.Equal(t, 1, s.Subjects.Templates, "Subjects.Templates")
	assert.Equal(t, 1, s.Applicants.Templates, "Applicants.Templates")
	assert.Equal(t, 1, s.Blocklist.Templates, "Blocklist.Templates")
	assert.NotEmpty(t, s.Subjects.Kernel, "Subjects.Kernel")
	assert.GreaterOrEqual(t, s.Subjects.Threshold, empty.Subjects.Threshold, "Subjects.Threshold")
	checkGallery(t, admin, 3)
	s = rebuildGallery(t, admin, `{}`)
	assert.Equal(t, "rebuild", s.Task.Name, "Task.Name")
	assert.Empty(t, s.Task.Error, "Task.Error")
	assert.Equal(t, s.Task.Of, s.Task.Done, "Task.Done")
	assert.Equal(t, 1, s.Subjects.Templates, "Subjects.Templates")
	assert.Equal(t, 1, s.Applicants.Templates, "Applicants.Templates")
	assert.Equal(t, 1, s.Blocklist.Templates, "Blocklist.Templates")
	checkGallery(t, officer, 3)
	f := search(t, officer, p.Stranger)
	assert.Empty(t, f.Subjects.Candidates, "after the rebuild: Subjects.Candidates")
	assert.Len(t, f.Blocklist.Candidates, 1, "after the rebuild: Blocklist.Candidates")
	assert.Nil(t, f.Applicants, "after the rebuild: Applicants")
	f = search(t, officer, p.Stranger, "list", "applicants")
	assert.Nil(t, f.Subjects, "after the rebuild: Subjects")
	assert.Nil(t, f.Blocklist, "after the rebuild: Blocklist")
	assert.Len(t, f.Applicants.Candidates, 1, "after the rebuild: Applicants.Candidates")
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
	s := rebuildGallery(t, officer, `{"graph":true}`)
	require.Equal(t, "graph", s.Task.Name, "Task.Name")
	require.Empty(t, s.Task.Error, "Task.Error")
	require.NotNil(t, s.Subjects.Graph, "Subjects.Graph")
	require.Equal(t, 2, s.Subjects.Graph.Templates, "Subjects.Graph.Templates")
	f := search(t, officer, p.Selfie, "engine", "graph")
	assert.Equal(t, "graph", f.Subjects.Engine, "Subjects.Engine")
	require.NotNil(t, f.Subjects.Recall, "Subjects.Recall")
	assert.Positive(t, *f.Subjects.Recall, "Subjects.Recall")
	require.Len(t, f.Subjects.Candidates, 2, "Subjects.Candidates")
	assert.Contains(t, sessions, f.Subjects.Candidates[0].Session)
	f = search(t, officer, p.Selfie, "engine", "graph", "list", "blocklist")
	assert.Equal(t, "exact", f.Blocklist.Engine, "Blocklist.Engine")
	// The blocklist is still searched exactly.
	blockFace(t, officer, p.Selfie)
	f = search(t, officer, p.Selfie, "engine", "graph")
	assert.Equal(t, "graph", f.Subjects.Engine, "Subjects.Engine")
	assert.Equal(t, "exact", f.Blocklist.Engine, "Blocklist.Engine")
	assert.Len(t, f.Blocklist.Candidates, 1, "Blocklist.Candidates")
	assert.Empty(t, f.Subjects.Candidates, "customers, now that this one is in review")

	rebuildGallery(t, officer, `{}`)
	officer.Do(t, "POST", "/v1/faces/search", form, purpose).Want(t, 200) // exactly, until the index is back
	rebuildGallery(t, officer, `{"no_graph":true}`)
	officer.Do(t, "POST", "/v1/faces/search", form, purpose).Refused(t, "no-graph")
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
			rebuilt++
			assert.Equal(t, "rebuild", l.Data["task"], "Data[task]")
			assert.Equal(t, home.ID, l.Object["id"], "Object[id]")
			assert.Equal(t, admin.ID, l.Actor["id"], "Actor[id]")
		case "gallery.verify":
			compared++
			assert.Equal(t, "0", l.Data["templates"], "Data[templates]")
			assert.Equal(t, "0", l.Data["missing"], "Data[missing]")
			assert.Equal(t, "ok", l.Result, "Result")
		}
	}
	assert.Equal(t, 1, rebuilt, "rebuilt")
	assert.Equal(t, 2, compared, "compared")
}

func TestGalleryRefuses(t *testing.T) {
	t.Parallel()
	_, home := newTenant(t)
	admin := home.Key(t, access.TenantAdmin)
	for body, kind := range map[string]string{`{"graph":1}`: "bad-value", `{"tenant":"x"}`: "unknown-member", `[]`: "bad-value", `{`: "malformed"} {
		admin.Do(t, "POST", "/v1/gallery/rebuild", appliancetest.JSON(body)).Refused(t, kind)
	}
	admin.Do(t, "POST", "/v1/gallery/rebuild", appliancetest.JSON(`{"graph":true,"no_graph":true}`)).Refused(t, "bad-value")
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
