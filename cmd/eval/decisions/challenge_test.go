package decisions

import (
	"bytes"
	"errors"
	"image"
	"image/jpeg"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/rig"
	"gatehouse/engine/challenge"
)

func TestChallengeWithoutDataSkipsEveryFigure(t *testing.T) {
	var out bytes.Buffer
	r := &figure.Report{Out: &out, Progress: io.Discard, Dir: t.TempDir()}
	if err := errors.Join(Challenge(t.Context(), r, rig.Options{Data: t.TempDir()}), r.Close(true)); err != nil {
		t.Fatal(err)
	}
	if got := strings.Count(out.String(), "skipped:no-data"); got != len(challengeFigures()) {
		t.Errorf("%d figures are skipped, want %d:\n%s", got, len(challengeFigures()), &out)
	}
}

func TestChallengeRefusesWrongOptions(t *testing.T) {
	for _, o := range []rig.Options{{Only: "faces"}, {Rows: -1}} {
		if err := Challenge(t.Context(), &figure.Report{}, o); !errors.Is(err, figure.ErrUsage) {
			t.Errorf("%+v: got %v, want a usage error", o, err)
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
	for _, how := range slices.Repeat([]string{shuffled, repeated, late}, 8) {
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
