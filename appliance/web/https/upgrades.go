package https

import (
	"context"
	"net/http"
	"strings"

	"golang.org/x/sync/semaphore"
)

// upgrades holds the requests that become WebSockets. net/http forgets those, so they would run on while the node closes its
// state and its engine.
type upgrades struct {
	stop    context.CancelFunc // cancels their contexts
	running *semaphore.Weighted
}

// track returns a handler whose WebSockets end with stop. It must be called before the other methods.
func (u *upgrades) track(next http.Handler) http.Handler {
	var stopping context.Context
	stopping, u.stop = context.WithCancel(context.Background())
	u.running = semaphore.NewWeighted(maxConnections)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !strings.EqualFold(r.Header.Get("Upgrade"), "websocket") {
			next.ServeHTTP(w, r)
			return
		}
		if !u.running.TryAcquire(1) {
			http.Error(w, "the node is stopping", http.StatusServiceUnavailable)
			return
		}
		defer u.running.Release(1)

		ctx, cancel := context.WithCancel(r.Context())
		defer cancel()
		defer context.AfterFunc(stopping, cancel)()
		next.ServeHTTP(w, r.WithContext(ctx))
	})
}

// wait returns when all their handlers have returned, or ctx is done.
func (u *upgrades) wait(ctx context.Context) {
	_ = u.running.Acquire(ctx, maxConnections) // the node stops either way
}
