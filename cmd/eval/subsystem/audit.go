package subsystem

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	mathrand "math/rand/v2"
	"os"
	"path/filepath"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/ops/auditlog"
	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/past"
	"gatehouse/cmd/eval/rig"
	"gatehouse/store/audit"
	"gatehouse/store/disk"
	"gatehouse/store/id"
	"gatehouse/store/state"
	"gatehouse/store/state/eventlog"
)

const (
	usualEvents = 1_000_000
	mostEvents  = 10_000_000 // the log size that the goal for a search applies to
	quickEvents = 100_000
	leastEvents = 10_000
)

// auditRun holds the log that all parts share.
type auditRun struct {
	*figure.Report
	rig.Options
	size int64 // number of events in the log
	log  *tenantLog
}

// Audit fills an audit log, and measures its search, export and verification.
func Audit(ctx context.Context, r *figure.Report, o rig.Options) (err error) {
	s := &auditRun{Report: r, Options: o, size: int64(cmp.Or(o.Rows, o.IfQuick(quickEvents, usualEvents)))}
	if o.Long && o.Rows == 0 {
		s.size = mostEvents
	}
	if s.size < leastEvents || s.size > mostEvents {
		return fmt.Errorf("%w: --rows %d; %d to %d are possible", figure.ErrUsage, o.Rows, leastEvents, mostEvents)
	}
	parts, err := figure.Choose([]figure.Part{
		{Name: "search", Figures: s.searchFigures(), Run: s.searches},
		{Name: "bundle", Figures: bundleFigures(), Run: s.bundles},
	}, o.Only)
	if err != nil {
		return err
	}
	dir, err := r.TempDir()
	if err != nil {
		return err
	}
	// This is 1.5 times what was measured: an event takes 130 bytes in segments and their indexes and 780 in a bundle,
	// and the state holds one unsealed segment.
	if lacks, err := rig.LacksDisk(r, dir, uint64(200*s.size+1200*s.bundled())+1<<29, parts); lacks || err != nil {
		return err
	}
	fmt.Fprintf(r.Progress, "filling a log of %d events\n", s.size)
	if s.log, err = newLog(ctx, dir, s.size); err != nil {
		return err
	}
	return errors.Join(r.Run(ctx, parts), s.log.Close())
}

func (s *auditRun) searchFigures() []figure.Figure {
	all := []figure.Figure{figure.Goal("audit_search_p95_ms", "ms", 1, "<", 1000), figure.Info("audit_search_cold_ms", "ms", 1)}
	if s.size < mostEvents {
		all = append(all, figure.Info(s.smallSearchFigure(), "ms", 1))
	}
	return all
}

// smallSearchFigure names the search time of a log that is smaller than the goal's.
func (s *auditRun) smallSearchFigure() string {
	return "audit_search_p95_" + figure.Size(int(s.size)) + "_ms"
}

const (
	searchPage   = 50 // the CLI's page size
	warmSearches = 20
)

// searchKind is a kind of search. It must find something or, if none is set, nothing.
type searchKind struct {
	name  string
	none  bool
	query func(v *past.Verified, n int64) auditlog.Query // n differs on each call
}

// searchKinds returns the kinds of search. span is the period that the log covers.
func (l *tenantLog) searchKinds(span time.Duration, size int64) []searchKind {
	return []searchKind{
		{"a session", false, func(v *past.Verified, _ int64) auditlog.Query { return auditlog.Query{Session: v.Session} }},
		{"a person", false, func(v *past.Verified, _ int64) auditlog.Query { return auditlog.Query{Subject: v.Subject} }},
		{"an actor's submissions in a hundredth of the time", false, func(v *past.Verified, _ int64) auditlog.Query {
			return auditlog.Query{Actor: v.Client, Action: string(audit.SessionSubmit), After: v.At.Add(-span / 200), Before: v.At.Add(span / 200)}
		}},
		{"all decisions", false, func(*past.Verified, int64) auditlog.Query {
			return auditlog.Query{Action: string(audit.DecisionMake)}
		}},
		{"all decisions, a page near the end", false, func(_ *past.Verified, n int64) auditlog.Query {
			return auditlog.Query{Action: string(audit.DecisionMake), Below: size/10 - n}
		}},
		{"a session that is not there", true, func(*past.Verified, int64) auditlog.Query {
			return auditlog.Query{Session: string(id.Session) + "_" + fmt.Sprintf("%026x", l.teller.Random.Uint64())}
		}},
	}
}

// searches asks for events as the API does.
func (s *auditRun) searches(ctx context.Context) error {
	h, err := s.log.view().Head()
	if err != nil {
		return err
	}
	colds := s.IfQuick(1, 3)
	t := figure.Table{Title: fmt.Sprintf("Searches over %d events", h.Size), Head: []string{"what", "found", "shown", "p50 ms", "p95 ms", "cold ms"},
		Note: fmt.Sprintf("A page has up to %d events, each verified against the tree; the search's own event is on the disk before a page is "+
			"shown. %d searches of\neach kind, each for different events, after one warm-up. Cold: the slowest of %d, each right after opening "+
			"the state and the audit log\nwith the files evicted from the page cache; this includes indexing the %d events that are in no sealed segment.",
			searchPage, warmSearches, colds, h.Size-h.Sealed)}
	worst, coldest := 0.0, 0.0
	for _, w := range s.log.searchKinds(time.Duration(s.size)*eventEvery, h.Size) {
		var cold []float64
		for i := range colds {
			if err := s.log.reopen(); err != nil {
				return err
			}
			ms, _, err := s.search(ctx, &w, i)
			if err != nil {
				return err
			}
			cold = append(cold, ms)
		}
		var warm []float64
		var found *auditlog.SearchResult
		for i := range 1 + warmSearches {
			ms, f, err := s.search(ctx, &w, colds+i)
			if err != nil {
				return err
			}
			if found = f; i > 0 {
				warm = append(warm, ms)
			}
		}
		p95 := figure.Percentile(warm, 95)
		worst, coldest = max(worst, p95), max(coldest, figure.Percentile(cold, 100))
		t.Add(w.name, fmt.Sprint(found.Total), fmt.Sprint(len(found.Leaves)), fmt.Sprintf("%.1f", figure.Percentile(warm, 50)),
			fmt.Sprintf("%.1f", p95), fmt.Sprintf("%.1f", figure.Percentile(cold, 100)))
	}
	s.Table(t)
	s.Measure("audit_search_cold_ms", coldest)
	if s.size == mostEvents {
		s.Measure("audit_search_p95_ms", worst)
		return nil
	}
	s.SkipFigure("audit_search_p95_ms", "needs-the-flag-long")
	s.Measure(s.smallSearchFigure(), worst)
	return nil
}

// search runs search number n of a kind, for one of the remembered verifications.
func (s *auditRun) search(ctx context.Context, w *searchKind, n int) (ms float64, found *auditlog.SearchResult, err error) {
	if err := ctx.Err(); err != nil {
		return 0, nil, err
	}
	kept := s.log.teller.Kept
	// Spread over the log, in an order that defeats caching.
	q := w.query(&kept[n*len(kept)*7/17%len(kept)], int64(n))
	q.Limit = searchPage
	c := s.log.reader("POST /v1/audit/search")
	ms, err = rig.Wall(func() (err error) {
		found, err = s.log.service.Search(ctx, c, s.log.Admin.Tenant, q, nil)
		return err
	})
	if err == nil && w.none != (found.Total == 0) {
		err = fmt.Errorf("%s: %d events were found", w.name, found.Total)
	}
	return ms, found, err
}

// reader returns a caller that may read the log.
func (l *tenantLog) reader(route string) access.Caller {
	return access.Caller{Client: l.teller.Clients[0], Tenant: l.Admin.Tenant, Roles: []access.Role{access.Auditor},
		Authn: access.ByKey, Request: l.Acts.NewID(id.Request), Route: route}
}

func bundleFigures() []figure.Figure {
	return []figure.Figure{
		figure.Info("audit_export_1m_s", "s", 1), figure.Info("audit_export_mb_s", "MB_per_s", 0),
		figure.Goal("audit_verify_1m_s", "s", 1, "<", 60), figure.Goal("audit_verify_rss_mb", "MB", 0, "<", 300),
	}
}

// maxBundled is the number of events that the bundle goals apply to.
const maxBundled = 1_000_000

func (s *auditRun) bundled() int64 { return min(s.size, maxBundled) }

// bundles exports a bundle and has the program verify it.
func (s *auditRun) bundles(ctx context.Context) error {
	path, policy := filepath.Join(s.log.dir, "bundle.ekab"), filepath.Join(s.log.dir, "policy")
	export, err := rig.Wall(func() error { return s.export(ctx, path) })
	if err != nil {
		return err
	}
	trust, err := s.log.service.TrustPolicy(ctx, s.log.Admin.Tenant)
	if err != nil {
		return err
	}
	if err := os.WriteFile(policy, []byte(trust), 0o600); err != nil {
		return err
	}
	st, err := os.Stat(path)
	if err != nil {
		return err
	}
	mb := float64(st.Size()) / 1e6
	t := figure.Table{Title: fmt.Sprintf("A bundle of %d events, %.0f MB", s.bundled(), mb), Head: []string{"what", "s", "MB/s", "peak memory, MB"},
		Note: "Exporting is by this process, with the whole machine, to a file that is synced. 'gatehouse audit verify' has one " +
			"core, and finds\nthe file in the page cache. Peak memory includes the mapped parts of the program's file."}
	row := func(name string, ms float64, memory string) {
		t.Add(name, fmt.Sprintf("%.2f", ms/1e3), fmt.Sprintf("%.0f", mb/ms*1e3), memory)
	}
	row("export", export, "–")
	s.Measure("audit_export_mb_s", mb/export*1e3)
	if s.LacksProgram(s.Report) {
		return nil
	}
	var verify rig.Usage
	err = rig.Confine(1, func() (err error) {
		verify, err = rig.Run(ctx, true, s.Program, "audit", "verify", path, "--trust", policy)
		return err
	})
	if err != nil {
		return err
	}
	row("verify", verify.Wall, fmt.Sprintf("%.0f", verify.Peak))
	s.Table(t)
	if s.bundled() < maxBundled {
		s.Skip("the-log-is-shorter")
		return nil
	}
	s.Measure("audit_export_1m_s", export/1e3)
	s.Measure("audit_verify_1m_s", verify.Wall/1e3)
	s.Measure("audit_verify_rss_mb", verify.Peak)
	return nil
}

func (s *auditRun) export(ctx context.Context, path string) (err error) {
	to := s.bundled()
	p, err := s.log.service.Export(ctx, s.log.reader("POST /v1/audit/exports"), s.log.Admin.Tenant, auditlog.Range{To: &to}, nil)
	if err != nil {
		return err
	}
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	w := bufio.NewWriterSize(f, 1<<20)
	if err := p.Write(ctx, w); err != nil {
		return err
	}
	return errors.Join(w.Flush(), f.Sync())
}

const (
	// commitLeaves is the number of events per commit. A node commits every 100 ms, so this models 5,000
	// events a second.
	commitLeaves = 500
	// eventEvery is the interval between events by the log's clock. One node decides about four verifications
	// a second, with twelve events each.
	eventEvery = 20 * time.Millisecond
)

// tenantLog is a tenant's log in its own state, with a node's keys and audit log service.
type tenantLog struct {
	*past.Bank
	dir     string
	now     time.Time // zero for the system clock
	service *auditlog.Service
	teller  *past.Generator
}

// newLog returns a log of the given size, or up to one verification more, whose full segments are sealed. Its clock
// starts in the past, so that its last event falls on the present.
func newLog(ctx context.Context, dir string, size int64) (_ *tenantLog, err error) {
	l := &tenantLog{dir: dir, now: time.Now().Add(-time.Duration(size)*eventEvery - time.Hour)}
	if err := disk.MkdirAll(filepath.Join(dir, "audit")); err != nil {
		return nil, err
	}
	if l.Bank, err = past.NewBank(ctx, dir, func() time.Time { return cmp.Or(l.now, time.Now()) }); err != nil {
		return nil, err
	}
	l.teller = past.NewGenerator(l.Acts, mathrand.NewChaCha8([32]byte{1}), l.now)
	if l.service, err = past.OpenAuditLog(dir, l.Direct, l.Acts, l.Keys, io.Discard); err == nil {
		err = l.fill(ctx, size)
	}
	if err != nil {
		return nil, errors.Join(err, l.Close())
	}
	return l, nil
}

func (l *tenantLog) view() *eventlog.Log { return l.State.Log(l.Admin.Tenant) }

// fill adds verifications. Afterwards the log has the real clock, and each command waits for the disk, as on a node.
func (l *tenantLog) fill(ctx context.Context, size int64) error {
	var leaves int64
	pass := func(events int) { // their average duration
		leaves += int64(events)
		l.now = l.now.Add(time.Duration(l.teller.Random.Int64N(int64(events) * int64(2*eventEvery))))
	}
	for anchored := l.now; leaves < size; {
		for until := min(leaves+commitLeaves, size); leaves < until; {
			err := l.teller.Record(ctx, l.Admin.Tenant, pass)
			if err == nil && l.now.Sub(anchored) >= past.AnchorEvery {
				anchored, err = l.now, past.Tick(ctx, l.Acts)
			}
			if err != nil {
				return err
			}
		}
		if err := cmp.Or(l.State.Commit(), l.service.Seal(ctx)); err != nil {
			return err
		}
	}
	l.now, l.Durable = time.Time{}, true
	return cmp.Or(l.State.Commit(), l.service.Tick(ctx))
}

// reopen reopens the log as a new process would, with its files evicted from the page cache.
func (l *tenantLog) reopen() error {
	if err := cmp.Or(l.State.Close(), rig.Evict(l.dir)); err != nil {
		return err
	}
	opened, err := state.Open(filepath.Join(l.dir, "state.db"), false)
	if err != nil {
		return err
	}
	l.State = opened
	l.service, err = past.OpenAuditLog(l.dir, l.Direct, l.Acts, l.Keys, io.Discard)
	return err
}
