package rest

import (
	"encoding/hex"
	"maps"
	"math"
	"net/http"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/manual"
	"gatehouse/appliance/base/opt"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/ops/health"
	"gatehouse/cluster/watch"
	"gatehouse/engine/pack"
	"gatehouse/store/audit"
	"gatehouse/store/state"
)

func (s *Server) livez(r *request) error {
	return r.sendText("text/plain; charset=utf-8", []byte("ok\n"))
}

func (s *Server) readyz(r *request) (*api.Readiness, error) {
	ready, checks := health.Ready(r.ctx, s.Sources)
	if !ready {
		r.status = http.StatusServiceUnavailable
	}
	if platform, err := s.isPlatformTenant(r.who); err != nil || !platform { // only the node's operators may see the details
		checks = nil
	}
	out := &api.Readiness{Ready: ready, Checks: []api.ReadinessCheck{}}
	for _, c := range checks {
		out.Checks = append(out.Checks, api.ReadinessCheck{Detail: opt.Of(c.Detail), Name: c.Name, Ok: c.OK})
	}
	return out, nil
}

// isPlatformTenant reports whether the caller belongs to the tenant that operates the cluster.
func (s *Server) isPlatformTenant(c access.Caller) (bool, error) {
	return s.Sources.IsPlatformTenant(c)
}

func (s *Server) getMetrics(r *request) error {
	platform, err := s.isPlatformTenant(r.who)
	if err != nil {
		return err
	}
	h := s.Config.Metrics.HandlerFor(r.who.Tenant)
	if platform {
		if h = s.Config.Metrics.Handler(); r.who.HasRole(access.Monitor) {
			s.GoLive.NoteScrape()
		}
	}
	h.ServeHTTP(r.w, r.Request)
	return nil
}

func (s *Server) checkGoLive(r *request) (*api.GoLive, error) { return s.GoLive.Check(r.ctx, r.who) }

func (s *Server) acknowledgeAlarm(r *request, in api.AcknowledgeRequest) (*api.HealthProblem, error) {
	return s.Sources.Acknowledge(r.ctx, r.who, watch.Kind(in.Alarm))
}

func (s *Server) getDescription(r *request) error {
	return r.sendText("application/yaml", []byte(api.Description))
}

// getDocumentation serves the manual's compressed copy of api.Page, which keeps a megabyte out of the program.
func (s *Server) getDocumentation(r *request) error {
	page, err := manual.APIPage(s.Manual)
	if err != nil {
		return problem.New(problem.NotFound, "this program was built without the manual").WithAdvice("build it with 'make'").WithCause(err)
	}
	r.w.Header().Set("Content-Security-Policy", "default-src 'none'; style-src 'unsafe-inline'")
	return r.sendText("text/html; charset=utf-8", page)
}

// logHead returns the origin and size of an audit log.
func (s *Server) logHead(log string) (out api.LogHead, err error) {
	h, err := s.Sources.State.Log(log).Head()
	return api.LogHead{Origin: h.Origin, Size: h.Size}, err
}

func (s *Server) getStatus(r *request) (*api.Status, error) {
	d, err := s.Sources.Diagnose(r.ctx, r.who)
	if err != nil {
		return nil, err
	}
	node, pool := s.Sources.Node.Status(), s.Sources.Jobs.Stats()
	index, hash := s.Sources.State.Applied()
	out := api.Status{
		Version:         s.Version,
		Role:            node.Role,
		Node:            s.Proposer.Node,
		Sealed:          s.Sources.Keys.Sealed(),
		AppliedIndex:    int64(index),
		StateHash:       hex.EncodeToString(hash[:]),
		Audit:           []api.LogHead{},
		Test:            opt.Of(api.TenantTest(r.who.Test)),
		Trial:           opt.Of(r.who.Trial),
		AcceptSpecimens: opt.Of(s.AcceptSpecimens),
		Warnings:        s.productionWarnings(),
		Problems:        &d.Problems,
	}
	err = s.Sources.State.View(func(v *state.View) error {
		f, err := v.BootstrapRecord()
		if err != nil {
			return err
		}
		out.Cluster, out.SetUp = f.Cluster, v.IsSetUp()
		return nil
	})
	if err != nil {
		return nil, err
	}
	logs := []string{r.who.Tenant}
	if r.who.HasRole(access.PlatformAdmin) {
		logs = append(logs, audit.System)
	}
	for _, log := range logs {
		h, err := s.logHead(log)
		if err != nil {
			return nil, err
		}
		out.Audit = append(out.Audit, h)
	}
	if out.Retention, err = retentionResult(s.Retention.LocalRetention(r.who)); err != nil {
		return nil, err
	}
	out.Retention.Versions = nil                                       // the status is polled, and has more readers
	if why, err := s.Screening.NotScreened(r.who.Tenant); err == nil { // a node that cannot read the settings must still answer
		out.NotScreened = opt.Of(why)
	}
	out.Forwarding = []api.Forwarding{}
	if out.Webhooks, err = s.webhookBacklog(r.who); err != nil {
		return nil, err
	}
	out.BackgroundJobs = s.backgroundJobsResponse(r.who, d.Platform)
	if !d.Platform {
		return s.tenantStatus(r, &out)
	}
	out.Jobs.Waiting, out.Jobs.Running, out.Jobs.Workers = pool.Waiting+pool.Batch, pool.Running, pool.Workers
	out.Jobs.ServiceMs = float64(pool.Service.Milliseconds())
	reserved, err := state.Read(s.Sources.State, (*state.View).ReservedPercent)
	if err != nil {
		return nil, err
	}
	out.Jobs.ReservedPercent = opt.Of(int64(reserved))
	free, total := s.Sources.Disk.Space()
	size, _ := s.Sources.State.Size()
	out.Disk.FreeBytes, out.Disk.TotalBytes, out.Disk.StateBytes = int64(free), int64(total), size
	out.Alarms, out.Devices = s.alarmsResponse(r.who, true), s.devicesResponse()
	if out.Devices != nil {
		out.Placements = s.placementsResponse()
	}
	if note, err := s.Migration.Recommendation(); err != nil {
		return nil, err
	} else if note != "" {
		out.Notes = &[]string{note}
	}
	if err := s.addRescreeningNotes(&out, ""); err != nil {
		return nil, err
	}
	if s.Members.Directory.IsInferenceNode(out.Node) { // its Raft role is follower, like a voter's
		notes := []string{"this is an inference node: it takes verifications, and never votes or leads"}
		out.Notes = new(append(notes, opt.Value(out.Notes)...))
	}
	for _, f := range s.Sources.Forward.Status() {
		out.Forwarding = append(out.Forwarding,
			api.Forwarding{Sink: f.Name, LagEvents: f.Lag, LagSeconds: f.LagSeconds, Alarm: f.Alarm, Error: opt.Of(f.LastError)})
	}
	return &out, nil
}

// productionWarnings returns the reasons why this node should not verify real customers, or nil.
func (s *Server) productionWarnings() *[]string {
	var all []string
	switch {
	case s.Sources.State.IsTrial():
		all = append(all, health.TrialWarning)
	case s.Staff.DemoSecret != "": // this and the next case end when the upgrade is finalised
		all = append(all, "this node is a demo: its link signs in with every role; for real customers, start without --demo in a new directory")
	case s.AcceptSpecimens:
		all = append(all, "specimens are accepted as identities; for real customers, restart without --accept-specimens and GATEHOUSE_ACCEPT_SPECIMENS")
	}
	if warning := s.Sources.Models.Status().Warning; warning != "" {
		all = append(all, warning)
	}
	if set, err := s.Sources.Models.Current(); err == nil && set.Active.Pack().IsStarter() {
		all = append(all, pack.StarterWarning)
	}
	return opt.Slice(all)
}

// alarmsResponse returns the caller's anomaly alarms, after this node's own for the platform tenant, or nil if there are none.
func (s *Server) alarmsResponse(c access.Caller, platform bool) *[]api.StatusAlarm {
	active, _ := s.Sources.TenantAlarms(c, platform) // the state reports its own errors
	if platform {
		active = append(s.Sources.Alarms(), active...)
	}
	var all []api.StatusAlarm
	for _, a := range active {
		all = append(all, api.StatusAlarm{Alarm: string(a.Kind), Detail: a.Detail, Next: manual.Cite(a.Kind.Advice(), a.Kind.Runbook())})
	}
	return opt.Slice(all)
}

// backgroundJobsResponse returns the jobs that the caller may see, or nil if there are none.
func (s *Server) backgroundJobsResponse(c access.Caller, platform bool) *[]api.BackgroundJob {
	var all []api.BackgroundJob
	for _, j := range s.Sources.BackgroundJobs(c.Tenant, platform) {
		one := api.BackgroundJob{
			Kind:             j.Kind,
			Name:             opt.Of(j.Name),
			Tenant:           opt.Of(j.Tenant),
			Priority:         j.Priority.String(),
			Since:            j.Since.UTC(),
			Deadline:         opt.Of(j.Deadline.UTC()),
			Overdue:          j.IsOverdue(s.Sources.Walks.Now()),
			Done:             int64(j.Done),
			Total:            opt.Of(int64(j.Total)),
			RemainingSeconds: opt.Of(int64(math.Ceil(j.Remaining.Seconds()))),
		}
		if j.Failure != nil && platform { // it may name the node's files
			one.Error = new(j.Failure.Error())
		}
		all = append(all, one)
	}
	return opt.Slice(all)
}

// devicesResponse returns the status of the GPUs, or nil if there are none.
func (s *Server) devicesResponse() *[]api.StatusDevice {
	var all []api.StatusDevice
	for _, d := range s.Engine.Devices() {
		one := api.StatusDevice{Device: d.Name, Waiting: d.Waiting, Pictures: d.Pictures, Batches: d.Batches,
			Failures: d.Failures, Problem: opt.Of(d.Problem)}
		if h := d.Health; h != nil {
			load, used, total := float32(h.Load), int64(h.Used), int64(h.Memory)
			one.Load, one.MemoryUsedBytes, one.MemoryTotalBytes, one.Celsius = &load, &used, &total, &h.Degrees
		}
		all = append(all, one)
	}
	return opt.Slice(all)
}

// placementsResponse returns where the node runs each model.
func (s *Server) placementsResponse() *[]api.ModelPlacement {
	all := []api.ModelPlacement{}
	for _, p := range s.Engine.Placements() {
		row := api.ModelPlacement{Model: p.Model, Device: p.Device, Precision: string(p.Precision), Placed: p.Placed, Wrong: p.Wrong, Why: p.Why}
		if p.Batch > 0 {
			row.Measured = &api.ModelMeasurement{SingleMs: p.Single.Seconds() * 1000, PerPictureMs: p.PerPicture.Seconds() * 1000,
				Batch: p.Batch, Agreement: p.Agreement}
		}
		all = append(all, row)
	}
	return &all
}

// webhookBacklog returns the backlog of the caller's webhooks, or of all webhooks for the platform tenant.
func (s *Server) webhookBacklog(c access.Caller) (*api.WebhookBacklog, error) {
	platform, err := s.isPlatformTenant(c)
	if err != nil {
		return nil, err
	}
	tenant := c.Tenant
	if platform {
		tenant = ""
	}
	b, err := s.Webhooks.Status(tenant)
	return &api.WebhookBacklog{Webhooks: b.Webhooks, Waiting: int(b.Waiting), OldestSeconds: float32(b.Oldest.Seconds()),
		Undelivered: int(b.Undelivered), Dropped: int(b.Dropped), Alarm: b.Alarm}, err
}

// tenantStatus completes the status for a tenant other than the platform tenant: its own verifications, and
// whether the disk is full. Other figures would reveal other tenants' activity.
func (s *Server) tenantStatus(r *request, out *api.Status) (*api.Status, error) {
	jobs, err := state.Read(s.Sources.State, (*state.View).Jobs)
	if err != nil {
		return nil, err
	}
	for _, j := range jobs {
		switch {
		case j.Tenant != r.who.Tenant || j.Node != s.Proposer.Node:
		case s.Sources.Jobs.Running(j.Id):
			out.Jobs.Running++
		default:
			out.Jobs.Waiting++
		}
	}
	out.Jobs.Workers = s.Sources.Jobs.Stats().Workers
	out.AppliedIndex, out.StateHash, out.Alarms = 0, "", s.alarmsResponse(r.who, false)
	if err := s.addRescreeningNotes(out, r.who.Tenant); err != nil {
		return nil, err
	}
	_, total := s.Sources.Disk.Space()
	if out.Disk.TotalBytes = int64(total); !s.Sources.Disk.Full() {
		out.Disk.FreeBytes = out.Disk.TotalBytes
	}
	return out, nil
}

func (s *Server) getSupport(r *request) (*api.Support, error) {
	from, packs := s.Sources.Support, s.Sources.Models.Status()
	settings := maps.Clone(from.Settings)
	settings["active_pack"], settings["other_pack"] = packs.Active.String(), packs.Other.String()
	return &api.Support{Version: s.Version, Node: s.Proposer.Node, StartedAt: from.Started,
		Settings: settings, Log: from.Lines(), Goroutines: from.Goroutines()}, nil
}

// pendingErasure describes the step that remains after every erasure.
const pendingErasure = "the keys that could open an old copy of the data are destroyed on every node within a day"
