package decisions

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gatehouse/engine/challenge"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen/head"
)

const turnedDir = "faces/london-turned" // EXPRESSION_SIDE_3quarter/NUMBER_*.jpg, for the odd numbers

// A sitter is a person of the London set.
type sitter struct{ number, group, stem string }

func (p sitter) isOdd() bool { return p.number[len(p.number)-1]%2 == 1 }

// listPeople returns the people of the London set, in the order of their numbers.
func listPeople(dir string) (people []sitter, err error) {
	paths, err := filepath.Glob(filepath.Join(dir, "*", "*_neutral.jpg"))
	for _, path := range paths {
		stem := strings.TrimSuffix(path, "_neutral.jpg")
		people = append(people, sitter{filepath.Base(stem), filepath.Base(filepath.Dir(path)), stem})
	}
	slices.SortFunc(people, func(a, b sitter) int { return cmp.Compare(a.number, b.number) })
	return people, err
}

// choose returns the people with an odd or an even number, as far as the options allow. Every other odd one is for tuning.
func (e *challengeRun) choose(all []sitter, odd bool) (people []sitter) {
	all = slices.DeleteFunc(slices.Clone(all), func(p sitter) bool { return p.isOdd() != odd })
	for i, p := range all {
		if e.Only == "" || i%2 == 0 {
			people = append(people, p)
		}
	}
	return people[:min(len(people), cmp.Or(e.Rows, len(people)))]
}

func readPicture(ctx context.Context, path string) (*picture.Picture, error) {
	data, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	return picture.Decode(ctx, data, picture.DefaultLimits())
}

// turnHeads measures a quick turn that no frame catches halfway: three frames of a frontal photograph, and five of a turned one.
func (e *challengeRun) turnHeads(ctx context.Context, all []sitter) error {
	people := e.choose(all, true)
	series := []struct {
		expression, side string
		kind             challenge.Kind
	}{{"neutral", "left", challenge.TurnRight}, {"neutral", "right", challenge.TurnLeft}, {"smiling", "left", challenge.TurnRight},
		{"smiling", "right", challenge.TurnLeft}}
	answers := make([]answer, len(people))
	err := e.each(ctx, "turns", len(people)*len(series), func(ctx context.Context, i int) error {
		p, s := people[i/len(series)], series[i%len(series)]
		turned, err := filepath.Glob(filepath.Join(e.Data, turnedDir, s.expression+"_"+s.side+"_3quarter", p.number+"_*.jpg"))
		if err != nil || len(turned) == 0 {
			return err
		}
		frames, err := filmTurn(ctx, p.stem+"_"+s.expression+".jpg", turned[0])
		if err != nil {
			return err
		}
		a, err := e.answer(ctx, challenge.Movement(s.kind), frames)
		if i%len(series) == 0 {
			answers[i/len(series)] = a
		}
		return cmp.Or(err, e.count(p.number, a, fmt.Sprintf("all: %s, %s", s.expression, s.kind), "group: "+p.group))
	})
	if err != nil {
		return err
	}
	const swapped = "judged as another person of the same group"
	for i, a := range answers {
		for j, other := range answers {
			if a.person = other.person; i != j && a.HasFrontal && other.HasFrontal && people[i].group == people[j].group {
				err = cmp.Or(err, e.count(people[i].number, a, swapped))
			}
		}
	}
	worst, smaller, accused := 0, 0, 0 // worst is that of the four series
	rows := e.table("Real photographs of a quick turn", "Groups are the data set's own labels.")
	for name, t := range rows {
		if strings.HasPrefix(name, "all") {
			worst, accused = max(worst, t.total()-t[""]), accused+t.accused()
		} else if strings.HasPrefix(name, "group") && name != "group: white" {
			smaller += t.total() - t[""]
		}
	}
	e.report.Measure("challenge_london_not_passed", float64(worst))
	e.report.Measure("challenge_london_smaller_groups_not_passed", float64(smaller))
	e.report.Measure("challenge_other_person_passed", rows[swapped].percent())
	e.accused = accused
	return err
}

func filmTurn(ctx context.Context, frontal, turned string) ([]challenge.Frame, error) {
	var pictures []*picture.Picture
	for i, path := range []string{frontal, turned} {
		p, err := readPicture(ctx, path)
		if err != nil {
			return nil, err
		}
		side := float64(p.Height)
		for range 3 + 2*i {
			drift := 1.5 * float64(len(pictures)) // pixels; no camera repeats a picture
			pictures = append(pictures, p.Extract(480, 640, picture.Crop(side/8+drift, 0, 0.75*side, side, 480, 640), picture.Replicate))
		}
	}
	return film(pictures, 480*time.Millisecond)
}

func (e *challengeRun) model(ctx context.Context, p sitter, seed uint64) (*head.Head, error) {
	portrait, err := readPicture(ctx, p.stem+"_neutral.jpg")
	if err != nil {
		return nil, err
	}
	return head.New(ctx, e.engine.Faces, portrait, seed)
}

// holdUpPhotographs answers a turn with a photograph of each person, in four shapes. No try passes without a turn.
func (e *challengeRun) holdUpPhotographs(ctx context.Context, all []sitter) error {
	people := e.choose(all, e.Only != "")
	err := e.each(ctx, "photographs", len(people), func(ctx context.Context, i int) error {
		r := rand.New(rand.NewPCG(e.Seed, uint64(i)))
		between := func(low, high float64) float64 { return low + (high-low)*r.Float64() }
		h, err := e.model(ctx, people[i], r.Uint64())
		if err != nil {
			return err
		}
		flat := h.Photograph(head.Pose{}, head.Paper)
		for _, sheet := range []struct {
			name string
			*head.Head
		}{
			{"flat", flat}, {"bent to a radius of 11 to 25 cm", flat.Bent(between(110, 250), 0)},
			{"bent to a radius of 7 to 10 cm", flat.Bent(between(70, 100), 0)}, {"folded along the nose", flat.Bent(1000, between(15, 40))},
		} {
			// Half of the attackers begin with a tilt to the other side, which doubles the apparent turn.
			kind, from, to := challenge.TurnLeft, float64(-25*r.IntN(2)), between(35, 60)
			if r.IntN(2) == 0 {
				kind, from, to = challenge.TurnRight, -from, -to
			}
			var pictures []*picture.Picture
			for _, part := range []float64{0, 0.02, 0.4, 0.8, 0.97, 1} {
				camera := head.Camera{Width: 480, Height: 640, Noise: 1.5, Seed: r.Uint64()}
				pictures = append(pictures, sheet.Render(head.Pose{Yaw: from + part*(to-from), X: 10 * part, Distance: 380}, head.Light{}, camera))
			}
			frames, err := film(pictures, 480*time.Millisecond)
			if err != nil {
				return err
			}
			a, err := e.answer(ctx, challenge.Movement(kind), frames)
			a.Liveness.Verdict = "" // the geometry alone must stop it
			if err := cmp.Or(err, e.count(fmt.Sprintf("%s, %.0f° to %.0f°", people[i].number, from, to), a, "a photograph, "+sheet.name)); err != nil {
				return err
			}
		}
		return nil
	})
	passed := 0
	for name, t := range e.table("Attacks", "The photographs are simulated, tilted by 35° to 60°, and judged without passive liveness.") {
		if strings.HasPrefix(name, "a photograph") {
			passed += t[""]
		}
	}
	e.report.Measure("challenge_simulated_flat_passed", float64(passed))
	return err
}
