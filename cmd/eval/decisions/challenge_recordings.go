package decisions

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"gatehouse/engine/challenge"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
	"gatehouse/store/state"
)

const (
	recordingsDir = "liveness/recordings"
	// tick is the unit of the recordings' model-labelled steps.
	tick = 120 * time.Millisecond
)

// cut is a part of a recording. One without a movement shows somebody who holds still or speaks.
type cut struct {
	file     string
	from, to int
	kind     challenge.Kind
}

func cuts() []cut {
	const left, right, up, closer = challenge.TurnLeft, challenge.TurnRight, challenge.LookUp, challenge.ComeCloser
	return []cut{
		{"cap12.mp4", 146, 172, right}, {"cap12.mp4", 171, 186, left}, {"cap12.mp4", 196, 224, up}, {"cap12.mp4", 254, 284, closer},
		{"cap12.mp4", 334, 360, closer}, {"cap13.mp4", 152, 178, left}, {"cap13.mp4", 183, 199, left}, {"cap13.mp4", 224, 254, closer},
		{"d3.mp4", 62, 80, left}, {"d12.mp4", 2, 22, left},
		{"cap12.mp4", 9, 39, ""}, {"cap13.mp4", 9, 39, ""}, {"franck.mp4", 50, 80, ""},
	}
}

// extract returns a cut's pictures, one for each tick, and at least enough for a step at half the frame rate.
func (c cut) extract(ctx context.Context, data string) (pictures []*picture.Picture, err error) {
	dir, err := os.MkdirTemp("", "recording")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	filter := fmt.Sprintf("fps=1000/%d,trim=start_frame=%d:end_frame=%d", tick.Milliseconds(), c.from, max(c.to+1, c.from+4*challenge.MinFrames))
	out, err := exec.CommandContext(ctx, "ffmpeg", "-v", "error", "-i", filepath.Join(data, recordingsDir, c.file), "-vf", filter,
		"-fps_mode", "passthrough", "-q:v", "2", filepath.Join(dir, "%03d.jpg")).CombinedOutput()
	if err != nil {
		return nil, fmt.Errorf("cutting %s with ffmpeg: %w: %s", c.file, err, out)
	}
	paths, err := filepath.Glob(filepath.Join(dir, "*.jpg"))
	for _, path := range paths {
		p, err := readPicture(ctx, path)
		if err != nil {
			return nil, err
		}
		pictures = append(pictures, p)
	}
	return pictures, err
}

// condition is a way in which a phone spoils a recording. The numbers are assumptions, not measurements of phones.
type condition struct {
	name          string
	ticks         int // between frames
	light, tremor float64
}

func conditions() []condition {
	return []condition{{"as recorded", 2, 1, 0}, {"half the frame rate", 4, 1, 0}, {"dim", 2, 0.4, 0}, {"shaky", 2, 1, 3}, {"dim and shaky", 2, 0.4, 3}}
}

// film returns the frames that a phone would take in this condition.
func (c condition) film(recorded []*picture.Picture, r *rand.Rand) ([]challenge.Frame, error) {
	var pictures []*picture.Picture
	for some := range slices.Chunk(recorded, c.ticks) {
		p := some[0]
		if c.tremor > 0 || c.light < 1 { // either blurs
			shift := picture.Affine(1, 0, c.tremor*r.NormFloat64(), 0, 1, c.tremor*r.NormFloat64())
			p = p.Resize(p.Width*2/3, p.Height*2/3).Resize(p.Width, p.Height).Extract(p.Width, p.Height, shift, picture.Replicate)
			p = specimen.AddNoise(specimen.Dim(p, c.light), 1/c.light)
		}
		pictures = append(pictures, p)
	}
	return film(pictures, time.Duration(c.ticks)*tick)
}

// playRecordings sends each recorded movement in each condition, from two starting points, and then as an attacker would.
func (e *challengeRun) playRecordings(ctx context.Context, _ []sitter) error {
	if _, err := exec.LookPath("ffmpeg"); err != nil {
		fmt.Fprintf(e.report.Out, "ffmpeg is not installed, so the recordings were not played.\n\n")
		for _, name := range []string{"recorded_passed", "recorded_spoilt_passed", "honest_accused", "simulated_recording_passed"} {
			e.report.SkipFigure("challenge_"+name, "no-ffmpeg")
		}
		return nil
	}
	const still = "holding still or speaking, in all conditions"
	all := cuts()
	recorded := make([][]challenge.Frame, len(all))
	err := e.each(ctx, "recordings", len(all), func(ctx context.Context, i int) error {
		c, r := all[i], rand.New(rand.NewPCG(e.Seed, uint64(i)))
		pictures, err := c.extract(ctx, e.Data)
		for n := 0; n < 2*len(conditions()) && err == nil; n++ {
			in, step, a := conditions()[n/2], challenge.Movement(cmp.Or(c.kind, challenge.TurnLeft)), answer{}
			var frames []challenge.Frame
			if frames, err = in.film(pictures[n%2:], r); err == nil {
				a, err = e.answer(ctx, step, frames)
			}
			if n == 0 {
				recorded[i] = frames
			}
			if c.kind == "" {
				in.name = still
			}
			err = cmp.Or(err, e.count(fmt.Sprint(c), a, in.name))
		}
		return err
	})
	if err != nil {
		return err
	}
	spoilt := 100.0
	for name, t := range e.table("Real recordings", "Ten movements of four people, each cut twice. Those who do not move were asked to turn.") {
		if e.accused += t.accused(); name == conditions()[0].name {
			e.report.Measure("challenge_recorded_passed", t.percent())
		} else if name != still {
			spoilt = min(spoilt, t.percent())
		}
	}
	e.report.Measure("challenge_recorded_spoilt_passed", spoilt)
	e.report.Measure("challenge_honest_accused", float64(e.accused))
	return e.replay(ctx, recorded)
}

// replay answers steps with recorded frames that were meant for another step, or were tampered with. Its rows join the attacks.
func (e *challengeRun) replay(ctx context.Context, recorded [][]challenge.Frame) error {
	kinds := []challenge.Kind{challenge.TurnLeft, challenge.TurnRight, challenge.LookUp, challenge.ComeCloser}
	answers := make([]map[challenge.Kind]answer, len(recorded))
	err := e.each(ctx, "replays", len(recorded), func(ctx context.Context, i int) error {
		c, r := cuts()[i], rand.New(rand.NewPCG(e.Seed, uint64(i)))
		if answers[i] = map[challenge.Kind]answer{}; c.kind == "" {
			return nil
		}
		for _, k := range kinds {
			a, err := e.answer(ctx, challenge.Movement(k), recorded[i])
			if answers[i][k] = a; k != c.kind {
				err = cmp.Or(err, e.count(fmt.Sprint(c), a, "a recording of another movement"))
			}
			if err != nil {
				return err
			}
		}
		for _, how := range []string{shuffled, shuffled, shuffled, shuffled, repeated, late} {
			a, err := e.answer(ctx, challenge.Movement(c.kind), alter(how, recorded[i], r))
			if err := cmp.Or(err, e.count(fmt.Sprint(c), a, how)); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	return e.cycle(answers[:len(kinds)]) // one person's four movements
}

// cycle plays a loop of all movements through whole sessions, without colours. The attacker gets every try that can be drawn,
// and the frames count as new each time.
func (e *challengeRun) cycle(loop []map[challenge.Kind]answer) error {
	const sessions = 200_000
	r, passed := rand.New(rand.NewPCG(e.Seed, 1)), 0
	for range sessions {
		var v challenge.Verdict
		for draw, at := 0, r.IntN(len(loop)); draw < state.MaxChallengeDraws && !v.Passed; draw++ {
			for t := (challenge.Try{}); ; at++ {
				var err error
				if v, err = challenge.Judge(e.engine.Faces, t); err != nil {
					return err
				} else if v.Over {
					break
				}
				o := loop[at%len(loop)][challenge.Next(r, v).Kind].Observation
				t.Done = append(t.Done, challenge.Observation{Step: o.Step, Finding: o.Finding})
			}
		}
		if v.Passed {
			passed++
		}
	}
	e.report.Measure("challenge_simulated_recording_passed", 100*float64(passed)/sessions)
	return nil
}

// These are the ways to tamper with a recording of the right movement.
const (
	shuffled = "the right movement, shuffled"
	repeated = "the right movement, with a frame repeated"
	late     = "the right movement, taken 2 to 6 s late"
)

// alter returns a tampered copy of a step's frames. Moved pictures get the times of their new places, because the
// sender writes the manifest.
func alter(how string, original []challenge.Frame, r *rand.Rand) []challenge.Frame {
	frames := slices.Clone(original)
	switch how {
	case shuffled:
		r.Shuffle(len(frames), func(i, j int) { frames[i].JPEG, frames[j].JPEG = frames[j].JPEG, frames[i].JPEG })
	case repeated:
		i := 1 + r.IntN(len(frames)-1)
		frames[i].JPEG = frames[i-1].JPEG
		if r.IntN(2) == 0 { // an empty comment changes the hash, but no pixel
			frames[i].JPEG = slices.Concat(frames[i].JPEG[:2], []byte{0xff, 0xfe, 0, 2}, frames[i].JPEG[2:])
		}
	case late:
		delay := time.Duration(2000+r.IntN(4000)) * time.Millisecond
		for i := range frames {
			frames[i].At += delay
		}
	}
	return frames
}
