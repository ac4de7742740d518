package health

import (
	"cmp"
	"context"
	"math"
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/opt"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/ops/membership"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// TrialWarning is what a trial says of itself.
const TrialWarning = "this cluster is a trial, for good; real customers need a new installation without --demo and --accept-specimens"

// The names of the conditions that a live tenant must meet once, before its first real person.
const (
	ModeCondition           = "mode"
	KeyCondition            = "key"
	BackupCondition         = "backup"
	AdministratorsCondition = "second_administrator"
	RetentionCondition      = "retention"
	ScreeningCondition      = "screening"
)

const (
	administratorsTitle = "There is a second administrator"
	createAdministrator = "gatehouse client create --name second-admin --out second-admin.json --role tenant_admin"

	// replaceAdministrator is the way once nobody is left to approve a new administrator.
	replaceAdministrator = "gatehouse emergency-access --data DIR --out FILE, and with that profile: " + createAdministrator
	askTheCluster        = "ask the cluster's administrators to run 'gatehouse ready'"
)

// Conditions are items of the go-live check, in the order in which they are best met.
type Conditions []api.GoLiveItem

// add adds a condition with the first of its findings.
func (all *Conditions) add(name, title string, findings ...finding) {
	f := cmp.Or(findings...)
	*all = append(*all, api.GoLiveItem{Name: name, Title: title, Condition: new(true), Ok: f.problem == "", Problem: opt.Of(f.problem), Fix: opt.Of(f.fix)})
}

// Open returns the conditions that are not met.
func (all Conditions) Open() Conditions {
	return slices.DeleteFunc(slices.Clone(all), func(item api.GoLiveItem) bool { return item.Ok })
}

// Refusal returns problem NotLive with what is open and the next step, or nil if all conditions are met. what says what must wait.
func (all Conditions) Refusal(what string) error {
	open := all.Open()
	if len(open) == 0 {
		return nil
	}
	var problems []string
	for _, item := range open {
		problems = append(problems, *item.Problem)
	}
	return problem.New(problem.NotLive, "%s: %s", what, strings.Join(problems, "; ")).WithAdvice(*open[0].Fix)
}

// Admit returns nil if a tenant may take people. It records that the tenant has gone live if it now meets the conditions.
// Error: problem NotLive.
func (g *GoLive) Admit(ctx context.Context, tenant string) error {
	if !g.isWaiting(tenant) {
		return nil
	}
	if err := g.Node.Read(ctx); err != nil || !g.isWaiting(tenant) {
		return err
	}

	all, err := g.conditions(ctx, tenant)
	if err != nil {
		return err
	}
	if err := all.Refusal("the tenant takes no real person yet"); err != nil {
		return err
	}
	return g.record(ctx, tenant)
}

// AdmitImport returns nil if the cluster may take the people of another cluster's tenant. Error: problem NotLive.
func (g *GoLive) AdmitImport(ctx context.Context) error {
	isExempt, err := state.Read(g.State, func(v *state.View) (bool, error) { return !v.HasSafeDefaults() || v.IsTrial(), nil })
	if err != nil || isExempt || g.Waived {
		return err
	}
	all, err := g.ClusterConditions(ctx)
	if err != nil {
		return err
	}
	return all.Refusal("the cluster takes no real person yet")
}

// RecordMet lets each tenant go live that meets the conditions, so that a backup has this before the first customer comes.
func (g *GoLive) RecordMet(ctx context.Context) error {
	tenants, err := state.Read(g.State, (*state.View).Tenants)
	if err != nil {
		return err
	}
	for _, t := range tenants {
		if !g.isWaiting(t.Id) || !g.Backup.HasCopy() {
			continue
		}
		own, err := g.TenantConditions(ctx, t.Id)
		if err != nil || len(own.Open()) > 0 { // a locked tenant must not keep the others waiting
			continue
		}
		shared, err := g.clusterConditions(true)
		if err != nil || len(shared.Open()) > 0 {
			return err
		}
		if err := g.record(ctx, t.Id); err != nil {
			return err
		}
	}
	return nil
}

// isWaiting reports whether a tenant must meet the conditions before it takes anybody, as far as this node knows.
func (g *GoLive) isWaiting(tenant string) bool {
	waits, err := state.Read(g.State, func(v *state.View) (bool, error) { return v.IsLive(tenant) && !v.HasGoneLive(tenant), nil })
	return !g.Waived && (waits || err != nil)
}

func (g *GoLive) record(ctx context.Context, tenant string) error {
	c := access.Caller{Tenant: tenant}
	if _, err := g.Proposer.Propose(ctx, c, command.Type_GO_LIVE, &command.GoLive{}, nil, proposal.Event(c, audit.TenantLive, "tenant", tenant)); err != nil {
		return err
	}
	return g.Node.Read(ctx)
}

// conditions returns all conditions of a tenant, with one item about its administrators and the cluster's.
func (g *GoLive) conditions(ctx context.Context, tenant string) (Conditions, error) {
	isPlatform, err := state.Read(g.State, func(v *state.View) (bool, error) { return v.IsPlatformTenant(tenant) })
	if err != nil {
		return nil, err
	}
	own, err := g.TenantConditions(ctx, tenant)
	if err != nil {
		return nil, err
	}
	all, err := g.freshClusterConditions(ctx, isPlatform)
	if err != nil {
		return nil, err
	}

	for _, item := range own {
		switch i := slices.IndexFunc(all, func(other api.GoLiveItem) bool { return other.Name == item.Name }); {
		case i < 0:
			all = append(all, item)
		case all[i].Ok:
			all[i] = item
		}
	}
	return all, nil
}

// ClusterConditions returns the conditions that all tenants share, for the cluster's administrators.
func (g *GoLive) ClusterConditions(ctx context.Context) (Conditions, error) {
	return g.freshClusterConditions(ctx, true)
}

// freshClusterConditions looks again before it calls a condition open, because an administrator may have met it a moment ago.
func (g *GoLive) freshClusterConditions(ctx context.Context, isPlatform bool) (Conditions, error) {
	all, err := g.clusterConditions(isPlatform)
	if err != nil || len(all.Open()) == 0 {
		return all, err
	}
	for _, item := range all.Open() {
		switch item.Name {
		case KeyCondition:
			g.Members.RefreshReports(ctx)
		case BackupCondition:
			g.Backup.AwaitCopy(ctx)
		}
	}
	return g.clusterConditions(isPlatform)
}

// clusterConditions names nodes and their commands only to the tenant that runs them.
func (g *GoLive) clusterConditions(isPlatform bool) (all Conditions, err error) {
	o, err := g.Members.Overview()
	if err != nil {
		return nil, err
	}
	var hasGoneLive, hasTwoAdministrators, hasSoleAppointer bool
	appoint := createAdministrator
	if err := g.State.View(func(v *state.View) (err error) {
		if hasGoneLive, err = v.HasAnyGoneLive(); err != nil {
			return err
		}
		if hasSoleAppointer, err = v.HasSolePlatformAppointer(); err != nil {
			return err
		}
		if hasTwoAdministrators, err = v.HasTwoPlatformAdmins(); err != nil || hasTwoAdministrators {
			return err
		}
		isLeftAlone, err := hasLostAdministrator(v)
		if hasGoneLive || isLeftAlone {
			appoint = replaceAdministrator
		}
		return err
	}); err != nil {
		return nil, err
	}
	hasBackup := g.Backup.Status().Worst().Target != ""

	fix := func(command string) string {
		if isPlatform {
			return command
		}
		return askTheCluster
	}
	if specimens := onNodes(o, isPlatform, "accept specimens", "remove accept-specimens from their settings, and restart them",
		func(r *membership.Report) bool { return r.Setup.Specimens }); specimens.problem != "" {
		all.add(ModeCondition, modeTitle, specimens)
	}
	all.add(KeyCondition, "The key is off the data's disk",
		onNodes(o, isPlatform, "have their key file or its old copy on the data's file system", "gatehouse install --seal-file PATH --restart",
			func(r *membership.Report) bool { return r.Setup.KeyBesideData }),
		// A node that joins a live cluster has proved it, so a later tenant need not wait for one that is down.
		failIf(!hasGoneLive && slices.ContainsFunc(o.Members, isSilent), "a node has not told where its key is", fix("gatehouse cluster status")))
	all.add(BackupCondition, "A backup has been written",
		failIf(!hasBackup, "there is no backup", fix("gatehouse backup enable --to DIR --keys-to DIR --new-secret")),
		failIf(!g.Backup.HasCopy(), "the first backup is not written yet", fix("gatehouse backup status")))
	all.add(AdministratorsCondition, administratorsTitle,
		failIf(!hasTwoAdministrators, "the cluster has only one administrator", fix(appoint+" --role platform_admin")),
		failIf(hasSoleAppointer, "the tenant that runs the cluster has only one tenant_admin, who can appoint others alone", fix(createAdministrator)))
	return all, nil
}

// hasLostAdministrator reports whether the tenant that runs the cluster has had two administrators, and has only one now.
func hasLostAdministrator(v *state.View) (bool, error) {
	tenants, err := v.Tenants()
	if err != nil {
		return false, err
	}
	for _, t := range tenants {
		isPlatform, err := v.IsPlatformTenant(t.Id)
		if err != nil {
			return false, err
		}
		if isPlatform {
			hasTwo, err := v.HasTwoHolders(t.Id, state.TenantAdmin)
			return state.HasHadColleagues(t) && !hasTwo, err
		}
	}
	return false, nil
}

func isSilent(m membership.MemberStatus) bool { return m.Report.Setup == nil || m.Report.Starting }

// TenantConditions returns the conditions that each tenant must meet by itself.
func (g *GoLive) TenantConditions(ctx context.Context, tenant string) (all Conditions, err error) {
	var hasTwoAdministrators, mayBeOnePerson, screensElsewhere bool
	appoint := createAdministrator
	var retention *command.Retention
	if err := g.State.View(func(v *state.View) error {
		t, err := v.Tenant(tenant)
		if err != nil {
			return err
		}
		screensElsewhere = t.ScreensElsewhere
		if state.HasHadColleagues(t) {
			appoint = replaceAdministrator
		}
		if hasTwoAdministrators, err = v.HasTwoHolders(tenant, state.TenantAdmin); err != nil {
			return err
		}
		if mayBeOnePerson, err = isFirstKeyAndOneUser(v, tenant, state.TenantAdmin); err != nil {
			return err
		}
		retention, err = v.Retention(tenant)
		return err
	}); err != nil {
		return nil, err
	}
	var gap string
	if !screensElsewhere {
		if gap, err = g.Lists.SanctionsGap(ctx, tenant); err != nil {
			return nil, err
		}
	}

	all.add(AdministratorsCondition, administratorsTitle,
		failIf(!hasTwoAdministrators, "the tenant has only one administrator (an invited user counts after the first sign-in)", appoint),
		failIf(mayBeOnePerson, "the administrators are the setup key and one user, who may well hold that key", createAdministrator))
	all = append(all, retentionCondition(retention))
	all.add(ScreeningCondition, "Customers are screened",
		failIf(gap != "", gap+" (a compliance officer imports one, or two people run 'gatehouse lists elsewhere')",
			"gatehouse lists import FILE && gatehouse lists activate LIST"))
	return all, nil
}

// isFirstKeyAndOneUser reports whether a role is held only by the key that a tenant began with, and by one user. Whoever sets up a
// tenant usually invites themselves first.
func isFirstKeyAndOneUser(v *state.View, tenant, role string) (bool, error) {
	clients, err1 := v.Clients(tenant, "", math.MaxInt)
	users, err2 := v.Users(tenant, "", math.MaxInt)
	if err := cmp.Or(err1, err2); err != nil || len(clients) == 0 {
		return false, err
	}
	first := slices.MinFunc(clients, func(a, b *command.Client) int { return cmp.Compare(a.CreatedNs, b.CreatedNs) })
	clients = slices.DeleteFunc(clients, func(c *command.Client) bool {
		return c.RevokedNs != 0 || c.EmergencySecretNs != 0 || !slices.Contains(c.Roles, role)
	})
	users = slices.DeleteFunc(users, func(u *command.User) bool {
		isOnlyInvited := len(u.Secrets) == 0 && len(u.External) == 0
		return u.DisabledNs != 0 || isOnlyInvited || !slices.Contains(u.Roles, role)
	})
	return len(users) == 1 && slices.Equal(clients, []*command.Client{first}), nil
}

// retentionCondition is also met by periods that are approved and only wait for their day, and then says when that is.
func retentionCondition(r *command.Retention) api.GoLiveItem {
	var found finding
	switch {
	case r.GetPeriods() != nil:
	case r.GetFromNs() != 0:
		from := time.Unix(0, r.FromNs).UTC().Format("2006-01-02 15:04 MST")
		found = finding{"the approved periods take effect at " + from + ", and nothing is deleted before", "gatehouse retention show"}
	case r.GetNext() != nil:
		found = finding{"a second person must approve the retention periods", "gatehouse retention approve " + state.PeriodFlags(r.Next)}
	default:
		found = finding{"there are no retention periods", "gatehouse retention set --pictures 5y --templates 5y --results 5y"}
	}

	var one Conditions
	one.add(RetentionCondition, "Data is deleted in time", found)
	one[0].Ok = r.GetPeriods() != nil || r.GetFromNs() != 0
	return one[0]
}
