package rest_test

import (
	"bufio"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/testtier"
)

const purpose = "Purpose: review"

func TestLifeOfASession(t *testing.T) {
	t.Parallel()
	home, op := newOperator(t)
	p := appliancetest.Evidence(t)
	made := op.Do(t, "POST", "/v1/sessions", appliancetest.JSON(appliancetest.Request("customer 1"))).Want(t, 201)
	id := made.Text(t, "id")
	path := "/v1/sessions/" + id
	assert.Equal(t, "created", made.Text(t, "state"), "created: state")
	assert.Equal(t, path, made.Header.Get("Location"), "created: Location")
	assert.Equal(t, "interactive", made.Text(t, "priority"), "created: priority")
	assert.Empty(t, made.Text(t, "decision"), "created: decision")
	op.Do(t, "POST", path+"/submit", nil).Refused(t, "evidence-missing")
	home.Key(t, access.Reviewer).Do(t, "GET", path+"/evidence/selfie", nil, purpose).Refused(t, "not-found")
	home.Key(t, access.Reviewer).Do(t, "GET", path+"/result", nil, purpose).Refused(t, "not-decided")
	e := op.Put(t, id, "document_front", p.Document).Want(t, 200)
	assert.Equal(t, "1", e.Text(t, "tries"), "kept: tries")
	assert.Equal(t, fmt.Sprint(len(p.Document)), e.Text(t, "bytes"), "kept: bytes")
	assert.Equal(t, "image/jpeg", e.Text(t, "media_type"), "kept: media_type")
	assert.Empty(t, e.Text(t, "refused"), "kept: refused")
	a := op.Do(t, "GET", path, nil).Want(t, 200)
	if a.Text(t, "state") != "collecting" {
		t.Errorf("with one picture: %s", a.Body)
	}
	op.Do(t, "POST", path+"/submit", nil).Refused(t, "evidence-missing")
	op.Put(t, id, "selfie", p.Selfie).Want(t, 200)
	a = op.Do(t, "POST", path+"/submit?wait=30s", nil).Want(t, 200)
	var s struct {
		State, Subject string
		SubmittedAt    time.Time `json:"submitted_at"`
		FinishedAt     time.Time `json:"finished_at"`
		Attempt        int
		Decision       struct {
			Outcome, Rules string
			Score          *float64
			Reasons        []any
			Signals        []struct {
				Name, Status, Model string
				Threshold, FMR      *float64
			}
			Models  []struct{ Name, SHA256 string }
			Timings map[string]float64 `json:"timings_ms"`
		}
		Audit struct {
			Origin string
			Size   int64
		}
	}
	a.JSON(t, &s)
	require.Equal(t, "approved", s.State, "State")
	require.Equal(t, "approved", s.Decision.Outcome, "Decision.Outcome")
	require.Equal(t, 1, s.Attempt, "Attempt")
	require.False(t, s.SubmittedAt.After(s.FinishedAt), "SubmittedAt.After: %+v", s)
	require.NotZero(t, s.Audit.Size, "Audit.Size")
	require.Contains(t, s.Audit.Origin, home.ID)
	assert.NotEmpty(t, s.Decision.Rules, "the decision does not say by what it was made: Decision.Rules")
	require.NotEmpty(t, s.Decision.Models, "the decision does not say by what it was made: Decision.Models")
	require.Len(t, s.Decision.Models[0].SHA256, 64, "the decision does not say by what it was made: Decision.Models[0].SHA256")
	require.NotNil(t, s.Decision.Score, "the decision does not say by what it was made: Decision.Score")
	assert.Positive(t, s.Decision.Timings["total"], "the decision does not say by what it was made: Decision.Timings[total]")
	i := slices.IndexFunc(s.Decision.Signals, func(g struct {
		Name, Status, Model string
		Threshold, FMR      *float64
	}) bool {
		return g.Name == "face.match"
	})
	require.GreaterOrEqual(t, i, 0, "no match with its false match rate: Decision.Signals")
	require.NotNil(t, s.Decision.Signals[i].FMR, "no match with its false match rate: Decision.Signals[i].FMR")
	require.NotNil(t, s.Decision.Signals[i].Threshold, "no match with its false match rate: Decision.Signals[i].Threshold")
	assert.Equal(t, "passed", s.Decision.Signals[i].Status, "no match with its false match rate: Decision.Signals[i].Status: %+v", s.Decision.Signals)
	for _, private := range []string{"UTO", "customer 1", "surname"} {
		if strings.Contains(string(a.Body), private) {
			t.Errorf("the session shows %q: %s", private, a.Body)
		}
	}
	again := op.Do(t, "POST", path+"/submit", nil).Want(t, 200)
	assert.Equal(t, "approved", again.Text(t, "state"), "submitted again: state")
	assert.Equal(t, "1", again.Text(t, "attempt"), "submitted again: attempt")
	op.Put(t, id, "selfie", p.Stranger).Refused(t, "session-closed")
	leaves := home.Leaves(t)
	for _, l := range leaves {
		took, err := strconv.ParseFloat(fmt.Sprint(l.Data["duration_ms"]), 64)
		if l.Action == "decision.make" && (err != nil || took < math.Floor(s.Decision.Timings["total"])) {
			t.Errorf("the decision's duration does not cover its stages %v: %+v", s.Decision.Timings, l)
		}
	}
	counts := appliancetest.Counts(leaves)
	for action, n := range map[string]int{"session.create": 1, "consent.record": 1, "session.evidence.add": 2, "session.submit": 1,
		"document.process": 1, "face.process": 1, "liveness.process": 1, "duplicate.search": 1, "decision.make": 1, "template.enrol": 1} {
		if counts[action] != n {
			t.Errorf("%s is %d times in the log, want %d", action, counts[action], n)
		}
	}
}

func TestEvidence(t *testing.T) {
	t.Parallel()
	home, op := newOperator(t)
	p := appliancetest.Evidence(t)
	id := op.Create(t)
	first := op.Put(t, id, "selfie", p.Selfie).Want(t, 200)
	again := op.Put(t, id, "selfie", p.Selfie).Want(t, 200)
	if string(first.Body) != string(again.Body) {
		t.Errorf("the same bytes again are another try: %s, %s", first.Body, again.Body)
	}
	for n, picture := range [][]byte{p.Stranger, p.Document} {
		if got := op.Put(t, id, "selfie", picture).Want(t, 200).Text(t, "tries"); got != fmt.Sprint(n+2) {
			t.Errorf("try %s, want %d", got, n+2)
		}
	}
	op.Put(t, id, "selfie", p.Selfie).Refused(t, "tries-used-up")
	op.Put(t, id, "liveness_frame_1", p.Selfie).Want(t, 200)
	op.Put(t, id, "liveness_frame_1", p.Stranger).Want(t, 200)
	op.Put(t, id, "liveness_frame_1", p.Document).Refused(t, "tries-used-up")
	digest := func(b []byte) string {
		sum := sha256.Sum256(b)
		return "Digest: sha-256=" + base64.StdEncoding.EncodeToString(sum[:])
	}
	op.Put(t, id, "document_front", p.Document, digest(p.Selfie)).Refused(t, "digest-mismatch")
	for _, bad := range []string{"Digest: sha-256=", "Digest: md5=AAAA", "Digest: sha-256=AAAA", "Digest: x"} {
		op.Put(t, id, "document_front", p.Document, bad).Refused(t, "bad-value")
	}
	op.Put(t, id, "document_front", p.Document, digest(p.Document)).Want(t, 200)
	kept := home.Key(t, access.Reviewer).Do(t, "GET", "/v1/sessions/"+id+"/evidence/selfie", nil, purpose).Want(t, 200)
	assert.Equal(t, string(p.Document), string(kept.Body), "kept.Body")
	assert.Equal(t, "image/jpeg", kept.Header.Get("Content-Type"), "Content-Type")
	assert.Equal(t, "no-store", kept.Header.Get("Cache-Control"), "Cache-Control")
	var s struct{ Evidence []struct{ Slot string } }
	op.Do(t, "GET", "/v1/sessions/"+id, nil).Want(t, 200).JSON(t, &s)
	assert.Len(t, s.Evidence, 3, "Evidence")
	if n := appliancetest.Counts(home.Leaves(t))["session.evidence.add"]; n != 6 {
		t.Errorf("%d pictures in the log, 6 were kept", n)
	}
}

func TestETag(t *testing.T) {
	t.Parallel()
	_, op := newOperator(t)
	id := op.Create(t)
	path := "/v1/sessions/" + id
	tag := op.Do(t, "GET", path, nil).Want(t, 200).Header.Get("ETag")
	a := op.Do(t, "GET", path, nil, "If-None-Match: "+tag).Want(t, 304)
	assert.Empty(t, a.Body, "Body")
	assert.Equal(t, tag, a.Header.Get("ETag"), "ETag")
	assert.NotEmpty(t, tag, "tag")
	op.Put(t, id, "selfie", appliancetest.Evidence(t).Selfie).Want(t, 200)
	if a := op.Do(t, "GET", path, nil, "If-None-Match: "+tag).Want(t, 200); a.Header.Get("ETag") == tag {
		t.Error("the session changed, its tag did not")
	}
}

func TestWait(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	_, op := newOperator(t)
	id := op.Filled(t)
	path := "/v1/sessions/" + id
	start := time.Now()
	a := op.Do(t, "GET", path+"?wait=300ms", nil).Want(t, 200)
	assert.Equal(t, "collecting", a.Text(t, "state"), "state")
	assert.GreaterOrEqual(t, time.Since(start), 300*time.Millisecond, "Since")
	if a := op.Do(t, "POST", path+"/submit", nil).Want(t, 202); a.Text(t, "state") != "submitted" && a.Text(t, "state") != "processing" {
		t.Errorf("submitted: %s", a.Body)
	}
	a = op.Do(t, "GET", path+"?wait=30s", nil).Want(t, 200)
	assert.Equal(t, "approved", a.Text(t, "state"), "state")
}

// streamStates reads a stream to its end and returns the states in it.
func streamStates(t *testing.T, op *appliancetest.Client, path string, first func()) []string {
	t.Helper()
	r := op.Request(t, "GET", path+"/events", nil)
	res, err := appliancetest.NodeOf(t).Dial(t, nil).Do(r)
	require.NoError(t, err)
	defer res.Body.Close()
	require.Equal(t, 200, res.StatusCode, "res.StatusCode: %v", res.Header)
	require.Equal(t, "text/event-stream", res.Header.Get("Content-Type"), "Content-Type")
	schema := appliancetest.Description(t).Components.Schemas["Session"].Value
	var states []string
	for lines := bufio.NewScanner(res.Body); lines.Scan(); {
		data, ok := strings.CutPrefix(lines.Text(), "data: ")
		if !ok {
			continue
		}
		var v map[string]any
		require.NoError(t, json.Unmarshal([]byte(data), &v))
		assert.NoError(t, schema.VisitJSON(v), data)
		states = append(states, v["state"].(string))
		if len(states) == 1 {
			first()
		}
	}
	return states
}

func TestEvents(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	_, op := newOperator(t)
	path := "/v1/sessions/" + op.Filled(t)
	states := streamStates(t, op, path, func() { op.Do(t, "POST", path+"/submit", nil).Want(t, 202) })
	assert.Equal(t, "collecting", states[0], "told %v: states[0]", states)
	assert.Equal(t, "approved", states[len(states)-1], "told %v: states[len(states)-1]", states)
	assert.Contains(t, states, "processing", "told %v", states)
	assert.Equal(t, []string{"approved"}, streamStates(t, op, path, func() {}), "of a decided session")
}

// An unusable picture is returned and can be uploaded again.
func TestReturnedEvidence(t *testing.T) {
	t.Parallel()
	home, op := newOperator(t)
	p := appliancetest.Evidence(t)
	id := op.Create(t)
	path := "/v1/sessions/" + id
	op.Put(t, id, "document_front", p.Document[:len(p.Document)/2]).Want(t, 200)
	op.Put(t, id, "selfie", p.Selfie).Want(t, 200)
	a := op.Do(t, "POST", path+"/submit?wait=30s", nil).Want(t, 200)
	var s struct {
		State, Failure string
		Evidence       []struct{ Slot, Refused string }
	}
	a.JSON(t, &s)
	require.Equal(t, "collecting", s.State, "State: %s", a.Body)
	require.Equal(t, "picture_cut_off:document_front", s.Failure, "Failure")
	for _, e := range s.Evidence {
		assert.Equal(t, e.Slot == "document_front", e.Refused != "", "Refused != : %+v", e)
	}
	op.Do(t, "POST", path+"/submit", nil).Refused(t, "evidence-missing")
	if got := op.Put(t, id, "document_front", p.Document).Want(t, 200).Text(t, "tries"); got != "2" {
		t.Errorf("try %s", got)
	}
	a = op.Do(t, "POST", path+"/submit?wait=30s", nil).Want(t, 200)
	assert.Equal(t, "approved", a.Text(t, "state"), "state")
	assert.Empty(t, a.Text(t, "failure"), "failure")
	assert.Equal(t, "2", a.Text(t, "attempt"), "attempt")
	if appliancetest.Counts(home.Leaves(t))["session.return"] != 1 {
		t.Error("the return is not in the log")
	}
}

func TestBatch(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	_, op := newOperator(t)
	request := strings.Replace(appliancetest.Request(""), `{`, `{"priority":"batch",`, 1)
	p := appliancetest.Evidence(t)
	form := appliancetest.Form(t, appliancetest.Part{Name: "session", Kind: "application/json", Bytes: []byte(request)},
		appliancetest.Part{Name: "document_front", Kind: "image/jpeg", Bytes: p.Document},
		appliancetest.Part{Name: "selfie", Kind: "image/jpeg", Bytes: p.Stranger})
	a := op.Do(t, "POST", "/v1/verifications?wait=30s", form).Want(t, 200)
	assert.Equal(t, "batch", a.Text(t, "priority"), "priority")
	assert.Equal(t, "rejected", a.Text(t, "state"), "state")
	assert.NotContains(t, strings.ToLower(a.Text(t, "failure")), "fraud")
}

func TestListIsPaged(t *testing.T) {
	t.Parallel()
	_, op := newOperator(t)
	var want, got []string
	for range 103 {
		want = append(want, op.Create(t))
	}
	pages := 0
	for next := ""; ; pages++ {
		path := "/v1/sessions?limit=25"
		if next != "" {
			path += "&cursor=" + next
		}
		var page struct {
			Sessions []struct{ ID string }
			Next     string
		}
		op.Do(t, "GET", path, nil).Want(t, 200).JSON(t, &page)
		for _, s := range page.Sessions {
			got = append(got, s.ID)
		}
		if next = page.Next; next == "" {
			break
		}
	}
	assert.Equal(t, want, got, "result")
	assert.Equal(t, 4, pages, "pages")
	for _, bad := range []string{"limit=0", "limit=201", "limit=x", "limit=", "cursor=!", "cursor=", "limit=1&limit=2", "page=1"} {
		a := op.Do(t, "GET", "/v1/sessions?"+bad, nil)
		assert.Equal(t, 400, a.Status, "%s: Status", bad)
	}
}
