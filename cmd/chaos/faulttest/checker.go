package faulttest

import (
	"context"
	cryptorand "crypto/rand"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/chaos/history"
	"gatehouse/cmd/internal/process"
	"gatehouse/store/audit"
)

const (
	// orderTime limits the linearizability check, which takes milliseconds unless no valid order exists.
	orderTime = 30 * time.Second
	// quietTime is how long idle nodes may take to apply the same entries.
	quietTime = 30 * time.Second
	// checkTime ends a check of all nodes that hangs. On a busy machine, reading a long round back takes minutes.
	checkTime = 10 * time.Minute
	// sample is the number of unchanged sessions that a check reads back.
	sample = 16
	// refusalsMax limits the refusals that are reported. Further ones add nothing.
	refusalsMax = 20
)

// checker records what one node or a cluster acknowledges, and compares each node with it. It treats them as
// black boxes. README.md in cmd/chaos lists its checks.
type checker struct {
	Config
	canary string // is in every name and picture, and must be on no disk
	found  func(kind ViolationKind, format string, args ...any)
	// explained reports whether the faults of the run explain a refusal with this status.
	explained func(status int) bool

	targets        []target
	signers        int      // keys that must sign each audit log: 1 or 2
	auditor        *auditor // nil if no bundles are verified
	ops            *history.Log
	checked        int // operations that the last check has covered
	tenant, system *log
	hashes         map[int64]string // state hashes, by index

	mu       sync.Mutex // guards the rest, and tenant.received
	tally    *Tally
	accesses map[event]int // successful reads of personal data
	refusals int

	dates      map[string]*sessionDates // by key
	lifetime   time.Duration            // of the first new session
	wrongDates int
}

// target is one node with its clients, which have no failover.
type target struct {
	name          string
	branch, admin *client.Client
}

// newChecker returns a checker that keeps its history in c.Dir. The caller closes ops.
func newChecker(c Config, tally *Tally, found func(ViolationKind, string, ...any), explained func(int) bool) (*checker, error) {
	ops, err := history.NewLog(filepath.Join(c.Dir, "history.jsonl"))
	if err != nil {
		return nil, err
	}
	k := &checker{Config: c, canary: "CANARY" + cryptorand.Text(), found: found, explained: explained, signers: 1, ops: ops,
		hashes: map[int64]string{}, tally: tally, accesses: map[event]int{}, dates: map[string]*sessionDates{}}
	k.tenant, k.system = newLog(k, api.LogTenant), newLog(k, api.LogSystem)
	return k, nil
}

func (c *checker) locked(do func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	do()
}

// isUnexplained reports whether err is a refusal that no fault explains, which is a violation.
func (c *checker) isUnexplained(who string, err error) bool {
	if status := Status(err); status == 0 || c.explained(status) {
		return false
	}
	c.locked(func() {
		if c.refusals++; c.refusals <= refusalsMax {
			c.found(Refused, "%s was refused with %d: %v", who, Status(err), err)
		}
	})
	return true
}

// accessed notes a read that must be in the audit log, unless it failed with err. It returns err.
func (c *checker) accessed(action audit.Action, object string, err error) error {
	if err == nil {
		c.locked(func() { c.accesses[event{action, object}]++ })
	}
	return err
}

// check compares the nodes with what they have acknowledged, while no client calls them. If all is set, it reads
// back every session and proves every checkpoint; otherwise the changed sessions and a few others. An error means
// that the check is incomplete.
func (c *checker) check(ctx context.Context, all bool) error {
	ctx, cancel := context.WithTimeout(ctx, checkTime)
	defer cancel()
	before := c.ops.Ops()
	promised, due := history.Acknowledged(before), c.due(before, all)
	isOther := func(o history.Op) bool { return !due[o.Session] }
	keys := map[string]bool{}
	for _, o := range before {
		keys[o.Session] = true
	}
	before = slices.DeleteFunc(before, isOther)
	err := c.onEach(func(t target) error {
		return errors.Join(c.readBack(ctx, t, before, promised), c.checkListed(ctx, t, promised, len(keys)), c.checkGallery(ctx, t))
	})

	ops := c.ops.Ops() // with the check's own reads
	c.checked, promised = len(ops), history.Acknowledged(ops)
	for _, f := range history.Twice(ops) {
		c.found(Twice, "%v", f)
	}
	err = errors.Join(err, c.checkOrder(ctx, slices.DeleteFunc(ops, isOther)), c.compareStates(ctx), c.system.follow(ctx, all))
	if unread := c.tenant.follow(ctx, all); unread != nil {
		return errors.Join(err, unread) // every change would be reported as missing
	}
	c.checkLogged(promised, len(keys))
	if c.auditor != nil {
		err = errors.Join(err, c.verifyBundle(ctx))
	}
	return err
}

// due returns the keys of the sessions that a check reads back.
func (c *checker) due(ops []history.Op, all bool) map[string]bool {
	keys := map[string]bool{}
	for i, o := range ops {
		if all || i >= c.checked {
			keys[o.Session] = true
		}
	}
	random := rand.New(rand.NewPCG(c.Seed, uint64(c.checked)))
	for range min(sample, c.checked) {
		keys[ops[random.IntN(c.checked)].Session] = true
	}
	return keys
}

// onEach calls do for all nodes at once.
func (c *checker) onEach(do func(target) error) error {
	errs := make([]error, len(c.targets))
	var all sync.WaitGroup
	for i, t := range c.targets {
		all.Go(func() {
			if err := do(t); err != nil {
				errs[i] = fmt.Errorf("%s: %w", t.name, err)
			}
		})
	}
	all.Wait()
	return errors.Join(errs...)
}

// readBack reports what a node lacks of the sessions in ops. It also repeats their creation, which history.Twice
// then compares.
func (c *checker) readBack(ctx context.Context, t target, ops []history.Op, promised map[string]*history.Guarantees) error {
	created := map[string]bool{}
	for _, o := range ops {
		created[o.Session] = created[o.Session] || o.Kind == history.Create
	}
	lost, err := history.Lost(ctx, ops, func(ctx context.Context, key, id string) (history.Answer, error) {
		c.locked(func() { c.tally.ReadBack++ })
		a, err := c.read(ctx, t.branch, checkerClient, key, id, 0)
		switch state := api.SessionState(a.State); {
		case a.Missing:
			return a, nil
		case err != nil || state == api.SessionStateExpired: // its evidence is deleted
			return a, err
		case promised[key].Erased || state == api.SessionStateErased:
			return a, c.checkErased(ctx, t, id)
		}
		if err = c.checkPictures(ctx, t, key, promised[key]); err == nil && created[key] {
			_, err = c.create(ctx, t.branch, checkerClient, key)
		}
		return a, err
	})
	for _, f := range lost {
		c.found(Lost, "on %s: %v", t.name, f)
	}
	return err
}

// checkPictures reports the pictures of a session that a node cannot serve.
func (c *checker) checkPictures(ctx context.Context, t target, key string, g *history.Guarantees) error {
	if g.MaybeErased { // the erasure's outcome is unknown
		return nil
	}
	for slot, id := range g.Evidence {
		if err := c.comparePicture(ctx, t.branch, key, g.ID, api.Slot(slot), id); ctx.Err() != nil {
			return ctx.Err()
		} else if err != nil {
			c.found(Picture, "%s cannot show %s of %s: %v", t.name, slot, g.ID, err)
		}
		c.locked(func() { c.tally.Pictures++ })
	}
	return nil
}

// comparePicture reads a picture back, and reports it if it has other bytes.
func (c *checker) comparePicture(ctx context.Context, n *client.Client, key, session string, slot api.Slot, id string) error {
	err := ComparePicture(ctx, n, session, slot, c.picture(key, slot))
	if errors.Is(err, ErrOtherPicture) {
		c.found(Picture, "%v", err)
		err = nil
	}
	return c.accessed(audit.AccessEvidence, id, err)
}

// checkErased checks that a node serves no data of an erased person.
func (c *checker) checkErased(ctx context.Context, t target, id string) error {
	answers := map[string]error{}
	for _, slot := range slots() {
		_, answers[string(slot)] = t.branch.Evidence(ctx, id, slot, api.PurposeReview, io.Discard)
	}
	_, answers["result"] = t.branch.Result(ctx, id, api.PurposeReview)
	for what, err := range answers {
		if err == nil {
			c.found(Lost, "on %s: session %s was erased and shows its %s", t.name, id, what)
		} else if Status(err) == 0 || isBusy(Status(err)) {
			return err
		}
	}
	return nil
}

// checkListed checks that a node lists every acknowledged session, and no more sessions than there are keys.
func (c *checker) checkListed(ctx context.Context, t target, promised map[string]*history.Guarantees, keys int) error {
	listed, err := List(ctx, t.branch)
	if err != nil {
		return err
	}
	for _, g := range promised {
		if state, there := listed[g.ID]; !there {
			c.found(Lost, "on %s: session %s is not listed", t.name, g.ID)
		} else if g.IsBehind(string(state)) {
			c.found(Lost, "on %s: session %s had come further, and is listed as %s", t.name, g.ID, state)
		}
	}
	if len(listed) > keys {
		c.found(Twice, "on %s: %d keys made %d sessions", t.name, keys, len(listed))
	}
	return nil
}

// checkGallery asks a node to compare its galleries with its stored templates, as soon as they are loaded.
func (c *checker) checkGallery(ctx context.Context, t target) error {
	for {
		r, err := t.branch.VerifyGallery(ctx, "")
		if Status(err) == http.StatusServiceUnavailable && process.Sleep(ctx, look) {
			continue
		}
		if err == nil && !r.Ok {
			c.found(Damage, "on %s: of %d templates %d are missing in the gallery, %d differ, and it has %d more",
				t.name, r.Templates, r.Missing, r.Different, r.Extra)
		}
		return err
	}
}

// checkOrder checks that the history of each session is linearizable.
func (c *checker) checkOrder(ctx context.Context, ops []history.Op) error {
	switch r, err := history.Check(ctx, ops, orderTime, filepath.Join(c.Dir, fmt.Sprint("order-", c.checked))); {
	case err != nil:
		return fmt.Errorf("the search for an order: %w", err)
	case len(r.Illegal) > 0:
		c.found(Order, "%v", r.Err())
	case len(r.Undecided) > 0:
		c.found(Undecided, "%v", r.Err())
	}
	return nil
}

// compareStates waits until all nodes have applied the same entries, and compares their state hashes.
func (c *checker) compareStates(ctx context.Context) error {
	return process.Await(ctx, "the nodes to apply the same entries", quietTime, func(ctx context.Context) error {
		var at []int64
		for _, t := range c.targets {
			s, err := t.admin.Status(ctx)
			if err != nil {
				return fmt.Errorf("%s: %w", t.name, err)
			}
			if known, there := c.hashes[s.AppliedIndex]; there && known != s.StateHash {
				c.found(Hash, "at %d it is %s on %s, and was %s", s.AppliedIndex, s.StateHash, t.name, known)
			}
			c.hashes[s.AppliedIndex] = s.StateHash
			at = append(at, s.AppliedIndex)
		}
		if slices.Min(at) != slices.Max(at) {
			return fmt.Errorf("they are at %v", at)
		}
		return nil
	})
}

// checkLogged checks that each acknowledged change and read is in the tenant's log the right number of times.
func (c *checker) checkLogged(promised map[string]*history.Guarantees, keys int) {
	atLeast := func(times int, e event) {
		if n := c.tenant.events[e]; n < times {
			c.found(Fork, "%s of %s was done %d times and logged %d times", e.action, e.object, times, n)
		}
	}
	once := func(must bool, e event) {
		if n := c.tenant.events[e]; n > 1 {
			c.found(Twice, "%s of %s is in the log %d times", e.action, e.object, n)
		} else if must {
			atLeast(1, e)
		}
	}
	for _, g := range promised {
		once(true, event{audit.SessionCreate, g.ID})
		once(g.Submitted, event{audit.SessionSubmit, g.ID})
		once(g.Decision != "", event{audit.DecisionMake, g.ID})
		for _, id := range g.Evidence {
			once(true, event{audit.SessionEvidenceAdd, id})
		}
		if g.Erased {
			atLeast(1, event{audit.SubjectEraseRestrict, g.Subject})
		}
	}
	for e, times := range c.accesses {
		atLeast(times, e)
	}
	if c.tenant.creations > keys {
		c.found(Twice, "%d keys made %d sessions in the log", keys, c.tenant.creations)
	}
}

// checkData runs 'gatehouse data check' over a stopped node, and reports its findings with a prefix. It returns
// the notes.
func checkData(ctx context.Context, p process.Program, prefix string, found func(ViolationKind, string, ...any)) (notes []string, err error) {
	r, err := p.Check(ctx)
	if err != nil {
		return nil, err
	}
	for _, f := range r.Findings {
		found(Damage, "%sdata check: %v", prefix, f)
	}
	return r.Notes, nil
}
