package webhook

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io"
	"strconv"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/egress"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/audit"
	"gatehouse/store/command"
)

// TestResult is the result of sending a test message to a webhook.
type TestResult struct {
	Status  int // 0 if there was no response
	Took    time.Duration
	Failure *egress.Failure // nil if the message was received
}

// Test sends a test message to a webhook immediately, from this node.
func (n *Notifier) Test(ctx context.Context, c access.Caller, webhook string, idem *proposal.Idempotency) (*TestResult, error) {
	w, owner, _, err := n.loadWebhook(c.Tenant, webhook)
	if err != nil {
		return nil, err
	}
	random := make([]byte, 16)
	if _, err := io.ReadFull(n.Rand, random); err != nil {
		return nil, err
	}
	trial := n.State.IsTrial()
	b, err := json.Marshal(message{TypeTest, n.Now().UTC(), messageData{Webhook: w.Id, Test: owner.Test != "" || trial, Trial: trial}})
	if err != nil {
		return nil, err
	}
	t := &TestResult{}
	t.Status, t.Took, err = n.send(ctx, owner, w, "msg_"+hex.EncodeToString(random), b)
	if err != nil && !errors.As(err, &t.Failure) {
		return nil, err
	}
	e := proposal.Event(c, audit.WebhookTest, "webhook", w.Id)
	e.Facts = map[string]string{"status": strconv.Itoa(t.Status)}
	if t.Failure != nil {
		e.Result, e.Reason = string(audit.Failed), t.Failure.Code
	}
	a, err := n.Propose(ctx, c, command.Type_RECORD, nil, idem, e)
	if err == nil && a.Replay != nil { // results are not stored, so a replayed request sent the message again
		err = n.Record(ctx, c, e)
	}
	return t, err
}
