package service

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"gatehouse/appliance/diagnostics/loadtest"
	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/node"
)

func saturationFigures() []figure.Figure {
	return []figure.Figure{figure.Goal("saturation_failed", "verifications", 0, "<=", 0), figure.Goal("saturation_not_kept", "promises", 0, "<=", 0)}
}

// saturation sends a node twice its capacity. A guarantee that was not checked is treated as missed.
func (s *benchmark) saturation(ctx context.Context) error {
	dir := filepath.Join(s.dir, "saturation")
	n, err := node.Start(ctx, s.program, s.workers, dir, node.Credentials{})
	if err != nil {
		return err
	}
	var r loadtest.Result
	monitor, tenant, err := n.LoadProfiles(ctx)
	if err == nil {
		err = s.runJSON(ctx, &r, "loadtest", "saturation", "--for", s.seconds(180, 300).String(), "--profile", tenant, "--monitor", monitor)
	}
	if err != nil {
		return errors.Join(err, n.Kill())
	}
	t := figure.Table{TerminalOnly: true, Title: "A node at twice its capacity", Head: []string{"promise", "verdict", "why"},
		Note: fmt.Sprintf("By 'gatehouse loadtest saturation': %.0f s, up to %.0f verifications a minute.", r.Seconds, r.Rate)}
	open := 0
	for _, f := range r.Findings {
		t.Add(f.What, string(f.Verdict), f.Why)
		if f.Verdict != loadtest.CheckPassed {
			open++
		}
	}
	s.Table(t)
	s.Measure("saturation_failed", float64(r.Failed))
	s.Measure("saturation_not_kept", float64(open))
	return n.Stop()
}
