// Package keyrotation distributes and changes the key-ring that all members of a cluster share. A new
// key-ring is stored on another member before the change is committed, and takes effect on a member once that
// member has the committed key-ring.
//
// The key-ring never goes through the Raft log, where destroyed keys would remain for ever: the log has only
// its SHA-256. A member that lacks the committed key-ring must never use an older one for personal data.
package keyrotation

import (
	"bytes"
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/disk"
	"gatehouse/store/disk/killpoint"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

const (
	maxRing       = 64 << 20 // the limit of store/keys
	maxRequest    = 16 << 10 // the largest holds an imported tenant's wrapped keys
	sendTimeout   = 20 * time.Second
	changeTimeout = time.Minute
	// stragglerWait is how long the leader waits for the remaining members once one has stored a change. They
	// fetch it after the commit. Together with the commit, this stays within the promised response time of
	// five seconds.
	stragglerWait = 2 * time.Second
	// syncInterval is how often a node retries fetching a missing key-ring.
	syncInterval = time.Second
	// syncPatience is how long a key-ring may be missing before that is an error. A node that returns replays the
	// log, and on the way asks for key-rings that every member has replaced since.
	syncPatience = 15 * time.Second

	ringPath   = "/keyring/"
	changePath = "/keyring-change"
)

var errNotFetched = errors.New("no member has the key-ring")

// Members sends requests to the other members of the cluster.
type Members interface {
	Others() []string
	Do(node string, r *http.Request) (*http.Response, error)
}

// Raft provides the read barrier and identifies the leader.
type Raft interface {
	Read(context.Context) error
	IsLeader() bool
	Leader() string
}

// Config holds the dependencies of a Distributor.
type Config struct {
	*proposal.Proposer
	Keys    *keys.Store
	State   *state.State
	Raft    Raft
	Members Members
	// CopyTargets returns the other members whose copy of a new key-ring counts, and how many of them must have it. If it is
	// nil, any one of Members will do.
	CopyTargets func() (nodes []string, copies int)
	// HSMToken is the label of the node's token, in which old keys of its slots may await destruction.
	HSMToken string
	// Stop is called with a disk.ErrSync that no local caller would see. The process must then exit.
	Stop func(error)
	Log  *slog.Logger
}

// Distributor keeps the key-ring identical on all members. It is safe for concurrent use.
type Distributor struct {
	Config
	changing  sync.Mutex // serialises changes on the leader
	following sync.Mutex
	wake      chan struct{}
	progress  atomic.Pointer[Progress] // set by the Rotator on the leader
}

// New returns a Distributor. Call Run to keep the key-ring up to date.
func New(c Config) *Distributor {
	return &Distributor{Config: c, wake: make(chan struct{}, 1)}
}

// HasCurrentRing reports whether the node has the committed key-ring as of the last applied entry, which may
// be newer than what Sync last saw.
func (c *Distributor) HasCurrentRing() bool {
	ring, err := c.committedRing()
	return err == nil && (ring == nil || c.Keys.RingSum() == [32]byte(ring.Sum))
}

// Wake tells Run that a new key-ring was committed.
func (c *Distributor) Wake() {
	select {
	case c.wake <- struct{}{}:
	default:
	}
}

// committedRing returns the state's record of the key-ring, or nil if only this node's own key-ring exists.
func (c *Distributor) committedRing() (ring *command.Ring, err error) {
	err = c.State.View(func(v *state.View) (err error) { ring, err = v.KeyRing(); return err })
	if errors.Is(err, state.ErrNotFound) {
		return nil, nil
	}
	return ring, err
}

// Run keeps this node's key-ring up to date until ctx ends.
func (c *Distributor) Run(ctx context.Context) {
	tick := time.NewTicker(syncInterval)
	defer tick.Stop()
	var missingSince time.Time
	for {
		switch err := c.stopOnSyncError(c.Sync(ctx)); {
		case err == nil || ctx.Err() != nil:
			missingSince = time.Time{}
		case errors.Is(err, errNotFetched) && missingSince.IsZero():
			missingSince = c.Now()
			c.Log.Info("this node is waiting for the current key-ring")
		case errors.Is(err, errNotFetched) && c.Now().Sub(missingSince) < syncPatience:
		default:
			c.Log.Error("the current key-ring is missing on this node: personal data is unavailable", "error", err)
		}
		select {
		case <-ctx.Done():
			return
		case <-c.wake:
		case <-tick.C:
		}
	}
}

// stopOnSyncError calls Stop if err is a disk.ErrSync, and returns err.
func (c *Distributor) stopOnSyncError(err error) error {
	if errors.Is(err, disk.ErrSync) && c.Stop != nil {
		c.Stop(err)
	}
	return err
}

// Sync adopts the committed key-ring, from the local staged copy or from a member that has it.
func (c *Distributor) Sync(ctx context.Context) error {
	c.following.Lock()
	defer c.following.Unlock()
	ring, err := c.committedRing()
	if err != nil {
		return err
	}
	if ring == nil || c.Keys.RingSum() == [32]byte(ring.Sum) {
		return nil
	}
	sum := [32]byte(ring.Sum)
	file, err := c.Keys.ReadStaged(sum)
	if err != nil {
		if file, err = c.fetchRing(ctx, sum); err != nil {
			return err
		}
	}
	if err := c.Keys.Adopt(file, sum); err != nil {
		return err
	}
	c.Log.Info("a new key-ring is in use", "serial", ring.Serial)
	return nil
}

func (c *Distributor) fetchRing(ctx context.Context, sum [32]byte) ([]byte, error) {
	var tried []error
	for _, node := range c.Members.Others() {
		b, err := c.callMember(ctx, node, http.MethodGet, ringPath+hex.EncodeToString(sum[:]), nil, maxRing)
		if err == nil {
			return b, nil
		}
		tried = append(tried, fmt.Errorf("node %s: %w", node, err))
	}
	return nil, fmt.Errorf("%w %x: %w", errNotFetched, sum[:4], errors.Join(tried...))
}

// callMember sends a request to a member. A problem in the response is returned as the error.
func (c *Distributor) callMember(ctx context.Context, node, method, path string, body []byte, limit int64) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, method, path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	answer, err := c.Members.Do(node, r)
	if err != nil {
		return nil, err
	}
	defer answer.Body.Close()
	b, err := io.ReadAll(io.LimitReader(answer.Body, limit+1))
	switch {
	case err != nil:
		return nil, err
	case answer.StatusCode != http.StatusOK:
		if p := problem.ParseFromPeer(b); p != nil {
			return nil, p
		}
		return nil, fmt.Errorf("status %d: %.200s", answer.StatusCode, b)
	case int64(len(b)) > limit:
		return nil, fmt.Errorf("the response is larger than %d bytes", limit)
	}
	return b, nil
}

// changeRequest asks the leader for a change of the key-ring.
type changeRequest struct {
	Tenant string `json:"tenant,omitempty"` // create this tenant's keys
	Rotate bool   `json:"rotate,omitempty"` // rotate the signing key
	// Import asks for the erasure keys of a tenant that is being imported. Wrapped is its key.
	Import  string `json:"import,omitempty"`
	Wrapped []byte `json:"wrapped,omitempty"`
	Retire  uint32 `json:"retire,omitempty"` // retire this signing key
}

// changeResult is the leader's response to a changeRequest.
type changeResult struct {
	Wrapped []byte          `json:"wrapped,omitempty"`
	Old     keys.SigningKey `json:"old"`
	Fresh   keys.SigningKey `json:"fresh"`
}

// NewTenant creates a tenant's keys. When it returns, this member and at least one other member have the
// keys. The remaining members fetch them as soon as they can.
func (c *Distributor) NewTenant(ctx context.Context, tenant string) (wrapped []byte, err error) {
	out, err := c.requestChange(ctx, changeRequest{Tenant: tenant})
	return out.Wrapped, err
}

// RotateSigning creates a new signing key and activates it.
func (c *Distributor) RotateSigning(ctx context.Context) (old, fresh keys.SigningKey, err error) {
	out, err := c.requestChange(ctx, changeRequest{Rotate: true})
	return out.Old, out.Fresh, err
}

// RetireSigning retires a signing key.
func (c *Distributor) RetireSigning(ctx context.Context, id uint32) error {
	_, err := c.requestChange(ctx, changeRequest{Retire: id})
	return err
}

// requestChange has the leader change the key-ring, and then adopts the result on this node.
func (c *Distributor) requestChange(ctx context.Context, r changeRequest) (out changeResult, err error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), changeTimeout)
	defer cancel()
	if err := c.Raft.Read(ctx); err != nil {
		return out, err
	}
	if c.Raft.IsLeader() {
		return c.applyRequest(ctx, r)
	}
	b, err := json.Marshal(r)
	if err != nil {
		return out, err
	}
	answer, err := c.callMember(ctx, c.Raft.Leader(), http.MethodPost, changePath, b, maxRequest*4)
	if err != nil {
		return out, err
	}
	if err := json.Unmarshal(answer, &out); err != nil {
		return out, err
	}
	if err := c.Raft.Read(ctx); err != nil {
		return out, err
	}
	return out, c.Sync(ctx)
}

func (c *Distributor) applyRequest(ctx context.Context, r changeRequest) (out changeResult, err error) {
	err = c.CommitChange(ctx, func() (next *keys.RingChange, err error) {
		switch {
		case r.Tenant != "":
			out.Wrapped, next, err = c.Keys.PrepareTenant(r.Tenant)
		case r.Import != "":
			next, err = c.prepareImport(r.Import, r.Wrapped)
		case r.Rotate:
			out.Old, out.Fresh, next, err = c.Keys.PrepareSigningKeyRotation(c.Now())
		default:
			next, err = c.Keys.PrepareSigningKeyRetirement(r.Retire)
		}
		return next, err
	})
	return out, err
}

// CommitChange changes the key-ring on the leader: it stages the change on another member, commits it, and
// adopts it. prepare derives the change from the current key-ring, and returns nil if there is nothing to
// change.
func (c *Distributor) CommitChange(ctx context.Context, prepare func() (*keys.RingChange, error)) error {
	c.changing.Lock()
	defer c.changing.Unlock()
	if err := c.Sync(ctx); err != nil {
		return problem.New(problem.Unavailable, "the leader does not have the current key-ring").WithCause(err)
	}
	ring, err := c.committedRing()
	if err != nil {
		return err
	}
	next, err := prepare()
	if err != nil || next == nil {
		return err
	}
	if ring != nil {
		if err := c.stageAndPropose(ctx, ring, next); err != nil {
			return err
		}
	}
	killpoint.At(killpoint.RingAgreed)
	return c.Keys.Adopt(next.File, next.Sum)
}

// stageAndPropose sends a change to the other members, and proposes it once enough of them have stored it.
func (c *Distributor) stageAndPropose(ctx context.Context, ring *command.Ring, next *keys.RingChange) error {
	if err := c.Keys.Stage(next.File, next.Sum); err != nil {
		return err
	}
	others := c.Members.Others()
	targets, lacking := others, min(1, len(others))
	if c.CopyTargets != nil {
		targets, lacking = c.CopyTargets()
	}
	type result struct {
		node string
		err  error
	}
	sent := make(chan result, len(others))
	for _, node := range others {
		go func() {
			ctx, cancel := context.WithTimeout(ctx, sendTimeout)
			defer cancel()
			_, err := c.callMember(ctx, node, http.MethodPut, ringPath+hex.EncodeToString(next.Sum[:]), next.File, maxRequest)
			if err != nil {
				err = fmt.Errorf("node %s: %w", node, err)
			}
			sent <- result{node, err}
		}()
	}
	var failed []error
	var late <-chan time.Time
	for waits := len(others); waits > 0; waits-- {
		if lacking <= 0 && late == nil {
			late = time.After(stragglerWait)
		}
		select {
		case r := <-sent:
			if r.err != nil {
				failed = append(failed, r.err)
			} else if slices.Contains(targets, r.node) {
				lacking--
			}
		case <-late:
			waits = 1 // stop waiting
		}
	}
	if lacking > 0 {
		return errors.Join(problem.New(problem.Unavailable, "no other member has stored the new key-ring").WithCause(errors.Join(failed...)),
			c.Keys.Unstage(next.Sum))
	}
	killpoint.At(killpoint.RingStaged)
	e := &command.Event{Action: string(audit.KeyRotate), ObjectType: "keyring", ObjectId: fmt.Sprint(next.Serial),
		ObjectSha256: next.Sum[:], Result: string(audit.OK)}
	_, err := c.Propose(ctx, access.Caller{}, command.Type_SET_RING,
		&command.SetRing{Ring: &command.Ring{Serial: next.Serial, Sum: next.Sum[:]}, Before: ring.Sum}, nil, e)
	var refused *problem.Problem
	if errors.As(err, &refused) { // after any other error the change may still be committed
		return errors.Join(err, c.Keys.Unstage(next.Sum))
	}
	return err
}

// Handle registers the endpoints that the other members call.
func (c *Distributor) Handle(mux *http.ServeMux) {
	mux.HandleFunc("GET "+progressPath, c.serveProgress)
	mux.HandleFunc("GET "+ringPath+"{sum}", func(w http.ResponseWriter, r *http.Request) {
		sum, err := parseSum(r)
		if err == nil && c.Keys.RingSum() != sum {
			err = problem.New(problem.NotFound, "this node has a different key-ring")
		}
		var file []byte
		if err == nil && r.Method != http.MethodHead {
			file, err = c.Keys.RingFile()
		}
		if c.holdsEarlierRoot() {
			w.Header().Set(sealedHeader, "true")
		}
		writeResponse(w, file, err)
	})
	mux.HandleFunc("PUT "+ringPath+"{sum}", func(w http.ResponseWriter, r *http.Request) {
		sum, err := parseSum(r)
		var file []byte
		if err == nil {
			file, err = io.ReadAll(http.MaxBytesReader(w, r.Body, maxRing))
		}
		if err == nil {
			err = c.stopOnSyncError(c.Keys.Stage(file, sum))
		}
		writeResponse(w, nil, err)
	})
	mux.HandleFunc("POST "+changePath, func(w http.ResponseWriter, r *http.Request) {
		var in changeRequest
		b, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxRequest))
		if err == nil {
			err = json.Unmarshal(b, &in)
		}
		if err == nil && !c.Raft.IsLeader() {
			err = problem.New(problem.Unavailable, "this node is not the leader")
		}
		var out changeResult
		if err == nil {
			out, err = c.applyRequest(r.Context(), in)
			err = c.stopOnSyncError(err)
		}
		if err == nil {
			b, err = json.Marshal(out)
		}
		writeResponse(w, b, err)
	})
}

func parseSum(r *http.Request) (sum [32]byte, err error) {
	b, err := hex.DecodeString(r.PathValue("sum"))
	if err != nil || len(b) != len(sum) {
		return sum, problem.New(problem.Malformed, "invalid key-ring hash: expected a SHA-256 in hex")
	}
	return [32]byte(b), nil
}

func writeResponse(w http.ResponseWriter, b []byte, err error) {
	if err != nil {
		problem.WriteToPeer(w, err)
		return
	}
	_, _ = w.Write(b) // fails only if the caller has disconnected
}
