package models

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/task"
	"gatehouse/appliance/kyc/packs"
	"gatehouse/appliance/kyc/policy"
	"gatehouse/appliance/kyc/records"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state"
)

// MonitorConfig holds the dependencies of a Monitor.
type MonitorConfig struct {
	Store    *records.Store
	Models   packs.Source
	Policies *policy.Manager
	IsLeader func() bool
	// IsBusy reports whether verifications are waiting for this node's workers.
	IsBusy func() bool
	// GallerySize returns the number of customers' faces that a tenant has.
	GallerySize func(tenant string) (int64, error)
	// RollBack ends the canary of a revision of the model packs.
	RollBack func(ctx context.Context, revision uint64, reason string) error
}

// Monitor tries the next model pack on this node's live traffic. It has each session of a shadow or a canary repeated
// by the pack that did not decide it, records the differences in the state, and rolls a faulty canary back.
//
// It must never decide a session or enrol a face, and it stores only counts. It is safe for concurrent use.
type Monitor struct {
	MonitorConfig
	repeats chan Repeat

	mu      sync.Mutex
	pending map[batchKey]*batch
	pace    pace

	flushing sync.Mutex
	outbox   []*batch // closed batches that are not known to be committed
}

// NewMonitor returns a Monitor. Run and RunRepeats do its work.
func NewMonitor(c MonitorConfig) *Monitor {
	return &Monitor{MonitorConfig: c, repeats: make(chan Repeat, maxRepeats), pending: map[batchKey]*batch{}}
}

// Session identifies a session, and the stage in which it was verified.
type Session struct {
	Tenant, ID string
	Models     *command.Models
}

func (s Session) isCanary() bool { return s.Models.Stage == state.StageCanary }

type batchKey struct {
	tenant, pair string
	canary       uint64 // revision; 0 for a shadow
}

// batch holds what a node has observed since its last flush.
type batch struct {
	batchKey
	id       string
	counts   map[string]int64
	findings []uint32
	events   []*command.Event
}

// record lets add change the session's batch, and appends the finding that it returns.
func (m *Monitor) record(s Session, add func(*batch) finding) {
	k := batchKey{tenant: s.Tenant, pair: state.PackPair(s.Models)}
	if s.isCanary() {
		k.canary = s.Models.Revision
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	b := m.pending[k]
	if b == nil {
		b = &batch{batchKey: k, id: m.Store.NewID(id.Command), counts: map[string]int64{}}
		m.pending[k] = b
	}
	if f := add(b); f != 0 && s.isCanary() && len(b.findings) < state.MaxFindings {
		b.findings = append(b.findings, uint32(f))
	}
}

// checkEvery is the interval between flushes, and between the leader's checks of a canary.
const checkEvery = time.Second

// Run flushes this node's observations and, on the leader, judges the canary, until ctx is done.
func (m *Monitor) Run(ctx context.Context) {
	defer m.flushOrWarn(context.WithoutCancel(ctx))
	task.Job{When: m.IsLeader, Every: checkEvery, Rest: m.flushOrWarn, Trouble: "cannot check or roll back the canary; trying again", Log: m.Store.Log,
		Step: func(ctx context.Context) (bool, error) {
			m.flushOrWarn(ctx)
			return false, m.Check(ctx)
		}}.Run(ctx)
}

func (m *Monitor) flushOrWarn(ctx context.Context) {
	if err := m.Flush(ctx); err != nil && ctx.Err() == nil {
		m.Store.Log.Warn("cannot record the figures of the next model pack", "error", err)
	}
}

// Flush commits this node's observations. A batch whose outcome is unknown is sent again by the next call, and the
// state counts it once.
func (m *Monitor) Flush(ctx context.Context) error {
	m.flushing.Lock()
	defer m.flushing.Unlock()
	if err := m.sendOutbox(ctx); err != nil {
		return err
	}
	m.mu.Lock()
	m.outbox = slices.Collect(maps.Values(m.pending))
	clear(m.pending)
	m.mu.Unlock()
	return m.sendOutbox(ctx)
}

func (m *Monitor) sendOutbox(ctx context.Context) error {
	for len(m.outbox) > 0 {
		b := m.outbox[0]
		p := &command.RecordTrial{Batch: b.id, Pair: b.pair, Canary: b.canary, Findings: b.findings}
		for _, name := range slices.Sorted(maps.Keys(b.counts)) {
			p.Counts = append(p.Counts, &command.TrialCount{Name: name, Value: b.counts[name]})
		}
		_, err := m.Store.Propose(ctx, access.Caller{Tenant: b.tenant}, command.Type_RECORD_TRIAL, p, nil, b.events...)
		if refused := (*problem.Problem)(nil); err == nil || errors.As(err, &refused) {
			m.outbox = m.outbox[1:]
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// Check rolls the canary back if the findings of all nodes call for it. It reads only the state, so a new leader
// continues where the previous one stopped.
func (m *Monitor) Check(ctx context.Context) error {
	var revision uint64
	var reason string
	err := m.Store.State.View(func(v *state.View) error {
		row, err := v.Models()
		if err != nil || row.Stage != state.StageCanary {
			return err
		}
		t, err := v.Trial("")
		if err == nil && t.Revision == row.Revision {
			revision, reason = row.Revision, judge(t.Findings)
		}
		return err
	})
	if err != nil || reason == "" {
		return err
	}
	m.Store.Log.Error("rolling the canary back", "reason", reason)
	return m.RollBack(ctx, revision, reason)
}
