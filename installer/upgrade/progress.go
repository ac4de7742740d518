package upgrade

import (
	"context"
	"fmt"
	"sync"
	"time"
)

// stallTimeout is how long a node that is not healthy yet may go without progress. It allows for the steps of a start that show
// none, such as loading the models.
const stallTimeout = 5 * time.Minute

// untilStalled returns a context that ends once the node has made no progress for stallTimeout. Only a figure above its highest so
// far counts, so that a node which crashes and begins again is not waited for without end.
func (s *Server) untilStalled(ctx context.Context) (_ context.Context, stop func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	limit := time.AfterFunc(stallTimeout, func() { cancel(fmt.Errorf("it has made no progress for %v", stallTimeout)) })

	var watcher sync.WaitGroup
	watcher.Go(func() {
		defer limit.Stop()
		highest := map[string]int64{}
		for pause(ctx) == nil {
			for name, figure := range s.Progress(ctx) {
				if before, seen := highest[name]; !seen || figure > before {
					highest[name] = figure
					limit.Reset(stallTimeout)
				}
			}
		}
	})
	return ctx, func() {
		cancel(nil)
		watcher.Wait()
	}
}
