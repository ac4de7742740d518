package picture

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"gatehouse/engine/picture/format"
	"gatehouse/engine/picture/sandbox"
)

const (
	// maxPDFPages limits the pages of a PDF. It allows for the blank backs that a document feeder also scans.
	maxPDFPages = 10
	// A document has a front and a back.
	maxSides = 2
)

// DecodePages returns the one or two non-blank pages of a PDF, or the single picture of any other format.
func DecodePages(ctx context.Context, data []byte, lim Limits) ([]*Picture, error) {
	if f, _ := format.Detect(data); f != format.PDF {
		p, err := Decode(ctx, data, lim)
		if err != nil {
			return nil, err
		}
		return []*Picture{p}, nil
	}
	pages, err := lim.decodePDFPages(ctx, data)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", format.PDF, err)
	}
	return pages, nil
}

// renderPDF returns the page with a number, or sandbox.AllPages, of a file that has no more than most.
func (l Limits) renderPDF(ctx context.Context, data []byte, number, most int) (pages []*Picture, err error) {
	if len(data) > l.Bytes {
		return nil, fmt.Errorf("%w: %d bytes, more than the limit of %d", ErrTooLarge, len(data), l.Bytes)
	}
	if l.Decoders == nil {
		return nil, errNoDecoder
	}
	all, err := sandbox.RenderPDF(ctx, l.Decoders, data, number, most, l.Pixels, l.LongSide)
	if errors.Is(err, sandbox.ErrUnsupported) { // encrypted
		return nil, fmt.Errorf("%w: %w", ErrPages, err)
	}
	if err != nil {
		return nil, sandboxError(err)
	}
	for _, s := range all {
		p := &Picture{Width: int(s.Width), Height: int(s.Height), FullWidth: int(s.FullWidth), FullHeight: int(s.FullHeight), Pix: s.Pix, Format: format.PDF}
		pages = append(pages, p)
	}
	return pages, nil
}

func (l Limits) decodePDFPages(ctx context.Context, data []byte) ([]*Picture, error) {
	all, err := l.renderPDF(ctx, data, sandbox.AllPages, maxPDFPages)
	if err != nil {
		return nil, err
	}
	shown := slices.DeleteFunc(all, (*Picture).IsBlank)
	switch {
	case len(shown) == 0:
		return nil, fmt.Errorf("%w: the pages are all blank; scan the document again", ErrPages)
	case len(shown) > maxSides:
		return nil, fmt.Errorf("%w: %d pages are not blank; send the front of one document, or its front and back", ErrPages, len(shown))
	}
	return shown, nil
}

// decodeSinglePage implements Decode for a PDF.
func decodeSinglePage(ctx context.Context, data []byte, lim Limits) (*Picture, error) {
	pages, err := DecodePages(ctx, data, lim)
	if err != nil {
		return nil, err
	}
	if len(pages) > 1 {
		return nil, fmt.Errorf("%s: %w: %d pages are not blank; send one", format.PDF, ErrPages, len(pages))
	}
	return pages[0], nil
}

// IsBlank reports whether a page shows only paper, grain, shadows and dust. It does if it is nearly uniform,
// and fewer than one in 2,000 grid cells differ from their neighbour (a square centimetre is one in 600 of an
// A4 page).
func (p *Picture) IsBlank() bool {
	const grid, contrast = 128, 24
	small := p.Resize(min(grid, p.Width), min(grid, p.Height))
	edges, sum, spread := 0, 0, 0
	n := small.Width * small.Height
	for i := range n {
		sum += int(small.Pix[3*i+1])
	}
	for i := range n {
		green := int(small.Pix[3*i+1])
		spread += max(green-sum/n, sum/n-green)
		if i%small.Width > 0 && max(green-int(small.Pix[3*i-2]), int(small.Pix[3*i-2])-green) > contrast {
			edges++
		}
	}
	return 2000*edges < n && spread < contrast*n
}
