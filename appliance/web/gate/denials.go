package gate

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/ops/health"
	"gatehouse/store/audit"
)

// denialRecorder counts denied requests and records them in the audit log. It is rate-limited, so that
// unauthorised callers cannot flood the log.
type denialRecorder struct {
	proposer *proposal.Proposer
	metrics  *health.Metrics
	log      *slog.Logger
	now      func() time.Time
	limiter  *rateLimiter

	mu   sync.Mutex
	last time.Time // when an unknown credential was last recorded
}

// recordUnknownCredential records at most one event in ten seconds, across all callers.
func (d *denialRecorder) recordUnknownCredential(c access.Caller) {
	d.metrics.CountDenied("credential")
	reason := "unknown_credential"
	if c.Authn == access.ByToken {
		reason = "invalid_token"
	}
	if d.allow(d.now()) {
		d.record(c, audit.AuthDeny, reason)
	}
}

func (d *denialRecorder) allow(now time.Time) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if now.Sub(d.last) < 10*time.Second {
		return false
	}
	d.last = now
	return true
}

// recordMissingRole records a burst of five events per client, then one per second.
func (d *denialRecorder) recordMissingRole(c access.Caller) {
	d.metrics.CountDenied("role")
	if d.limiter.allowDenialEvent(c.Client, d.now()) {
		d.record(c, audit.AuthzDeny, "role")
	}
}

// record writes a denial to the audit log. The request is denied even if that fails.
func (d *denialRecorder) record(c access.Caller, action audit.Action, reason string) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	e := proposal.Event(c, action, "", "")
	e.Result, e.Reason = string(audit.Denied), reason
	if err := d.proposer.Record(ctx, c, e); err != nil {
		d.log.Warn("a denial could not be recorded in the audit log", "request", c.Request, "error", err)
	}
}
