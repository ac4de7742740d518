package gate

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/web/rest"
)

// bare returns a gate with all routes and no handlers.
func bare(t *testing.T, now time.Time, rate, concurrent int) *gate {
	t.Helper()
	c := Config{Rate: rate, Concurrent: concurrent, Config: rest.Config{Now: func() time.Time { return now }}}
	d := &denialRecorder{limiter: newRateLimiter("credential", rate, concurrent)}
	r := newRouter()
	new(rest.Server).Register(r)
	g, err := newGate(c, r, d, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	return g
}

func refused(t *testing.T, err error) {
	t.Helper()
	var p *problem.Problem
	if !errors.As(err, &p) || p.Kind != problem.TooMany || p.After <= 0 {
		t.Errorf("let in, or refused otherwise: %v", err)
	}
}

// All of a tenant's clients together are limited to a few clients' share.
func TestTenantIsBounded(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	client := func(n int) access.Caller { return access.Caller{Tenant: "ten_a", Client: fmt.Sprint("cli_", n)} }
	t.Run("at one time", func(t *testing.T) {
		g := bare(t, now, 1000, 2)
		var leave []func()
		for n := range tenantShare * 2 {
			release, err := g.acquireRateLimit(client(n))
			if err != nil {
				t.Fatalf("client %d: %v", n, err)
			}
			leave = append(leave, release)
		}
		late := client(100)
		for range 3 { // a request that the tenant's limit refuses is not charged to the client
			_, err := g.acquireRateLimit(late)
			refused(t, err)
		}
		if _, err := g.acquireRateLimit(access.Caller{Tenant: "ten_b", Client: "cli_b"}); err != nil {
			t.Errorf("another tenant: %v", err)
		}
		leave[0]()
		leave[1]()
		for range 2 {
			if _, err := g.acquireRateLimit(late); err != nil {
				t.Errorf("when there is room again: %v", err)
			}
		}
	})
	t.Run("a second", func(t *testing.T) {
		g := bare(t, now, 5, 1000)
		for n := range tenantShare * 2 * 5 { // the burst
			release, err := g.acquireRateLimit(client(n))
			if err != nil {
				t.Fatalf("client %d: %v", n, err)
			}
			release()
		}
		_, err := g.acquireRateLimit(client(1000))
		refused(t, err)
		if _, err := g.acquireRateLimit(access.Caller{Tenant: "ten_b", Client: "cli_b"}); err != nil {
			t.Errorf("another tenant: %v", err)
		}
	})
}
