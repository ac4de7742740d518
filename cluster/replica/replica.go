package replica

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"sync"
	"time"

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

// Worker gives a background job its share of the node, and shows its progress.
type Worker interface {
	// Step waits until the job may use a core, and calls do.
	Step(ctx context.Context, do func() error) error
	Report(done, total uint64)
}

// unpaced is the Worker of what must not wait.
type unpaced struct{}

func (unpaced) Step(_ context.Context, do func() error) error { return do() }
func (unpaced) Report(uint64, uint64)                         {}

// Config configures a Replica. Blobs, Peers, Log and WalkReferenced are required.
type Config struct {
	Blobs *blob.Store
	Peers Peers
	Log   *slog.Logger
	// WalkReferenced calls do with the hex name of each blob that the state references, until do fails. do
	// may take long, so no lock may be held. The state must be current: a lagging state references blobs that other
	// nodes have deleted, which would count as lost. A node that is catching up must return an error instead.
	WalkReferenced func(ctx context.Context, do func(name string) error) error
	// IsReferenced reports whether the state references a blob, which another node then cannot discard. If it is nil, none can be.
	IsReferenced func(name string) bool
	// CopyTargets returns the other nodes on which Put may store a blob, and how many of them must have it. If it is nil, any
	// one of Peers will do.
	CopyTargets func() (nodes []string, copies int)
	// RunCopy, if not nil, calls do as a background job of the node. do copies the blobs that are missing here.
	RunCopy func(ctx context.Context, missing int, do func(context.Context, Worker) error) error
	// IsServing, if not nil, reports whether any node is verifying a customer. Copying then leaves most of the network to that.
	IsServing func() bool
	// ScrubFile keeps the scrub's progress. If it is empty, a restart forgets that.
	ScrubFile string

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
	chunkSize = 64 << 10 // bytes per read or write
	pulls     = 4        // concurrent transfers: some receive while the others wait for the disk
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

	scrubWithin time.Duration // the longest that a scrub is spread over

	scrubRate        int // bytes a second, unless scrubWithin needs more
	readers, writers int // concurrent requests
}

// defaultLimits returns the production limits. A response is promised within 5 s, so that is how long the
// second copy may take.
func defaultLimits() limits {
	return limits{
		idle: 10 * time.Second, send: 5 * time.Second, hedge: time.Second, ask: 5 * time.Second,
		penalty: 30 * time.Second, queue: 2 * time.Second,
		passInterval: time.Minute, minPassInterval: time.Second, scrubFirst: 10 * time.Minute, scrubEvery: 24 * time.Hour,
		scrubWithin: 3 * 24 * time.Hour, // 7 TB need 27 MB/s, a fifth of what one hard disk reads
		scrubRate:   4 << 20,            // 360 GB a day, at a few percent of what a disk reads
		readers:     64,                 // two repairing nodes, plus callers waiting for a picture
		writers:     16,                 // more fsyncs at a time do not make a disk faster
	}
}

// Replica handles blob replication on one node. It is safe for concurrent use.
type Replica struct {
	config  Config
	limits  limits
	nodes   peerHealth
	damaged damagedBlobs
	wake    chan struct{}
	wanted  chan string
	events  chan event

	mu      sync.Mutex
	flights map[string]*flight
	stats   Stats // its Missing leaves out arriving
	// arriving counts the newly referenced blobs that are being pulled.
	arriving int
	scrub    scrubProgress
	started  time.Time
}

// Stats holds counters since New, unless noted otherwise.
type Stats struct {
	Missing int // referenced blobs missing here
	// Counted is set if Missing is complete. It is not from the start, or from Wake without names, until the next pass has counted.
	Counted  bool
	Lost     int       // missing blobs that no node has
	Healed   int64     // blobs fetched, for any reason
	Bytes    int64     // bytes fetched from other nodes
	Scrubbed int64     // blobs rehashed
	Rotten   int64     // blobs quarantined
	Repaired int64     // damaged or lost blobs that are intact again
	LastPass time.Time // the end of the last complete pass
}

// New returns a Replica. Run starts its background work.
func New(c Config) *Replica {
	if c.RunCopy == nil {
		c.RunCopy = func(ctx context.Context, _ int, do func(context.Context, Worker) error) error {
			return do(ctx, unpaced{})
		}
	}
	if c.IsReferenced == nil {
		c.IsReferenced = func(string) bool { return true }
	}
	if c.IsServing == nil {
		c.IsServing = func() bool { return false }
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
		scrub:   loadScrubProgress(c.ScrubFile),
		started: time.Now(),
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
	s.Missing += r.arriving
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
