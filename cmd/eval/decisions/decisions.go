// Package decisions measures what whole verifications and the liveness challenge decide: how many honest customers get
// through, and how many forgeries and attacks. It must never take a simulator as evidence about honest customers.
package decisions

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/rig"
	"gatehouse/cmd/internal/assets"
	"gatehouse/engine"
)

// perKind is the number of drawn documents of each kind in a full run.
const perKind = 50

// An evaluation is one run.
type evaluation struct {
	rig.Options // Rows limits each row of a table; Seed is the number of its first case
	report      *figure.Report
	table       figure.Table
	engine      *engine.Engine
	verifier    *measurement.Verifier
	font        []byte
	today       time.Time
}

func figures() []figure.Figure {
	all := []figure.Figure{
		figure.Goal("honest_accepted", "%", 1, ">=", 90),
		figure.Goal("honest_rejected", "%", 1, "<=", 0),
		figure.Goal("untouched_accepted", "%", 1, ">=", 97),
		figure.Goal("forgeries_accepted", "%", 1, "<=", 0),
		figure.Info("forgeries_right_reason", "%", 1),
	}
	for _, a := range attacks() {
		all = append(all, figure.Info(a.figure, "%", 1))
	}
	return append(all,
		figure.Goal("skewed_cards_accepted", "%", 1, ">=", 90),
		figure.Goal("photographs_beside_accepted", "%", 1, "<=", 0),
		figure.Goal("second_documents_accepted", "%", 1, "<=", 0),
		figure.Info("liveness_samples_flagged", "%", 1),
		figure.Goal("specimens_false_alarm", "%", 1, "<=", 5),
		figure.Info("specimens_unconfirmed", "%", 1),
		figure.Info("verification_cpu_ms", "ms", 0),
		figure.Goal("verification_cpu_over_release", "ratio", 2, "<=", 3),
	)
}

// Run verifies every case with the default rules and the specimen check waived,
// and prints one table.
func Run(ctx context.Context, r *figure.Report, o rig.Options) error {
	if parts := []string{"", "honest", "untouched", "forgeries", "attacks", "scenes", "liveness", "specimens", "cpu"}; !slices.Contains(parts, o.Only) {
		return fmt.Errorf("%w: --only %q; use one of%s", figure.ErrUsage, o.Only, strings.Join(parts, " "))
	}
	return evaluate(ctx, r, o, figures(), (*evaluation).measure)
}

// evaluate declares the figures, and measures them if the data is there.
func evaluate(ctx context.Context, r *figure.Report, o rig.Options, declared []figure.Figure, measure func(*evaluation, context.Context) error) error {
	if o.Rows < 0 {
		return fmt.Errorf("%w: --rows takes a positive number of cases", figure.ErrUsage)
	}
	if o.Release != "" && !exists(o.Release) {
		return fmt.Errorf("%w: --release takes the program of an earlier release, and %s does not exist", figure.ErrUsage, o.Release)
	}
	r.Declare(declared...)
	e := &evaluation{Options: o, report: r, today: time.Now()}
	if !exists(e.path(londonDir)) {
		fmt.Fprintf(r.Out, "%s is not in %s, so no decisions were measured; name the data's folder with --data.\n\n", londonDir, o.Data)
		r.Skip("no-data")
		return nil
	}
	rules, err := ruleset.Default()
	if err != nil {
		return err
	}
	if e.font, err = assets.OCRB.Open(); err != nil {
		return err
	}
	if e.engine, err = rig.OpenEngine(0); err != nil {
		return err
	}
	defer e.engine.Close()
	e.verifier = measurement.New(e.engine, rules, time.Now).WithSpecimenWaiver()
	return measure(e, ctx)
}

func (e *evaluation) measure(ctx context.Context) error {
	e.table = figure.Table{
		Title: "Decisions of whole verifications",
		Head:  []string{"case", "n", "accepted", "asked again", "reviewed", "rejected", "finding"},
		Note: `Default rules at the first try, with the specimen check waived and no gallery or screening list.
Documents are drawn (TD3, TD1 and TD2 in turn, half of them with a ghost portrait); cameras, copiers and screens are simulated.
Portrait and selfie are the neutral and the smiling studio picture of one person of the Face Research Lab London Set.
Honest customers' documents are all photographed, the others half flat and half photographed. Rows after the first
use only people whom the first accepted, so that nothing but the forgery or attack stops a case.
The liveness samples come with another person's document, so only their finding says anything.
Public specimens are included if they have a portrait and a valid MRZ; they have no selfie, so they get no decision.
CPU time is that of a node with one worker, over honest customers that every program measured decides, after a first verification that loads the models.`,
	}
	people, err := e.london()
	if err == nil && (e.Only == "" || e.Only == "honest") {
		people, err = e.honest(ctx, people)
	}
	if err != nil {
		return err
	}
	for _, part := range []struct {
		name    string
		measure func(context.Context, cast) error
	}{{"untouched", e.untouched}, {"forgeries", e.forgeries}, {"attacks", e.attacks}, {"scenes", e.scenes}, {"liveness", e.livenessSamples},
		{"specimens", e.specimens}, {"cpu", e.cpu}} {
		if e.Only != "" && e.Only != part.name {
			continue
		}
		if err := part.measure(ctx, people); err != nil {
			return err
		}
	}
	if e.Only != "" {
		e.report.Skip("not-chosen")
	}
	e.report.Table(e.table)
	return nil
}

// drawn returns the number of cases in a row of drawn documents.
func (e *evaluation) drawn() int { return cmp.Or(e.Rows, perKind) }

// atMost returns how many of n available cases to verify.
func (e *evaluation) atMost(n int) int { return min(n, cmp.Or(e.Rows, n)) }

// share measures a figure in percent, or skips it if there was nothing to count.
func (e *evaluation) share(name string, part, whole int) {
	if whole == 0 {
		e.report.SkipFigure(name, "no-data")
		return
	}
	e.report.MeasureShare(name, part, whole)
}

func (e *evaluation) path(name string) string { return filepath.Join(e.Data, filepath.FromSlash(name)) }

func exists(path string) bool {
	_, err := os.Stat(path)
	return !errors.Is(err, fs.ErrNotExist)
}
