package local

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"text/tabwriter"

	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/engine/pack"
)

func ModelCommands() []cli.Command {
	return []cli.Command{{
		Name: "models list", Summary: "list the models with licence, origin and limits",
		Manual: `
Prints the model pack in use: each model's task, hash, licence, origin and known
limits ("unknown" if not known), and the calibration that turns scores into error
rates, with the false match rate by group and sex. --models gatehouse-default-1
selects the built-in pack of releases 0.2.0 and 0.3.0, and gatehouse-default-2 that
of 0.4.0. A draft from 'gatehouse models build' is listed too, and marked as uncalibrated.`,
		WrongArgs: "expected no arguments; use --models to select another pack", Run: runModelsList,
	}, modelsVerifyCommand(), modelsBuildCommand(), modelsEvalCommand()}
}

func runModelsList(_ context.Context, c *cli.Call, _ []string) error {
	p, err := c.OpenPack()
	if draft := (*pack.DraftError)(nil); errors.As(err, &draft) {
		p, err = draft.Draft, nil
	}
	if err != nil {
		return err
	}
	if c.JSON || c.JSONL {
		c.Print(struct {
			Name string `json:"name"`
			pack.Manifest
			Calibration  pack.Calibration `json:"calibration"`
			Uncalibrated bool             `json:"uncalibrated,omitempty"`
		}{p.Name(), p.Manifest, p.Calibration, p.IsDraft()})
		return nil
	}
	fmt.Fprintf(c.Out, "pack %s, version %s\nname %s, templates of %d dimensions\n", p.ID, p.Version, p.Name(), p.Dimension())
	for _, m := range p.Models {
		fmt.Fprintf(c.Out, "\n%s (%s)\n  file      %s, %d bytes, sha256 %s\n  licence   %s\n  package   %s\n  upstream  %s\n  trained   %s\n",
			m.Name, m.Task, m.File.Name, m.Bytes, m.SHA256, m.Licence.SPDX, m.Provenance.Package, m.Provenance.Upstream, m.Provenance.TrainingData)
		for _, l := range m.Limits {
			fmt.Fprintf(c.Out, "  limit     %s\n", l)
		}
	}
	if p.IsDraft() {
		fmt.Fprintln(c.Out, "\nUNCALIBRATED: this draft cannot compare faces or be imported.\n"+
			"Calibrate it with 'gatehouse models eval DIR --models PACK --out CALIBRATED'.")
		return nil
	}
	printCalibration(c.Out, &p.Calibration)
	return nil
}

func printCalibration(w io.Writer, c *pack.Calibration) {
	m := &c.Match
	fmt.Fprintf(w, "\ncalibration of %s on %s (%d genuine, %d impostor pairs), safety factor %g\n", m.EmbeddingID,
		m.DataSet, m.GenuinePairs, m.ImpostorPairs, m.SafetyFactor)
	for _, t := range []struct {
		name string
		at   float64
	}{{"review", m.Review}, {"match", m.Match}, {"duplicate", m.Duplicate}} {
		fmt.Fprintf(w, "  %-10s similarity ≥ %.4f, FMR %.1e\n", t.name, t.at, m.FalseMatchRate(t.at))
	}
	if s := m.Search; s != nil {
		fmt.Fprintf(w, "  %-10s calibrated on %s (%d pairs); above %.4f: %s\n", "search", s.DataSet, s.ImpostorPairs, s.MeasuredTo, s.Method)
	}
	fmt.Fprintf(w, "  %-10s P(live) ≥ %.2f passes, < %.2f is an attack; %s\n", "liveness", c.Liveness.Live, c.Liveness.Attack, c.Liveness.Note)
	if m.Frozen != nil {
		fmt.Fprintf(w, "\nRates in a tenant's settings keep the thresholds of earlier releases: match_fmr %.3g gives the\n"+
			"match threshold above, whose measured FMR is %.3g.\n", m.SettingFMR(m.Match), m.FalseMatchRate(m.Match))
	}
	if len(m.Groups) == 0 {
		return
	}
	fmt.Fprintln(w, "\nfalse matches at the match threshold, between people of the same group and sex")
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "  group\tsex\tpeople\tfalse matches\tper 1,000\t95 % interval")
	for _, g := range slices.Concat(m.Kinds, m.Groups) {
		fmt.Fprintf(table, "  %s\t%s\t%d\t%d of %d\t%.1f\t%.1f to %.1f\n", cmp.Or(g.Group, "all"), cmp.Or(g.Sex, "both"),
			g.People, g.FalseMatches, g.Pairs, 1000*g.Rate, 1000*g.Low, 1000*g.High)
	}
	table.Flush()
}

// warnOfStarter names the starter pack, which otherwise goes by the name of the pack whose recognisers it has.
func warnOfStarter(c *cli.Call, p *pack.Pack) {
	if p.IsStarter() {
		c.Warn(pack.StarterWarning)
	}
}
