// Package document reads identity documents. It locates, reads and corrects the machine-readable zone (MRZ),
// reads the printed text, and compares the two.
//
// It must never trust a reading on check digits alone, and never guess the document type.
package document

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"time"

	"gatehouse/engine/document/layout"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/onnx"
	"gatehouse/engine/pack"
	"gatehouse/engine/picture"
)

// Reader holds the text models of a pack. It is safe for concurrent use.
type Reader struct {
	detector *onnx.Network
	text     *recogniser // general text model
	mrzModel *recogniser // MRZ only, forty times as fast; nil if the pack has none
	layouts  *layout.Catalogue
}

// New returns a Reader for the text models of a pack. Models are loaded on first use.
func New(rt *onnx.Runtime, p *pack.Pack) (*Reader, error) {
	load := func(task pack.Task, gpuSizes ...onnx.Size) (*onnx.Network, error) {
		m, err := p.FindOne(task)
		if err != nil {
			return nil, err
		}
		if len(m.Outputs) != 1 || m.Input.Batch > 1 || m.Input.Width != 0 || m.Input.Layout != pack.NCHW {
			return nil, fmt.Errorf("%s: %w: a %s model must take NCHW input of any width with batch size 1 or dynamic, and have one output",
				m.File.Name, ErrUnsuitable, task)
		}
		return rt.NewNetwork(p, m, gpuSizes...), nil
	}
	detector, err := load(pack.TextDetect, detectorGPUSizes()...)
	if err != nil {
		return nil, err
	}
	text, err := load(pack.TextRecognise)
	if err != nil {
		return nil, err
	}
	r := &Reader{detector: detector, text: &recogniser{Network: text}}
	if r.layouts, err = layout.NewCatalogue(); err != nil {
		return nil, err
	}
	if len(p.Find(pack.MRZRecognise)) > 0 {
		model, err := load(pack.MRZRecognise)
		if err != nil {
			return nil, err
		}
		r.mrzModel = &recogniser{Network: model}
	}
	return r, nil
}

// Networks returns the reader's models.
func (r *Reader) Networks() []*onnx.Network {
	all := []*onnx.Network{r.detector, r.text.Network}
	if r.mrzModel != nil {
		all = append(all, r.mrzModel.Network)
	}
	return all
}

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
	TextAlways            // all text; takes one to three CPU seconds
)

// Document is the data read from one picture.
type Document struct {
	// Type is passport, visa, identity_card, crew_card, driving_licence,
	// residence_permit or unknown.
	Type    string       `json:"type"`
	Country string       `json:"country"`
	MRZ     *mrz.Reading `json:"mrz"`
	// Trusted is true if the MRZ is trusted on its own, or is valid and the printed text confirms its names
	// and number. It is false if a date's century is ambiguous or the printed text contradicts the MRZ.
	Trusted bool `json:"trusted"`
	// Text holds the printed lines that were read.
	Text []Text `json:"text"`
	// Fields holds the values of all sources.
	Fields    map[string]Field `json:"fields"`
	Conflicts []Conflict       `json:"conflicts"`
	Quality   Quality          `json:"quality"`
	// AlsoPrinted holds printed names and dates of birth that differ from Fields and are not among its sources: they
	// may be misread, or are on a second side.
	AlsoPrinted []Holder `json:"also_printed,omitempty"`
	// Signed lists the sources whose signature by the issuer was verified.
	Signed []Source `json:"signed,omitempty"`
	// Barcode is nil if the document has an MRZ, or no barcode with the holder's data was found.
	Barcode *Barcode `json:"barcode,omitempty"`
	// Layout names the layout by which the printed text of a document without an MRZ was read.
	Layout string `json:"layout,omitempty"`
	// OneSided is true if the layout says that the back has neither an MRZ nor data of the holder.
	OneSided bool `json:"one_sided,omitempty"`
	// Outcome says how much of the print of a document without an MRZ could be read.
	Outcome layout.Outcome `json:"outcome,omitempty"`
	// Script names the script if it is not supported, and known.
	Script string `json:"script,omitempty"`
	// Place is the location of the MRZ, or nil if there is none.
	Place *MRZLocation `json:"-"`
	// Outline is the document's edge in the picture, or nil if none was found, as in a tight crop.
	Outline *Outline `json:"outline,omitempty"`
	// Mirrored is true if the picture is a mirror image. Place then refers to the flipped picture.
	Mirrored bool `json:"mirrored,omitempty"`
	// OtherZones counts additional MRZs in the picture that differ from MRZ.
	OtherZones int `json:"other_zones,omitempty"`
	// Print summarises the comparison of the printed text with the MRZ. It is nil if there was none.
	Print *PrintCheckResult `json:"print,omitempty"`
	// Obstructed is true if glare, a cover or the picture's edge may hide a field that the print has not confirmed.
	Obstructed bool `json:"-"`
	// Sides is the number of pictures that the document was read from.
	Sides int `json:"-"`

	// links holds, for each field that ties this side to the MRZ, the printed lines that show it.
	links [][]linePlace
	named bool // the surname is among them
	// outlines are the possible outlines of the side with the portrait, best first, and others those of other documents.
	outlines, others []Outline
	frames           []Outline // whatever else may be the edge of a document or a photograph
	lines            []box     // all lines of print that were detected, in original pixels
	cutOff           bool
	// corrected names the printed fields whose reading a chip has corrected.
	corrected []string

	today    time.Time
	readings []Reading // what was merged
	fragment bool      // the print has a part of an MRZ
}

// MRZLocation is the rectangle of an MRZ in original pixels. Its corners run clockwise from the upper left in
// reading orientation.
type MRZLocation [4][2]float64

// Text is one printed line, with its box in original pixels.
type Text struct {
	Text  string     `json:"text"`
	Score float64    `json:"score"` // mean probability of its characters
	Box   [4]float64 `json:"box"`   // x, y, w, h
}

// minSide is the minimum long side of a picture that can contain an MRZ: 30 characters of 5 pixels, already
// too small to read reliably.
const minSide = 150

// Read reads one picture. If the picture shows no document, it returns an empty Document, not an error.
func (r *Reader) Read(ctx context.Context, p *picture.Picture, o Options) (*Document, error) {
	read, _, err := r.ReadSides(ctx, []*picture.Picture{p}, o)
	if err != nil {
		return nil, err
	}
	return read[0], nil
}

// readMRZ finds and reads the MRZ of one picture.
func (r *Reader) readMRZ(ctx context.Context, p *picture.Picture, today time.Time) (*side, error) {
	d := &Document{Type: Unknown, Text: []Text{}, Fields: map[string]Field{}, Conflicts: []Conflict{}, today: today}
	s := newSide(d, p)
	if isTooSmall(p) {
		d.Quality = measureQuality(p, 0)
		return s, ctx.Err()
	}
	found, err := r.locateMRZ(ctx, s)
	if err != nil {
		return nil, err
	}
	pitch := 0.0
	if found != nil {
		place := s.mrzPlace.through(picture.Affine(p.Reduction(), 0, 0, 0, p.Reduction(), 0))
		d.MRZ, d.Place = &found.Reading, &MRZLocation{}
		for i, corner := range place {
			d.Place[i] = [2]float64{corner.x, corner.y}
		}
		pitch = place.right().length() / float64(found.Format.Length())
		if d.OtherZones, err = r.countOtherMRZs(ctx, s, found); err != nil {
			return nil, err
		}
		if d.MRZ.Fields, err = mrz.Parse(found.Format, found.Lines, today); err != nil {
			return nil, err
		}
		d.Country = d.MRZ.Fields.Issuer
		d.Type = typeOf(found.Format, d.MRZ.Fields.DocumentCode)
		d.fillFields()
		d.Trusted = d.isTrusted()
	}
	d.Quality = measureQuality(p, pitch)
	s.measureOutlined()
	return s, nil
}

// isPlausible reports whether c is a real MRZ, rather than ordinary text forced into a grammar or an MRZ with
// a whole line hidden.
func (c *candidate) isPlausible() bool {
	if !c.hasMarksOfMRZ() {
		return false
	}
	if len(c.Hidden) > 0 {
		return 2*c.misfits() < c.Format.Lines()*c.Format.Length() && (c.Plausible > 0 || c.ValidFraction() >= 0.5)
	}
	return c.Valid || c.ValidFraction() >= 0.5 && c.Score > -0.5 || c.Score > agreeScore && c.ValidFraction() > 0
}

// ErrUnsuitable is returned for a model that the document reader cannot use.
var ErrUnsuitable = errors.New("model is incompatible with the document pipeline")
