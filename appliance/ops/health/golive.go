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
	// withholdingVersion is the first API version that withholds scores and suspicions from operators.
	withholdingVersion = 2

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

// Check returns the items of the caller's tenant, after those of the nodes if it runs the cluster.
func (g *GoLive) Check(c access.Caller) (*api.GoLive, error) {
	l := &checklist{Ready: true}
	platform, err := state.Read(g.State, func(v *state.View) (bool, error) { return v.IsPlatformTenant(c.Tenant) })
	if err != nil {
		return nil, err
	}
	o, err := g.Members.Overview()
	if err != nil {
		return nil, err
	}
	if platform {
		g.checkNodes(l, o)
	}
	l.add("specimens", "Specimens are refused",
		failIf(c.Test != "", "this is a test tenant", "gatehouse tenant create --organisation NAME --out FILE"),
		onNodes(o, platform, "accept specimens (remove that setting), or are a demo (use a new directory)", "systemctl restart gatehouse",
			func(r *membership.Report) bool { return r.Setup.Specimens }))
	return (*api.GoLive)(l), g.checkTenant(l, c.Tenant, platform)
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

func (g *GoLive) checkNodes(l *checklist, o *membership.Overview) {
	voters, unknown := 0, false
	for _, m := range o.Members {
		if m.Votes() {
			voters++
		}
		unknown = unknown || !m.Up || m.Report.Sealed || m.Report.Setup == nil
	}
	l.add("nodes", "Three nodes vote",
		failIf(unknown, "a node is down or sealed, or runs an earlier release", "gatehouse cluster status"),
		failIf(voters < 3 && len(o.Members) >= 3, "a node has no vote yet", "gatehouse cluster status --watch 2s --until-steady"),
		failIf(voters < 3, fmt.Sprintf("%d of 3 nodes vote", voters), "gatehouse cluster invite"),
		failIf(uint64(o.Newest) > o.Active, "the upgrade is not finalised", "gatehouse cluster finalise"))
	certify := "gatehouse cluster ca create"
	if ca, _ := state.Read(g.State, (*state.View).APIAuthority); ca.GetNextKey() != nil { // the state reports its own errors
		certify = "gatehouse cluster ca switch"
	}
	l.add("certificate", "Clients can trust every node through a CA",
		onNodes(o, true, "have a self-signed certificate", certify, func(r *membership.Report) bool { return r.Setup.SelfSigned }),
		onNodes(o, true, "have a certificate that expires within 30 days", "gatehouse certificate request",
			func(r *membership.Report) bool { return slices.Contains(r.Alarms, watch.Expiring) }))
	const hsm = "gatehouse seal policy --require-hsm"
	hasHSM := slices.ContainsFunc(o.Members, func(m membership.MemberStatus) bool { return m.Report.Setup.Has(keys.HSM) })
	l.add("unseal_secrets", "A copied disk is useless, and people can unseal every node",
		onNodes(o, true, "have a key file that is missing or does not open its slot", "gatehouse seal add file --path PATH",
			func(r *membership.Report) bool { return slices.Contains(r.Alarms, watch.KeyFileFailing) }),
		onNodes(o, true, "have no shares or passphrase", "gatehouse seal add shamir --cluster --threshold 2 --shares 3",
			func(r *membership.Report) bool { return !r.Setup.Has(keys.Shamir) && !r.Setup.Has(keys.Passphrase) }),
		onNodes(o, true, "have a key file, which undoes the HSM", hsm, func(r *membership.Report) bool { return hasHSM && r.Setup.Has(keys.File) }),
		onNodes(o, true, "have their key file or its old copy on the data's file system (move it, or use an HSM)",
			"gatehouse install --seal-file PATH --restart",
			func(r *membership.Report) bool { return r.Setup.KeyBesideData }),
		onNodes(o, true, "cannot use their HSM", "gatehouse seal status", func(r *membership.Report) bool {
			return slices.Contains(r.Alarms,
				watch.HSMFailing)
		}))
	both := g.Backup.Status()
	b := both.Worst()
	l.add("backup", "The backup is current, and a restore was tried",
		failIf(b.Target == "", "there is no backup", "gatehouse backup enable --to DIR --keys-to DIR --new-secret"),
		failIf(cmp.Or(b.Problem, both.LagProblem()) != "", cmp.Or(b.Problem, both.LagProblem()), "gatehouse backup status"),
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
		retention, err3 := v.Retention(tenant)
		clients, err4 := v.Clients(tenant, "", math.MaxInt)
		invite := "gatehouse user invite --name NAME --role tenant_admin"
		if platform {
			invite += " --role platform_admin"
		}
		l.add("second_administrator", "There is a second administrator",
			failIf(!admins || platform && !operators, "there is only one; an invited user counts after the first sign-in, and an emergency credential never",
				invite))
		l.add("screening", "Customers are screened", failIf(unscreened != "", unscreened+"; importing needs the role compliance",
			"gatehouse lists import FILE && gatehouse lists activate LIST"))
		next := retention.GetNext()
		l.add("retention", "Data is deleted in time",
			failIf(retention.GetPeriods() == nil && next == nil, "there are no retention periods",
				"gatehouse retention set --pictures 5y --templates 5y --results 5y"),
			failIf(retention.GetPeriods() == nil && retention.GetFromNs() == 0, "a second person must approve the periods",
				fmt.Sprintf("gatehouse retention approve --pictures %dm --templates %dm --results %dm", next.GetPictures(), next.GetTemplates(),
					next.GetResults())))
		l.add("consent", "Customers consent to the bank's own text",
			failIf(len(settings.Capture.Consent) == 0, "the built-in text is shown: set capture.consent", editSettings))
		limited := settings.API.MinimumVersion >= withholdingVersion
		if !limited {
			branches := slices.DeleteFunc(clients, func(c *command.Client) bool {
				return c.RevokedNs != 0 || !slices.Contains(c.Roles, string(access.Operator))
			})
			limited = len(branches) > 0 && !slices.ContainsFunc(branches, func(c *command.Client) bool { return c.MinApiVersion < withholdingVersion })
		}
		l.add("api_version", "Branch systems cannot use API version 1",
			failIf(!limited, "version 1 shows operators the scores that later versions withhold: set api.minimum_version to 2 or 3", editSettings))
		l.add("four_eyes", "Changes need four eyes",
			failIf(!settings.Changes.Second, "one person can change the rules, the settings and the backup: set changes.second_person",
				editSettings)) // last, because it guards the others
		return cmp.Or(err1, err2, err3, err4)
	})
}
