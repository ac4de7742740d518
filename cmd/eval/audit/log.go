package audit

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	mathrand "math/rand/v2"
	"os"
	"path/filepath"
	"time"

	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/ops/auditlog"
	"gatehouse/cmd/eval/events"
	"gatehouse/cmd/eval/machine"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/disk"
	"gatehouse/store/id"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

const (
	// commitLeaves is the number of events per commit. A node commits every 100 ms, so this models 5,000
	// events a second.
	commitLeaves = 500
	// raftBatch is the number of entries applied at a time (package cluster).
	raftBatch = 64
	// eventEvery is the interval between events by the log's clock. One node decides about four verifications
	// a second, with twelve events each.
	eventEvery = 20 * time.Millisecond
)

// tenantLog is a tenant's log in its own state, with a node's keys and audit log service.
type tenantLog struct {
	dir     string
	now     time.Time // zero for the system clock
	random  *mathrand.ChaCha8
	cluster *direct
	acts    *proposal.Proposer // commits at once
	waiting *queue
	bulk    *proposal.Proposer // queues its commands
	keys    *keys.Store
	service *auditlog.Service
	teller  *events.Generator

	tenant   string
	spent    cpuCost
	anchored time.Time
}

// cpuCost is the CPU time used for appending so far.
type cpuCost struct {
	leaves      int64
	apply, seal time.Duration
	segments    int
}

func (a cpuCost) since(b cpuCost) cpuCost {
	return cpuCost{a.leaves - b.leaves, a.apply - b.apply, a.seal - b.seal, a.segments - b.segments}
}

// direct applies commands to a state at once. It models a single-node cluster: what was acknowledged is
// durable.
type direct struct {
	state *state.State
	index uint64
	// The longest times that the state was locked, by a sealing entry and by a commit.
	sealing, committing time.Duration
}

func (d *direct) Read(context.Context) error { return nil }

func (d *direct) entry(c *command.Command) (state.Entry, error) {
	b, err := command.Encode(c)
	d.index++
	return state.Entry{Index: d.index, Term: 1, Data: b}, err
}

func (d *direct) Propose(_ context.Context, c *command.Command) (*command.Answer, error) {
	e, err := d.entry(c)
	if err != nil {
		return nil, err
	}
	begin := time.Now()
	a, err := d.state.Apply([]state.Entry{e})
	if err != nil {
		return nil, err
	}
	if c.Type == command.Type_SEAL_SEGMENT { // the next one commits it, as in a node
		d.sealing = max(d.sealing, time.Since(begin))
		return a[0], nil
	}
	return a[0], d.commit()
}

func (d *direct) commit() error {
	begin := time.Now()
	err := d.state.Commit()
	d.committing = max(d.committing, time.Since(begin))
	return err
}

// queue keeps commands until they are applied together.
type queue struct {
	*direct
	entries []state.Entry
	leaves  int64
}

func (q *queue) Propose(_ context.Context, c *command.Command) (*command.Answer, error) {
	e, err := q.entry(c)
	q.entries, q.leaves = append(q.entries, e), q.leaves+int64(len(c.Events))
	return &command.Answer{}, err
}

// apply applies and commits the queued commands.
func (q *queue) apply() error {
	for len(q.entries) > 0 {
		n := min(len(q.entries), raftBatch)
		answers, err := q.state.Apply(q.entries[:n])
		if err != nil {
			return err
		}
		for _, a := range answers {
			if a.Refusal != "" {
				return fmt.Errorf("entry %d was refused: %s", a.Index, a.Refusal)
			}
		}
		q.entries = q.entries[n:]
	}
	q.entries, q.leaves = q.entries[:0], 0
	return q.commit()
}

// newLog founds a cluster with a tenant. The log's clock starts in the past, so that its last event falls on
// the present.
func newLog(ctx context.Context, dir string, size int64) (_ *tenantLog, err error) {
	begins := time.Now().Add(-time.Duration(size) * eventEvery).Add(-time.Hour)
	l := &tenantLog{dir: dir, now: begins, anchored: begins, random: mathrand.NewChaCha8([32]byte{1})}
	if err := disk.MkdirAll(filepath.Join(dir, "audit")); err != nil {
		return nil, err
	}
	l.cluster = &direct{}
	l.waiting = &queue{direct: l.cluster}
	node, cluster := l.id(id.Node), l.id(id.Cluster)
	l.acts = &proposal.Proposer{Node: node, Cluster: l.cluster, Now: l.time, Rand: l.random}
	l.bulk = &proposal.Proposer{Node: node, Cluster: l.waiting, Now: l.time, Rand: l.random}
	if l.cluster.state, err = state.Open(l.path(), true); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, l.close())
		}
	}()
	l.keys, err = keys.Create(dir, cluster, rand.Reader, func(k *keys.Store) error {
		_, err := k.AddKeyFile(filepath.Join(dir, "seal"))
		return err
	})
	if err != nil {
		return nil, err
	}
	l.teller = events.NewGenerator(l.bulk, l.random, begins)
	if err := l.found(ctx, cluster); err != nil {
		return nil, err
	}
	return l, l.openService()
}

func (l *tenantLog) found(ctx context.Context, cluster string) error {
	code := l.teller.Bytes(32)
	t := &command.Tenant{Id: l.id(id.Tenant), Name: "Specimen Bank", CreatedNs: l.now.UnixNano()}
	admin := &command.Client{Id: l.id(id.Client), Tenant: t.Id, Name: "head office", Roles: []string{state.PlatformAdmin},
		Key: l.teller.Bytes(32), CreatedNs: l.now.UnixNano()}
	var err error
	if t.Key, err = l.keys.NewTenant(t.Id); err != nil {
		return err
	}
	l.tenant = t.Id
	for _, c := range []struct {
		by      access.Caller
		of      command.Type
		payload proto.Message
		action  audit.Action
		object  string
	}{
		{access.Caller{}, command.Type_FOUND, &command.Found{Cluster: cluster, Node: l.acts.Node, SetupCode: code}, audit.ClusterFound, cluster},
		{access.Caller{Authn: access.ByCode}, command.Type_SETUP, &command.Setup{SetupCode: code, Tenant: t, Admin: admin}, audit.SetupComplete, ""},
	} {
		if _, err := l.acts.Propose(ctx, c.by, c.of, c.payload, nil, proposal.Event(c.by, c.action, "cluster", c.object)); err != nil {
			return err
		}
	}
	return nil
}

func (l *tenantLog) openService() (err error) {
	l.service, err = auditlog.Open(auditlog.Config{Backend: proposal.Backend{Proposer: l.acts, Cluster: l.cluster, State: l.cluster.state, Keys: l.keys, Log: slog.New(slog.DiscardHandler)}, Dir: filepath.Join(l.dir, "audit"),

		IsLeader: func() bool { return true }, Tick: func(ctx context.Context) error { return l.tick(ctx, l.acts) },
		Version: "eval"})
	return err
}

func (l *tenantLog) path() string { return filepath.Join(l.dir, "state.db") }

func (l *tenantLog) time() time.Time {
	if l.now.IsZero() {
		return time.Now()
	}
	return l.now
}

func (l *tenantLog) id(k id.Kind) string { return id.New(k, l.now, l.random) }

// advance moves the clock forward by the average duration of the given number of events.
func (l *tenantLog) advance(events int) {
	l.now = l.now.Add(time.Duration(l.teller.Random.Int64N(int64(events) * int64(2*eventEvery))))
}

// tick advances the state's time, which anchors the log's head in the system log.
func (l *tenantLog) tick(ctx context.Context, by *proposal.Proposer) error {
	_, err := by.Propose(ctx, access.Caller{}, command.Type_TICK, nil, nil)
	return err
}

// view returns a view of the log.
func (l *tenantLog) view() *state.Log { return l.cluster.state.Log(l.tenant) }

// fill grows the log to the given size, or up to one verification more. Full segments are sealed.
func (l *tenantLog) fill(ctx context.Context, to int64) error {
	for l.spent.leaves < to {
		for until := min(commitLeaves, to-l.spent.leaves); l.waiting.leaves < until; {
			if err := l.verification(ctx); err != nil {
				return err
			}
		}
		added := l.waiting.leaves
		ms, err := machine.Cost(l.waiting.apply)
		if err != nil {
			return err
		}
		l.spent.apply += time.Duration(ms * float64(time.Millisecond))
		l.spent.leaves += added
		if err := l.seal(ctx); err != nil {
			return err
		}
	}
	return nil
}

func (l *tenantLog) verification(ctx context.Context) error {
	if err := l.teller.Record(ctx, l.tenant, l.advance); err != nil {
		return err
	}
	if l.now.Sub(l.anchored) < events.AnchorEvery {
		return nil
	}
	l.anchored = l.now
	return l.tick(ctx, l.bulk)
}

func (l *tenantLog) seal(ctx context.Context) error {
	h, err := l.view().Head()
	if err != nil {
		return err
	}
	if _, full := h.NextSegmentToSeal(); !full {
		return nil
	}
	ms, err := machine.Cost(func() error { return errors.Join(l.service.Seal(ctx), l.cluster.commit()) })
	l.spent.seal += time.Duration(ms * float64(time.Millisecond))
	l.spent.segments++
	return err
}

// reopen reopens the log as a new process would, with its files evicted from the page cache.
func (l *tenantLog) reopen() error {
	if err := l.cluster.state.Close(); err != nil {
		return err
	}
	err := filepath.WalkDir(l.dir, func(path string, d os.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() {
			return err
		}
		return machine.Evict(path)
	})
	if err != nil {
		return err
	}
	opened, err := state.Open(l.path(), false)
	if err != nil {
		return err
	}
	l.cluster.state = opened
	return l.openService()
}

func (l *tenantLog) close() error {
	if l.keys != nil {
		l.keys.Seal()
	}
	return l.cluster.state.Close()
}
