package tier

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"gatehouse/store/state/tiered"
)

const (
	// concurrency is the number of pictures handled in parallel, which hides the latency of a file server.
	concurrency = 4
	// maxFailures is the number of failures at which a batch is given up, since the cause is probably the target.
	maxFailures = 8
	// maxRetries is the number of failed pictures at which a scan waits for them instead of going on.
	maxRetries = 64
	// maxPages limits the pages of names that one step looks at, to a quarter of a million names.
	maxPages = 1000
)

// scan is a cursor over pictures, in the order of their names. It keeps the pictures that failed and tries them again,
// so that one bad picture does not hold up the others, and its problem ends as soon as the cause does.
type scan struct {
	after   string
	done    uint64    // pictures of this pass
	due     time.Time // of the next batch
	failed  []string
	retryAt time.Time
	problem error // why those pictures failed
}

// job is what a scan does.
type job struct {
	// page returns some names after a cursor, and the next cursor, which is empty at the end.
	page func(after string) (names []string, next string, err error)
	// prepare is called before each batch, and handle for each of its pictures. commit gets those for which handle
	// returned true. prepare and commit may be nil.
	prepare func(context.Context) error
	handle  func(ctx context.Context, name string) (bool, error)
	commit  func(ctx context.Context, names []string) error
	rest    time.Duration // between two passes
}

// advance handles the scan's next batch, if one is due. It reports whether more is due at once, and whether a pass has ended.
func (s *Service) advance(ctx context.Context, c *scan, j job) (more, ended bool, err error) {
	now := s.Now()
	if len(c.failed) > 0 && !now.Before(c.retryAt) {
		c.failed, c.problem = runBatch(ctx, j, c.failed)
		c.retryAt = s.Now().Add(s.Every)
	}
	if len(c.failed) >= maxRetries || now.Before(c.due) {
		return false, false, nil
	}
	if c.after == "" {
		c.done = 0
	}
	var names []string
	for pages := 0; pages < maxPages && len(names) < tiered.MaxTierBatch/2 && !ended; pages++ {
		err := s.inTurn(ctx, func() error {
			some, next, err := j.page(c.after)
			if err == nil {
				names = append(names, some...)
				c.after, ended = next, next == ""
			}
			return err
		})
		if err != nil {
			return false, false, err
		}
	}
	c.done += uint64(len(names))
	names = slices.DeleteFunc(names, func(name string) bool { return slices.Contains(c.failed, name) })
	if failed, problem := runBatch(ctx, j, names); problem != nil {
		c.failed, c.problem, c.retryAt = append(c.failed, failed...), problem, s.Now().Add(s.Every)
	}
	if ended {
		c.due = now.Add(j.rest)
	}
	return !ended && len(c.failed) < maxRetries, ended, ctx.Err()
}

// runBatch returns the pictures that are left to do, beginning with those that it has not tried, and the first error.
func runBatch(ctx context.Context, j job, names []string) (left []string, problem error) {
	if len(names) == 0 {
		return nil, nil
	}
	if j.prepare != nil {
		if err := j.prepare(ctx); err != nil {
			return names, err
		}
	}
	var mu sync.Mutex
	var done, failed []string
	var workers errgroup.Group
	workers.SetLimit(concurrency)
	for i, name := range names {
		mu.Lock()
		giveUp := len(failed) >= maxFailures
		mu.Unlock()
		if giveUp {
			left = slices.Clone(names[i:])
			break
		}
		workers.Go(func() error {
			ok, err := j.handle(ctx, name)
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				failed = append(failed, name)
			} else if ok {
				done = append(done, name)
			}
			return err
		})
	}
	problem = workers.Wait()
	if j.commit != nil {
		for some := range slices.Chunk(done, tiered.MaxTierBatch) {
			if err := j.commit(ctx, some); err != nil {
				failed, problem = append(failed, some...), cmp.Or(problem, err)
			}
		}
	}
	return append(left, failed...), problem
}

// nextCursor returns the cursor after a page of at most tiered.MaxTierBatch names.
func nextCursor(page []string) string {
	if len(page) < tiered.MaxTierBatch {
		return ""
	}
	return page[len(page)-1]
}
