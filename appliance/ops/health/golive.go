package health

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/datadir"
	"gatehouse/appliance/base/opt"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/policy"
	"gatehouse/appliance/ops/membership"
	"gatehouse/cluster/watch"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

const (
	// scrapedWithin is twice the longest interval that Prometheus handles without marking a series stale.
	scrapedWithin = 10 * time.Minute

	modeTitle    = "It is meant for real customers"
	editSettings = "gatehouse settings show >settings.yaml && $EDITOR settings.yaml && gatehouse settings activate settings.yaml"
)

// GoLive checks what must be arranged before the first real customer, and refuses people until then. It is safe for concurrent use.
type GoLive struct {
	Sources
	Proposer     *proposal.Proposer
	Policies     *policy.Manager
	Data         string // the data directory
	FirstKeyFile string // where the node's key file was made, and a copy may have been left
	Waived       bool   // a test lets tenants take people without going live
	Now          func() time.Time

	keysElsewhere atomic.Pointer[[]string] // the paths that LocateKeyFiles has not found on the data's disk
	scraped       atomic.Pointer[time.Time]
}

// NoteScrape records that a monitor has read the metrics.
func (g *GoLive) NoteScrape() { g.scraped.Store(new(g.Now())) }

// LocateKeyFiles finds out whether a key file is on the data's file system. It runs apart from the node's reports,
// because the key file's medium may hang.
func (g *GoLive) LocateKeyFiles(context.Context) {
	g.keysElsewhere.Store(new(slices.DeleteFunc(g.keyFiles(), func(path string) bool { return datadir.IsOnSameDisk(g.Data, path) })))
}

// keyFiles returns the paths at which a file may unseal the node.
func (g *GoLive) keyFiles() (paths []string) {
	for _, s := range g.Keys.Status().Slots {
		if s.Kind == keys.File {
			paths = append(paths, s.Path, g.FirstKeyFile)
		}
	}
	return paths
}

// Observed returns the results of LocateKeyFiles and NoteScrape. It looks by itself at a key file that was on the data's disk,
// which cannot hang, or has just been written, so that a change counts at once.
func (g *GoLive) Observed() (keyBesideData bool, scraped time.Time) {
	elsewhere := g.keysElsewhere.Load()
	isBesideData := func(path string) bool {
		return !slices.Contains(*elsewhere, path) && datadir.IsOnSameDisk(g.Data, path)
	}
	return elsewhere != nil && slices.ContainsFunc(g.keyFiles(), isBesideData), opt.Value(g.scraped.Load())
}

// finding is what is wrong with an item, and the command that fixes it. The zero value passes.
type finding struct{ problem, fix string }

// failIf returns a finding if failed is set.
func failIf(failed bool, problem, fix string) finding {
	if !failed {
		return finding{}
	}
	return finding{problem, fix}
}

type checklist api.GoLive

// advise adds an item with the first of its findings. It passes in spite of them, and so changes no exit code.
func (l *checklist) advise(name, title string, findings ...finding) {
	f := cmp.Or(findings...)
	l.Items = append(l.Items, api.GoLiveItem{Name: name, Title: title, Ok: true, Problem: opt.Of(f.problem), Fix: opt.Of(f.fix)})
}

// Check returns the conditions of the caller's tenant, and then the advice. That about the nodes is only for the tenant that
// runs them. If the conditions are met, the tenant goes live.
func (g *GoLive) Check(ctx context.Context, c access.Caller) (*api.GoLive, error) {
	d, err := g.Diagnose(ctx, c)
	if err != nil {
		return nil, err
	}
	all, err := g.conditionsFor(ctx, c)
	if err != nil {
		return nil, err
	}
	l := &checklist{Ready: d.CanWrite() && len(all.Open()) == 0, Trial: opt.Of(c.Trial), Problems: &d.Problems, Items: all}
	if l.Ready && g.isWaiting(c.Tenant) {
		if err := g.record(ctx, c.Tenant); err != nil {
			return nil, err
		}
	}
	t, err := state.Read(g.State, func(v *state.View) (*command.Tenant, error) { return v.Tenant(c.Tenant) })
	if err != nil {
		return nil, err
	}
	l.LiveSince = opt.Time(t.LiveSinceNs)

	if d.Platform {
		g.checkNodes(l, d)
	}
	l.checkModels(d.Overview, d.Platform)
	return (*api.GoLive)(l), g.checkConsent(l, c.Tenant)
}

// conditionsFor returns the conditions of the caller's tenant. One without real people has one more, which it can never meet.
func (g *GoLive) conditionsFor(ctx context.Context, c access.Caller) (Conditions, error) {
	all, err := g.conditions(ctx, c.Tenant)
	if err != nil || !c.IsTest() {
		return all, err
	}
	var mode Conditions
	mode.add(ModeCondition, modeTitle,
		failIf(c.Trial, "this cluster is a trial, for good", "install Gatehouse anew, without --demo and --accept-specimens"),
		finding{"this is a test tenant", "gatehouse tenant create --organisation NAME --out FILE"})
	return append(mode, slices.DeleteFunc(all, func(item api.GoLiveItem) bool { return item.Name == ModeCondition })...), nil
}

// checkModels adds an item only if it has a finding, because no release has the starter pack.
func (l *checklist) checkModels(o *membership.Overview, platform bool) {
	const problem = "use the model pack starter, whose liveness check fails many honest customers"
	found := onNodes(o, platform, problem, "install a release, or build with 'make MODELS=DIR'",
		func(r *membership.Report) bool { return r.Setup.Starter })
	if found.problem != "" {
		l.advise("models", "The liveness models are those of a release", found)
	}
}

// onNodes returns a finding about the nodes for which failed is true. Only the tenant that runs them learns their names.
func onNodes(o *membership.Overview, named bool, problem, fix string, failed func(*membership.Report) bool) finding {
	var names []string
	for _, m := range o.Members {
		if m.Report.Setup != nil && failed(&m.Report) { // the item about the nodes reports the others
			names = append(names, m.Label())
		}
	}
	if !named {
		return failIf(len(names) > 0, "nodes "+problem, askTheCluster)
	}
	return failIf(len(names) > 0, "these nodes "+problem+": "+strings.Join(names, ", "), fix)
}

// listed returns the most urgent problem of some kinds as a finding.
func (d *Diagnosis) listed(kinds ...watch.Kind) finding {
	for _, p := range d.unredacted {
		if slices.Contains(kinds, watch.Kind(p.Kind)) {
			return finding{p.Cause, p.Fix}
		}
	}
	return finding{}
}

// OtherProblems returns the problems of a go-live list that none of its items shows.
func OtherProblems(l *api.GoLive) []membership.Problem {
	return slices.DeleteFunc(slices.Clone(opt.Value(l.Problems)), func(p membership.Problem) bool {
		return slices.ContainsFunc(l.Items, func(item api.GoLiveItem) bool { return opt.Value(item.Problem) == p.Cause })
	})
}

func (g *GoLive) checkNodes(l *checklist, d *Diagnosis) {
	o := d.Overview
	voters, _ := o.CountVoters()
	var few finding
	if voters < 3 {
		few = cmp.Or(d.listed(membership.NodeJoining, membership.TwoVoters), finding{fmt.Sprintf("%d of 3 nodes vote", voters), "gatehouse cluster invite"})
	}
	l.advise("nodes", "Three nodes vote",
		d.listed(membership.NoMajority, membership.NoLeader, membership.NoCommit, membership.NodeDown, membership.NodeRejected, membership.NodeSealed),
		d.listed(watch.RolledBack, membership.OldData, membership.Migrating),
		few,
		d.listed(membership.NotFinalised))
	certify := "gatehouse cluster ca create"
	if ca, _ := state.Read(g.State, (*state.View).APIAuthority); ca.GetNextKey() != nil { // the state reports its own errors
		certify = "gatehouse cluster ca switch"
	}
	l.advise("certificate", "Clients can trust every node through a CA",
		onNodes(o, true, "have a self-signed certificate", certify, func(r *membership.Report) bool { return r.Setup.SelfSigned }),
		d.listed(watch.Expiring))
	l.advise("unseal_secrets", "People can unseal every node",
		d.listed(watch.KeyFileFailing),
		onNodes(o, true, "have no shares or passphrase", "gatehouse seal add shamir --cluster --threshold 2 --shares 3",
			func(r *membership.Report) bool { return !r.Setup.Has(keys.Shamir) && !r.Setup.Has(keys.Passphrase) }),
		d.listed(membership.HSMBypassed),
		d.listed(watch.HSMFailing))
	both := g.Backup.Status()
	b := both.Worst()
	l.advise("restore", "The backup is current, and a restore was tried",
		failIf(b.Target == "", "there is no backup to restore", "gatehouse backup enable --to DIR --keys-to DIR --new-secret"),
		d.listed(watch.BackupLate, watch.BackupNotDrilled),
		failIf(d.CanWrite() && cmp.Or(b.Problem, both.LagProblem()) != "", cmp.Or(b.Problem, both.LagProblem()), "gatehouse backup status"),
		failIf(b.Drilled.IsZero() || both.DrillOverdue(g.Now()), "no drill has restored it lately; a node runs the first one within minutes",
			"gatehouse backup drill --from DIR --keys-from DIR --scratch DIR"))
	l.advise("monitoring", "Every node is monitored",
		onNodes(o, true, "were not scraped by a monitor in the last ten minutes", "gatehouse monitoring setup DIR",
			func(r *membership.Report) bool { return r.Clock.Sub(r.Setup.Scraped) > scrapedWithin }))
}

func (g *GoLive) checkConsent(l *checklist, tenant string) error {
	settings, err := g.Policies.Settings(tenant)
	if err != nil {
		return err
	}
	l.advise("consent", "Customers consent to the bank's own text",
		failIf(len(settings.Capture.Consent) == 0, "the built-in text is shown: set capture.consent", editSettings))
	return nil
}
