package accuracy

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/rig"
	"gatehouse/engine/calibrate"
	"gatehouse/engine/pack"
)

// The data sets, as calibrations name them.
const (
	comparisonData = "FairFace and the London set, different people of the same group and sex"
	searchData     = "LFW, any two different people"
)

// Calibrate rewrites the calibration file of the newest built-in pack in cmd/assets; running clusters depend on those of the others. It
// keeps a normalisation that exists. To fit one anew, empty its object in the file and change the embedding ID.
func Calibrate(ctx context.Context, r *figure.Report, o rig.Options) error {
	c := &corpus{Data: o.Data, Fresh: o.Fresh, Progress: r.Progress}
	packs, err := rig.Packs()
	if err != nil {
		return err
	}
	if c.Engine, err = rig.OpenEngine(0); err != nil {
		return err
	}
	defer c.Engine.Close()
	file := filepath.Join("cmd", "assets", packs[0].Manifest.Calibration.Name)
	if err := c.recalibrate(ctx, packs[0], file); err != nil {
		return fmt.Errorf("calibrating %s: %w", packs[0].Name(), err)
	}
	fmt.Fprintf(r.Out, "wrote %s; run make assets\n", file)
	return nil
}

func (c *corpus) recalibrate(ctx context.Context, p *pack.Pack, file string) error {
	b, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	var content struct {
		Match    pack.MatchCalibration `json:"match"`
		Liveness json.RawMessage       `json:"liveness,omitempty"`
	}
	if err := json.Unmarshal(b, &content); err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	s, err := c.samples(ctx, withoutNormalisation(p))
	if err != nil {
		return err
	}
	if err := fit(ctx, &content.Match, s); err != nil {
		return err
	}
	if b, err = json.MarshalIndent(content, "", "  "); err != nil {
		return err
	}
	return os.WriteFile(file, append(joinRows(b), '\n'), 0o644)
}

// fit recalibrates m on samples that are not normalised yet. Only the rates that are published beside the
// thresholds, Groups, Kinds and TAR, come from the held-out halves.
func fit(ctx context.Context, m *pack.MatchCalibration, s *samples) (err error) {
	old := *m
	n := old.Normalisation
	if n != nil && n.Mean == nil {
		if n, err = calibrate.FitNormalisation(ctx, s.fairFace.fit, calibrate.DefaultComponents); err != nil {
			return err
		}
	}
	if n != nil {
		for _, set := range []*[]calibrate.Sample{&s.lfw.fit, &s.lfw.heldOut, &s.fairFace.fit, &s.fairFace.heldOut, &s.london.fit, &s.london.heldOut} {
			*set = calibrate.Normalise(*set, n)
		}
	}
	fitted, err := calibrate.Match(ctx, s.fairFace.fit, comparisonData)
	if err != nil {
		return err
	}
	*m = *fitted
	m.EmbeddingID, m.Normalisation, m.Ghost = old.EmbeddingID, n, old.Ghost
	studio, err := calibrate.WithinGroups(ctx, s.london.fit)
	if err == nil {
		err = calibrate.Include(m, studio)
	}
	if err != nil {
		return err
	}
	if m.Search, err = calibrate.Search(ctx, s.lfw.fit, searchData); err != nil {
		return err
	}
	m.Duplicate = calibrate.DuplicateThreshold(m)
	mated, err := calibrate.Mated(ctx, s.lfw.heldOut)
	if err != nil {
		return err
	}
	m.GenuinePairs, m.TAR = mated.Pairs, calibrate.TrueAcceptRates(mated, m)
	for i, set := range []halves{s.london, s.fairFace} {
		rows, err := calibrate.GroupRates(ctx, set.heldOut, m.Match)
		if err != nil {
			return err
		}
		m.Kinds = append(m.Kinds, rows[len(rows)-1])
		m.Kinds[i].Group = []string{"studio portraits", "web pictures"}[i]
	}
	m.Groups, err = calibrate.GroupRates(ctx, s.fairFace.heldOut, m.Match)
	return err
}

// joinRows puts each vector, and each object in a list, on one line of indented JSON.
func joinRows(indented []byte) []byte {
	row := regexp.MustCompile(`\[[-0-9.,e\s]+\]|\{\s+"(score|group)"[^{}]+\}`)
	trim := strings.NewReplacer("[ ", "[", " ]", "]", "{ ", "{", " }", "}")
	return row.ReplaceAllFunc(indented, func(b []byte) []byte { return []byte(trim.Replace(strings.Join(strings.Fields(string(b)), " "))) })
}
