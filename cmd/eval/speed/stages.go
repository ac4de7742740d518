package speed

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"time"

	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/machine"
	"gatehouse/engine"
	"gatehouse/engine/document"
	"gatehouse/engine/face"
	"gatehouse/engine/picture"
)

func stageFigures() []figure.Figure {
	return []figure.Figure{
		figure.Goal("face_cpu_ms", "ms", 1, "<", 250), figure.Goal("document_cpu_ms", "ms", 1, "<", 1000), figure.Info("document_text_cpu_ms", "ms", 1),
	}
}

// stage is a step of the work on one picture.
type stage struct {
	name string
	run  func() error
}

// stageCosts holds the costs of a stage's runs.
type stageCosts struct{ cpu, models, megabytes []float64 }

// stages times the two sides of a verification, step by step, on one core.
func (s *benchmark) stages(ctx context.Context) error {
	for _, side := range []struct {
		title, figure string
		stages        []stage
	}{
		{"Face, 12-megapixel selfie", "face_cpu_ms", s.faceStages(ctx)},
		{"Document, 12-megapixel photograph", "document_cpu_ms", s.documentStages(ctx, document.TextNever)},
		{"Document, with all printed text", "document_text_cpu_ms", s.documentStages(ctx, document.TextAlways)},
	} {
		if err := s.timeSide(side.title, side.figure, side.stages); err != nil {
			return err
		}
	}
	return nil
}

func (s *benchmark) faceStages(ctx context.Context) []stage {
	var p *picture.Picture
	var f face.Face
	faces := s.one.Faces
	return []stage{
		{"decode", func() (err error) { p, err = engine.Decode(ctx, s.in.Evidence.Selfie); return err }},
		{"detect and landmarks", func() error {
			found, err := faces.Detect(ctx, p)
			if err == nil {
				f = found[0]
			}
			return err
		}},
		{"align and embed", func() error { _, err := faces.Embed(ctx, p, &f); return err }},
		{"quality", func() error { _, err := face.MeasureQuality(p, &f); return err }},
		{"visibility", func() error { _, err := faces.AssessVisibility(ctx, p, &f); return err }},
		{"liveness", func() error { _, err := faces.AssessLiveness(ctx, p, &f); return err }},
	}
}

func (s *benchmark) documentStages(ctx context.Context, text document.TextMode) []stage {
	var p *picture.Picture
	var f face.Face
	faces := s.one.Faces
	read := "read MRZ"
	if text == document.TextAlways {
		read = "read MRZ and text"
	}
	return []stage{
		{"decode", func() (err error) { p, err = engine.Decode(ctx, s.in.Evidence.Document); return err }},
		{read, func() error {
			_, err := s.one.Documents.Read(ctx, p, document.Options{Today: time.Now(), Text: text})
			return err
		}},
		{"find portrait", func() error {
			found, err := faces.Detect(ctx, p)
			if err == nil {
				f = found[0]
			}
			return err
		}},
		{"embed portrait", func() error { _, err := faces.Embed(ctx, p, &f); return err }},
	}
}

func (s *benchmark) timeSide(title, name string, stages []stage) error {
	all := make([]stageCosts, len(stages))
	var totals []float64
	for i := range machine.WarmUps + machine.Repeats {
		total := 0.0
		for k, st := range stages {
			ms, models, megabytes, err := s.timeStage(st)
			if err != nil {
				return fmt.Errorf("%s: %s: %w", title, st.name, err)
			}
			if total += ms; i >= machine.WarmUps {
				all[k].cpu, all[k].models, all[k].megabytes = append(all[k].cpu, ms), append(all[k].models, models), append(all[k].megabytes, megabytes)
			}
		}
		if i >= machine.WarmUps {
			totals = append(totals, total)
		}
	}
	t := figure.Table{Title: title, Head: []string{"stage", "CPU ms", "models alone, ms", "memory used, MB"},
		Note: fmt.Sprintf("Medians of %d runs on one core; for the models, the minimum. Model times are wall time inside ONNX Runtime. "+
			"Unlike\nCPU time, they are too long when other programs use the core.", machine.Repeats)}
	row := func(name string, ms, models, megabytes float64) {
		t.Add(name, fmt.Sprintf("%.1f", ms), fmt.Sprintf("%.1f", models), fmt.Sprintf("%.1f", megabytes))
	}
	var models, megabytes float64
	for k, st := range stages {
		row(st.name, figure.Median(all[k].cpu), slices.Min(all[k].models), figure.Median(all[k].megabytes))
		models, megabytes = models+slices.Min(all[k].models), megabytes+figure.Median(all[k].megabytes)
	}
	row("all", figure.Median(totals), models, megabytes)
	s.Table(t)
	s.Measure(name, figure.Median(totals))
	return nil
}

// timeStage runs a stage once, and returns its CPU time, its time inside models, and its Go allocations.
func (s *benchmark) timeStage(st stage) (ms, models, megabytes float64, err error) {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	inside := s.insideModels()
	ms, err = machine.Cost(st.run)
	models = machine.Milliseconds(s.insideModels() - inside)
	runtime.ReadMemStats(&after)
	return ms, models, float64(after.TotalAlloc-before.TotalAlloc) / 1e6, err
}

func (s *benchmark) insideModels() time.Duration {
	var sum time.Duration
	for _, n := range s.one.Networks() {
		_, d := n.InferenceStats()
		sum += d
	}
	return sum
}
