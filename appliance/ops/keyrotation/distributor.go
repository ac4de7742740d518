// Package keyrotation distributes and changes the key-ring that all members of a cluster share. A new
// key-ring is stored on another member before the change is committed, and takes effect on a member once that
// member has the committed key-ring.
//
// The key-ring never goes through the Raft log, where destroyed keys would remain for ever: the log has only
// its SHA-256. A member that lacks the committed key-ring must never use an older one for personal data.
package keyrotation

import (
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
	"gatehouse/appliance/base/task"
	"gatehouse/cluster/peer"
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
	Members peer.Members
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
func (d *Distributor) HasCurrentRing() bool {
	ring, err := d.committedRing()
	return err == nil && (ring == nil || d.Keys.RingSum() == [32]byte(ring.Sum))
}

// Wake tells Run that a new key-ring was committed.
func (d *Distributor) Wake() { task.Signal(d.wake) }

// committedRing returns the state's record of the key-ring, or nil if only this node's own key-ring exists.
func (d *Distributor) committedRing() (ring *command.Ring, err error) {
	ring, err = state.Read(d.State, (*state.View).KeyRing)
	if errors.Is(err, state.ErrNotFound) {
		return nil, nil
	}
	return ring, err
}

// Run keeps this node's key-ring up to date until ctx ends.
func (d *Distributor) Run(ctx context.Context) {
	var missingSince time.Time
	for range task.Every(ctx, syncInterval, d.wake) {
		switch err := d.stopOnSyncError(d.Sync(ctx)); {
		case err == nil || ctx.Err() != nil:
			missingSince = time.Time{}
		case errors.Is(err, errNotFetched) && missingSince.IsZero():
			missingSince = d.Now()
			d.Log.Info("this node is waiting for the current key-ring")
		case errors.Is(err, errNotFetched) && d.Now().Sub(missingSince) < syncPatience:
		default:
			d.Log.Error("the current key-ring is missing on this node: personal data is unavailable", "error", err)
		}
	}
}

// stopOnSyncError calls Stop if err is a disk.ErrSync, and returns err.
func (d *Distributor) stopOnSyncError(err error) error {
	if errors.Is(err, disk.ErrSync) && d.Stop != nil {
		d.Stop(err)
	}
	return err
}

// Sync adopts the committed key-ring, from the local staged copy or from a member that has it.
func (d *Distributor) Sync(ctx context.Context) error {
	d.following.Lock()
	defer d.following.Unlock()
	ring, err := d.committedRing()
	if err != nil {
		return err
	}
	if ring == nil || d.Keys.RingSum() == [32]byte(ring.Sum) {
		return nil
	}
	sum := [32]byte(ring.Sum)
	file, err := d.Keys.ReadStaged(sum)
	if err != nil {
		if file, err = d.fetchRing(ctx, sum); err != nil {
			return err
		}
	}
	if err := d.Keys.Adopt(file, sum); err != nil {
		return err
	}
	d.Log.Info("a new key-ring is in use", "serial", ring.Serial)
	return nil
}

func (d *Distributor) fetchRing(ctx context.Context, sum [32]byte) ([]byte, error) {
	var tried []error
	for _, node := range d.Members.Others() {
		b, err := d.callMember(ctx, node, http.MethodGet, ringPath+hex.EncodeToString(sum[:]), nil, maxRing)
		if err == nil {
			return b, nil
		}
		tried = append(tried, fmt.Errorf("node %s: %w", node, err))
	}
	return nil, fmt.Errorf("%w %x: %w", errNotFetched, sum[:4], errors.Join(tried...))
}

// callMember sends a request to a member. A problem in the response is returned as the error.
func (d *Distributor) callMember(ctx context.Context, node, method, path string, body []byte, limit int64) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	b, _, err := peer.Call(ctx, d.Members, node, peer.Request{Method: method, Path: path, Body: body, Limit: limit})
	if status := (*peer.StatusError)(nil); errors.As(err, &status) {
		if p := problem.ParseFromPeer(status.Body); p != nil {
			return nil, p
		}
	}
	return b, err
}

// changeRequest asks the leader for a change of the key-ring.
type changeRequest struct {
	Tenant string `json:"tenant,omitempty"` // create this tenant's keys
	Rotate bool   `json:"rotate,omitempty"` // rotate the signing key
	// Import asks for the erasure keys of a tenant that is being imported. Wrapped is its key.
	Import  string `json:"import,omitempty"`
	Wrapped []byte `json:"wrapped,omitempty"`
	Retire  uint32 `json:"retire,omitempty"` // retire this signing key
	// AddSlot is a new cluster slot, and RemoveSlot the id of one.
	AddSlot    []byte `json:"add_slot,omitempty"`
	RemoveSlot string `json:"remove_slot,omitempty"`
}

// changeResult is the leader's response to a changeRequest.
type changeResult struct {
	Wrapped []byte          `json:"wrapped,omitempty"`
	Old     keys.SigningKey `json:"old"`
	Fresh   keys.SigningKey `json:"fresh"`
}

// NewTenant creates a tenant's keys. When it returns, this member and at least one other member have the
// keys. The remaining members fetch them as soon as they can.
func (d *Distributor) NewTenant(ctx context.Context, tenant string) (wrapped []byte, err error) {
	out, err := d.requestChange(ctx, changeRequest{Tenant: tenant})
	return out.Wrapped, err
}

// RotateSigning creates a new signing key and activates it.
func (d *Distributor) RotateSigning(ctx context.Context) (old, fresh keys.SigningKey, err error) {
	out, err := d.requestChange(ctx, changeRequest{Rotate: true})
	return out.Old, out.Fresh, err
}

// RetireSigning retires a signing key.
func (d *Distributor) RetireSigning(ctx context.Context, id uint32) error {
	_, err := d.requestChange(ctx, changeRequest{Retire: id})
	return err
}

// AddClusterSlot adds a slot from keys.Store.NewClusterSlot to the key-ring.
func (d *Distributor) AddClusterSlot(ctx context.Context, slot []byte) error {
	_, err := d.requestChange(ctx, changeRequest{AddSlot: slot})
	return err
}

// RemoveClusterSlot removes a cluster slot from the key-ring.
func (d *Distributor) RemoveClusterSlot(ctx context.Context, id string) error {
	_, err := d.requestChange(ctx, changeRequest{RemoveSlot: id})
	return err
}

// requestChange has the leader change the key-ring, and then adopts the result on this node.
func (d *Distributor) requestChange(ctx context.Context, r changeRequest) (out changeResult, err error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), changeTimeout)
	defer cancel()
	if err := d.Raft.Read(ctx); err != nil {
		return out, err
	}
	if d.Raft.IsLeader() {
		return d.applyRequest(ctx, r)
	}
	b, err := json.Marshal(r)
	if err != nil {
		return out, err
	}
	answer, err := d.callMember(ctx, d.Raft.Leader(), http.MethodPost, changePath, b, maxRequest*4)
	if err != nil {
		return out, err
	}
	if err := json.Unmarshal(answer, &out); err != nil {
		return out, err
	}
	if err := d.Raft.Read(ctx); err != nil {
		return out, err
	}
	return out, d.Sync(ctx)
}

func (d *Distributor) applyRequest(ctx context.Context, r changeRequest) (out changeResult, err error) {
	err = d.CommitChange(ctx, func() (next *keys.RingChange, err error) {
		switch {
		case r.Tenant != "":
			out.Wrapped, next, err = d.Keys.PrepareTenant(r.Tenant)
		case r.Import != "":
			next, err = d.prepareImport(r.Import, r.Wrapped)
		case r.AddSlot != nil:
			if next, err = d.Keys.PrepareClusterSlot(r.AddSlot); errors.Is(err, keys.ErrLimit) {
				err = problem.New(problem.BadValue, "the cluster cannot have more sets of shares").WithAdvice("remove one with 'gatehouse seal remove'")
			}
		case r.RemoveSlot != "":
			next, err = d.Keys.PrepareClusterSlotRemoval(r.RemoveSlot)
		case r.Rotate:
			out.Old, out.Fresh, next, err = d.Keys.PrepareSigningKeyRotation(d.Now())
		default:
			next, err = d.Keys.PrepareSigningKeyRetirement(r.Retire)
		}
		return next, err
	})
	return out, err
}

// CommitChange changes the key-ring on the leader: it stages the change on another member, commits it, and
// adopts it. prepare derives the change from the current key-ring, and returns nil if there is nothing to
// change.
func (d *Distributor) CommitChange(ctx context.Context, prepare func() (*keys.RingChange, error)) error {
	d.changing.Lock()
	defer d.changing.Unlock()
	if err := d.Sync(ctx); err != nil {
		return problem.New(problem.Unavailable, "the leader does not have the current key-ring").WithCause(err)
	}
	ring, err := d.committedRing()
	if err != nil {
		return err
	}
	next, err := prepare()
	if err != nil || next == nil {
		return err
	}
	if ring != nil {
		if err := d.stageAndPropose(ctx, ring, next); err != nil {
			return err
		}
	}
	killpoint.At(killpoint.RingAgreed)
	return d.Keys.Adopt(next.File, next.Sum)
}

// stageAndPropose sends a change to the other members, and proposes it once enough of them have stored it.
func (d *Distributor) stageAndPropose(ctx context.Context, ring *command.Ring, next *keys.RingChange) error {
	if err := d.Keys.Stage(next.File, next.Sum); err != nil {
		return err
	}
	others := d.Members.Others()
	targets, lacking := others, min(1, len(others))
	if d.CopyTargets != nil {
		targets, lacking = d.CopyTargets()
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
			_, err := d.callMember(ctx, node, http.MethodPut, ringPath+hex.EncodeToString(next.Sum[:]), next.File, maxRequest)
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
			d.Keys.Unstage(next.Sum))
	}
	killpoint.At(killpoint.RingStaged)
	e := &command.Event{Action: string(audit.KeyRotate), ObjectType: "keyring", ObjectId: fmt.Sprint(next.Serial),
		ObjectSha256: next.Sum[:], Result: string(audit.OK)}
	_, err := d.Propose(ctx, access.Caller{}, command.Type_SET_RING,
		&command.SetRing{Ring: &command.Ring{Serial: next.Serial, Sum: next.Sum[:]}, Before: ring.Sum}, nil, e)
	var refused *problem.Problem
	if errors.As(err, &refused) { // after any other error the change may still be committed
		return errors.Join(err, d.Keys.Unstage(next.Sum))
	}
	return err
}

// Handle registers the endpoints that the other members call.
func (d *Distributor) Handle(mux *http.ServeMux) {
	mux.HandleFunc("GET "+progressPath, d.serveProgress)
	mux.HandleFunc("GET "+ringPath+"{sum}", func(w http.ResponseWriter, r *http.Request) {
		sum, err := parseSum(r)
		if err == nil && d.Keys.RingSum() != sum {
			err = problem.New(problem.NotFound, "this node has a different key-ring")
		}
		var file []byte
		if err == nil && r.Method != http.MethodHead {
			file, err = d.Keys.RingFile()
		}
		if d.holdsEarlierRoot() {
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
			err = d.stopOnSyncError(d.Keys.Stage(file, sum))
		}
		writeResponse(w, nil, err)
	})
	mux.HandleFunc("POST "+changePath, func(w http.ResponseWriter, r *http.Request) {
		var in changeRequest
		b, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxRequest))
		if err == nil {
			err = json.Unmarshal(b, &in)
		}
		if err == nil && !d.Raft.IsLeader() {
			err = problem.New(problem.Unavailable, "this node is not the leader")
		}
		var out changeResult
		if err == nil {
			out, err = d.applyRequest(r.Context(), in)
			err = d.stopOnSyncError(err)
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
