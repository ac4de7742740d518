package webhook_test

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/egress"
	"gatehouse/appliance/ops/webhook"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/state/outbox"
	"gatehouse/store/testwait"
)

// The standard's reference library verifies the signatures, also during secret rotation.
func TestSignatures(t *testing.T) {
	w := found(t)
	r := receive(t, ok)
	n := w.notifier()
	h := w.add(n, r.URL)
	run(t, n)
	verified := func(secret string, q request) error {
		v, err := standardwebhooks.NewWebhook(secret)
		must(t, err)
		return v.Verify(q.body, q.header)
	}
	w.session("ses_1")
	w.settled(h)
	second, err := n.AddSecret(t.Context(), admin(), h.Id, nil)
	must(t, err)
	w.session("ses_2")
	w.settled(h)
	_, err = n.DropSecret(t.Context(), admin(), h.Id)
	must(t, err)
	w.session("ses_3")
	w.settled(h)
	ids := map[string]bool{}
	for _, q := range r.all() {
		first, next := verified(*h.Secret, q) == nil, verified(*second.Secret, q) == nil
		if first != (q.Data.Session != "ses_3") || next != (q.Data.Session != "ses_1") {
			t.Errorf("%s: the first secret verifies it: %t, the second: %t", q.body, first, next)
		}
		q.body = bytes.Replace(q.body, []byte("ses_"), []byte("sex_"), 1)
		if verified(*h.Secret, q) == nil || verified(*second.Secret, q) == nil {
			t.Error("an altered body is verified")
		}
		ids[q.header.Get("webhook-id")] = true
	}
	if len(ids) != 9 || len(r.all()) != 9 {
		t.Errorf("%d requests with %d ids, want 9", len(r.all()), len(ids))
	}
}

// A body has exactly these fields, none of them personal.
func TestBody(t *testing.T) {
	w := found(t)
	r := receive(t, ok)
	n := w.notifier()
	h := w.add(n, r.URL, state.EventFailed)
	run(t, n)
	w.session("ses_1")
	w.settled(h)
	if len(r.all()) != 1 {
		t.Fatalf("%d requests", len(r.all()))
	}
	body := string(r.all()[0].body)
	before, rest, _ := strings.Cut(body, `"timestamp":"2`)
	_, after, _ := strings.Cut(rest, `Z"`)
	assert.Equal(t, `{"type":"session.failed",`, before, "before: %v", body)
	assert.Equal(t, `,"data":{"session":"ses_1","state":"failed","kind":"identity"}}`, after, "after")
}

func TestEveryMessageOfATrialSaysSo(t *testing.T) {
	w := foundAs(t, true)
	r := receive(t, ok)
	n := w.notifier()
	h := w.add(n, r.URL)
	run(t, n)
	w.session("ses_1")
	w.settled(h)
	_, err := n.Test(t.Context(), admin(), h.Id, nil)
	require.NoError(t, err)

	require.Len(t, r.all(), 4, "three events and the test")
	for _, message := range r.all() {
		assert.Contains(t, string(message.body), `"test":true,"trial":true`, message.Type)
	}
}

func TestBodyHasTheChipsAssurance(t *testing.T) {
	w := found(t)
	r := receive(t, ok)
	n := w.notifier()
	h := w.add(n, r.URL, state.EventDecided)
	run(t, n)
	w.submitted("ses_1")
	w.do(command.Type_COMPLETE, audit.DecisionMake, &command.Complete{Session: "ses_1", Attempt: 1, Outcome: state.Rejected,
		Result:    &command.Result{Session: "ses_1", Summary: []byte("sealed"), Detail: []byte("sealed")},
		Assurance: "chip", Presence: "challenge", CloningExcluded: true})
	w.settled(h)
	all := r.all()
	require.Len(t, all, 1, "all")
	assert.Regexp(t, `"assurance":\{"document":"chip","cloning_excluded":true,"presence":"challenge"\}\}\}$`, string(all[0].body))
}

// A failed delivery is retried before the session's later events, and blocks no other session.
func TestOrderOfASession(t *testing.T) {
	w := found(t)
	var refused atomic.Int32
	r := receive(t, func(a http.ResponseWriter, q request) {
		if q.Data.Session == "ses_1" && refused.Add(1) <= 2 {
			a.WriteHeader(http.StatusServiceUnavailable)
		}
	})
	n := w.notifier()
	h := w.add(n, r.URL)
	run(t, n)
	for _, s := range []string{"ses_1", "ses_2", "ses_3"} {
		w.session(s)
	}
	w.settled(h)
	for _, s := range []string{"ses_1", "ses_2", "ses_3"} {
		assert.Equal(t, "returned failed erased", r.of(s), "%s: of", s)
	}
	if got := len(r.all()); got != 11 || w.backlog(h).GivenUp != 0 {
		t.Errorf("%d requests, given up: %v", got, w.backlog(h))
	}
	failed := slices.DeleteFunc(n.Attempts(h.Id), func(t webhook.Attempt) bool { return t.Failure == "" })
	require.Len(t, failed, 2, "failed")
	assert.Equal(t, "ses_1", failed[0].Session, "failed[0].Session")
	assert.Equal(t, 2, failed[0].Number, "failed[0].Number")
	assert.Equal(t, 503, failed[1].Status, "failed[1].Status: %+v", failed)
	assert.Contains(t, failed[1].Failure, "503")
}

// An event that keeps failing is abandoned, blocks no later event, and can be resent.
func TestGivenUp(t *testing.T) {
	w := found(t)
	var well atomic.Bool
	r := receive(t, func(a http.ResponseWriter, q request) {
		if q.Type == state.EventReturned && !well.Load() {
			a.WriteHeader(http.StatusInternalServerError)
		}
	})
	n := w.notifier()
	h := w.add(n, r.URL)
	run(t, n)
	w.session("ses_1")
	w.settled(h)
	got := r.of("ses_1")
	require.Equal(t, "returned failed erased", got, "of")
	require.EqualValues(t, 1, w.backlog(h).GivenUp, "backlog.GivenUp")
	d, err := n.Deliveries(t.Context(), admin(), h.Id)
	must(t, err)
	require.Len(t, d.Undelivered, 1, "Undelivered")
	assert.Equal(t, egress.RefusedStatus, d.Undelivered[0].Cause, "Undelivered[0].Cause")
	assert.Equal(t, 500, *d.Undelivered[0].Status, "Undelivered[0].Status: %+v", d)
	assert.Len(t, d.Attempts, 5, "Attempts")
	well.Store(true)
	_, err = n.Resend(t.Context(), admin(), h.Id, []string{d.Undelivered[0].Event}, nil)
	must(t, err)
	n.Wake()
	w.settled(h)
	all := r.all()
	if last := all[len(all)-1]; last.Type != state.EventReturned || last.header.Get("webhook-id") != d.Undelivered[0].Event || w.backlog(h).GivenUp != 0 {
		t.Errorf("the last is %s, %v", last.body, w.backlog(h))
	}
}

// An unresponsive endpoint blocks no other.
func TestSilentWebhook(t *testing.T) {
	w := found(t)
	release := make(chan struct{})
	silent := receive(t, func(http.ResponseWriter, request) { <-release })
	r := receive(t, ok)
	n := w.notifier()
	stuck, h := w.add(n, silent.URL), w.add(n, r.URL)
	run(t, n)
	t.Cleanup(func() { close(release) }) // before it is waited for
	for i := range 20 {
		w.session(fmt.Sprint("ses_", i))
	}
	w.settled(h)
	if n := len(r.all()); n != 60 {
		t.Errorf("%d of 60", n)
	}
	if n := len(silent.all()); n > 8 || w.backlog(stuck).Waiting != 60 {
		t.Errorf("%d requests at once to a silent webhook, %v", n, w.backlog(stuck))
	}
}

// A new leader resumes delivery. Nothing is lost, and a clean handover causes no duplicates.
func TestAnotherLeader(t *testing.T) {
	w := found(t)
	r := receive(t, ok)
	first, second := w.notifier(), w.notifier()
	h := w.add(first, r.URL)
	stop := run(t, first)
	for i := range 10 {
		w.session(fmt.Sprint("ses_", i))
		if i == 5 {
			stop()
			run(t, second)
		}
	}
	w.settled(h)
	if n := len(r.all()); n != 30 {
		t.Errorf("%d requests of 30", n)
	}
	// If the leader crashes before its deliveries are committed, they are repeated.
	w.noQuorum.Store(true)
	w.session("ses_x")
	testwait.For(t, "three more", func() bool { return len(r.all()) >= 33 })
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	second.Run(ctx)
	w.noQuorum.Store(false)
	run(t, w.notifier())
	w.settled(h)
	assert.Regexp(t, `^returned failed erased`, r.of("ses_x"))
}

// While the node is sealed nothing can be signed, and nothing is lost.
func TestSealed(t *testing.T) {
	w := found(t)
	r := receive(t, ok)
	n := w.notifier()
	h := w.add(n, r.URL)
	w.keys.Seal()
	run(t, n)
	w.session("ses_1")
	if got := len(r.all()); got != 0 {
		t.Errorf("%d requests by a sealed node", got)
	}
	must(t, w.keys.UnsealFile())
	w.settled(h)
	assert.Equal(t, "returned failed erased", r.of("ses_1"), "of")
	assert.Zero(t, w.backlog(h).GivenUp, "backlog.GivenUp")
}

func TestRemovedWebhook(t *testing.T) {
	w := found(t)
	r := receive(t, func(a http.ResponseWriter, _ request) { a.WriteHeader(http.StatusNotFound) })
	n := w.notifier(func(c *webhook.Config) { c.RetryDelays, c.GiveUp = nil, 0 })
	h := w.add(n, r.URL)
	run(t, n)
	w.session("ses_1")
	testwait.For(t, "a try", func() bool { return len(n.Attempts(h.Id)) > 0 })
	_, err := n.Remove(t.Context(), admin(), h.Id)
	must(t, err)
	n.Wake()
	testwait.For(t, "an end", func() bool { return len(n.Attempts(h.Id)) == 0 })
	s, err := n.Status(bank)
	require.NoError(t, err)
	assert.Equal(t, webhook.Status{}, s, "Status")
}

func TestAlarmBeforeEventsAreDropped(t *testing.T) {
	w := found(t)
	n := w.notifier()
	h := w.add(n, receive(t, ok).URL)
	filling := func() string {
		s, err := n.Status("")
		must(t, err)
		return s.Filling
	}
	for i := 0; w.backlog(h).Waiting < outbox.MaxWebhookEvents/2; i++ {
		require.Empty(t, filling(), "the alarm after %d sessions", i)
		w.session(fmt.Sprint("ses_", i))
		if i%100 == 0 {
			must(t, w.s.Commit())
		}
	}
	assert.Contains(t, filling(), h.Id, "the alarm at half of the limit")
	assert.Zero(t, w.backlog(h).Dropped, "dropped events")
}
