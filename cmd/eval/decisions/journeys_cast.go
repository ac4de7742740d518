package decisions

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"

	"gatehouse/cmd/eval/rig"
	"gatehouse/engine/challenge"
	"gatehouse/engine/face"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
	"gatehouse/engine/specimen/head"
)

// A view is what the camera makes of a scene.
type view func(*picture.Picture) *picture.Picture

func direct(p *picture.Picture) *picture.Picture { return p }

// approaches returns three views of a scene: whole, nearer, and so near that the face takes half of an upright frame.
func (e *evaluation) approaches(ctx context.Context, scene *picture.Picture) ([]view, error) {
	found, err := e.engine.Faces.Detect(ctx, scene)
	if err != nil || len(found) == 0 {
		return nil, cmp.Or(err, face.ErrNoFace)
	}
	views, box := []view{direct}, found[0].Box
	for _, share := range []float64{0.35, 0.5} {
		h := min(box.H/share, float64(scene.Height), float64(scene.Width)*4/3)
		w := h * 3 / 4
		x, y := min(max(0, box.X+(box.W-w)/2), float64(scene.Width)-w), min(max(0, box.Y+(box.H-h)/2), float64(scene.Height)-h)
		views = append(views, func(p *picture.Picture) *picture.Picture {
			return p.Extract(480, 640, picture.Crop(x, y, w, h, 480, 640), picture.Replicate)
		})
	}
	return views, nil
}

// stillsOf returns a scene in all views, beginning with one of them.
func stillsOf(scene *picture.Picture, views []view, first int) (stills []*picture.Picture) {
	for i := range views {
		stills = append(stills, views[(first+i)%len(views)](scene))
	}
	return stills
}

// customerOf returns a simulated person with the face of a picture, or somebody who holds up a flat display of it.
func (e *evaluation) customerOf(ctx context.Context, p *picture.Picture, isFlat bool, seed uint64) (*head.Customer, error) {
	h, err := head.New(ctx, e.engine.Faces, p, seed)
	if err != nil {
		return nil, err
	}
	if isFlat {
		h = h.Photograph(head.Pose{}, head.Display)
	}
	return head.NewCustomer(h, head.Lightings()[0], seed), nil
}

// realAttackJourneys sends a real print and a real screen, beginning with each view.
func (e *evaluation) realAttackJourneys(ctx context.Context) (all []*journey, err error) {
	const dir = "liveness/minivision_sample/"
	for _, files := range [][2]string{{"fake/image_F1.jpg", ""}, {"fake/image_F2.jpg", "real/image_T1.jpg"}} {
		name := files[0]
		scene, err1 := readPicture(ctx, e.path(dir+name))
		portrait, err2 := readPicture(ctx, e.path(dir+cmp.Or(files[1], name)))
		if err := cmp.Or(err1, err2); err != nil {
			return nil, err
		}
		if files[1] == "" { // There is no other picture of the person, and the same one would be stopped as a copy of the portrait.
			h, err := head.New(ctx, e.engine.Faces, portrait, e.Seed)
			if err != nil {
				return nil, err
			}
			portrait = h.Render(head.Pose{Yaw: 10, Pitch: 5, Distance: 380}, head.Light{}, head.Camera{Width: 480, Height: 640})
		}
		views, err := e.approaches(ctx, scene)
		if err != nil {
			return nil, err
		}
		for first := range views {
			flat, err := e.customerOf(ctx, scene, true, e.Seed+uint64(first))
			if err != nil {
				return nil, err
			}
			j := journey{about: fmt.Sprint(name, ", view ", first), portrait: portrait, stills: stillsOf(scene, views, first)}
			all = append(all, j.with("attack: a real print or phone; none", nil))
			if first == len(views)-1 {
				all = append(all, j.with("attack: a real print or phone; the same, tilted (simulated)", flat))
			}
		}
	}
	return all, nil
}

// with returns a copy of a journey for a row of the table.
func (j journey) with(row string, performer rig.Performer) *journey {
	j.row, j.performer = row, performer
	return &j
}

// londonJourneys sends people of the London set as themselves, and their selfies on a monitor.
func (e *evaluation) londonJourneys(ctx context.Context) (all []*journey, err error) {
	people, err := e.london()
	if err != nil {
		return nil, err
	}
	n := min(len(people), cmp.Or(e.Rows, 3))
	for i := range n {
		number := e.Seed + uint64(i*len(people)/n) // the people are in the order of their groups
		who := people.at(number)
		portrait, err1 := who.portrait(ctx)
		stranger, err2 := people.at(number + 1).portrait(ctx)
		selfie, err3 := readPicture(ctx, string(who)+"_smiling.jpg")
		if err := cmp.Or(err1, err2, err3); err != nil {
			return nil, err
		}
		scene := specimen.OnMonitor(selfie)
		views, err1 := e.approaches(ctx, scene)
		own, err2 := e.customerOf(ctx, selfie, false, number)
		flat, err3 := e.customerOf(ctx, selfie, true, number)
		other, err4 := e.customerOf(ctx, stranger, false, number)
		if err := cmp.Or(err1, err2, err3, err4); err != nil {
			return nil, err
		}

		j := journey{about: filepath.Base(string(who)), portrait: portrait, stills: []*picture.Picture{selfie}}
		all = append(all, j.with("honest: London; a simulated head", own))
		j.stills = stillsOf(scene, views, i)
		all = append(all, j.with("attack: London on a monitor; none", nil),
			j.with("attack: London on a monitor; a tilted photograph", flat),
			j.with("attack: London on a monitor; the attacker's own head", other))
	}
	return all, nil
}

// recordedJourneys sends the one person who was recorded in all four movements, as themselves and on a monitor.
func (e *evaluation) recordedJourneys(ctx context.Context) (all []*journey, err error) {
	const file = "cap12.mp4"
	clips := map[challenge.Kind][]*picture.Picture{}
	for _, c := range cuts() {
		if c.file == file && clips[c.kind] == nil {
			if clips[c.kind], err = c.extract(ctx, e.Data); err != nil {
				return nil, err
			}
		}
	}
	portrait, selfie := clips[challenge.ComeCloser][0], clips[""][0]
	scene := specimen.OnMonitor(selfie)
	views, err := e.approaches(ctx, scene)
	if err != nil {
		return nil, err
	}
	for first := range views {
		play := func(v view) *player { return &player{clips, v, rand.New(rand.NewPCG(e.Seed, uint64(first)))} }
		onMonitor := func(v view) *player {
			return play(func(p *picture.Picture) *picture.Picture { return v(specimen.OnMonitor(p)) })
		}
		j := journey{about: fmt.Sprint(file, ", view ", first), portrait: portrait, stills: []*picture.Picture{selfie}, noFlash: true}
		all = append(all, j.with("honest: a recording; its movements", play(direct)))
		j.stills = stillsOf(scene, views, first)
		all = append(all, j.with("attack: a recording on a monitor; none", nil),
			j.with("attack: a recording on a monitor; the right movements, the monitor in view", onMonitor(direct)),
			j.with("attack: a recording on a monitor; the right movements, its edges out of view", onMonitor(views[len(views)-1])))
	}
	return all, nil
}

// A player answers each step with a recording of the movement that it asks for.
type player struct {
	clips  map[challenge.Kind][]*picture.Picture
	view   view
	random *rand.Rand
}

// Perform implements rig.Performer. The camera trembles, so that no frame is sent twice.
func (p *player) Perform(step challenge.Step) ([]challenge.Frame, error) {
	clip := p.clips[step.Kind]
	if clip == nil {
		return nil, fmt.Errorf("there is no recording of the step %s", step.Kind)
	}
	const ticks = 3 // between frames
	var pictures []*picture.Picture
	for some := range slices.Chunk(clip, ticks) {
		f := p.view(some[0]).FitWithin(640)
		shift := picture.Affine(1, 0, 2*p.random.Float64(), 0, 1, 2*p.random.Float64())
		pictures = append(pictures, f.Extract(f.Width, f.Height, shift, picture.Replicate))
	}
	return film(pictures, ticks*tick)
}
