package replica

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"gatehouse/store/blob"
)

// Peers are the other nodes.
type Peers interface {
	// Others returns the IDs of the other members, in the order to try them.
	Others() []string
	// Do sends a request to a node. The URL has only a path and a query, and the context applies until the
	// response body is closed.
	Do(node string, r *http.Request) (*http.Response, error)
}

// Config configures a Replica. Blobs, Peers, Log and WalkReferenced are required.
type Config struct {
	Blobs *blob.Store
	Peers Peers
	Log   *slog.Logger
	// WalkReferenced calls do with the hex name of each blob that the state references, until do fails. do
	// checks only the local disk. The state must be current: a lagging state references blobs that other
	// nodes have deleted, which would count as lost. A node that is catching up must return an error instead.
	WalkReferenced func(ctx context.Context, do func(name string) error) error
	// CopyTargets returns the other nodes on which Put may store a blob, and how many of them must have it. If it is nil, any
	// one of Peers will do.
	CopyTargets func() (nodes []string, copies int)
	// Rate limits repairs, in bytes per second. The default is 32 MiB and the minimum 1 MiB.
	Rate int64

	// Backup, if not nil, calls take with the backup's copy of a blob that no node has. It returns
	// blob.ErrNotFound if the backup lacks the blob too; other errors may be temporary.
	Backup func(ctx context.Context, name string, take func(r io.Reader, size int64) error) error

	// Tier, if not nil, returns the verified bytes of a blob that the nodes no longer keep, and nil for any other. It
	// returns blob.ErrNotFound if the blob is lost, and ErrTier if it may be readable later.
	Tier func(ctx context.Context, name string) ([]byte, error)

	// Lost is called, once per process, for a referenced blob of which no node has an intact copy. Repaired
	// is called for a lost or damaged blob that is intact again. Run calls them synchronously, one at a time.
	// Either may be nil.
	Repaired, Lost func(name string)
	// Stop is called with a blob.ErrSync from background work; the process must then exit. It may be called
	// concurrently. If it is nil, the error is logged.
	Stop func(error)
}

const (
	// defaultRate is a quarter of a 1 Gbit/s link, leaving the rest for the service. 1 TB takes nine hours.
	defaultRate = 32 << 20
	// At minRate, two pulls still read many chunks each within the peer's idle timeout.
	minRate   = 1 << 20
	burst     = 256 << 10 // burst of the rate limiters, in bytes
	chunkSize = 64 << 10  // bytes per read or write
	pulls     = 2         // concurrent repairs: one writes while the other waits
)

// limits holds the timeouts and limits that tests override.
type limits struct {
	idle    time.Duration // idle timeout of a stream
	send    time.Duration // timeout for the second copy, plus transferTime
	hedge   time.Duration // delay before also trying the next node
	ask     time.Duration // timeout for a list of names
	penalty time.Duration // how long a failed node is tried last
	queue   time.Duration // longest wait for a slot in the handler

	passInterval, minPassInterval time.Duration // usual and minimum time between passes
	scrubFirst, scrubEvery        time.Duration // delay after startup; interval between starts

	missing          int // names per listing
	scrubRate        int // bytes a second
	readers, writers int // concurrent requests
}

// defaultLimits returns the production limits. A response is promised within 5 s, so that is how long the
// second copy may take.
func defaultLimits() limits {
	return limits{
		idle: 10 * time.Second, send: 5 * time.Second, hedge: time.Second, ask: 5 * time.Second,
		penalty: 30 * time.Second, queue: 2 * time.Second,
		passInterval: time.Minute, minPassInterval: time.Second, scrubFirst: 10 * time.Minute, scrubEvery: 24 * time.Hour,
		missing:   100_000, // 10 MB of names
		scrubRate: 4 << 20, // 1 TB in three days, at a few percent of what a disk reads
		readers:   64,      // two repairing nodes, plus callers waiting for a picture
		writers:   16,      // more fsyncs at a time do not make a disk faster
	}
}

// Replica handles blob replication on one node. It is safe for concurrent use.
type Replica struct {
	config  Config
	limits  limits
	rate    *rate.Limiter
	nodes   peerHealth
	damaged damagedBlobs
	wake    chan struct{}
	wanted  chan string
	events  chan event

	mu      sync.Mutex
	flights map[string]*flight
	stats   Stats
}

// Stats holds counters since New, unless noted otherwise.
type Stats struct {
	Missing int // referenced blobs missing here, as of the last pass
	Lost    int // missing blobs that no node has
	// Lacking counts the absent copies, here and on the nodes that responded, of the blobs missing here when
	// the last pass began.
	Lacking  int
	Healed   int64 // blobs fetched, for any reason
	Bytes    int64 // bytes fetched from other nodes
	Scrubbed int64 // blobs rehashed
	Rotten   int64 // blobs quarantined
	Repaired int64 // damaged or lost blobs that are intact again
	// LastPass and LastScrub are the end times of the last complete runs.
	LastPass, LastScrub time.Time
}

// New returns a Replica. Run starts its background work.
func New(c Config) *Replica {
	if c.Rate == 0 {
		c.Rate = defaultRate
	}
	if c.CopyTargets == nil {
		c.CopyTargets = func() ([]string, int) {
			others := c.Peers.Others()
			return others, min(1, len(others))
		}
	}
	return &Replica{
		config:  c,
		limits:  defaultLimits(),
		rate:    rate.NewLimiter(rate.Limit(max(c.Rate, minRate)), burst),
		wake:    make(chan struct{}, 1),
		wanted:  make(chan string, maxWanted),
		events:  make(chan event, maxEvents),
		flights: map[string]*flight{},
	}
}

// Stats returns the current statistics.
func (r *Replica) Stats() Stats {
	r.mu.Lock()
	s := r.stats
	r.mu.Unlock()
	s.Lost = r.damaged.countLost()
	return s
}

func (r *Replica) updateStats(f func(*Stats)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	f(&r.stats)
}

// stop reports a disk failure in background work.
func (r *Replica) stop(err error) {
	if r.config.Stop == nil {
		r.config.Log.Error("cannot sync a blob to disk", "error", err)
		return
	}
	r.config.Stop(err)
}

// Errors that callers can act on. Errors of package blob are returned wrapped; after blob.ErrSync the process
// must stop.
var (
	// ErrOneCopy reports that no second copy could be stored. Nothing was kept, and the request may be
	// retried.
	ErrOneCopy = errors.New("no other node stored a copy of the blob: check the other nodes")
	// ErrNoCopy reports that all other nodes responded and none has the blob. It is joined with the local
	// error.
	ErrNoCopy = errors.New("no node has an intact copy of the blob: restore it from a backup")
	// ErrUnreached reports that a node that may have the blob is unreachable. The request may be retried.
	ErrUnreached = errors.New("the blob is missing or damaged here, and another node that may have a copy cannot be reached")
	// ErrTier reports that a blob is in the storage tier, and that neither the tier nor a backup delivers it now.
	ErrTier = errors.New("neither the storage tier nor a backup can deliver the picture now")

	errAbsent = errors.New("blob not found on the node")
	errIdle   = errors.New("no data arrived for too long")
	errSlow   = errors.New("the transfer took too long")
	errBusy   = errors.New("too many transfers are in progress")
	errNames  = errors.New("invalid list of blob names")
)
