package gate

import (
	"context"
	"net/http"
	"sync"
	"time"

	"gatehouse/appliance/base/task"
)

// postponeOnProgress returns a context whose progress postpones the deadline of the response. The caller must call answered before
// its handler returns, because work that a request has started may outlive its writer.
func postponeOnProgress(ctx context.Context, w http.ResponseWriter) (_ context.Context, answered func()) {
	var mu sync.Mutex
	control := http.NewResponseController(w)
	ctx = task.WithProgress(ctx, func() {
		mu.Lock()
		defer mu.Unlock()
		if control != nil {
			_ = control.SetWriteDeadline(time.Now().Add(stallTimeout)) // the response meets the same error
		}
	})
	return ctx, func() {
		mu.Lock()
		defer mu.Unlock()
		control = nil
	}
}
