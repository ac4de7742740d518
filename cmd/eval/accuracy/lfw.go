package accuracy

import (
	"context"
	"encoding/csv"
	"fmt"
	"io"
	"math"
	"os"
	"path"
	"runtime"
	"strconv"

	"gatehouse/cmd/eval/figure"
)

const alignedList = "faces/lfw/aligned112_pairs.csv"

func lfwFigures() []figure.Figure {
	return []figure.Figure{
		figure.Goal("lfw_accuracy", "%", 2, ">=", 99.4), figure.Info("lfw_auc", "ratio", 4),
		figure.Info("tar_at_fmr_1e-2", "ratio", 4), figure.Goal("tar_at_fmr_1e-3", "ratio", 4, ">=", 0.988),
		figure.Goal("tar_at_fmr_1e-4", "ratio", 4, ">=", 0.97), figure.Info("tar_at_fmr_1e-5", "ratio", 4),
		figure.Info("threshold_at_fmr_1e-3", "cosine", 4), figure.Info("threshold_at_fmr_1e-4", "cosine", 4),
	}
}

// lfw compares LFW's aligned crops: the 6,000 pairs of View 2, then all pairs.
func (e *evaluation) lfw(ctx context.Context) error {
	t, err := e.corpus.Templates(ctx, e.packs[0], lfwDir)
	if err != nil {
		return err
	}
	e.crops = t // reused by the open-set test
	pairs, err := e.view2(t)
	if err != nil {
		return err
	}
	mean, deviation := figure.MeanAndDeviation(tenFold(pairs))
	auc := areaUnderCurve(pairs)
	e.Measure("lfw_accuracy", 100*mean)
	e.Measure("lfw_auc", auc)
	view := figure.Table{Title: "LFW, View 2", Head: []string{"pairs", "accuracy %", "± standard deviation of the folds", "± standard error", "AUC"},
		Note: "Ten folds, each with the threshold that is best on the other nine. Uses aligned crops, also mirrored, and all recognisers of the pack."}
	folds := math.Sqrt(10)
	view.Add(strconv.Itoa(len(pairs)), fmt.Sprintf("%.2f", 100*mean), fmt.Sprintf("%.2f", 100*deviation),
		fmt.Sprintf("%.2f", 100*deviation/folds), fmt.Sprintf("%.4f", auc))
	e.Table(view)
	return e.allPairs(ctx, t)
}

// allPairs measures the rates that 6,000 pairs are too few for.
func (e *evaluation) allPairs(ctx context.Context, t *templateSet) error {
	person := make([]int, len(t.Names))
	ids := map[string]int{}
	for i, n := range t.Names {
		who := path.Dir(n)
		if _, ok := ids[who]; !ok {
			ids[who] = len(ids)
		}
		person[i] = ids[who]
	}
	impostors, genuine, err := compareAll(ctx, e.Progress, t.Vectors, t.Dim, person, runtime.GOMAXPROCS(0))
	if err != nil {
		return err
	}
	rates := figure.Table{Title: "LFW, all pairs", Head: []string{"FMR", "threshold", "TAR"},
		Note: fmt.Sprintf("%d crops of %d people with LFW's own labels: %d pairs of different people, %d of the same person.\nThis table and the "+
			"one above are for comparison with other recognisers, and include the people on whom the pack was tuned.",
			len(t.Names), len(ids), impostors.Total, len(genuine))}
	for _, r := range []struct {
		name string
		fmr  float64
	}{{"1e-2", 1e-2}, {"1e-3", 1e-3}, {"1e-4", 1e-4}, {"1e-5", 1e-5}} {
		at := impostors.Threshold(r.fmr)
		tar := passing(genuine, at)
		e.Measure("tar_at_fmr_"+r.name, tar)
		rates.Add(r.name, fmt.Sprintf("%.4f", at), fmt.Sprintf("%.4f", tar))
		if r.name == "1e-3" || r.name == "1e-4" {
			e.Measure("threshold_at_fmr_"+r.name, at)
		}
	}
	e.Table(rates)
	return nil
}

// view2 scores the official pairs.
func (e *evaluation) view2(t *templateSet) ([]pair, error) {
	index := map[string]int{}
	for i, n := range t.Names {
		index[n] = i
	}
	rows, err := readCSV(e.path(alignedList), 4)
	if err != nil {
		return nil, err
	}
	var out []pair
	for _, r := range rows {
		fold, err := strconv.Atoi(r[0])
		a, okA := index[r[1]]
		b, okB := index[r[2]]
		if err != nil || !okA || !okB {
			return nil, fmt.Errorf("%s: pair %q", alignedList, r)
		}
		var dot float64
		for k, x := range t.Of(a) {
			dot += float64(x) * float64(t.Of(b)[k])
		}
		out = append(out, pair{Fold: fold, Score: dot, Same: r[3] == "1"})
	}
	return out, nil
}

// readCSV reads the rows after the header, which must have the given number of columns.
func readCSV(name string, columns int) ([][]string, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	r := csv.NewReader(f)
	r.FieldsPerRecord = columns
	if _, err := r.Read(); err != nil && err != io.EOF {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	rows, err := r.ReadAll()
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return rows, nil
}
