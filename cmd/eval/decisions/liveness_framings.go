package decisions

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"strconv"

	"gatehouse/cmd/eval/figure"
	"gatehouse/engine"
	"gatehouse/engine/face"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
)

// A framing is another way to present a picture whose main face has the given box. It returns nil if the picture is too small for it.
type framing struct {
	name  string
	apply func(p *picture.Picture, at face.Box) *picture.Picture
}

func framings(stranger *picture.Picture) []framing {
	return []framing{
		{"upright", cropUpright},
		{"upright, between black bars", func(p *picture.Picture, at face.Box) *picture.Picture {
			p = cropUpright(p, at)
			return pad(p, (p.Height*16/9-p.Width)/2, 0, 0)
		}},
		{"upright, in a white border", func(p *picture.Picture, at face.Box) *picture.Picture {
			return pad(cropUpright(p, at), p.Height/7, p.Height/7, 255)
		}},
		{"with a bystander", func(p *picture.Picture, at face.Box) *picture.Picture {
			side := 0.55 * at.H // the stranger's face is then about 0.45 of the main one
			return specimen.Lay(p, specimen.Item{Picture: stranger, X: max(side/2, at.X-side), Y: at.Y + side/4, Size: side})
		}},
		{"the face is 0.45 of the height", func(p *picture.Picture, at face.Box) *picture.Picture { return cropNear(p, at, 0.45) }},
		{"the face is 0.6 of the height", func(p *picture.Picture, at face.Box) *picture.Picture { return cropNear(p, at, 0.6) }},
	}
}

// cropUpright returns the largest part of 3 : 4 around a face.
func cropUpright(p *picture.Picture, at face.Box) *picture.Picture {
	return cropAround(p, at, min(p.Height, p.Width*4/3))
}

// cropNear returns a part of 3 : 4 in which the face has a share of the height, or nil if it is larger already.
func cropNear(p *picture.Picture, at face.Box, share float64) *picture.Picture {
	if height := int(at.H / share); height <= min(p.Height, p.Width*4/3) {
		return cropAround(p, at, height)
	}
	return nil
}

func cropAround(p *picture.Picture, at face.Box, height int) *picture.Picture {
	width := height * 3 / 4
	x := max(0, min(int(at.X+at.W/2)-width/2, p.Width-width))
	y := max(0, min(int(at.Y+at.H/2)-height/2, p.Height-height))
	return p.Extract(width, height, picture.Affine(1, 0, float64(x), 0, 1, float64(y)), picture.Replicate)
}

// pad returns p between bars of a grey level, which are x pixels wide at the sides and y above and below.
func pad(p *picture.Picture, x, y int, level byte) *picture.Picture {
	out := picture.New(p.Width+2*x, p.Height+2*y)
	for i := range out.Pix {
		out.Pix[i] = level
	}
	for row := range p.Height {
		copy(out.Pix[3*((y+row)*out.Width+x):], p.Pix[3*row*p.Width:][:3*p.Width])
	}
	return out
}

// framedSelfie is what became of one picture in one framing.
type framedSelfie struct {
	face.Liveness
	faces, foreground int
}

// measureFramings reports the verdicts of a sample of the pictures in each framing.
func measureFramings(ctx context.Context, r *figure.Report, e *engine.Engine, data string) error {
	stranger, err := readStranger(ctx, e, data)
	if err != nil {
		return err
	}
	all := framings(stranger)
	table := figure.Table{
		Title: "Bars, bystanders and distance",
		Head:  []string{"pictures", "framing", "faces", "live", "attack", "not assessable", "background blamed", "second face", "refused for it"},
	}
	for _, set := range []struct {
		name, pattern string
		every         int
		isOnScreen    bool
	}{
		{"honest: London", londonDir + "/*/*_smiling.jpg", 3, false},
		{"honest: recordings", recordingsDir + "/*.[mg]??", 6, false},
		{"attack: a real print and a real phone", "liveness/minivision_sample/fake/*.jpg", 1, false},
		{"attack: real printed portraits", "documents/camera/colour/*.jpg", 5, false},
		{"attack: recordings on a monitor (simulated)", recordingsDir + "/*.[mg]??", 15, true},
	} {
		pictures, err := sampleFrames(ctx, data, set.pattern, set.every)
		if err != nil {
			return err
		}
		results := make([][]framedSelfie, len(pictures))
		err = figure.Each(ctx, r.Progress, set.name, len(pictures), e.Workers(), func(ctx context.Context, i int) (err error) {
			if set.isOnScreen {
				pictures[i] = specimen.OnMonitor(pictures[i])
			}
			results[i], err = assessFramings(ctx, e, pictures[i], all)
			return err
		})
		if err != nil {
			return err
		}
		for k, f := range all {
			table.Add(append([]string{set.name, f.name}, countFramed(results, k)...)...)
		}
	}
	r.Table(table)
	return nil
}

// readStranger returns the head of the London set's first person, to serve as a bystander.
func readStranger(ctx context.Context, e *engine.Engine, data string) (*picture.Picture, error) {
	pictures, err := sampleFrames(ctx, data, londonDir+"/*/*_neutral.jpg", math.MaxInt)
	if err != nil || len(pictures) == 0 {
		return nil, cmp.Or(err, fmt.Errorf("%s has no portraits", filepath.Join(data, londonDir)))
	}
	f, _, err := e.Faces.DetectInFrame(ctx, pictures[0])
	if err != nil {
		return nil, err
	}
	return cropAround(pictures[0], f.Box, min(pictures[0].Height, int(1.7*f.Box.H))), nil
}

// sampleFrames returns one in every so many of the photographs, or of each recording's frames.
func sampleFrames(ctx context.Context, data, pattern string, every int) (pictures []*picture.Picture, err error) {
	paths, _ := filepath.Glob(filepath.Join(data, pattern)) // the patterns are valid
	for i, path := range paths {
		if filepath.Ext(path) == ".jpg" && i%every != 0 {
			continue
		}
		frames, err := readFrames(ctx, data, path)
		if err != nil {
			return nil, err
		}
		for some := range slices.Chunk(frames, every) {
			pictures = append(pictures, some[0])
		}
	}
	return pictures, nil
}

// assessFramings judges p in each framing, as a JPEG file. A result is zero if the framing does not apply, or shows no face.
func assessFramings(ctx context.Context, e *engine.Engine, p *picture.Picture, all []framing) ([]framedSelfie, error) {
	results := make([]framedSelfie, len(all))
	original, err := e.Faces.Detect(ctx, p)
	if err != nil || len(original) == 0 {
		return results, err
	}
	for i, f := range all {
		framed := f.apply(p, original[0].Box)
		if framed == nil {
			continue
		}
		file, err := encode(framed)
		if err != nil {
			return nil, err
		}
		if framed, err = e.Decode(ctx, file); err != nil {
			return nil, err
		}
		found, err := e.Faces.Detect(ctx, framed)
		if err != nil {
			return nil, err
		}
		if len(found) == 0 {
			continue
		}
		l, _, err := e.Faces.AssessSelfie(ctx, framed, &found[0])
		if err != nil {
			return nil, err
		}
		results[i] = framedSelfie{l, len(found), len(face.Foreground(found))}
	}
	return results, nil
}

// countFramed returns the numbers in the row of framing k.
func countFramed(results [][]framedSelfie, k int) (cells []string) {
	for _, counts := range []func(framedSelfie) bool{
		func(s framedSelfie) bool { return s.faces > 0 },
		func(s framedSelfie) bool { return s.Verdict == face.Live },
		func(s framedSelfie) bool { return s.Verdict == face.Attack },
		func(s framedSelfie) bool { return s.Verdict == face.NotAssessable },
		func(s framedSelfie) bool { return s.Background },
		func(s framedSelfie) bool { return s.faces > 1 },
		func(s framedSelfie) bool { return s.foreground > 1 },
	} {
		n := 0
		for _, of := range results {
			if counts(of[k]) {
				n++
			}
		}
		cells = append(cells, strconv.Itoa(n))
	}
	return cells
}
