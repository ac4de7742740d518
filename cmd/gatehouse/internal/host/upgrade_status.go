package host

import (
	"context"
	"fmt"
	"strings"
	"text/tabwriter"

	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/installer/upgrade"
)

// upgradeStatus is the output of 'upgrade status'.
type upgradeStatus struct {
	Current  string        `json:"current"`
	Previous string        `json:"previous"`
	Staged   []string      `json:"staged"` // all releases on this server
	Nodes    []nodeRelease `json:"nodes"`
	Next     string        `json:"next"`
}

type nodeRelease struct {
	Name    string `json:"name"`
	Release string `json:"release"`
	Here    bool   `json:"here"`
	Up      bool   `json:"up"`
	// Changing reports that the node is draining, as during an upgrade.
	Changing bool `json:"changing"`
}

func (u *upgradeOptions) runStatus(ctx context.Context, c *cli.Call, _ []string) error {
	s, err := u.connectUpgradeServer(ctx, c)
	if err != nil {
		return err
	}
	r := &upgradeStatus{}
	if r.Current, err = s.Current(); err != nil {
		return err
	}
	if r.Previous, err = s.Previous(); err != nil {
		return err
	}
	if r.Staged, err = s.Releases(); err != nil {
		return err
	}
	now, err := s.Nodes.Status(ctx)
	if err != nil {
		return err
	}
	if r.Next, err = s.NextStep(now); err != nil {
		return err
	}
	for i, m := range append([]upgrade.Member{now.Self}, now.Others...) {
		r.Nodes = append(r.Nodes, nodeRelease{m.Name, m.Release, i == 0, m.Up, m.Draining})
	}
	cli.Show(c, r, (*upgradeStatus).describe)
	return nil
}

func (r *upgradeStatus) describe() string {
	var w cli.Text
	w.Field("current", r.Current)
	w.NonEmpty("previous", r.Previous)
	w.Field("on this server", strings.Join(r.Staged, ", "))
	fmt.Fprintln(&w)
	t := tabwriter.NewWriter(&w, 0, 0, 2, ' ', 0)
	for _, n := range r.Nodes {
		var notes []string
		for _, note := range []struct {
			on   bool
			text string
		}{{n.Here, "this server"}, {!n.Up, "AWAY"}, {n.Changing, "gets no work"}} {
			if note.on {
				notes = append(notes, note.text)
			}
		}
		fmt.Fprintf(t, "  %s\t%s\t%s\n", n.Name, n.Release, strings.Join(notes, ", "))
	}
	_ = t.Flush() // writes to memory, so it cannot fail
	if r.Next != "" {
		w.Printf("\n  * %s\n", cli.OneLine(r.Next))
	}
	return w.String()
}
