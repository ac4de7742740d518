package challenge_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"image"
	"image/draw"
	"image/jpeg"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"gatehouse/engine"
	"gatehouse/engine/challenge"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/face"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen/head"
	"gatehouse/store/testtier"
)

// studio performs and judges challenges for a test.
type studio struct {
	*testing.T
	engine *engine.Engine
}

func (s studio) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s studio) decode(data []byte) *picture.Picture {
	p, err := s.engine.Decode(s.Context(), data)
	s.must(err)
	return p
}

func (s studio) encode(m image.Image, quality int) []byte {
	var b bytes.Buffer
	s.must(jpeg.Encode(&b, m, &jpeg.Options{Quality: quality}))
	return b.Bytes()
}

func (s studio) head(sample string) *head.Head {
	h, err := head.New(s.Context(), s.engine.Faces, s.decode(enginetest.Asset(s, "samples/"+sample)), 1)
	s.must(err)
	return h
}

// seat puts a head in dim light, where the colours are clear.
func seat(h *head.Head) *head.Customer {
	c := head.NewCustomer(h, head.Lightings()[0], 1)
	c.Camera.Width, c.Camera.Height = 640, 480
	return c
}

func (s studio) perform(c *head.Customer, step challenge.Step) []challenge.Frame {
	frames, err := c.Perform(step)
	s.must(err)
	return frames
}

// measure returns an observation as it comes back from storage.
func (s studio) measure(step challenge.Step, frames []challenge.Frame) (stored challenge.Observation) {
	o, err := challenge.Measure(s.Context(), s.engine, step, frames)
	s.must(err)
	data, err := json.Marshal(o)
	s.must(err)
	s.must(json.Unmarshal(data, &stored))
	return stored
}

func (s studio) selfie(c *head.Customer) *face.Template {
	data, err := c.Selfie()
	s.must(err)
	p := s.decode(data)
	f, _, err := s.engine.Faces.DetectInFrame(s.Context(), p)
	s.must(err)
	template, err := s.engine.Faces.Embed(s.Context(), p, &f)
	s.must(err)
	return &template
}

// expect judges a try. It must pass if want is "", and else have that finding, for its last step or for all.
func (s studio) expect(name string, want challenge.Finding, t challenge.Try) {
	s.Helper()
	v, err := challenge.Judge(s.engine.Faces, t)
	s.must(err)
	if v.Passed != (want == "") || want != "" && v.Last != want && !slices.Contains(v.Findings, want) {
		s.Errorf("%s: %+v, want %q; depth %+v", name, v, want, t.Done[len(t.Done)-1].Depth)
	}
}

func drawColours(seed uint64) challenge.Step {
	v, _ := challenge.Judge(nil, challenge.Try{Flash: true}) // without steps, nothing is compared
	return challenge.Next(rand.New(rand.NewPCG(seed, 1)), v)
}

// edit returns a copy of frames in which change has replaced each picture.
func edit(frames []challenge.Frame, change func(i int, data []byte) []byte) []challenge.Frame {
	frames = slices.Clone(frames)
	for i := range frames {
		frames[i].JPEG = change(i, frames[i].JPEG)
	}
	return frames
}

func TestJudge(t *testing.T) {
	testtier.Full(t)
	s := studio{t, enginetest.Shared(t)}
	person, stranger := s.head("obama.jpg"), s.head("biden.jpg")
	customer, left, closer := seat(person), challenge.Movement(challenge.TurnLeft), challenge.Movement(challenge.ComeCloser)
	selfie, turn, foreign := s.selfie(customer), s.perform(customer, left), s.perform(seat(stranger), left)
	colours := drawColours(1)
	lit := s.perform(customer, colours)
	done := []challenge.Observation{s.measure(colours, lit), s.measure(closer, s.perform(customer, closer)), s.measure(left, turn)}
	ending := func(last challenge.Observation) challenge.Try {
		return challenge.Try{Flash: true, Done: append(done[:2:2], last), Person: selfie}
	}

	s.expect("as asked", "", ending(done[2]))
	s.expect("another person's frame", challenge.PersonChanged, challenge.Try{Done: done, Person: s.selfie(seat(stranger))})
	s.expect("the tenant's match threshold", challenge.Unclear, challenge.Try{Done: done, Person: selfie, Match: 0.999})
	if o := s.measure(drawColours(2), lit); o.Finding != challenge.Unclear {
		t.Errorf("other colours: %+v", o.Response)
	}
	again := edit(turn, func(_ int, data []byte) []byte { return s.encode(s.decode(data).Image(), 70) })
	s.expect("one turn twice", challenge.FramesRepeated, challenge.Try{Done: []challenge.Observation{done[2], s.measure(left, again)}, Person: selfie})
	if _, err := challenge.Judge(enginetest.SecondSpace(t, s.engine).Faces, ending(done[2])); !errors.Is(err, face.ErrModelMismatch) {
		t.Errorf("with another pack: %v", err)
	}

	replace := func(from, to int, with func(int) []byte) []challenge.Frame {
		return edit(turn, func(i int, data []byte) []byte {
			if from <= i && i < to {
				return with(i)
			}
			return data
		})
	}
	// beside draws the stranger's head at the left edge, scaled.
	beside := func(scale float64) []challenge.Frame {
		other := stranger.Render(head.Pose{Distance: 450 / scale}, head.Light{}, head.Camera{}).Image()
		w, h := int(190*scale), int(280*scale)
		return edit(turn, func(_ int, data []byte) []byte {
			m := s.decode(data).Image()
			draw.Draw(m, image.Rect(0, 80, w, 80+h), other, image.Pt(320-w/2, 240-h/2), draw.Src)
			return s.encode(m, 85)
		})
	}
	var few []challenge.Frame
	for i := range challenge.MinFrames {
		few = append(few, turn[i*(len(turn)-1)/(challenge.MinFrames-1)])
	}
	late := slices.Clone(turn)
	for i := range late {
		late[i].At += 2e9
	}
	blank := s.encode(image.NewGray(image.Rect(0, 0, 640, 480)), 85)
	for _, c := range []struct {
		name   string
		step   challenge.Step
		frames []challenge.Frame
		want   challenge.Finding
	}{
		{"a slow phone", left, few, ""},
		{"large frames", left, edit(few, func(_ int, data []byte) []byte { return s.encode(s.decode(data).Resize(1280, 960).Image(), 80) }), ""},
		{"a jolt", left, replace(9, 10, func(i int) []byte {
			return s.encode(s.decode(turn[i].JPEG).Extract(640, 480, picture.Affine(1, 0, 70, 0, 1, 40), picture.Replicate).Image(), 85)
		}), ""},
		{"a bystander", left, beside(0.4), ""},
		{"a companion", left, beside(0.85), challenge.SeveralPeople},
		{"the other way", challenge.Movement(challenge.TurnRight), turn, challenge.WrongMovement},
		{"another person", left, foreign, challenge.PersonChanged},
		{"another person for a moment", left, replace(2, 4, func(i int) []byte { return foreign[i].JPEG }), challenge.PersonChanged},
		{"nobody", left, replace(0, len(turn), func(int) []byte { return blank }), challenge.FaceLost},
		{"nobody at first", left, replace(0, 5, func(int) []byte { return blank }), challenge.FaceLost},
		{"a frame encoded again", left, replace(9, 10, func(int) []byte { return again[8].JPEG }), challenge.Unclear},
		{"an early frame encoded again", left, replace(12, 13, func(int) []byte { return again[2].JPEG }), challenge.Unclear},
		{"shuffled", left, replace(0, len(turn), func(i int) []byte { return turn[i*7%len(turn)].JPEG }), challenge.Unclear},
		{"late", left, late, challenge.FramesMistimed},
	} {
		s.expect(c.name, c.want, ending(s.measure(c.step, c.frames)))
	}

	cancelled, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := challenge.Measure(cancelled, s.engine, left, turn); !errors.Is(err, context.Canceled) || errors.Is(err, challenge.ErrFrames) {
		t.Errorf("cancelled: %v", err)
	}
	if _, err := challenge.Measure(t.Context(), s.engine, challenge.Step{Kind: challenge.Colours}, lit); err == nil {
		t.Error("a colour step without colours was measured")
	}
}

func TestTremorWithoutAReflectionOnlyLengthensTheTry(t *testing.T) {
	s := studio{t, enginetest.Shared(t)}
	colours, random := drawColours(1), rand.New(rand.NewPCG(1, 1))
	still := s.head("obama.jpg").Render(head.Pose{Distance: 400}, head.Light{}, head.Camera{})
	var frames []challenge.Frame
	for at := 0; at <= colours.DurationMS; at += colours.IntervalMS {
		shaken := still.Extract(640, 480, picture.Affine(1, 0, 3*random.NormFloat64(), 0, 1, 3*random.NormFloat64()), picture.Replicate)
		frames = append(frames, challenge.Frame{JPEG: s.encode(shaken.Image(), 85), At: time.Duration(at) * time.Millisecond})
	}
	v, err := challenge.Judge(s.engine.Faces, challenge.Try{Flash: true, Done: []challenge.Observation{s.measure(colours, frames)}})
	s.must(err)
	assert.False(t, v.Over, "Over")
	assert.Empty(t, v.Last, "Last")
	assert.Equal(t, 5, v.Needed, "Needed")
}

func TestLongPathPassesWithoutColours(t *testing.T) {
	testtier.Full(t)
	s := studio{t, enginetest.Shared(t)}
	customer := seat(s.head("obama.jpg"))
	var done []challenge.Observation
	for _, k := range []challenge.Kind{challenge.LookUp, challenge.TurnRight, challenge.TurnRight, challenge.ComeCloser, challenge.TurnLeft} {
		done = append(done, s.measure(challenge.Movement(k), s.perform(customer, challenge.Movement(k))))
	}
	s.expect("five movements", "", challenge.Try{Done: done, Person: s.selfie(customer)})
}

// The pictures are warped here, so that this test does not depend on the simulator's idea of a photograph.
func TestPictureShowsNoDepth(t *testing.T) {
	testtier.Full(t)
	s := studio{t, enginetest.Shared(t)}
	photo := s.decode(enginetest.Asset(t, "samples/obama.jpg")).FitWithin(900)
	f, _, err := s.engine.Faces.DetectInFrame(t.Context(), photo)
	s.must(err)
	k := f.EyeDistance() / 90 / photo.Reduction()
	x, y := f.Landmarks[2][0]/photo.Reduction(), f.Landmarks[2][1]/photo.Reduction()
	const focal = 500 // pixels
	for name, move := range map[string]func(angle float64) picture.Transform{
		"tilted sideways": func(a float64) picture.Transform {
			return picture.Transform{1 / math.Cos(a), 0, 0, 0, 1, 0, math.Tan(a) / focal, 0, 1}
		},
		"tilted back": func(a float64) picture.Transform {
			return picture.Transform{1, 0, 0, 0, 1 / math.Cos(a), 0, 0, math.Tan(a) / focal, 1}
		},
		"tilted about both axes": func(a float64) picture.Transform {
			return picture.Transform{1 / math.Cos(a/2), a / 5, 0, 0, 1, 0, -math.Tan(a) / focal, a / focal / 2, 1}
		},
		"rotated, zoomed and shifted": func(a float64) picture.Transform {
			return picture.Rotation(a/2, 0, 0).Then(picture.Affine(1-a/3, 0, 50*a, 0, 1-a/3, 0))
		},
	} {
		var frames []challenge.Frame
		for i := range challenge.MinFrames {
			m := picture.Affine(1, 0, -320, 0, 1, -240).Then(move(0.18 * float64(i))).Then(picture.Affine(k, 0, x, 0, k, y))
			tilted := photo.Extract(640, 480, m, picture.Replicate)
			frames = append(frames, challenge.Frame{JPEG: s.encode(tilted.Image(), 80), At: time.Duration(i) * 4e8})
		}
		for _, kind := range []challenge.Kind{challenge.TurnLeft, challenge.TurnRight} {
			if o := s.measure(challenge.Movement(kind), frames); o.Finding == "" {
				t.Errorf("%s, as %s: %+v", name, kind, o.Depth)
			}
		}
	}
}

// The mesh takes a bent picture for a turning head, so only the pixels give it away.
func TestBentPictureIsFlat(t *testing.T) {
	s := studio{t, enginetest.Shared(t)}
	sheet := s.head("obama.jpg").Photograph(head.Pose{}, head.Paper).Bent(110, 0)
	var frames []challenge.Frame
	for i, yaw := range []float64{-20, -19, 10, 30, 32, 34} {
		p := sheet.Render(head.Pose{Yaw: yaw, X: 2 * float64(i), Distance: 380}, head.Light{}, head.Camera{})
		frames = append(frames, challenge.Frame{JPEG: s.encode(p.Image(), 80), At: time.Duration(i) * 4e8})
	}
	o := s.measure(challenge.Movement(challenge.TurnLeft), frames)
	assert.Equal(t, challenge.Flat, o.Finding, "Finding")
}
