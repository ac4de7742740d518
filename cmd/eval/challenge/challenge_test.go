package challenge

import (
	"bytes"
	"errors"
	"image"
	"image/jpeg"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"gatehouse/cmd/eval/figure"
	"gatehouse/engine/challenge"
)

func TestRunWithoutDataSkipsEveryFigure(t *testing.T) {
	var out bytes.Buffer
	r := &figure.Report{Out: &out, Progress: io.Discard, Dir: t.TempDir()}
	if err := errors.Join(Run(t.Context(), r, Options{Data: t.TempDir()}), r.Close(true)); err != nil {
		t.Fatal(err)
	}
	if got := strings.Count(out.String(), "skipped:no-data"); got != len(figures()) {
		t.Errorf("%d figures are skipped, want %d:\n%s", got, len(figures()), &out)
	}
}

func TestRunRefusesWrongOptions(t *testing.T) {
	for _, o := range []Options{{Only: "faces"}, {People: -1}} {
		if err := Run(t.Context(), &figure.Report{}, o); !errors.Is(err, figure.ErrUsage) {
			t.Errorf("%+v: got %v, want a usage error", o, err)
		}
	}
}

func TestTuningPeopleAreNotCounted(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"a/004_neutral.jpg", "a/004_smiling.jpg", "a/001_neutral.jpg", "b/002_neutral.jpg", "b/013_neutral.jpg"} {
		path := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, nil, 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct {
		tuning bool
		most   int
		want   []string
	}{{false, 0, []string{"b002", "a004"}}, {true, 0, []string{"a001", "b013"}}, {false, 1, []string{"b002"}}} {
		people, err := listPeople(dir, c.tuning, c.most)
		var got []string
		for _, p := range people {
			got = append(got, p.group+p.number)
		}
		if err != nil || !slices.Equal(got, c.want) {
			t.Errorf("tuning %t, at most %d: got %v, %v; want %v", c.tuning, c.most, got, err, c.want)
		}
	}
}

// A tampered step must still be valid input, or its refusal would say nothing about the judge.
func TestAlteredFramesDifferAndStayValid(t *testing.T) {
	var original []challenge.Frame
	for i := range 11 {
		var file bytes.Buffer
		if err := jpeg.Encode(&file, image.NewGray(image.Rect(0, 0, 8+i, 8)), nil); err != nil {
			t.Fatal(err)
		}
		original = append(original, challenge.Frame{JPEG: file.Bytes(), At: time.Duration(i) * time.Second})
	}
	same := func(a, b challenge.Frame) bool { return a.At == b.At && bytes.Equal(a.JPEG, b.JPEG) }
	r := rand.New(rand.NewPCG(1, 1))
	for _, how := range slices.Repeat([]attack{shuffled, reversed, repeated, statedLate}, 8) {
		frames := alter(how, original, r)
		if slices.EqualFunc(frames, original, same) {
			t.Errorf("%s: nothing changed", how)
		}
		for i, f := range frames {
			if _, err := jpeg.Decode(bytes.NewReader(f.JPEG)); err != nil || i > 0 && f.At <= frames[i-1].At {
				t.Errorf("%s: frame %d at %v: %v", how, i, f.At, err)
			}
		}
	}
}

func TestFigureIsThatOfTheWorstRow(t *testing.T) {
	e := &evaluation{report: &figure.Report{Out: io.Discard}}
	e.report.Declare(figures()...)
	for i := range 100 {
		e.count(recordingWithColours, nil, challenge.Verdict{Passed: i < 2})
		e.count(recordingWithoutColours, nil, challenge.Verdict{})
		e.count(display, nil, challenge.Verdict{Passed: i < 3})
	}
	e.reportAttacks()
	for name, want := range map[string]float64{"challenge_simulated_recording_passed": 2, "challenge_simulated_flat_passed": 3} {
		if got, _ := e.report.Value(name); got != want {
			t.Errorf("%s is %v, want %v", name, got, want)
		}
	}
	if _, ok := e.report.Value("challenge_simulated_late_passed"); ok {
		t.Error("a figure without trials has a value")
	}
}
