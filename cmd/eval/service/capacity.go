package service

import (
	"context"
	"errors"
	"fmt"
	"math"
	"path/filepath"

	"gatehouse/appliance/diagnostics/capacity"
	"gatehouse/appliance/diagnostics/loadtest"
	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/node"
)

func capacityFigures() []figure.Figure {
	return []figure.Figure{figure.Info("capacity_foretold", "per_min", 1), figure.Info("capacity_by_ramp", "per_min", 1),
		figure.Goal("capacity_error", "%", 1, "<=", 15)}
}

// capacity asks a lightly loaded node to estimate its capacity, and then measures it.
func (s *benchmark) capacity(ctx context.Context) (err error) {
	dir := filepath.Join(s.dir, "capacity")
	n, err := node.Start(ctx, s.program, s.workers, dir, node.Credentials{})
	if err != nil {
		return err
	}
	foretold, found, err := s.foretell(ctx, n)
	if err != nil {
		return errors.Join(err, n.Kill())
	}
	wrong := 100 * math.Abs(foretold.PerMinute/found.Most-1)
	s.Measure("capacity_foretold", foretold.PerMinute)
	s.Measure("capacity_by_ramp", found.Most)
	s.Measure("capacity_error", wrong)
	t := figure.Table{Title: "Capacity of a node, in verifications a minute",
		Head: []string{"predicted", "limited by", "after verifications", "found by a ramp", "error"},
		Note: "By 'gatehouse capacity' after a light load, and by 'gatehouse loadtest ramp' on the same node. The load generator runs on the same " +
			"machine; its\nCPU time is about a hundredth of the node's."}
	t.Add(fmt.Sprintf("%.1f", foretold.PerMinute), string(foretold.Limit), fmt.Sprintf("%.0f", foretold.Measured),
		fmt.Sprintf("%.1f", found.Most), fmt.Sprintf("%.1f %%", wrong))
	s.Table(t)
	return n.Stop()
}

func (s *benchmark) foretell(ctx context.Context, n *node.Node) (foretold capacity.Estimate, found loadtest.Result, err error) {
	monitor, tenant, err := n.LoadProfiles(ctx)
	if err != nil {
		return foretold, found, err
	}
	fmt.Fprintln(s.Progress, "capacity, a light load")
	var light loadtest.Result
	if err := s.runJSON(ctx, &light, "loadtest", "steady", "--rate", "30", "--for", s.seconds(20, 90).String(), "--profile", tenant); err != nil {
		return foretold, found, err
	}
	if err := s.runJSON(ctx, &foretold, "capacity", "--profile", monitor); err != nil {
		return foretold, found, err
	}
	fmt.Fprintln(s.Progress, "capacity, a ramp")
	err = s.runJSON(ctx, &found, "loadtest", "ramp", "--for", s.seconds(60, 300).String(), "--profile", tenant)
	return foretold, found, err
}

func (s *benchmark) runJSON(ctx context.Context, v any, args ...string) error {
	return node.RunJSON(ctx, s.program, s.Progress, v, args...)
}
