package service

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/node"
)

func webhookFigures() []figure.Figure {
	return []figure.Figure{figure.Info("webhook_p50_ms", "ms", 1), figure.Goal("webhook_p95_ms", "ms", 1, "<", 200)}
}

// delivery holds the times at which an event was received and at which it happened.
type delivery struct{ at, happened time.Time }

// webhooks measures the time from a decision until the bank's system receives its webhook.
func (s *benchmark) webhooks(ctx context.Context) (err error) {
	e, in, err := s.makeEvidence(ctx)
	if err != nil {
		return err
	}
	if err := e.Close(); err != nil {
		return err
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	heard := make(chan delivery, 1)
	receiver := &http.Server{Handler: http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		now := time.Now()
		var event struct {
			Timestamp time.Time
		}
		if json.NewDecoder(r.Body).Decode(&event) == nil {
			heard <- delivery{now, event.Timestamp}
		}
	})}
	go func() { _ = receiver.Serve(l) }() // it ends with Close
	defer receiver.Close()
	n, err := node.Start(ctx, s.program, s.workers, s.dir+"/webhooks", node.Credentials{}, "--webhook-allow", "127.0.0.1")
	if err != nil {
		return err
	}
	took, err := s.timeDeliveries(ctx, &bench{benchmark: s, node: n, in: in}, "http://"+l.Addr().String(), heard)
	if err != nil {
		return errors.Join(err, n.Kill())
	}
	p50, p95 := figure.Percentile(took, 50), figure.Percentile(took, 95)
	s.Measure("webhook_p50_ms", p50)
	s.Measure("webhook_p95_ms", p95)
	t := figure.Table{TerminalOnly: true,
		Title: "From a decision to its webhook delivery, in ms", Head: []string{"decisions", "p50", "p95", "goal of p95"},
		Note: "From the proposal of the decision, so the commit is included, until the receiver on this machine has read the request. One caller."}
	t.Add(fmt.Sprint(len(took)), fmt.Sprintf("%.1f", p50), fmt.Sprintf("%.1f", p95), "< 200")
	s.Table(t)
	return n.Stop()
}

// timeDeliveries runs verifications one at a time, and returns each one's webhook delay.
func (s *benchmark) timeDeliveries(ctx context.Context, b *bench, address string, heard <-chan delivery) (ms []float64, err error) {
	if b.clients, err = b.node.Callers(1); err != nil {
		return nil, err
	}
	if _, err := b.clients[0].AddWebhook(ctx, "", api.WebhookRequest{Url: address}); err != nil {
		return nil, err
	}
	count := s.ifQuick(8, 40)
	for i := range count {
		fmt.Fprintf(s.Progress, "webhooks, %d/%d\n", i+1, count)
		if err := b.verify(ctx, 0); err != nil {
			return nil, err
		}
		select {
		case t := <-heard:
			ms = append(ms, float64(t.at.Sub(t.happened).Microseconds())/1000)
		case <-time.After(node.StartTime):
			return nil, errors.New("the webhook was told nothing")
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	return ms, nil
}
