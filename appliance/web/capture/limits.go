package capture

import (
	"maps"
	"sync"
	"time"

	"golang.org/x/time/rate"
)

// quota limits the requests of one address or one session.
type quota struct {
	perSecond  rate.Limit
	burst      int
	concurrent int
}

// addressQuota leaves room for the many customers behind one address of a mobile carrier or a branch. A whole
// capture takes about 80 requests.
func addressQuota() quota { return quota{perSecond: 50, burst: 400, concurrent: 64} }

// sessionQuota leaves room for two tabs that both poll.
func sessionQuota() quota { return quota{perSecond: 10, burst: 100, concurrent: 8} }

// uploadQuota limits a session's pictures and challenge steps, which cost disk and CPU. A phone that has changed
// networks sends an upload again while the first attempt still waits for its deadline.
func uploadQuota() quota { return quota{perSecond: 0.5, burst: 40, concurrent: 3} }

// envelopeQuota admits one encrypted picture of a session at a time, because each may take a fifth of maxBuffered.
func envelopeQuota() quota { return quota{perSecond: 0.5, burst: 40, concurrent: 1} }

// nodeQuota bounds what all customers together can take from the API and from Raft.
func nodeQuota() quota { return quota{perSecond: 2000, burst: 4000, concurrent: 512} }

const (
	// maxBuckets bounds a limiter's memory at about 10 MB, because anybody can bring new addresses.
	maxBuckets = 50_000
	// sweepEvery is how often a limiter forgets idle keys.
	sweepEvery = 5 * time.Second
)

// limiter applies a quota to each key.
type limiter struct {
	quota quota

	mu      sync.Mutex
	buckets map[string]*bucket
	swept   time.Time
}

type bucket struct {
	tokens   *rate.Limiter
	inFlight int
}

func newLimiter(q quota) *limiter { return &limiter{quota: q, buckets: map[string]*bucket{}} }

// acquire counts a request until release is called. It reports whether the quota allows the request.
func (l *limiter) acquire(key string, now time.Time) (release func(), ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if now.Sub(l.swept).Abs() >= sweepEvery {
		l.swept = now
		maps.DeleteFunc(l.buckets, func(_ string, b *bucket) bool {
			return b.inFlight == 0 && b.tokens.TokensAt(now) >= float64(l.quota.burst)
		})
	}
	if l.buckets[key] == nil && len(l.buckets) >= maxBuckets {
		key = "" // newcomers share one bucket until the next sweep
	}
	b := l.buckets[key]
	if b == nil {
		b = &bucket{tokens: rate.NewLimiter(l.quota.perSecond, l.quota.burst)}
		l.buckets[key] = b
	}
	if b.inFlight >= l.quota.concurrent || !b.tokens.AllowN(now, 1) {
		return nil, false
	}
	b.inFlight++
	return func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		b.inFlight--
	}, true
}
