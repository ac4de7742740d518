package document

import (
	"context"
	"crypto/x509"
	"slices"
	"time"

	"gatehouse/engine/document/geom"
	"gatehouse/engine/document/layout"
	"gatehouse/engine/document/mrzscan"
	"gatehouse/engine/document/ocr"
	"gatehouse/engine/document/printed"
	"gatehouse/engine/onnx"
	"gatehouse/engine/pack"
	"gatehouse/engine/picture"
)

// Reader reads documents with the text models of a pack. It is safe for concurrent use.
type Reader struct {
	models  *ocr.Models
	layouts *layout.Catalogue
	budget  float64
}

// New returns a Reader for the text models of a pack. Models are loaded on first use. readFile supplies those that are in no pack.
func New(rt *onnx.Runtime, p *pack.Pack, readFile func(name string) ([]byte, error)) (*Reader, error) {
	layouts, err := layout.NewCatalogue()
	if err != nil {
		return nil, err
	}
	models, err := ocr.New(rt, p, readFile)
	if err != nil {
		return nil, err
	}
	return &Reader{models, layouts, pictureBudget}, nil
}

// Networks returns the reader's models.
func (r *Reader) Networks() []*onnx.Network { return r.models.Networks() }

// CloseSpellers frees the models that are not among Networks.
func (r *Reader) CloseSpellers() error { return r.models.CloseSpellers() }

// Options control what is read.
type Options struct {
	// Today resolves two-digit years.
	Today time.Time
	// Chip holds the lines of an authentic chip's DG1, which settle a doubtful reading of the MRZ. It may be nil.
	Chip []string
	// Text selects how much of the printed text to read.
	Text TextMode
	// Layouts are tried before the built-in ones on a document without an MRZ.
	Layouts []*layout.Layout
	// UIDAI holds the certificates whose keys sign the QR codes of Aadhaar.
	UIDAI []*x509.Certificate
}

// TextMode selects how much of the printed text is read.
type TextMode int

const (
	TextNever    TextMode = iota
	TextCompared          // only the text needed for comparison with the MRZ
)

// pictureBudget is the budget of one picture, in the units of package ocr. It leaves a quarter more than the costliest tuning
// picture that passes has needed. A usual one needs 300 to 600.
const pictureBudget = 2000

// Read reads one picture. If the picture shows no document, it returns an empty Document, not an error.
func (r *Reader) Read(ctx context.Context, p *picture.Picture, o Options) (*Document, error) {
	read, _, err := r.ReadSides(ctx, []*picture.Picture{p}, o)
	if err != nil {
		return nil, err
	}
	return read[0], nil
}

// ReadSides is like ReadScans, for pictures that are read only once.
func (r *Reader) ReadSides(ctx context.Context, pictures []*picture.Picture, o Options) (read []*Document, best int, err error) {
	var scans []*Scan
	for _, p := range pictures {
		scans = append(scans, NewScan(p))
	}
	return r.ReadScans(ctx, scans, o)
}

// ReadScans reads the pictures of one document. It returns a reading for each picture, and the index of the one that speaks for
// the document: it has the most reliable MRZ or else the most fields, and holds what the print of all sides says.
func (r *Reader) ReadScans(ctx context.Context, scans []*Scan, o Options) (read []*Document, best int, err error) {
	// Locate each side's MRZ and outline.
	var sides []*side
	for _, scan := range scans {
		s := r.newSide(scan, o)
		defer scan.putBack(s.memo)
		if err := s.locate(ctx, r.budget); err != nil {
			return nil, 0, err
		}
		s.Sides = len(scans)
		sides, read = append(sides, s), append(read, s.Document)
	}
	main := slices.MaxFunc(sides, func(a, b *side) int { return a.reliabilityRank() - b.reliabilityRank() })
	main.correctMRZ(o.Chip)

	// Interpret the print, and check it. A side's page is rectified, detected and recognised once, in page.go.
	switch {
	case o.Text == TextNever:
	case main.MRZ == nil:
		main = interpretCard(ctx, sides)
		checkCard(ctx, sides, main)
	case confirmPresumed(ctx, sides, main):
	case len(main.MRZ.Hidden) == 0: // Printed text cannot replace hidden characters.
		compareWithPrint(ctx, sides, main)
	}

	for _, s := range sides {
		s.recordOutlines(s.locateFront(ctx, main))
		if err := s.work.Failure(ctx); err != nil {
			return nil, 0, err
		}
		if s.work.IsExhausted() {
			main.leaveUnfinished()
		}
	}
	main.keepUnmergedPrint()
	if o.Text != TextNever {
		main.withdrawDoubtfulNumber()
	}
	maskAadhaar(read)
	return read, slices.Index(sides, main), nil
}

// compareWithPrint reads the print of all sides, and checks the MRZ against it.
func compareWithPrint(ctx context.Context, sides []*side, main *side) {
	interpretPrint(ctx, sides, main)
	checkPrint(ctx, sides, main)
	main.takeTypeFromTitle(sides)
	main.completeNumber(printed.TextsOf(sheetsOf(sides)...))
}

// leaveUnfinished withdraws all that speaks for a document, because a check may not have run. What speaks against it stays.
func (d *Document) leaveUnfinished() {
	d.Unfinished, d.Trusted = true, false
	if d.Print != nil {
		d.Print.Sufficient, d.Print.Legible = false, false
	}
}

// reliabilityRank orders readings by how reliable their MRZ is.
func (d *Document) reliabilityRank() int {
	switch {
	case d.MRZ == nil:
		return 0
	case d.Trusted:
		return 3
	case d.MRZ.Valid:
		return 2
	}
	return 1
}

// ReadLine reads a picture of a single MRZ line, using the format that fits best. ok is false if none fits.
func (r *Reader) ReadLine(ctx context.Context, p *picture.Picture) (_ mrzscan.Line, ok bool, err error) {
	w := r.models.NewWork()
	w.Begin(r.budget, ocr.Bill{})
	line, ok := mrzscan.ReadLine(ctx, w, p)
	return line, ok, w.Failure(ctx)
}

// ReadName reads a picture of a single line in the alphabet of a state. It reads nothing if that state needs no speller.
func (r *Reader) ReadName(ctx context.Context, p *picture.Picture, state string) (ocr.Spelling, error) {
	w, size := r.models.NewWork(), geom.XY(float64(p.Width), float64(p.Height))
	w.Begin(r.budget, ocr.Bill{})
	name := w.Spell(ctx, printed.AlphabetOf(state), p, geom.Box{Centre: size.Times(0.5), Along: geom.XY(1, 0), Long: size.X, Short: size.Y}, false)
	return name, w.Failure(ctx)
}
