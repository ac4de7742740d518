package head_test

import (
	"bytes"
	"errors"
	"math"
	"slices"
	"testing"
	"time"

	"gatehouse/engine/challenge"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/face"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen/head"
)

func decode(t testing.TB, data []byte) *picture.Picture {
	t.Helper()
	p, err := picture.Decode(t.Context(), data, picture.DefaultLimits())
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func sampleHead(t testing.TB) *head.Head {
	t.Helper()
	h, err := head.New(t.Context(), enginetest.Shared(t).Faces, decode(t, enginetest.Asset(t, "samples/obama.jpg")), 1)
	if err != nil {
		t.Fatal(err)
	}
	return h
}

func onlyFace(t *testing.T, p *picture.Picture) *face.Face {
	t.Helper()
	faces, err := enginetest.Shared(t).Faces.Detect(t.Context(), p)
	if err != nil || len(faces) != 1 {
		t.Fatalf("found %d faces: %v", len(faces), err)
	}
	return &faces[0]
}

// nosePlace returns the nose's place from the middle of the eyes, in units of the eyes' distance to the right and of
// the mouth's distance downwards. No affine map of a picture changes it.
func nosePlace(t *testing.T, h *head.Head, pose head.Pose) (right, down float64) {
	t.Helper()
	p := onlyFace(t, h.Render(pose, head.Light{}, head.Camera{})).Landmarks
	var across, along, nose face.Point
	for i := range 2 {
		eyes := (p[0][i] + p[1][i]) / 2
		across[i], along[i], nose[i] = p[1][i]-p[0][i], (p[3][i]+p[4][i])/2-eyes, p[2][i]-eyes
	}
	area := across[0]*along[1] - across[1]*along[0]
	return (nose[0]*along[1] - nose[1]*along[0]) / area, (across[0]*nose[1] - across[1]*nose[0]) / area
}

func TestOnlyTheHeadShowsParallax(t *testing.T) {
	solid := sampleHead(t)
	flat := solid.Photograph(head.Pose{}, head.Paper)
	for _, c := range []struct {
		name        string
		pose        head.Pose
		right, down float64 // the direction in which the nose must move
	}{{"left", head.Pose{Yaw: 30}, 1, 0}, {"right", head.Pose{Yaw: -30}, -1, 0}, {"up", head.Pose{Pitch: 25}, 0, -1}} {
		moved := func(h *head.Head) float64 {
			x0, y0 := nosePlace(t, h, head.Pose{})
			x1, y1 := nosePlace(t, h, c.pose)
			return (x1-x0)*c.right + (y1-y0)*c.down
		}
		if onHead, onPaper := moved(solid), moved(flat); onHead < 0.1 || math.Abs(onPaper) > onHead/2 {
			t.Errorf("%s: the nose moves by %.2f on the head and by %.2f on paper", c.name, onHead, onPaper)
		}
	}
}

func TestSizeFollowsDistance(t *testing.T) {
	h := sampleHead(t)
	size := func(distance float64) float64 {
		return onlyFace(t, h.Render(head.Pose{Distance: distance}, head.Light{}, head.Camera{})).EyeDistance()
	}
	if got := size(350) / size(525); got < 1.35 || got > 1.6 {
		t.Errorf("at two thirds of the distance the face is %.2f times as large, want about 1.5", got)
	}
}

func TestScreenLightFallsOffWithDistance(t *testing.T) {
	solid := sampleHead(t)
	// reddening returns the factor by which a red screen brightens a patch's red.
	reddening := func(h *head.Head, x, y int) float64 {
		var sums [2]float64
		for i := range sums {
			light := head.Light{Screen: [3]float64{float64(i), 0, 0}, Gain: [3]float64{0.4, 0.4, 0.4}}
			p := h.Render(head.Pose{}, light, head.Camera{})
			for n := range 400 {
				sums[i] += float64(p.Pix[3*((y+n/20)*p.Width+x+n%20)])
			}
		}
		return sums[1] / sums[0]
	}
	if onFace, onWall := reddening(solid, 310, 230), reddening(solid, 20, 20); onFace < 1.2 || onWall > 1.05 {
		t.Errorf("the face reddens by %.2f and the wall by %.2f", onFace, onWall)
	}
	if got := reddening(solid.Photograph(head.Pose{}, head.Paper), 20, 20); got < 1.1 {
		t.Errorf("the wall in a photograph reddens by only %.2f", got)
	}
	if got := reddening(solid.Photograph(head.Pose{}, head.Display), 310, 230); got != 1 {
		t.Errorf("a display reddens by %.2f", got)
	}
}

func TestPerformanceIsTimedAndReproducible(t *testing.T) {
	h, step := sampleHead(t), challenge.Step{Kind: challenge.TurnLeft, DurationMS: 3000, IntervalMS: 1000}
	var takes [2][]challenge.Frame
	for i := range takes {
		var err error
		if takes[i], err = head.NewCustomer(h, head.Lightings()[0], 7).Perform(step); err != nil || len(takes[i]) != 4 {
			t.Fatalf("got %d frames: %v", len(takes[i]), err)
		}
	}
	for i, f := range takes[0] {
		if late := f.At - time.Duration(i)*time.Second; late < 0 || late > 40*time.Millisecond {
			t.Errorf("frame %d is at %v", i, f.At)
		}
		if slices.IndexFunc(takes[1], func(g challenge.Frame) bool { return bytes.Equal(f.JPEG, g.JPEG) }) != i {
			t.Errorf("frame %d repeats an earlier one, or differs between two takes of one seed", i)
		}
		onlyFace(t, decode(t, f.JPEG))
	}
}

func TestBadInput(t *testing.T) {
	if _, err := head.New(t.Context(), enginetest.Shared(t).Faces, picture.New(64, 64), 1); !errors.Is(err, face.ErrNoFace) {
		t.Errorf("a blank portrait: got %v", err)
	}
	if _, err := head.NewCustomer(nil, head.Lightings()[0], 1).Perform(challenge.Step{}); err == nil {
		t.Error("a step without an interval was performed")
	}
}

func BenchmarkRender(b *testing.B) {
	h := sampleHead(b)
	for b.Loop() {
		h.Render(head.Pose{Yaw: 20}, head.Light{}, head.Camera{Blur: 0.3, Noise: 2})
	}
}
