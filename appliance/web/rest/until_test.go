package rest_test

import (
	"bufio"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
)

// With until=final, wait and events outlast a review. Without it they end there.
func TestUntilFinal(t *testing.T) {
	t.Parallel()
	r := newSpecimenTenant(t)
	s := r.verify(t, "review", "approved", "review")
	path, of := "/v1/sessions/"+s.Text(t, "id"), s.Text(t, "case")
	if states := streamStates(t, r.op, path, func() {}); len(states) != 1 {
		t.Errorf("events without until: %v", states)
	}
	r.op.Do(t, "POST", path+"/submit?wait=30s&until=decided", nil).Want(t, 200)
	r.op.Do(t, "POST", path+"/submit?wait=1ms&until=final", nil).Want(t, 202)

	requests := [][2]string{{"GET", path}, {"POST", path + "/submit"}}
	answers := make(chan *appliancetest.Response, len(requests))
	for _, one := range requests {
		request := r.op.Request(t, one[0], one[1]+"?wait=30s&until=final", nil)
		go func() {
			a, err := r.op.Send(request)
			if err != nil {
				a = &appliancetest.Response{Body: []byte(err.Error())}
			}
			answers <- a
		}()
	}
	stream, err := appliancetest.NodeOf(t).Dial(t, nil).Do(r.op.Request(t, "GET", path+"/events?until=final", nil))
	require.NoError(t, err)
	defer stream.Body.Close()
	postToCase(t, r.reviewer, of, "claim", nil).Want(t, 200)
	postToCase(t, r.reviewer, of, "decision", map[string]string{"outcome": "approved", "reason": "same_person"}).Want(t, 200)
	for range requests {
		a := (<-answers).Want(t, 200)
		assert.Equal(t, "approved", a.Text(t, "state"), "state: %s", a.Body)
	}
	var told []string
	for lines := bufio.NewScanner(stream.Body); lines.Scan(); {
		if strings.HasPrefix(lines.Text(), "data: ") {
			told = append(told, lines.Text())
		}
	}
	require.Len(t, told, 2, "events: told")
	assert.Contains(t, told[0], `"state":"review"`, "events")
	assert.Contains(t, told[1], `"state":"approved"`, "events")
}

// A reviewer who asks for new pictures ends the wait, because the branch must act.
func TestUntilFinalEndsWithARetake(t *testing.T) {
	t.Parallel()
	r := newSpecimenTenant(t)
	form := appliancetest.VerificationForm(t, appliancetest.Outcome(t, "review"), appliancetest.Outcome(t, "approved"))
	first := r.op.Do(t, "POST", "/v1/verifications?wait=30s", form, "Idempotency-Key: k").Want(t, 200)
	r.op.Do(t, "POST", "/v1/verifications?wait=1ms&until=final", form, "Idempotency-Key: k").Want(t, 202)
	postToCase(t, r.reviewer, first.Text(t, "case"), "claim", nil).Want(t, 200)
	postToCase(t, r.reviewer, first.Text(t, "case"),
		"retake", map[string]any{"pictures": []map[string]string{{"slot": "selfie", "reason": "selfie.blurred"}}}).Want(t, 200)
	a := r.op.Do(t, "POST", "/v1/verifications?wait=30s&until=final", form, "Idempotency-Key: k").Want(t, 200)
	assert.Equal(t, "collecting", a.Text(t, "state"), "state: %s", a.Body)
}

func TestUnknownUntil(t *testing.T) {
	t.Parallel()
	_, home := newTenant(t)
	op := home.Key(t, access.Operator)
	path := "/v1/sessions/" + op.Filled(t)
	op.Do(t, "GET", path+"?until=never", nil).Refused(t, "bad-value")
	op.Do(t, "GET", path+"/events?until=never", nil).Refused(t, "bad-value")
	op.Do(t, "POST", path+"/submit?until=never", nil).Refused(t, "bad-value")
	p := appliancetest.Evidence(t)
	op.Do(t, "POST", "/v1/verifications?until=never", appliancetest.VerificationForm(t, p.Document, p.Selfie)).Refused(t, "bad-value")
	a := op.Do(t, "GET", path, nil)
	assert.Equal(t, "collecting", a.Text(t, "state"), "a refused request had an effect: state")
	assert.Equal(t, 1, countSessions(t, op), "a refused request had an effect: countSessions")
}
