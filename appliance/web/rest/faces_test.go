package rest_test

import (
	"bytes"
	"image"
	"image/jpeg"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/testtier"
)

// found is the search result for one list.
type found struct {
	Outcome     string
	Compared    int
	OtherModels int `json:"other_models"`
	Engine      string
	Recall      *float64
	Threshold   float64
	FMR         float64 `json:"threshold_fmr"`
	FPIR        float64
	Candidates  []struct {
		Session, Entry, Subject string
		Similarity, FMR, FPIR   float64
	}
}

type foundFaces struct {
	Model                           string
	Subjects, Blocklist, Applicants *found
}

// verifySelfie verifies a person under a reference.
func verifySelfie(t *testing.T, c *appliancetest.Client, reference string, selfie []byte) *appliancetest.Response {
	t.Helper()
	return c.Do(t, "POST", "/v1/verifications?wait=30s", appliancetest.VerificationFormOf(t, reference, appliancetest.Evidence(t).Document, selfie)).Want(t,
		200)
}

// blankPicture returns a picture without a face.
func blankPicture(t *testing.T) []byte {
	t.Helper()
	var b bytes.Buffer
	require.NoError(t, jpeg.Encode(&b, image.NewGray(image.Rect(0, 0, 640, 480)), nil))
	return b.Bytes()
}

// faceForm builds a form from name and value pairs, and the face picture if given.
func faceForm(t *testing.T, face []byte, pairs ...string) *appliancetest.Body {
	t.Helper()
	var parts []appliancetest.Part
	if face != nil {
		parts = append(parts, appliancetest.Part{Name: "face", Kind: "image/jpeg", Bytes: face})
	}
	for i := 0; i < len(pairs); i += 2 {
		parts = append(parts, appliancetest.Part{Name: pairs[i], Bytes: []byte(pairs[i+1])})
	}
	return appliancetest.Form(t, parts...)
}

// search runs a face search as an authorised client.
func search(t *testing.T, c *appliancetest.Client, face []byte, pairs ...string) (f foundFaces) {
	t.Helper()
	c.Do(t, "POST", "/v1/faces/search", faceForm(t, face, pairs...), purpose).Want(t, 200).JSON(t, &f)
	return f
}

func TestSearchFaces(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	_, home := newTenant(t)
	op, staff := home.Key(t, access.Operator), home.Key(t, access.Reviewer)
	p := appliancetest.Evidence(t)
	f := search(t, staff, p.Selfie)
	assert.Equal(t, "unknown", f.Subjects.Outcome, "among nobody: Subjects.Outcome")
	assert.Zero(t, f.Subjects.Compared, "among nobody: Subjects.Compared")
	require.NotNil(t, f.Subjects.Candidates, "among nobody: Subjects.Candidates")
	assert.Zero(t, f.Blocklist.Compared, "among nobody: Blocklist.Compared")
	made := verifySelfie(t, op, "customer 1", p.Selfie)
	id, subject := made.Text(t, "id"), made.Text(t, "subject")

	f = search(t, staff, p.Selfie)
	require.Equal(t, "found", f.Subjects.Outcome, "Subjects.Outcome")
	require.Equal(t, 1, f.Subjects.Compared, "Subjects.Compared")
	require.Equal(t, "exact", f.Subjects.Engine, "Subjects.Engine")
	require.Nil(t, f.Subjects.Recall, "Subjects.Recall")
	require.Equal(t, 0.01, f.Subjects.FPIR, "Subjects.FPIR")
	require.NotEmpty(t, f.Model, "Model")
	c := f.Subjects.Candidates
	require.Len(t, c, 1, "Subjects.Candidates")
	assert.Equal(t, id, c[0].Session, "Subjects.Candidates[0].Session")
	assert.Empty(t, c[0].Entry, "Subjects.Candidates[0].Entry")
	assert.Equal(t, subject, c[0].Subject, "Subjects.Candidates[0].Subject")
	assert.GreaterOrEqual(t, c[0].Similarity, 0.999, "Subjects.Candidates[0].Similarity")
	assert.GreaterOrEqual(t, c[0].Similarity, f.Subjects.Threshold, "Subjects.Candidates[0].Similarity")
	assert.LessOrEqual(t, c[0].FPIR, 0.01, "Subjects.Candidates[0].FPIR")
	assert.Equal(t, "unknown", f.Blocklist.Outcome, "Blocklist.Outcome")
	assert.Empty(t, f.Blocklist.Candidates, "Blocklist.Candidates")
	// No candidate below the threshold is returned, however many are requested.
	got := search(t, staff, p.Stranger, "k", "100", "fpir", "0.05")
	assert.Equal(t, "unknown", got.Subjects.Outcome, "a stranger: Subjects.Outcome")
	assert.Empty(t, got.Subjects.Candidates, "a stranger: Subjects.Candidates")
	assert.Equal(t, 1, got.Subjects.Compared, "a stranger: Subjects.Compared")
	strict := search(t, staff, p.Selfie, "fpir", "0.000001")
	assert.Greater(t, strict.Subjects.Threshold, f.Subjects.Threshold, "strict.Subjects.Threshold")
	assert.Equal(t, 0.000001, strict.Subjects.FPIR, "strict.Subjects.FPIR")
	assert.Less(t, strict.Subjects.FMR, f.Subjects.FMR, "strict.Subjects.FMR")
	f = search(t, staff, p.Selfie, "list", "blocklist", "k", "1")
	assert.Nil(t, f.Subjects, "Subjects")
	assert.NotNil(t, f.Blocklist, "Blocklist")
	f = search(t, staff, p.Selfie, "list", "subjects")
	require.NotNil(t, f.Subjects, "Subjects")
	assert.Nil(t, f.Blocklist, "Blocklist")

	// A session finds the person under another name, and not under its own.
	f = search(t, staff, nil, "session", id)
	assert.Equal(t, 1, f.Subjects.Compared, "its own face: Subjects.Compared")
	assert.Empty(t, f.Subjects.Candidates, "its own face: Subjects.Candidates")
	other := verifySelfie(t, op, "customer 2", append(bytes.Clone(p.Selfie), 0)).Text(t, "id") // the same file would be a replay
	f = search(t, staff, nil, "session", id, "list", "applicants")
	require.Len(t, f.Applicants.Candidates, 1, "another name: Applicants.Candidates")
	assert.Equal(t, other, f.Applicants.Candidates[0].Session, "another name: Applicants.Candidates[0].Session")
	assert.Equal(t, "found", f.Applicants.Outcome, "another name: Applicants.Outcome")
	f = search(t, staff, nil, "session", other)
	require.Len(t, f.Subjects.Candidates, 1, "from the other name: Subjects.Candidates")
	assert.Equal(t, id, f.Subjects.Candidates[0].Session, "from the other name: Subjects.Candidates[0].Session")
	verifySelfie(t, op, "customer 1", p.Selfie)
	f = search(t, staff, p.Selfie, "k", "1")
	assert.Equal(t, 2, f.Subjects.Compared, "k is 1: Subjects.Compared")
	assert.Len(t, f.Subjects.Candidates, 1, "k is 1: Subjects.Candidates")
	// Another tenant finds none of them.
	_, neighbour := newTenant(t)
	stranger := neighbour.Key(t, access.Reviewer)
	f = search(t, stranger, p.Selfie)
	assert.Zero(t, f.Subjects.Compared, "in another tenant: Subjects.Compared")
	assert.Equal(t, "unknown", f.Subjects.Outcome, "in another tenant: Subjects.Outcome")
	stranger.Do(t, "POST", "/v1/faces/search", faceForm(t, nil, "session", id), purpose).Refused(t, "not-found")

	// The person who was erased is in no search.
	compliance := home.Key(t, access.Compliance)
	compliance.Do(t, "DELETE", "/v1/subjects/"+subject+"?reason=legal", nil).Want(t, 200)
	f = search(t, staff, p.Selfie)
	assert.Zero(t, f.Subjects.Compared, "after an erasure: Subjects.Compared")
	assert.Empty(t, f.Subjects.Candidates, "after an erasure: Subjects.Candidates")
	f = search(t, staff, p.Selfie, "list", "applicants")
	require.Len(t, f.Applicants.Candidates, 1, "after another's erasure: Applicants.Candidates")
	assert.Equal(t, other, f.Applicants.Candidates[0].Session, "after another's erasure: Applicants.Candidates[0].Session")
	staff.Do(t, "POST", "/v1/faces/search", faceForm(t, nil, "session", id), purpose).Refused(t, "subject-erased")
}

// A search is audited before its response, with what was compared. So is reading a template.
func TestSearchIsLogged(t *testing.T) {
	t.Parallel()
	_, home := newTenant(t)
	staff := home.Key(t, access.Compliance)
	p := appliancetest.Evidence(t)
	made := verifySelfie(t, home.Key(t, access.Operator), "", p.Selfie)
	id, subject := made.Text(t, "id"), made.Text(t, "subject")
	staff.Do(t, "POST", "/v1/faces/search", faceForm(t, p.Selfie, "list", "subjects"), purpose, "X-Request-Id: picture").Want(t, 200)
	staff.Do(t, "POST", "/v1/faces/search", faceForm(t, nil, "session", id), purpose, "X-Request-Id: session").Want(t, 200)
	seen := map[string]int{}
	for _, l := range home.Leaves(t) {
		if l.Req.RequestID != "picture" && l.Req.RequestID != "session" {
			continue
		}
		seen[l.Req.RequestID+" "+l.Action]++
		assert.Equal(t, "review", l.Reason, "Reason")
		assert.Equal(t, staff.ID, l.Actor["id"], "Actor[id]")
		assert.Equal(t, "ok", l.Result, "Result")
		switch l.Req.RequestID + " " + l.Action {
		case "picture face.search":
			text, _ := l.Data["subjects"].(string)
			assert.Regexp(t, `^compared 1 threshold `, text)
			assert.Regexp(t, `engine exact found 1$`, text)
			assert.Nil(t, l.Data["blocklist"], "Data[blocklist]")
			assert.Equal(t, "picture", l.Data["probe"], "Data[probe]")
			assert.Empty(t, l.Subject, "Subject")
		case "session face.search":
			text, _ := l.Data["subjects"].(string)
			assert.Regexp(t, `found 0$`, text)
			require.NotNil(t, l.Data["blocklist"], "Data[blocklist]")
			assert.Equal(t, id, l.Data["probe"], "Data[probe]")
			assert.Equal(t, subject, l.Subject, "Subject")
		case "session access.template":
			assert.Equal(t, subject, l.Subject, "Subject")
			assert.Equal(t, id, l.Object["id"], "Object[id]")
		}
	}
	require.Len(t, seen, 3, "seen")
	assert.Equal(t, 1, seen["picture face.search"], "seen[picture face.search]")
	assert.Equal(t, 1, seen["session face.search"], "seen[session face.search]")
	assert.Equal(t, 1, seen["session access.template"], "seen[session access.template]")
}

func TestSearchRefuses(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	_, home := newTenant(t)
	op, looks := home.Key(t, access.Operator), home.Key(t, access.Compliance)
	p := appliancetest.Evidence(t)
	open := op.Create(t)
	before := appliancetest.Counts(home.Leaves(t))
	for _, c := range []struct {
		name, kind string
		body       *appliancetest.Body
	}{
		{"neither", "bad-value", faceForm(t, nil)},
		{"both", "bad-value", faceForm(t, p.Selfie, "session", open)},
		{"no picture", "not-a-picture", faceForm(t, []byte("x"))},
		{"an empty picture", "bad-value", faceForm(t, []byte{})},
		{"an empty session", "bad-value", faceForm(t, nil, "session", "")},
		{"no face", "not-a-picture", faceForm(t, blankPicture(t))},
		{"no session", "not-found", faceForm(t, nil, "session", appliancetest.UnknownIDs()["session"])},
		{"no id", "not-found", faceForm(t, nil, "session", "../clients")},
		{"a long id", "too-large", faceForm(t, nil, "session", strings.Repeat("x", 65))},
		{"not decided", "not-found", faceForm(t, nil, "session", open)},
		{"k 0", "bad-value", faceForm(t, p.Selfie, "k", "0")},
		{"k 101", "bad-value", faceForm(t, p.Selfie, "k", "101")},
		{"k is a word", "bad-value", faceForm(t, p.Selfie, "k", "all")},
		{"k is empty", "bad-value", faceForm(t, p.Selfie, "k", "")},
		{"fpir 0", "bad-value", faceForm(t, p.Selfie, "fpir", "0")},
		{"fpir 0.6", "bad-value", faceForm(t, p.Selfie, "fpir", "0.6")},
		{"fpir NaN", "bad-value", faceForm(t, p.Selfie, "fpir", "NaN")},
		{"fpir is a word", "bad-value", faceForm(t, p.Selfie, "fpir", "low")},
		{"another list", "bad-value", faceForm(t, p.Selfie, "list", "staff")},
		{"another engine", "bad-value", faceForm(t, p.Selfie, "engine", "gpu")},
		{"another part", "unknown-member", faceForm(t, p.Selfie, "tenant", "x")},
		{"a part twice", "malformed", faceForm(t, p.Selfie, "k", "1", "k", "1")},
		{"no form", "media-type", appliancetest.JSON("{}")},
		{"no graph", "no-graph", faceForm(t, p.Selfie, "engine", "graph")},
	} {
		if c.name == "no graph" {
			verifySelfie(t, op, "", p.Selfie)
			before = appliancetest.Counts(home.Leaves(t))
		}
		if a := looks.Do(t, "POST", "/v1/faces/search", c.body, purpose); a.Problem(t) != c.kind {
			t.Errorf("%s: %d %s, want %s", c.name, a.Status, a.Body, c.kind)
		}
	}
	for _, bad := range []string{"X: y", "Purpose: ", "Purpose: curiosity"} {
		looks.Do(t, "POST", "/v1/faces/search", faceForm(t, p.Selfie), bad).Refused(t, "bad-value")
	}
	op.Do(t, "POST", "/v1/faces/search", faceForm(t, p.Selfie), purpose).Refused(t, "forbidden")
	added := appliancetest.Without(before, appliancetest.Counts(home.Leaves(t)))
	if added["face.search"]+added["access.template"] != 0 {
		t.Errorf("what was refused is in the log: %v", added)
	}
}

// Repeating a key repeats the search and audits it again. A different search with that key is refused.
func TestSearchAgain(t *testing.T) {
	t.Parallel()
	_, home := newTenant(t)
	staff := home.Key(t, access.Reviewer)
	p := appliancetest.Evidence(t)
	for range 2 {
		staff.Do(t, "POST", "/v1/faces/search", faceForm(t, p.Selfie, "k", "3"), purpose, "Idempotency-Key: search").Want(t, 200)
	}
	staff.Do(t, "POST", "/v1/faces/search", faceForm(t, p.Selfie, "k", "4"), purpose, "Idempotency-Key: search").Refused(t, "idempotency-key-reused")
	if n := appliancetest.Counts(home.Leaves(t))["face.search"]; n != 2 {
		t.Errorf("%d times in the log", n)
	}
}

// The result includes the search candidates from the time of the decision, for callers that may search faces.
func TestResultHasTheFaceSearch(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	_, home := newTenant(t)
	op := home.Key(t, access.Operator)
	p := appliancetest.Evidence(t)
	first := verifySelfie(t, op, "customer 1", p.Selfie).Text(t, "id")
	second := verifySelfie(t, op, "customer 2", p.Selfie).Text(t, "id")
	staff := home.Key(t, access.Reviewer)
	for id, want := range map[string]int{first: 0, second: 1} {
		var branch struct {
			Likeness *foundFaces `json:"likeness"`
		}
		op.Do(t, "GET", "/v1/sessions/"+id+"/result", nil, purpose).Want(t, 200).JSON(t, &branch)
		if branch.Likeness != nil {
			t.Errorf("a branch is told whom the face is like: %+v", branch.Likeness)
		}
		var r struct {
			Likeness foundFaces `json:"likeness"`
		}
		staff.Do(t, "GET", "/v1/sessions/"+id+"/result", nil, purpose).Want(t, 200).JSON(t, &r)
		l := r.Likeness.Subjects
		if l == nil || l.Compared != want || len(l.Candidates) != want || (l.Outcome == "found") != (want == 1) ||
			r.Likeness.Blocklist == nil || l.FPIR != 0.01 {
			t.Errorf("want %d candidates: %+v", want, r.Likeness)
		} else if want == 1 && l.Candidates[0].Session != first {
			t.Errorf("candidates %+v, want the first session", l.Candidates)
		}
	}
}

// The search's limits in the description are those of the program.
func TestSearchLimits(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	_, home := newTenant(t)
	staff := home.Key(t, access.Reviewer)
	p := appliancetest.Evidence(t)
	form := appliancetest.Description(t).Components.Schemas["SearchForm"].Value.Properties
	k, fpir := form["k"].Value, form["fpir"].Value
	number := func(v float64) string { return strconv.FormatFloat(v, 'g', -1, 64) }
	for _, c := range []struct {
		name, value string
		status      int
	}{
		{"k", number(*k.Min), 200}, {"k", number(*k.Min - 1), 400}, {"k", number(*k.Max), 200}, {"k", number(*k.Max + 1), 400},
		{"fpir", number(*fpir.Max), 200}, {"fpir", number(*fpir.Max + 0.001), 400}, {"fpir", number(*fpir.Min), 400}, {"fpir", "1e-300", 200},
	} {
		staff.Do(t, "POST", "/v1/faces/search", faceForm(t, p.Stranger, c.name, c.value), purpose).Want(t, c.status)
	}
	for _, name := range []string{"list", "engine"} {
		for _, v := range form[name].Value.Enum {
			if v != "graph" {
				staff.Do(t, "POST", "/v1/faces/search", faceForm(t, p.Stranger, name, v.(string)), purpose).Want(t, 200)
			}
		}
	}
}
