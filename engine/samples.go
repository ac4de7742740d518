package engine

import (
	"context"
	"image"
	"time"

	"gatehouse/engine/document/mrz"
	"gatehouse/engine/pack"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
)

// sampleSource reads the program's embedded files. It makes the pictures on which models are timed and checked: a blank
// input would leave most of a network's arithmetic untested.
type sampleSource func(name string) ([]byte, error)

// samplePhoto is an embedded photograph, with the position of the face in it.
type samplePhoto struct {
	name string
	face image.Point
	side int // of the square that a recogniser sees
}

// pictures returns pictures like those that a model of the task gets in a verification.
func (read sampleSource) pictures(task pack.Task) (all []*picture.Picture, err error) {
	for i, photo := range []samplePhoto{
		{"samples/obama.jpg", image.Pt(495, 228), 305},
		{"samples/obama2.jpg", image.Pt(308, 396), 380},
	} {
		b, err := read(photo.name)
		if err != nil {
			return nil, err
		}
		p, err := Decode(context.Background(), b)
		if err != nil {
			return nil, err
		}
		centre, w, h := photo.face, photo.side, photo.side
		switch task {
		case pack.FaceDetect:
			w, h = 4*w, 3*h
		case pack.FaceLiveness:
			w, h = 2*w, 2*h
		case pack.FaceMesh:
			w, h = 4*w/3, 4*h/3
		}
		p = cropSample(p, image.Rect(0, 0, w, h).Add(centre).Sub(image.Pt(w/2, h/2)))
		if task != pack.TextDetect && task != pack.TextRecognise && task != pack.MRZRecognise {
			all = append(all, p, p.Mirror())
			continue
		}
		page, err := read.drawPassport(uint64(i), p)
		if err != nil {
			return nil, err
		}
		if task == pack.TextDetect {
			all = append(all, page.Image)
			continue
		}
		for _, line := range page.LineBoxes {
			line.Max.X = line.Min.X + line.Dx()/3
			all = append(all, cropSample(page.Image, line))
		}
	}
	return all, nil
}

func (read sampleSource) drawPassport(seed uint64, portrait *picture.Picture) (*specimen.Specimen, error) {
	font, err := read("OCRB.otf")
	if err != nil {
		return nil, err
	}
	anyDay := time.Date(2026, time.January, 1, 0, 0, 0, 0, time.UTC)
	return specimen.Draw(specimen.Options{Format: mrz.TD3, Seed: seed, Portrait: portrait, Today: anyDay, Font: font})
}

func cropSample(p *picture.Picture, r image.Rectangle) *picture.Picture {
	w, h := r.Dx(), r.Dy()
	return p.Extract(w, h, picture.Crop(float64(r.Min.X), float64(r.Min.Y), float64(w), float64(h), w, h), picture.Replicate)
}
