// Package tier moves the pictures of old sessions from the nodes to a folder or an object store, and reads them
// from there. DESIGN.md explains why no picture is lost on the way.
//
// The package must never block the node, even if a target hangs.
package tier

import (
	"cmp"
	"context"
	"io"
	"log/slog"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"

	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/base/task"
	"gatehouse/appliance/base/walk"
	"gatehouse/store/backup"
	"gatehouse/store/blob"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

const (
	// stepEvery is how often the leader looks for work. The other intervals are multiples of it.
	stepEvery = time.Minute
	// answerTimeout is how long a target may take, besides a second for each MiB. A reviewer waits that long at worst
	// before the backup is asked.
	answerTimeout = 10 * time.Second
	// memoryBudget limits the pictures that the mover holds at once. The largest picture has 100 MiB.
	memoryBudget = 128 << 20
)

// Backups is the part of the archiver that the tier uses.
type Backups interface {
	OwnArchives(ctx context.Context) ([]*backup.Archive, error)
	FetchPicture(ctx context.Context, name string, take func(io.Reader, int64) error) error
	ProbeLocation(ctx context.Context, l backup.Location) (unasked []string, err error)
}

// Config holds the tier's dependencies.
type Config struct {
	*proposal.Proposer
	Cluster string
	Data    string // the node's directory, which a tier must not overlap
	State   *state.State
	Keys    *keys.Store
	Blobs   *blob.Store
	Backups Backups
	// CatchUp waits until the state has every entry that was committed before the call.
	CatchUp  func(context.Context) error
	HasSpace func(uint64) bool // reports whether Data has that many bytes free
	// Walks gives the passes their share of the cores, and IsServing reports whether any node is verifying a customer. If they are
	// nil, the tier has the node to itself.
	Walks     *walk.Scheduler
	IsServing func() bool
	// Stop is called with a blob.ErrSync; the process must then exit.
	Stop    func(error)
	Every   time.Duration // 0: a minute
	Timeout time.Duration // for a target's answer; 0: ten seconds
	Log     *slog.Logger
}

// Service is the storage tier on one node. It is safe for concurrent use, except that only one goroutine may
// call Run or Step.
type Service struct {
	Config
	wake    chan struct{}
	memory  *semaphore.Weighted
	backups *guard
	work    *work // nil unless this node leads

	mu      sync.Mutex
	targets map[uint32]*target
	passes  []walk.Job
}

// New returns a service, which moves nothing until Run is called.
func New(c Config) *Service {
	c.Every, c.Timeout = cmp.Or(c.Every, stepEvery), cmp.Or(c.Timeout, answerTimeout)
	if c.Walks == nil {
		c.Walks = walk.New(walk.Config{Now: c.Now, Log: c.Log})
	}
	return &Service{Config: c, wake: make(chan struct{}, 1), memory: semaphore.NewWeighted(memoryBudget), backups: newGuard(c.Timeout),
		targets: map[uint32]*target{}}
}

// Wake makes Run take its next step at once, after a change of the configuration.
func (s *Service) Wake() { task.Signal(s.wake) }

// Run checks the targets, and does the tier's work whenever this node leads and is unsealed, until ctx is done.
func (s *Service) Run(ctx context.Context, isLeader func() bool) {
	task.Job{When: task.UnsealedLeader(isLeader, s.Keys), Every: s.Every, Wake: s.wake, Trouble: "the storage tier's work waits", Log: s.Log,
		Rest: func(ctx context.Context) {
			s.checkTargets(ctx)
			s.work = nil
			s.showPasses(nil)
		},
		Step: func(ctx context.Context) (more bool, err error) {
			begun := time.Now()
			s.checkTargets(ctx)
			if more, err = s.Step(ctx); more && s.IsServing != nil && s.IsServing() { // leave them half of the network
				_ = task.Sleep(ctx, min(s.Every, time.Since(begun)))
			}
			return more, err
		}}.Run(ctx)
}

func (s *Service) config() (*command.Tier, error) {
	return state.Read(s.State, (*state.View).Tier)
}

// mark returns the mark of a picture in the tier, or nil.
func (s *Service) mark(name string) (*command.TieredBlob, error) {
	return state.Read(s.State, func(v *state.View) (*command.TieredBlob, error) { return v.TieredBlob(name) })
}
