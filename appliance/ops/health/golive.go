package health

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/opt"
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

	asOfficer    = " --profile compliance.json"
	editSettings = "gatehouse settings show >settings.yaml && $EDITOR settings.yaml && gatehouse settings activate settings.yaml"
)

// GoLive checks what must be arranged before the first real customer. It is safe for concurrent use.
type GoLive struct {
	Sources
	Policies     *policy.Manager
	Data         string // the data directory
	FirstKeyFile string // where the node's key file was made, and a copy may have been left
	Now          func() time.Time

	keyBesideData atomic.Bool
	scraped       atomic.Pointer[time.Time]
}

// NoteScrape records that a monitor has read the metrics.
func (g *GoLive) NoteScrape() { g.scraped.Store(new(g.Now())) }

// LocateKeyFiles finds out whether a key file is on the data's file system. It runs apart from the node's reports,
// because the key file's medium may hang.
func (g *GoLive) LocateKeyFiles(context.Context) {
	beside := func(path string) bool {
		var data, key unix.Stat_t
		return unix.Stat(g.Data, &data) == nil && unix.Stat(path, &key) == nil && key.Dev == data.Dev
	}
	g.keyBesideData.Store(slices.ContainsFunc(g.Keys.Status().Slots, func(s keys.Slot) bool {
		return s.Kind == keys.File && (beside(s.Path) || beside(g.FirstKeyFile))
	}))
}

// Observed returns the results of LocateKeyFiles and NoteScrape.
func (g *GoLive) Observed() (keyBesideData bool, scraped time.Time) {
	return g.keyBesideData.Load(), opt.Value(g.scraped.Load())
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

// add adds an item with the first of its findings.
func (l *checklist) add(name, title string, findings ...finding) {
	f := cmp.Or(findings...)
	l.Items = append(l.Items, api.GoLiveItem{Name: name, Title: title, Ok: f.problem == "", Problem: opt.Of(f.problem), Fix: opt.Of(f.fix)})
	l.Ready = l.Ready && f.problem == ""
}

// advise adds an item that passes in spite of its finding, so that it changes no exit code. It adds none without a finding.
func (l *checklist) advise(name, title string, f finding) {
	if f.problem != "" {
		l.Items = append(l.Items, api.GoLiveItem{Name: name, Title: title, Ok: true, Problem: &f.problem, Fix: &f.fix})
	}
}

// Check returns the items of the caller's tenant, after those of the nodes if it runs the cluster.
// Their fixes work in this order on the first day.
func (g *GoLive) Check(ctx context.Context, c access.Caller) (*api.GoLive, error) {
	d, err := g.Diagnose(ctx, c)
	if err != nil {
		return nil, err
	}
	o, platform := d.Overview, d.Platform
	l := &checklist{Ready: d.CanWrite(), Problems: &d.Problems}
	if platform {
		g.checkNodes(l, d)
	}
	l.add("specimens", "Specimens are refused",
		failIf(c.Test != "", "this is a test tenant", "gatehouse tenant create --organisation NAME --out FILE"),
		onNodes(o, platform, "accept specimens (remove that setting), or are a demo (use a new directory)", "systemctl restart gatehouse",
			func(r *membership.Report) bool { return r.Setup.Specimens }))
	l.checkModels(o, platform)
	return (*api.GoLive)(l), g.checkTenant(l, c.Tenant, platform)
}

// checkModels adds an item only if it is open, because no release has the starter pack.
func (l *checklist) checkModels(o *membership.Overview, platform bool) {
	const problem = "use the model pack starter, whose liveness check fails many honest customers"
	found := onNodes(o, platform, problem, "install a release, or build with 'make MODELS=DIR'",
		func(r *membership.Report) bool { return r.Setup.Starter })
	if found.problem != "" {
		l.add("models", "The liveness models are those of a release", found)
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
		return failIf(len(names) > 0, "nodes "+problem, "ask the cluster's administrators to run 'gatehouse ready'")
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
	l.add("nodes", "Three nodes vote",
		d.listed(membership.NoMajority, membership.NoLeader, membership.NoCommit, membership.NodeDown, membership.NodeRejected, membership.NodeSealed),
		d.listed(watch.RolledBack, membership.OldData, membership.Migrating),
		few,
		d.listed(membership.NotFinalised))
	certify := "gatehouse cluster ca create"
	if ca, _ := state.Read(g.State, (*state.View).APIAuthority); ca.GetNextKey() != nil { // the state reports its own errors
		certify = "gatehouse cluster ca switch"
	}
	l.add("certificate", "Clients can trust every node through a CA",
		onNodes(o, true, "have a self-signed certificate", certify, func(r *membership.Report) bool { return r.Setup.SelfSigned }),
		d.listed(watch.Expiring))
	l.add("unseal_secrets", "A copied disk is useless, and people can unseal every node",
		d.listed(watch.KeyFileFailing),
		onNodes(o, true, "have no shares or passphrase", "gatehouse seal add shamir --cluster --threshold 2 --shares 3",
			func(r *membership.Report) bool { return !r.Setup.Has(keys.Shamir) && !r.Setup.Has(keys.Passphrase) }),
		d.listed(membership.HSMBypassed),
		onNodes(o, true, "have their key file or its old copy on the data's file system (move it, or use an HSM)",
			"gatehouse install --seal-file PATH --restart",
			func(r *membership.Report) bool { return r.Setup.KeyBesideData }),
		d.listed(watch.HSMFailing))
	both := g.Backup.Status()
	b := both.Worst()
	l.add("backup", "The backup is current, and a restore was tried",
		failIf(b.Target == "", "there is no backup", "gatehouse backup enable --to DIR --keys-to DIR --new-secret"),
		d.listed(watch.BackupLate, watch.BackupNotDrilled),
		failIf(d.CanWrite() && cmp.Or(b.Problem, both.LagProblem()) != "", cmp.Or(b.Problem, both.LagProblem()), "gatehouse backup status"),
		failIf(b.Drilled.IsZero() || both.DrillOverdue(g.Now()), "no drill has restored it lately; a node runs the first one within minutes",
			"gatehouse backup drill --from DIR --keys-from DIR --scratch DIR"))
	l.add("monitoring", "Every node is monitored",
		onNodes(o, true, "were not scraped by a monitor in the last ten minutes", "gatehouse monitoring setup DIR",
			func(r *membership.Report) bool { return r.Clock.Sub(r.Setup.Scraped) > scrapedWithin }))
}

func (g *GoLive) checkTenant(l *checklist, tenant string, platform bool) error {
	settings, err := g.Policies.Settings(tenant)
	if err != nil {
		return err
	}
	unscreened, err := g.Lists.NotScreened(tenant)
	if err != nil {
		return err
	}
	return g.State.View(func(v *state.View) error {
		admins, err1 := v.HasTwoHolders(tenant, state.TenantAdmin)
		operators, err2 := v.HasTwoHolders(tenant, state.PlatformAdmin)
		clients, err3 := v.Clients(tenant, "", math.MaxInt)
		create := "gatehouse client create --name second-admin --out second-admin.json --role tenant_admin"
		if platform {
			create += " --role platform_admin"
		}
		l.add("second_administrator", "There is a second administrator",
			failIf(!admins || platform && !operators, "fewer than two hold each administrator role; an invited user counts after "+
				"the first sign-in, and an emergency credential never",
				create))
		var officer string // is created by the first fix that needs one
		if !slices.ContainsFunc(clients, func(c *command.Client) bool {
			return c.RevokedNs == 0 && slices.Contains(c.Roles, string(access.Compliance))
		}) {
			officer = "gatehouse client create --name compliance --out compliance.json --role compliance && "
		}
		l.add("screening", "Customers are screened", failIf(unscreened != "", unscreened+"; importing needs the role compliance",
			officer+"gatehouse lists import FILE"+asOfficer+" && gatehouse lists activate LIST"+asOfficer))
		if unscreened != "" {
			officer = ""
		}
		periods, err4 := checkRetention(v, tenant, clients, officer)
		l.add("retention", "Data is deleted in time", periods)
		l.add("consent", "Customers consent to the bank's own text",
			failIf(len(settings.Capture.Consent) == 0, "the built-in text is shown: set capture.consent", editSettings))
		remote := settings.Presence.RemoteChannelsWithPhoto()
		l.advise("presence", "Remote channels should require the challenge",
			failIf(len(remote) > 0, "a screen that fills the frame can pass as a selfie: send capture links, and set minimum_presence to challenge for "+
				strings.Join(remote, ", "), editSettings))
		l.add("four_eyes", "Changes need four eyes",
			failIf(!settings.Changes.Second, "one person can change the rules, the settings and the backup: set changes.second_person",
				editSettings)) // last, because it guards the others
		return cmp.Or(err1, err2, err3, err4)
	})
}

// checkRetention keeps the first administrator from proposing the periods. On the first day, that person has created
// all other credentials, so none of them could approve. officer is the command that creates the approver, if there is none.
func checkRetention(v *state.View, tenant string, clients []*command.Client, officer string) (finding, error) {
	r, err := v.Retention(tenant)
	if err != nil || r.GetPeriods() != nil || r.GetFromNs() != 0 {
		return finding{}, err
	}
	periods := " --pictures 5y --templates 5y --results 5y"
	if next := r.GetNext(); next != nil {
		periods = " " + state.PeriodFlags(next)
	}
	approve := "gatehouse retention approve" + periods
	both := officer + "gatehouse retention set" + periods + " --profile second-admin.json && " + approve + asOfficer
	if r.GetNext() == nil {
		return finding{"there are no retention periods; they need two people, neither of whom has just created the other's credential", both}, nil
	}
	approver, err := findApprover(v, tenant, clients, &command.Proposal{By: r.ProposedBy, AtNs: r.ProposedNs})
	if approver == "" {
		return finding{"nobody can approve the proposed periods now: the other credentials are newer, or tied to the proposer's",
			"gatehouse retention withdraw && " + both}, err
	}
	return finding{"a second person must approve the periods, such as " + approver, approve + " --profile FILE"}, err
}

// findApprover returns the id of a client or user who can approve proposed retention periods now, or "".
func findApprover(v *state.View, tenant string, clients []*command.Client, p *command.Proposal) (string, error) {
	users, err := v.Users(tenant, "", math.MaxInt)
	if err != nil {
		return "", err
	}
	approves := func(role string) bool {
		return slices.Contains(access.RouteOf("approveRetention").Roles, access.Role(role))
	}
	var candidates []string
	for _, c := range clients {
		if c.RevokedNs == 0 && slices.ContainsFunc(c.Roles, approves) {
			candidates = append(candidates, c.Id)
		}
	}
	for _, u := range users {
		if u.DisabledNs == 0 && slices.ContainsFunc(u.Roles, approves) {
			candidates = append(candidates, u.Id)
		}
	}
	for _, id := range candidates {
		if refusal, err := v.CheckApprover(state.ProposedRetention, tenant, id, p); err != nil || refusal == "" {
			return id, err
		}
	}
	return "", nil
}
