package accuracy

import (
	"context"
	"fmt"
	"math"
	"path"
	"strconv"
	"strings"

	"gatehouse/cmd/eval/figure"
	"gatehouse/engine/face"
)

const (
	framesDir  = "faces/lfw/funneled250_grey"
	framesList = "faces/lfw/funneled250_grey_pairs.csv"
)

func frameFigures() []figure.Figure {
	return []figure.Figure{
		figure.Goal("frames_missed", "of_2622", 0, "<=", 0),
		figure.Info("frames_tar_at_review", "ratio", 4), figure.Info("frames_tar_at_match", "ratio", 4),
		figure.Info("frames_false_matches_at_review", "pairs", 0), figure.Info("frames_false_matches_at_match", "pairs", 0),
	}
}

// frames finds, aligns and compares the faces of whole photographs.
func (e *evaluation) frames(ctx context.Context) error {
	rows, err := readCSV(e.path(framesList), 3)
	if err != nil {
		return err
	}
	index := map[string]int{}
	var names []string
	for _, r := range rows {
		for _, n := range r[:2] {
			if _, ok := index[n]; !ok {
				index[n] = len(names)
				names = append(names, n)
			}
		}
	}
	largest := make([]face.Template, len(names))
	found := make([]int, len(names))
	err = figure.Each(ctx, e.Progress, "LFW frames", len(names), e.engine.Workers(), func(ctx context.Context, i int) error {
		p, err := e.open(ctx, framePath(names[i]))
		if err != nil {
			return err
		}
		faces, err := e.engine.Faces.Detect(ctx, p)
		if found[i] = len(faces); err != nil || len(faces) == 0 {
			return err
		}
		largest[i], err = e.engine.Faces.Embed(ctx, p, &faces[0])
		return err
	})
	if err != nil {
		return err
	}
	missed, extra := 0, 0
	for i, n := range found {
		if n == 0 {
			missed++
			fmt.Fprintf(e.Out, "no face was found in %s\n", names[i])
		} else {
			extra += n - 1
		}
	}
	e.MeasureOf("frames_missed", float64(missed), fmt.Sprintf("of_%d", len(names)))
	genuine, impostor, err := e.frameScores(rows, index, largest)
	if err != nil {
		return err
	}
	c := &e.engine.Pack().Calibration.Match
	t := figure.Table{TerminalOnly: true,
		Title: "LFW, from whole frames", Head: []string{"pack's threshold", "at", "TAR",
			"missed of " + strconv.Itoa(len(genuine)), "false matches of " + strconv.Itoa(len(impostor))},
		Note: fmt.Sprintf("%d frames, %d without a face, %d additional faces.\nFaces are detected, aligned and compared in grey frames of 250×250 "+
			"pixels. The product uses the largest face; LFW names the most\ncentral one, so some misses are due to "+
			"bystanders. A frame without a face matches nobody.", len(names), missed, extra)}
	for _, k := range []struct {
		name string
		at   float64
	}{{"review", c.Review}, {"match", c.Match}} {
		tar, wrong := passing(genuine, k.at), math.Round(passing(impostor, k.at)*float64(len(impostor)))
		t.Add(k.name, fmt.Sprintf("%.4f", k.at), fmt.Sprintf("%.4f", tar), fmt.Sprintf("%.0f", (1-tar)*float64(len(genuine))), fmt.Sprint(wrong))
		e.Measure("frames_tar_at_"+k.name, tar)
		e.Measure("frames_false_matches_at_"+k.name, wrong)
	}
	e.Table(t)
	return nil
}

// frameScores compares the listed pairs.
func (e *evaluation) frameScores(rows [][]string, index map[string]int, made []face.Template) (genuine, impostor []float32, err error) {
	for _, r := range rows {
		score := float32(-1)
		if a, b := made[index[r[0]]], made[index[r[1]]]; a.Vector != nil && b.Vector != nil {
			c, err := e.engine.Faces.Compare(a, b)
			if err != nil {
				return nil, nil, err
			}
			score = float32(c.Similarity)
		}
		if r[2] == "1" {
			genuine = append(genuine, score)
		} else {
			impostor = append(impostor, score)
		}
	}
	return genuine, impostor, nil
}

// framePath adds the person's folder, which the list omits.
func framePath(name string) string {
	person := name[:strings.LastIndexByte(name, '_')]
	return path.Join(framesDir, person, name)
}
