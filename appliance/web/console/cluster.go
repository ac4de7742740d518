package console

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/manual"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/walk"
	"gatehouse/appliance/ops/health"
	"gatehouse/appliance/ops/membership"
	"gatehouse/appliance/ops/tenantkey"
	"gatehouse/cluster/watch"
	"gatehouse/engine/onnx"
	"gatehouse/store/keys"
	"gatehouse/ui"
)

// showCluster shows the cluster's status. As in the API, a tenant other than the platform tenant sees only
// which nodes are up.
func (v *requestContext) showCluster() error {
	d, err := v.Health.Diagnose(v.ctx(), v.who)
	if err != nil {
		return err
	}
	p := &ui.Cluster{Whole: d.Platform, At: v.Now(), Problems: problemViews(d.Problems, health.MayAcknowledge(v.who, d.Platform))}
	p.Verdict, p.Why = clusterVerdict(d)
	if len(d.Members) == 1 && d.Platform {
		p.Why += " With two more nodes, one may fail: run 'gatehouse cluster invite'."
	}
	for i := range d.Members {
		m := &d.Members[i]
		if m.Node == v.Members.Node {
			p.From = m.Label()
		}
		p.Nodes = append(p.Nodes, nodeView(d, m))
	}
	if d.Platform {
		p.Cards = gpuViews(v.Engine.Devices())
	}
	if d.CanWrite() {
		p.TenantKeys = v.tenantKeyViews()
	}
	p.Jobs = v.jobViews(v.Health.BackgroundJobs(v.who.Tenant, d.Platform))
	return v.render("System health", p)
}

// jobViews names only the tenants that are not the caller's.
func (v *requestContext) jobViews(jobs []walk.Status) (all []ui.BackgroundJob) {
	for _, j := range jobs {
		row := ui.BackgroundJob{
			Kind:     strings.ReplaceAll(j.Kind, "_", " "),
			Name:     j.Name,
			Priority: j.Priority.String(),
			Progress: j.Progress(),
			Deadline: j.Deadline,
			Overdue:  j.IsOverdue(v.Now()),
			Failing:  j.Failure != nil,
		}
		if j.Tenant != v.who.Tenant {
			row.Tenant = j.Tenant
		}
		all = append(all, row)
	}
	return all
}

func problemViews(problems []membership.Problem, mayAcknowledge bool) (all []ui.HealthProblem) {
	for _, p := range problems {
		all = append(all, ui.HealthProblem{HealthProblem: p, URL: manual.URL(p.Runbook), MayAcknowledge: p.Past && mayAcknowledge})
	}
	return all
}

func (v *requestContext) acknowledgeAlarm() error {
	_, err := v.Health.Acknowledge(v.ctx(), v.who, watch.Kind(v.typed("alarm")))
	return v.back("acknowledged", err)
}

// clusterVerdict summarises whether the cluster works, and whether it would survive one more node failure.
func clusterVerdict(d *health.Diagnosis) (ui.Verdict, string) {
	voters, up := d.CountVoters()
	spare := up - (voters/2 + 1)
	isIll := func(m membership.MemberStatus) bool { // the cluster does not depend on an inference node
		r := &m.Report
		return !m.NoVote && (!m.Up || r.Sealed || r.Starting || slices.ContainsFunc(r.Alarms, func(k watch.Kind) bool { return !k.IsPast() }))
	}
	switch {
	case !d.CanWrite():
		return ui.Down, fmt.Sprintf("%d of %d voting nodes answer. Nothing can be written, and what you see may be old.", up, voters)
	case voters == 1:
		return ui.AtRisk, "this is the only voting node. If it fails, the service stops."
	case spare < 1:
		return ui.AtRisk, "if one more node fails, nothing can be written."
	case slices.ContainsFunc(d.Members, isIll):
		return ui.AtRisk, "a voting node is not ready, or reports a problem."
	case spare == 1:
		return ui.Safe, "one node may fail."
	}
	return ui.Safe, fmt.Sprintf("%d nodes may fail.", spare)
}

// memberHealth names a member's most urgent problem, and reports whether it is healthy.
func memberHealth(d *health.Diagnosis, m *membership.MemberStatus) (state string, well bool) {
	i := slices.IndexFunc(d.Problems, func(p membership.Problem) bool { return slices.Contains(p.Nodes, m.Label()) })
	switch {
	case m.Rejected:
		return "certificate rejected", false
	case !m.Up:
		return "does not answer", false
	case i >= 0:
		return strings.ReplaceAll(strings.TrimPrefix(d.Problems[i].Kind, "node_"), "_", " "), false
	case m.Report.Starting:
		return "starting", false
	case m.Draining:
		return "takes no verifications", true
	}
	return "healthy", true
}

func nodeView(d *health.Diagnosis, m *membership.MemberStatus) ui.Node {
	out := ui.Node{Name: cmp.Or(m.Name, m.Node), ID: m.Node, Role: m.Role}
	if !d.Platform {
		if out.State, out.Well = "up", m.Up; !m.Up {
			out.State = "does not answer"
		}
		return out
	}
	out.State, out.Well = memberHealth(d, m)
	out.Address, out.Location = m.Address, m.Location.String()
	if m.RoundTrip > 0 {
		out.RoundTrip = fmt.Sprintf("%.1f ms", m.RoundTrip.Seconds()*1000)
	}
	if !m.Up || m.Seen.IsZero() { // its last report may be stale
		return out
	}
	r := &m.Report
	out.Behind, out.Clock = fmt.Sprintf("%d entries", m.Lag), m.Skew.Round(10*time.Millisecond).String()
	out.Disk, out.Work = formatSize(r.Free), fmt.Sprintf("%d running, %d waiting", r.Running, r.Waiting)
	out.Release, out.Pictures = r.Release, "not known yet"
	if r.Missing >= 0 {
		out.Pictures = fmt.Sprint(r.Missing)
	}
	if r.CopyTime > 0 {
		out.Pictures += ", about " + walk.Round(r.CopyTime) + " left"
	}
	return out
}

func gpuViews(devices []onnx.DeviceStatus) (all []ui.GPU) {
	for _, d := range devices {
		c := ui.GPU{Name: d.Name, Problem: d.Problem, Waiting: d.Waiting}
		if h := d.Health; h != nil {
			c.Load, c.Memory, c.Temperature = fmt.Sprintf("%.0f %%", 100*h.Load), formatSize(h.Used)+" of "+formatSize(h.Memory),
				fmt.Sprintf("%d °C", h.Degrees)
		}
		all = append(all, c)
	}
	return all
}

// formatSize formats a byte count in MiB or GiB.
func formatSize(bytes uint64) string {
	if bytes >= 1<<30 {
		return fmt.Sprintf("%.1f GiB", float64(bytes)/(1<<30))
	}
	return fmt.Sprintf("%.1f MiB", float64(bytes)/(1<<20))
}

// tenantKeysTimeout keeps the page of the cluster's health quick while nodes are down.
const tenantKeysTimeout = 2 * time.Second

// tenantKeyViews returns the protected tenants for a platform administrator. The page must also work while the
// cluster has trouble, so it leaves them out if they cannot be read.
func (v *requestContext) tenantKeyViews() (all []ui.TenantKey) {
	if !v.who.HasRole(access.PlatformAdmin) {
		return nil
	}
	ctx, cancel := context.WithTimeout(v.ctx(), tenantKeysTimeout)
	defer cancel()
	tenants, _ := v.TenantKeys.Status(ctx)
	for _, t := range tenants {
		one := ui.TenantKey{Name: t.Name, ID: t.Tenant, Label: t.Label, Protection: "new data; the stored data follows", Well: true}
		if t.Complete {
			one.Protection = "all data"
		} else if !t.SubjectsSince.IsZero() {
			one.Protection = "all customers' data; users and settings follow"
		}
		if !t.Complete && slices.ContainsFunc(t.Nodes, func(n tenantkey.NodeStatus) bool { return n.State == tenantkey.Locked }) {
			one.Protection += " once it is unlocked"
		}
		for _, n := range t.Nodes {
			if n.State == tenantkey.Unlocked {
				continue
			}
			text := fmt.Sprintf("%s: %s", n.Name, n.State)
			if n.Problem != "" {
				text += " (" + n.Problem + ")"
			}
			one.Well, one.States = false, append(one.States, text)
		}
		all = append(all, one)
	}
	return all
}

// unseal submits one secret to unseal the node. With shares, several calls may be needed.
func (v *requestContext) unseal() error {
	passphrase := []byte(v.r.PostForm.Get("passphrase"))
	defer clear(passphrase)
	m, err := v.unsealMethod(passphrase)
	if err == nil {
		err = v.Admin.Unseal(v.ctx(), v.who, m)
	}
	if err != nil {
		return err
	}
	return v.redirect("/console/cluster", "done", "unsealed")
}

func (v *requestContext) unsealMethod(passphrase []byte) (keys.Method, error) {
	switch in := v.r.PostForm; {
	case in.Get("file") != "":
		return keys.KeyFile{}, nil
	case in.Get("hsm") != "":
		return v.Admin.HSMMethod("")
	case (len(passphrase) == 0) == (in.Get("share") == ""):
		return nil, problem.New(problem.BadValue, "exactly one secret is needed")
	case len(passphrase) > 0:
		return keys.PassphraseText(passphrase), nil
	default:
		return keys.Shares{Share: in.Get("share")}, nil
	}
}

func (v *requestContext) sealedPage() *ui.SealedPage {
	seal := v.Admin.SealStatus()
	return &ui.SealedPage{HasHSM: seal.Has(keys.HSM), HasKeyFile: seal.Has(keys.File), HSMProblem: v.HSM.Status().Problem}
}
