package webhook_test

import (
	"strconv"
	"strings"
	"testing"
	"time"

	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"

	"gatehouse/appliance/ops/webhook"
)

// The signature covers the time and the id. The standard's reference library therefore rejects a recorded request that
// is sent again later, whether or not its headers are updated.
func TestReplayedRequestIsRejected(t *testing.T) {
	w := found(t)
	r := receive(t, ok)
	n := w.notifier(func(c *webhook.Config) { c.Now = func() time.Time { return time.Now().Add(-10 * time.Minute) } })
	h := w.add(n, r.URL)
	run(t, n)
	w.session("ses_1")
	w.settled(h)
	v, err := standardwebhooks.NewWebhook(*h.Secret)
	must(t, err)
	q := r.all()[0]
	must(t, v.VerifyIgnoringTimestamp(q.body, q.header))
	if err := v.Verify(q.body, q.header); err == nil || !strings.Contains(err.Error(), "too old") {
		t.Errorf("ten minutes later: %v", err)
	}
	for name, value := range map[string]string{"webhook-timestamp": strconv.FormatInt(time.Now().Unix(), 10), "webhook-id": "msg_other"} {
		header := q.header.Clone()
		header.Set(name, value)
		if v.VerifyIgnoringTimestamp(q.body, header) == nil {
			t.Errorf("the signature does not cover %s", name)
		}
	}
}
