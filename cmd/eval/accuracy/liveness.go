package accuracy

import (
	"context"
	"fmt"

	"gatehouse/cmd/eval/figure"
)

const livenessDir = "liveness/minivision_sample"

// liveness reports the models' scores for three frames, which also serve as test vectors.
func (e *evaluation) liveness(ctx context.Context) error {
	t := figure.Table{TerminalOnly: true, Title: "Liveness, sample", Head: []string{"frame", "truth", "P(live)", "context", "verdict"},
		Note: "Three frames show that the models get their input in the form they were trained on. They say nothing about the error rate."}
	for _, k := range []struct {
		name, file, truth string
		box               [4]float64
		live, starter     float64 // P(live) by the default pack and by the starter pack
	}{
		{"T1", "real/image_T1.jpg", "live", [4]float64{127.9, 107.3, 294.0, 348.9}, .995, .9797},
		{"F1", "fake/image_F1.jpg", "attack", [4]float64{196.1, 106.6, 383.8, 356.6}, .025, .0000},
		{"F2", "fake/image_F2.jpg", "attack", [4]float64{151.8, 206.0, 360.5, 514.0}, .005, .0006},
	} {
		p, err := e.open(ctx, livenessDir+"/"+k.file)
		if err != nil {
			return err
		}
		found, err := e.engine.Faces.Detect(ctx, p)
		if err != nil {
			return err
		}
		if len(found) == 0 {
			e.Vector("minivision_"+k.name, "no face")
			continue
		}
		l, err := e.engine.Faces.AssessLiveness(ctx, p, &found[0])
		if err != nil {
			return err
		}
		if e.engine.Pack().IsStarter() {
			k.live = k.starter
		}
		e.Vector("minivision_"+k.name, problem(appendMismatch(compareBox(&found[0], k.box), "P(live)", l.Live, k.live, liveSlack)))
		t.Add(k.name, k.truth, fmt.Sprintf("%.4f", l.Live), fmt.Sprintf("%.2f", l.ContextRatio), string(l.Verdict))
	}
	fmt.Fprintln(e.Out)
	e.Table(t)
	return nil
}
