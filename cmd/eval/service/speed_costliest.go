package service

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"image"
	"math/rand/v2"
	"slices"
	"strings"

	"golang.org/x/image/font"
	"golang.org/x/image/font/gofont/goregular"
	"golang.org/x/image/font/opentype"
	"golang.org/x/image/math/fixed"

	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/rig"
	"gatehouse/cmd/internal/assets"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
)

// A drawn scene has the size at which the engine works, and a sheet is A4 at 150 dpi.
const sceneWidth, sceneHeight, sheetWidth, sheetHeight = 1500, 2000, 1240, 1754

func costliestFigures() []figure.Figure {
	return []figure.Figure{figure.Goal("costliest_picture", "passports", 1, "<=", 3)}
}

// costliest sends pictures with far more text, faces or edges than a document has, each after a passport.
func (s *speedRun) costliest(ctx context.Context, n *rig.Node) error {
	scenes, err := s.drawCostly(ctx)
	if err != nil {
		return err
	}
	var passports, costs []float64
	for _, scene := range scenes {
		passport, err1 := s.call(ctx, n, s.passport, nil)
		cost, err2 := s.call(ctx, n, scene.file, nil)
		if err := errors.Join(err1, err2); err != nil {
			return fmt.Errorf("%s: %w", scene.name, err)
		}
		passports, costs = append(passports, passport), append(costs, cost)
	}
	passport := figure.Median(passports)
	t := figure.Table{Title: "The costliest pictures", Head: []string{"drawn picture, sent as the document", "CPU ms", "passports"},
		Note: fmt.Sprintf("One API call each. A drawn passport in a picture of the same size takes %.0f ms.", passport)}
	for i, scene := range scenes {
		t.Add(scene.name, whole(costs[i]), fmt.Sprintf("%.1f", costs[i]/passport))
	}
	s.Table(t)
	s.Measure("costliest_picture", slices.Max(costs)/passport)
	return nil
}

type scene struct {
	name string
	file []byte
}

func (s *speedRun) drawCostly(ctx context.Context) ([]scene, error) {
	d, err1 := rig.DrawDocument(ctx, s.one, mrz.TD3)
	ocrb, err2 := assets.OCRB.Open()
	if err := errors.Join(err1, err2); err != nil {
		return nil, err
	}
	words := strings.Fields("the account holder agrees that payments are due within thirty days of each statement and fees may change with notice")
	letter, err1 := drawSheet(goregular.TTF, 24, words, " ")
	table, err2 := drawSheet(goregular.TTF, 16, words, "          ")
	mrzLines, err3 := drawSheet(ocrb, 30, d.Lines, "")
	if err := errors.Join(err1, err2, err3); err != nil {
		return nil, err
	}
	at := d.PortraitBox
	portrait := d.Image.Extract(at.Dx(), at.Dy(), picture.Affine(1, 0, float64(at.Min.X), 0, 1, float64(at.Min.Y)), picture.Black)
	return []scene{
		{"a letter of 40 lines", onTable(letter, 1, 1)},
		{"a table in small print", onTable(table, 1, 1)},
		{"a sheet of MRZ lines", onTable(mrzLines, 1, 1)},
		{"8 passports", onTable(d.Image, 2, 4)},
		{"25 portraits", onTable(portrait, 5, 5)},
		{"noise", encodeJPEG(specimen.AddNoise(specimen.Table(sceneWidth, sceneHeight, 1), 60))},
	}, nil
}

// drawSheet fills a sheet with lines of random words, in a font of some pixels.
func drawSheet(file []byte, size int, words []string, gap string) (*picture.Picture, error) {
	const margin = 100
	parsed, err := opentype.Parse(file)
	if err != nil {
		return nil, err
	}
	face, err := opentype.NewFace(parsed, &opentype.FaceOptions{Size: float64(size), DPI: 72})
	if err != nil {
		return nil, err
	}
	ink, random := image.NewAlpha(image.Rect(0, 0, sheetWidth, sheetHeight)), rand.New(rand.NewPCG(1, 1))
	for y := margin + 2*size; y < sheetHeight-margin; y += size * 8 / 5 {
		pen := font.Drawer{Dst: ink, Src: image.Opaque, Face: face, Dot: fixed.P(margin, y)}
		for pen.Dot.X.Ceil() < sheetWidth-2*margin {
			pen.DrawString(words[random.IntN(len(words))] + gap)
		}
	}
	sheet := picture.New(sheetWidth, sheetHeight)
	for i := range sheet.Pix {
		sheet.Pix[i] = 255 - ink.Pix[i/3]
	}
	return sheet, nil
}

// onTable returns a JPEG of copies of p that lie on a table, slightly askew.
func onTable(p *picture.Picture, columns, rows int) []byte {
	var items []specimen.Item
	w, h := sceneWidth/float64(columns), sceneHeight/float64(rows)
	for i := range columns * rows {
		items = append(items, specimen.Item{Picture: p, X: w * (float64(i%columns) + 0.5), Y: h * (float64(i/columns) + 0.5), Size: 0.83 * w, Degrees: 2})
	}
	return encodeJPEG(specimen.Lay(specimen.Table(sceneWidth, sceneHeight, 1), items...))
}

func encodeJPEG(p *picture.Picture) []byte {
	var b bytes.Buffer
	_ = specimen.WriteJPEG(&b, p, 88) // a buffer takes every write
	return b.Bytes()
}
