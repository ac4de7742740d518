package accuracy

import (
	"context"
	"fmt"
	"path"

	"gatehouse/cmd/eval/distort"
	"gatehouse/cmd/eval/figure"
	"gatehouse/engine/document/mrz"
)

func stressFigures() []figure.Figure {
	return []figure.Figure{
		figure.Goal("mrz_trusted_wrong", "of_208_readings", 0, "<=", 1),
		figure.Info("mrz_stress_right", "of_208_readings", 0), figure.Info("mrz_stress_trusted", "of_208_readings", 0),
	}
}

// stress reads the photographs with many distortions. No wrong reading may be trusted.
func (e *evaluation) stress(ctx context.Context) error {
	all, err := readPhotographs(e.path(photographsList))
	if err != nil {
		return err
	}
	ways := distort.All()
	read := make([]*mrz.Reading, len(ways)*len(all))
	err = figure.Each(ctx, e.Progress, "distorted photographs", len(read), e.engine.Workers(), func(ctx context.Context, i int) error {
		p, err := e.open(ctx, path.Join(photographsDir, all[i%len(all)].file))
		if err != nil {
			return err
		}
		if p, err = ways[i/len(all)].Apply(ctx, p); err != nil {
			return err
		}
		read[i], err = e.readMRZ(ctx, p)
		return err
	})
	if err != nil {
		return err
	}
	t := figure.Table{TerminalOnly: true,
		Title: "MRZ of distorted photographs", Head: []string{"distortion", "right", "check digits correct", "trusted", "trusted and wrong"},
		Note: fmt.Sprintf("The %d photographs above, each distorted in %d ways.", len(all), len(ways))}
	var sum tally
	for w, way := range ways {
		var one tally
		for i, k := range all {
			m := read[w*len(all)+i]
			o := judge(m, k.lines)
			one.add(o)
			sum.add(o)
			if o.trusted && !o.right || e.verbose && !o.right {
				e.misread(k.file+", "+way.Name+yes(o.trusted, ", TRUSTED", ""), k.lines, m)
			}
		}
		t.Add(one.row(way.Name)...)
	}
	t.Add(sum.row(fmt.Sprintf("all %d readings", len(read)))...)
	e.Table(t)
	for name, n := range map[string]int{"mrz_trusted_wrong": sum.trustedWrong, "mrz_stress_right": sum.right, "mrz_stress_trusted": sum.trusted} {
		e.MeasureOf(name, float64(n), fmt.Sprintf("of_%d_readings", len(read)))
	}
	return nil
}

func (t *tally) row(name string) []string {
	return []string{name, fmt.Sprint(t.right), fmt.Sprint(t.valid), fmt.Sprint(t.trusted), fmt.Sprint(t.trustedWrong)}
}
