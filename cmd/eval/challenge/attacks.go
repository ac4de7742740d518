package challenge

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"gatehouse/engine/challenge"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen/head"
)

func (e *evaluation) model(ctx context.Context, p person, seed uint64) (*head.Head, error) {
	portrait, err := readPicture(ctx, p.stem+"_neutral.jpg")
	if err != nil {
		return nil, err
	}
	return head.New(ctx, e.engine.Faces, portrait, seed)
}

// holdUpPhotographs answers a turn with a photograph of each person, in four shapes. No try passes without a turn.
func (e *evaluation) holdUpPhotographs(ctx context.Context, all []person) error {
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
