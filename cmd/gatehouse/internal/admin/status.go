package admin

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/manual"
	"gatehouse/appliance/base/walk"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/cmd/gatehouse/internal/kyc"
)

func StatusCommand() cli.Command {
	return cli.Command{
		Name: "status", Online: true, Summary: "show the state of a node",
		Manual: `
Prints the node's version, role, applied index and state hash, its audit logs, its
queued work, its background jobs, its disk space, and the cluster's problems. It warns
if the node accepts specimens or uses the starter model pack, and if another node has
answered in its place.
A note recommends a better model pack if there is one.
It also says if the customers of your tenant are not screened.

A node runs one job more at a time than it has workers; in JSON, that limit is
jobs.workers. 'gatehouse cluster status' shows the workers themselves.

Exits with 5 if the node is sealed or cannot be reached. 'gatehouse seal status'
also works on a sealed node.

Example:
  gatehouse status --json`,
		Run: runStatus,
	}
}

func runStatus(ctx context.Context, c *cli.Call, _ []string) error {
	nodes, err := c.Node.StatusClient()
	if err != nil {
		return err
	}
	s, warning, err := cli.Ask(ctx, nodes, (*client.Client).Status)
	if warning != "" {
		s.Warnings = new(append([]string{warning}, cli.ValueOr(s.Warnings, nil)...))
	}
	return cli.Finish(c, s, err, describeStatus)
}

func describeStatus(s *api.Status) string {
	var w cli.Text
	w.Printf("Node %s: %s", cli.OneLine(s.Node), cli.OneLine(s.Role))
	if s.Sealed {
		w.WriteString(", SEALED")
	}
	if !s.SetUp {
		w.WriteString(", not set up")
	}
	w.WriteString("\n")
	w.Field("version", s.Version)
	w.Field("cluster", s.Cluster)
	w.Field("applied index", strconv.FormatInt(s.AppliedIndex, 10))
	w.Field("state hash", s.StateHash)
	reserved := ""
	if s.Jobs.ReservedPercent != nil {
		reserved = fmt.Sprintf(", %d %% reserved", *s.Jobs.ReservedPercent)
	}
	w.Fieldf("jobs", "%d waiting, %d running, at most %d at a time%s, %.0f ms each", s.Jobs.Waiting, s.Jobs.Running,
		s.Jobs.Workers, reserved, s.Jobs.ServiceMs)
	w.Fieldf("disk", "%s of %s free, state %s", cli.GiB(s.Disk.FreeBytes), cli.GiB(s.Disk.TotalBytes), cli.GiB(s.Disk.StateBytes))
	for _, d := range cli.ValueOr(s.Devices, nil) {
		w.Field(d.Device, describeDevice(d))
	}
	if r := s.Retention; r != nil {
		w.Field("retention", kyc.RetentionSummary(r))
	}
	if s.NotScreened != nil {
		w.Field("screening", "customers are not screened: "+*s.NotScreened)
	}
	for _, l := range s.Audit {
		w.Field("audit", cli.FormatLogHead(&l))
	}
	for _, f := range s.Forwarding {
		text := f.Sink + ", up to date"
		if f.LagEvents > 0 {
			text = fmt.Sprintf("%s, %s behind, %.0f s", f.Sink, cli.Plural(int(f.LagEvents), "event"), f.LagSeconds)
		}
		if f.Alarm {
			text += ", ALARM"
		}
		if f.Error != nil {
			text += ": " + *f.Error
		}
		w.Field("forwarding", text)
	}
	if h := s.Webhooks; h != nil && h.Webhooks > 0 {
		text := fmt.Sprintf("%s, up to date", cli.Plural(h.Webhooks, "webhook"))
		if h.Waiting > 0 {
			text = fmt.Sprintf("%s, %s waiting, %.0f s", cli.Plural(h.Webhooks, "webhook"), cli.Plural(h.Waiting, "event"), h.OldestSeconds)
		}
		if h.Undelivered+h.Dropped > 0 {
			text += fmt.Sprintf(", %d undelivered, %d dropped", h.Undelivered, h.Dropped)
		}
		if h.Alarm {
			text += ", ALARM"
		}
		w.Field("webhooks", text)
	}
	for _, j := range cli.ValueOr(s.BackgroundJobs, nil) {
		w.Field("background", describeBackgroundJob(j))
	}
	w.Each("note", cli.ValueOr(s.Notes, nil))
	for _, warning := range cli.ValueOr(s.Warnings, nil) {
		w.Field("WARNING", manual.Cite(warning, "docs/runbook.md#status-shows-a-warning"))
	}
	for _, p := range cli.ValueOr(s.Problems, nil) {
		w.Field("ALARM", cli.FormatProblem(p))
	}
	if s.Placements != nil {
		w.WriteString("\n")
		cli.WritePlacements(&w, *s.Placements)
	}
	return w.String()
}

func describeBackgroundJob(j api.BackgroundJob) string {
	s := walk.Status{
		Key:       walk.Key{Kind: j.Kind, Name: cli.ValueOr(j.Name, ""), Tenant: cli.ValueOr(j.Tenant, "")},
		Done:      uint64(j.Done),
		Total:     uint64(cli.ValueOr(j.Total, 0)),
		Remaining: time.Duration(cli.ValueOr(j.RemainingSeconds, 0)) * time.Second,
	}
	text := fmt.Sprintf("%s, %s: %s", s.Key, j.Priority, s.Progress())
	if j.Deadline != nil {
		text += "; deadline " + cli.FormatTime(*j.Deadline)
	}
	if j.Overdue {
		text += ", OVERDUE"
	}
	if j.Error != nil {
		text += "; FAILING: " + *j.Error
	}
	return text
}

func describeDevice(d api.StatusDevice) string {
	text := fmt.Sprintf("%d waiting, %d pictures in %s", d.Waiting, d.Pictures, cli.Plural(int(d.Batches), "run"))
	if d.Load != nil {
		text += fmt.Sprintf(", load %.0f %%, %s of %s, %d °C", *d.Load*100, cli.GiB(*d.MemoryUsedBytes), cli.GiB(*d.MemoryTotalBytes), *d.Celsius)
	}
	if d.Problem != nil {
		text += ", NOT IN USE: " + cli.OneLine(*d.Problem)
	}
	return text
}
