// Package specimen draws synthetic identity documents of the fictional state UTO (Utopia), and simulates
// photographs of them, for tests and demonstrations.
//
// It must never draw a real state's document, and everything it draws is marked SPECIMEN. Its output is
// deterministic.
package specimen

import (
	"errors"
	"fmt"
	"image"
	"math/rand/v2"
	"time"

	"gatehouse/engine/document/mrz"
	"gatehouse/engine/picture"
)

// specimenIssuer is the country code that Doc 9303-3, section 5 reserves for specimens.
const specimenIssuer = "UTO"

// Options describe the document to draw.
type Options struct {
	Format mrz.Format
	// Seed determines everything that is not specified. It generates the same person in every format.
	Seed uint64
	// Portrait fills the portrait window, and is centre-cropped to fit.
	Portrait *picture.Picture
	// Ghost is printed small, faint and without colour at the right of the visual
	// zone, as passports repeat their portrait. Nil leaves it out.
	Ghost *picture.Picture
	// Fields are generated from the seed if nil. Names may have diacritics, which the visual zone shows.
	Fields *mrz.Fields
	// Alter changes the fields in the visual zone but not the MRZ, as a forger would.
	Alter func(*mrz.Fields)
	// QR is the text of the QR code on a card that has a place for one. If it is empty, none is drawn.
	QR string
	// Today is the reference date, on which the holder is an adult and the document is valid for one to nine
	// years.
	Today time.Time
	// Font is an OpenType font of OCR-B for the machine-readable zone.
	Font []byte
}

// Specimen is a drawn document with its ground truth.
type Specimen struct {
	Image *picture.Picture
	// Fields are as printed in the visual zone; Lines hold their
	// transliteration.
	Fields mrz.Fields
	Lines  []string
	Format mrz.Format
	// PortraitBox is the portrait's window in Image.
	PortraitBox image.Rectangle
	// LineBoxes are the strips of Image that hold one of Lines each.
	LineBoxes []image.Rectangle
}

// Separate random streams, so that specifying Fields does not change the paper.
const (
	streamFields = iota + 1
	streamPaper
	streamCamera
	streamObstruction
)

func randomStream(seed, which uint64) *rand.Rand { return rand.New(rand.NewPCG(seed, which)) }

// Draw draws one document.
func Draw(o Options) (*Specimen, error) {
	l, ok := layouts[o.Format]
	if !ok {
		return nil, fmt.Errorf("%w: unknown format %q", mrz.ErrFormat, o.Format)
	}
	if err := checkPicture(o.Portrait); err != nil {
		return nil, fmt.Errorf("portrait: %w", err)
	}
	if o.Ghost != nil {
		if err := checkPicture(o.Ghost); err != nil {
			return nil, fmt.Errorf("ghost portrait: %w", err)
		}
	}
	if o.Today.IsZero() {
		return nil, errors.New("Options.Today is not set")
	}
	fields := o.Fields
	if fields == nil {
		fields = randomFields(o.Format, randomStream(o.Seed, streamFields), o.Today)
	}
	if fields.Issuer != specimenIssuer {
		return nil, fmt.Errorf("cannot draw a document of issuer %q: only %s is supported", fields.Issuer, specimenIssuer)
	}
	lines, err := mrz.Compose(o.Format, *fields)
	if err != nil {
		return nil, err
	}
	read, err := mrz.Parse(o.Format, lines, o.Today)
	if err != nil {
		return nil, err
	}
	printed := *fields
	printed.Birth, printed.Expiry, printed.NameTruncated = read.Birth, read.Expiry, read.NameTruncated
	if o.Alter != nil {
		o.Alter(&printed)
	}

	c, err := newCanvas(l.width, l.height, o.Font)
	if err != nil {
		return nil, err
	}
	c.drawPaper(l, randomStream(o.Seed, streamPaper))
	c.drawPortrait(l.portrait, o.Portrait)
	if o.Ghost != nil {
		c.drawGhost(l.ghost, o.Ghost)
	}
	if err := c.drawVisualZone(l, printed); err != nil {
		return nil, err
	}
	if err := c.drawMRZ(l, lines); err != nil {
		return nil, err
	}
	return &Specimen{
		Image: fromImage(c.img), Fields: printed, Lines: lines, Format: o.Format,
		PortraitBox: pixelRect(l.portrait), LineBoxes: l.lineBoxes(lines),
	}, nil
}

// checkPicture checks that a picture has all its pixels.
func checkPicture(p *picture.Picture) error {
	switch {
	case p == nil:
		return errors.New("no picture")
	case p.Width <= 0 || p.Height <= 0 || len(p.Pix) != 3*p.Width*p.Height:
		return fmt.Errorf("pixel buffer of %d bytes does not match a picture of %d×%d", len(p.Pix), p.Width, p.Height)
	}
	return nil
}
