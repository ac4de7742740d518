package figure

import (
	"bytes"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestFigureLine(t *testing.T) {
	settled := func(f Figure, v float64) Figure {
		f.value, f.status = v, measured
		return f
	}
	left := Goal("lfw_accuracy", "%", 2, ">=", 99.4)
	left.status, left.because = skipped, "no-data"
	unasked := Info("auc", "ratio", 4)
	unasked.status, unasked.because = skipped, "no-data"
	for _, k := range []struct {
		f    Figure
		want string
	}{
		{settled(Goal("lfw_accuracy", "%", 2, ">=", 99.4), 99.45), "figure lfw_accuracy 99.45 % goal >= 99.4 met"},
		{settled(Goal("lfw_accuracy", "%", 2, ">=", 99.4), 99.396), "figure lfw_accuracy 99.40 % goal >= 99.4 met"},
		{settled(Goal("lfw_accuracy", "%", 2, ">=", 99.4), 99.39), "figure lfw_accuracy 99.39 % goal >= 99.4 missed"},
		{settled(Goal("frames_missed", "of_2622", 0, "<=", 0), 0), "figure frames_missed 0 of_2622 goal <= 0 met"},
		{settled(Goal("face_cpu_ms", "ms", 1, "<", 250), 250), "figure face_cpu_ms 250.0 ms goal < 250 missed"},
		{settled(Goal("runtime_overhead", "%", 2, "<=", 2), -0.001), "figure runtime_overhead 0.00 % goal <= 2 met"},
		{settled(Info("auc", "ratio", 4), 0.99934), "figure auc 0.9993 ratio goal - - info"},
		{left, "figure lfw_accuracy - % goal >= 99.4 skipped:no-data"},
		{unasked, "figure auc - ratio goal - - skipped:no-data"},
	} {
		if got := k.f.String(); got != k.want {
			t.Errorf("%s, want %s", got, k.want)
		}
	}
}

func TestReport(t *testing.T) {
	var out bytes.Buffer
	r := &Report{Out: &out, Dir: filepath.Join(t.TempDir(), "figures")}
	r.Declare(Info("a", "ms", 0), Info("b", "ms", 0))
	r.Measure("a", 7)
	if err := r.Close(true); err == nil {
		t.Error("a figure that was never measured is no error")
	}
	r.Skip("one-core")
	if err := r.Close(true); err != nil {
		t.Error(err)
	}
	for name, want := range map[string]string{"a": "figure a 7 ms goal - - info\n", "b": "figure b - ms goal - - skipped:one-core\n"} {
		got, err := os.ReadFile(filepath.Join(r.Dir, name))
		if err != nil || string(got) != want {
			t.Errorf("%s: %q, %v, want %q", name, got, err, want)
		}
	}
	r.Vector("good", "")
	r.Vector("bad", "1 is not 2")
	if err := r.Close(true); !errors.Is(err, errVectors) || strings.Contains(err.Error(), "good") {
		t.Errorf("failed vectors: %v", err)
	}
	if !strings.Contains(out.String(), "vector good ok\nvector bad FAILED (1 is not 2)\n") {
		t.Errorf("vectors: %q", out.String())
	}
}

func TestTable(t *testing.T) {
	x := Table{Title: "Title", Head: []string{"what", "ms"}, Note: "A note."}
	x.Add("größer", "1.5")
	want := "Title\n  what     ms\n  ───────────\n  größer  1.5\n  A note.\n"
	if got := x.text(); got != want {
		t.Errorf("text\n%s, want\n%s", got, want)
	}
	want = "## Title\n\n| what | ms |\n|---|---:|\n| größer | 1.5 |\n\nA note.\n"
	if got := x.markdown("##"); got != want {
		t.Errorf("markdown\n%s, want\n%s", got, want)
	}
}

func TestMissedNamesOnlyMeasuredFiguresThatMissTheirGoals(t *testing.T) {
	var r Report
	r.Declare(Goal("met", "ms", 0, "<=", 1), Goal("missed", "ms", 0, "<=", 1), Goal("pending", "ms", 0, ">=", 1), Info("info", "ms", 0))
	r.Measure("met", 1)
	r.Measure("missed", 2)
	r.Measure("info", 2)
	if got := strings.Join(r.Missed(), " "); got != "missed" {
		t.Errorf("Missed = %q", got)
	}
}

func TestMedian(t *testing.T) {
	if got := Median([]float64{3, 1, 2}); got != 2 {
		t.Errorf("odd: %g", got)
	}
	if got := Median([]float64{4, 1, 2, 3}); got != 2.5 {
		t.Errorf("even: %g", got)
	}
}

func TestPercentile(t *testing.T) {
	v := []float64{40, 10, 30, 20}
	for p, want := range map[float64]float64{25: 10, 50: 20, 51: 30, 95: 40, 100: 40} {
		if got := Percentile(v, p); got != want {
			t.Errorf("percentile %g is %g, want %g", p, got, want)
		}
	}
	if v[0] != 40 {
		t.Error("the list was sorted in place")
	}
}

func TestPartsAreChosenByName(t *testing.T) {
	var ran []string
	part := func(name string) Part {
		return Part{name, []Figure{Info(name, "s", 0)}, func(context.Context) error { ran = append(ran, name); return nil }}
	}
	all := []Part{part("a"), part("b")}
	if _, err := Choose(all, "c"); !errors.Is(err, ErrUsage) || !strings.Contains(err.Error(), "a, b") {
		t.Errorf("an unknown part: %v", err)
	}
	chosen, err := Choose(all, "b")
	r := &Report{Progress: io.Discard}
	if err := errors.Join(err, r.Run(t.Context(), chosen)); err != nil || !slices.Equal(ran, []string{"b"}) || len(r.figures) != 1 {
		t.Errorf("%q ran, with %d figures: %v", ran, len(r.figures), err)
	}
}

func TestCloseRemovesTemporaryFolders(t *testing.T) {
	t.Chdir(t.TempDir())
	var r Report
	dir, err := r.TempDir()
	if err := errors.Join(err, r.Close(false)); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("%s is left: %v", dir, err)
	}
}
