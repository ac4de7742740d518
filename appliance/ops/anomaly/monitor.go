// Package anomaly raises alarms when a tenant's verifications are unusual, or the cluster is near its capacity. It
// reads the counters of the reports, which are replicated, so every node finds the same without storing anything.
//
// An anomaly says nothing about a node's health, and must never make one unready or hold up an upgrade.
package anomaly

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/kyc/verification/statistics"
	"gatehouse/cluster/watch"
	"gatehouse/store/command"
)

const (
	// CheckEvery leaves most of the minute within which an alarm is promised to the monitoring system.
	CheckEvery = 10 * time.Second
	// clearAfter is how long the figures must be normal before an alarm ends, so that it does not flap.
	clearAfter = 15 * time.Minute
)

// Counters provides the figures of the reports.
type Counters interface {
	Window(tenant string, from, to time.Time) (statistics.Totals, error)
}

// Config holds what a Monitor reads, and whom it tells.
type Config struct {
	Counters Counters
	Tenants  func() ([]*command.Tenant, error)
	Workers  func() int // of all nodes that can verify
	Now      func() time.Time
	OnAlarm  func(watch.Alarm) // is called when an alarm is raised, and when it ends
}

// Alarm is an active alarm.
type Alarm struct {
	watch.Alarm
	Since time.Time
	seen  time.Time // when the figures were last unusual
}

type alarmKey struct {
	tenant string
	kind   watch.Kind
}

// finding is the result of one rule. An alarm is raised only when the figures are beyond doubt, but it stays while
// they are merely over the limit.
type finding struct {
	over, certain bool
	detail        string
}

// Monitor holds the active alarms. Check must not be called concurrently; the other methods are safe for concurrent use.
type Monitor struct {
	c         Config
	locations []*time.Location
	usual     map[string]*baseline

	mu      sync.Mutex
	active  map[alarmKey]Alarm
	watched []string
	load    float64
}

// New returns a Monitor without alarms.
func New(c Config) *Monitor {
	return &Monitor{c: c, locations: summerTimeRegions(), active: map[alarmKey]Alarm{}}
}

// Check applies all rules to the latest figures. A tenant whose figures cannot be read keeps its alarms.
func (m *Monitor) Check() error {
	tenants, err := m.c.Tenants()
	if err != nil {
		return err
	}
	now, usual := m.c.Now(), map[string]*baseline{}
	var all []window
	for _, t := range tenants {
		recent, unread := readWindows(m.c.Counters, t.Id, now)
		if unread == nil {
			all = append(all, recent[loadWindow])
		}
		if unread == nil && t.Test == "" { // a test tenant provokes rejections on purpose
			usual[t.Id], unread = m.checkTenant(t.Id, recent, now)
		}
		err = errors.Join(err, unread)
	}
	load, f := judgeLoad(all, m.c.Workers())
	m.update(alarmKey{kind: watch.LoadHigh}, f, now)
	m.usual = usual
	m.mu.Lock()
	defer m.mu.Unlock()
	m.watched, m.load = slices.Sorted(maps.Keys(usual)), load
	return err
}

func (m *Monitor) checkTenant(tenant string, recent []window, now time.Time) (b *baseline, err error) {
	at := now.Truncate(quarter)
	if b = m.usual[tenant]; b == nil || !b.at.Equal(at) {
		if b, err = readBaseline(m.c.Counters, tenant, at, slackAt(at, m.locations)); err != nil {
			return nil, err
		}
	}
	attacks := attackRule().judge(recent)
	if f := fraudRule(b.fraud).judge(recent); !attacks.certain && (f.certain || !attacks.over) {
		attacks = f
	}
	m.update(alarmKey{tenant, watch.ManyErrors}, errorRule().judge(recent), now)
	m.update(alarmKey{tenant, watch.ManyAttacks}, attacks, now)
	m.update(alarmKey{tenant, watch.ManyRejections}, rejectionRule().judge(recent), now)
	m.update(alarmKey{tenant, watch.VolumeHigh}, b.judgeSpike(recent), now)
	m.update(alarmKey{tenant, watch.VolumeLow}, b.judgeDrop(recent), now)
	return b, nil
}

// update raises, keeps or ends one alarm.
func (m *Monitor) update(k alarmKey, f finding, now time.Time) {
	m.mu.Lock()
	a, was := m.active[k]
	switch {
	case !was && f.certain:
		a = Alarm{Alarm: watch.Alarm{Kind: k.kind, Tenant: k.tenant}, Since: now}
		fallthrough
	case was && f.over:
		a.Detail, a.seen = f.detail, now
		m.active[k] = a
	case was && now.Sub(a.seen).Abs() >= clearAfter: // the clock may have been set back
		a.Ended, a.Detail = true, ""
		delete(m.active, k)
	}
	_, is := m.active[k]
	m.mu.Unlock()
	if is != was {
		m.c.OnAlarm(a.Alarm)
	}
}

// Active returns the alarms of the caller's tenant, the oldest first. The load depends on all tenants, so only the
// platform tenant gets its alarm. Branch staff never learn of a suspicion.
func (m *Monitor) Active(c access.Caller, platform bool) (all []Alarm) {
	branchOnly := !slices.ContainsFunc(c.Roles, func(r access.Role) bool { return r != access.Operator })
	m.mu.Lock()
	defer m.mu.Unlock()
	for k, a := range m.active {
		if (k.tenant == c.Tenant || k.tenant == "" && platform) && (k.kind != watch.ManyAttacks || !branchOnly) {
			all = append(all, a)
		}
	}
	slices.SortFunc(all, func(a, b Alarm) int { return cmp.Or(a.Since.Compare(b.Since), cmp.Compare(a.Kind, b.Kind)) })
	return all
}

// Each calls do for every alarm that could be raised. The tenant of the load alarm is "".
func (m *Monitor) Each(do func(tenant string, kind watch.Kind, raised bool)) {
	m.mu.Lock()
	watched, active := m.watched, maps.Clone(m.active)
	m.mu.Unlock()
	for _, kind := range watch.AnomalyKinds() {
		tenants := watched
		if kind == watch.LoadHigh {
			tenants = []string{""}
		}
		for _, tenant := range tenants {
			_, raised := active[alarmKey{tenant, kind}]
			do(tenant, kind, raised)
		}
	}
}

// Load returns the share of the workers' time that verifications took in the last five minutes.
func (m *Monitor) Load() float64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.load
}

const (
	// loadLimit leaves room for a peak, and nearly for the loss of one of three nodes. The alarm stays down to loadNormal.
	loadLimit, loadNormal = 0.7, 0.6
	// minLoadCount keeps a few verifications that hung from being taken for load.
	minLoadCount = 100
)

// judgeLoad compares the time that all tenants' verifications took with the time that the workers had.
func judgeLoad(tenants []window, workers int) (load float64, f finding) {
	if len(tenants) == 0 || workers == 0 {
		return 0, f
	}
	var busy time.Duration
	var count float64
	for _, w := range tenants {
		busy, count = busy+w.ComputeTime, count+volume(w.Totals)
	}
	load = busy.Seconds() / (float64(workers) * tenants[0].length.Seconds())
	return load, finding{over: load > loadNormal, certain: load > loadLimit && count >= minLoadCount,
		detail: fmt.Sprintf("the %d workers were busy for %.0f %% of the time %v (the limit is %.0f %%)", workers, 100*load, tenants[0], 100*loadLimit)}
}
