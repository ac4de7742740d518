package appliance_test

import (
	"bytes"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/kyc/verification/jobs"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

func assertRetryAfter(t *testing.T, a *appliancetest.Response) {
	t.Helper()
	s, err := strconv.Atoi(a.Header.Get("Retry-After"))
	require.NoError(t, err, "Retry-After")
	assert.GreaterOrEqual(t, s, 1, "Retry-After: Atoi")
	assert.LessOrEqual(t, s, 60, "Retry-After: Atoi")
}

// Work beyond the queue's capacity is refused, and accepted work completes.
func TestFullQueue(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := appliancetest.Start(t, appliancetest.Config(func(c *appliance.Config) { c.Queue = 2 }))
	op := n.Home.Key(t, access.Operator)
	many := 16
	if testtier.RaceDetector {
		many = 10
	}
	var sessions []string
	for range many {
		sessions = append(sessions, op.FilledOf(t, "customer 1"))
	}
	p := appliancetest.Evidence(t)
	form := appliancetest.VerificationFormOf(t, "customer 1", p.Document, p.Selfie)
	var wait sync.WaitGroup
	answers := make([]*appliancetest.Response, many)
	for i, id := range sessions {
		r := op.Request(t, "POST", "/v1/sessions/"+id+"/submit", nil)
		wait.Go(func() {
			var err error
			answers[i], err = op.Send(r)
			assert.NoError(t, err)
		})
	}
	wait.Wait()
	// While they run, the one-call verification is refused before it creates a session.
	refusedForms := 0
	for range 3 {
		if a := op.Do(t, "POST", "/v1/verifications", form); a.Status == 429 {
			a.Refused(t, "overloaded")
			assertRetryAfter(t, a)
			refusedForms++
		}
	}
	accepted, refused := 0, 0
	for i, a := range answers {
		if a == nil {
			t.Fatal("a request has no answer")
		}
		switch a.Status {
		case http.StatusAccepted, http.StatusOK:
			accepted++
			if s := op.Do(t, "GET", "/v1/sessions/"+sessions[i]+"?wait=30s", nil).Want(t, 200); s.Text(t, "state") != "approved" {
				t.Errorf("an accepted session is %s", s.Body)
			}
		case http.StatusTooManyRequests:
			refused++
			a.Refused(t, "overloaded")
			assertRetryAfter(t, a)
			if s := op.Do(t, "GET", "/v1/sessions/"+sessions[i], nil).Want(t, 200); s.Text(t, "state") != "collecting" {
				t.Errorf("a refused session is %s", s.Body)
			}
		default:
			t.Errorf("unexpected response %d %s", a.Status, a.Body)
		}
	}
	assert.GreaterOrEqual(t, accepted, 2, "accepted: %d", refusedForms)
	assert.NotZero(t, refused, "refused")
	// A refused request is accepted once there is capacity.
	for i, a := range answers {
		if a.Status == http.StatusTooManyRequests {
			op.Do(t, "POST", "/v1/sessions/"+sessions[i]+"/submit?wait=30s", nil).Want(t, 200)
			break
		}
	}
	if got := appliancetest.Counts(n.Home.Leaves(t))["session.submit"]; got < accepted+1 {
		t.Errorf("%d submissions in the log, %d were accepted", got, accepted+1)
	}
}

func TestAdmittedVerificationIsFinished(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := appliancetest.Start(t, appliancetest.Config(func(c *appliance.Config) { c.Queue = 1 }))
	op := n.Home.Key(t, access.Operator)
	p := appliancetest.Evidence(t)
	form := appliancetest.VerificationFormOf(t, "customer 1", p.Document, p.Selfie)
	const path, key = "/v1/verifications?wait=0s", "Idempotency-Key: visit-1"
	n.Serving(t)
	n.Appliance().Jobs().Pause()
	defer n.Appliance().Jobs().Resume()

	rest, send := io.Pipe()
	slow, cut := op.Request(t, "POST", path, form, key), len(form.Bytes)-2000
	slow.Body = io.NopCloser(io.MultiReader(bytes.NewReader(form.Bytes[:cut]), rest))
	var wait sync.WaitGroup
	wait.Go(func() {
		if a, err := op.Send(slow); assert.NoError(t, err) {
			assert.Equal(t, http.StatusAccepted, a.Status, "the admitted request: %s", a.Body)
		}
	})
	testwait.For(t, "the session", func() bool { return bytes.Contains(op.Do(t, "GET", "/v1/sessions", nil).Body, []byte("ses_")) })
	op.Do(t, "POST", path, form).Want(t, http.StatusAccepted)
	op.Do(t, "POST", path, form, "Idempotency-Key: visit-2").Refused(t, "overloaded")
	op.Do(t, "POST", path, form, key).Refused(t, "overloaded") // it repeats one that is not accepted yet
	_, err := send.Write(form.Bytes[cut:])
	require.NoError(t, err, "sending the rest")
	require.NoError(t, send.Close(), "ending the body")
	wait.Wait()
	op.Do(t, "POST", path, form, key).Want(t, http.StatusAccepted)
}

func TestRepeatedAndRefusedUploadsLeaveNoFile(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	c := appliancetest.StartCluster(t)
	op := c.Nodes[0].Home.Key(t, access.Operator)
	p := appliancetest.Evidence(t)
	id := op.Create(t)
	op.Put(t, id, "selfie", p.Selfie).Want(t, 200)
	op.Put(t, id, "selfie", p.Selfie).Want(t, 200)
	op.Put(t, id, "document_front", p.Document, "Digest: sha-256="+strings.Repeat("A", 43)+"=").Refused(t, "digest-mismatch")

	names := map[string]bool{}
	for _, n := range c.Nodes {
		require.NoError(t, filepath.WalkDir(filepath.Join(n.Data, "blobs"), func(path string, d fs.DirEntry, err error) error {
			if err == nil && !d.IsDir() && len(d.Name()) > 50 && !strings.Contains(path, "blobs/tmp") {
				names[d.Name()] = true
			}
			return nil // a copy may be arriving
		}))
	}
	assert.Len(t, names, 1, "the blobs on all nodes")
}

func TestRate(t *testing.T) {
	testtier.Sequential(t)
	t.Parallel()
	n := appliancetest.NodeOf(t)
	op := n.Tenant(t).Key(t, access.Operator)
	other := n.Tenant(t).Key(t, access.Operator)
	n.Clock.Stop(t)
	let := 0
	for ; ; let++ {
		a := op.Do(t, "GET", "/v1/sessions", nil)
		if a.Status == 429 {
			a.Refused(t, "too-many-requests")
			assertRetryAfter(t, a)
			break
		}
		if a.Want(t, 200); let > 1000 {
			t.Fatal("a thousand requests at one moment")
		}
	}
	if let != 400 { // two seconds of 200
		t.Errorf("%d requests were let in at one moment", let)
	}
	other.Do(t, "GET", "/v1/sessions", nil).Want(t, 200)
	n.Clock.Advance(time.Second)
	op.Do(t, "GET", "/v1/sessions", nil).Want(t, 200)
}

func TestConcurrency(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := appliancetest.NodeOf(t)
	op := n.Tenant(t).Key(t, access.Operator)
	id := op.Create(t)
	const many = 300
	n.Clock.Advance(time.Minute) // the rate is not what is tested
	refused := make(chan *appliancetest.Response, many)
	var wait sync.WaitGroup
	for range many {
		r := op.Request(t, "GET", "/v1/sessions/"+id+"?wait=4s", nil)
		wait.Go(func() {
			a, err := op.Send(r)
			switch {
			case err != nil:
				t.Error(err)
			case a.Status == 429:
				refused <- a
			case a.Status != 200:
				t.Errorf("status %d, want 200: %s", a.Status, a.Body)
			}
		})
	}
	wait.Wait()
	close(refused)
	assert.NotEmpty(t, refused, "refused: %d", many)
	assert.LessOrEqual(t, len(refused), many-256, "length of refused")
	for a := range refused {
		a.Refused(t, "too-many-requests")
		assertRetryAfter(t, a)
	}
	op.Do(t, "GET", "/v1/sessions/"+id, nil).Want(t, 200)
}

// Single capabilities are bounded too.
func TestSingleCapabilities(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	n := appliancetest.NodeOf(t)
	op := n.Tenant(t).Key(t, access.Operator)
	p := appliancetest.Evidence(t)
	form := appliancetest.Form(t, appliancetest.Part{Name: "a", Kind: "image/jpeg", Bytes: p.Selfie},
		appliancetest.Part{Name: "b", Kind: "image/jpeg", Bytes: p.Stranger})
	var wait sync.WaitGroup
	var mu sync.Mutex
	status := map[int]int{}
	for range 40 {
		r := op.Request(t, "POST", "/v1/faces/compare", form)
		wait.Go(func() {
			a, err := op.Send(r)
			if err != nil {
				t.Error(err)
				return
			}
			mu.Lock()
			defer mu.Unlock()
			status[a.Status]++
			if a.Status == 429 {
				assertRetryAfter(t, a)
			} else if !strings.Contains(string(a.Body), `"match":false`) {
				t.Errorf("want no match: %s", a.Body)
			}
		})
	}
	wait.Wait()
	assert.NotZero(t, status[200], "status[200]")
	assert.NotZero(t, status[429], "status[429]")
	assert.Equal(t, 40, status[200]+status[429], "status[200] + status[429]")
}

// A long queue raises an alarm that monitoring sees, and that ends when the queue has drained.
func TestLongQueueRaisesAnAlarm(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := appliancetest.Start(t)
	n.Serving(t)
	pool := n.Appliance().Jobs()
	pool.Pause()
	add := func(i int) { pool.Add(jobs.Job{Tenant: n.Home.ID, Session: fmt.Sprint("ses_", i), Batch: i%2 == 0}) }
	for i := range 1000 {
		add(i)
	}
	if backlog := pool.DescribeBacklog(); backlog != "" {
		t.Errorf("at the limit: %s", backlog)
	}
	add(1000)
	await := func(value string) {
		testwait.For(t, "the alarm to be "+value, func() bool {
			return strings.Contains(string(n.Home.Admin.Do(t, "GET", "/metrics", nil).Want(t, 200).Body), `gatehouse_alarm{alarm="queue_long"} `+value)
		})
	}
	await("1")
	pool.Resume()
	await("0")
}
