package picture

import (
	"context"
	"errors"
	"fmt"

	"gatehouse/engine/picture/format"
)

// MaxFiledPages limits the pages of a file that is read one page at a time. It allows for ten sheets, scanned on both sides.
const MaxFiledPages = 20

// ErrNoPage reports that a file has ended before the page that was asked for.
var ErrNoPage = errors.New("the file has no such page")

// DecodePage returns the page of a PDF or TIFF that has an index, even if it is blank. Any other format has one page. Unlike
// DecodePages, it needs memory for one page however many there are. Errors: ErrNoPage, and those of Decode.
func DecodePage(ctx context.Context, data []byte, index int, lim Limits) (*Picture, error) {
	switch f, _ := format.Detect(data); {
	case f == format.PDF:
		pages, err := lim.renderPDF(ctx, data, index+1, MaxFiledPages)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", f, err)
		}
		if len(pages) == 0 {
			return nil, ErrNoPage
		}
		return pages[0], nil
	case f == format.TIFF:
		if _, err := parseTIFF(data, MaxFiledPages); err == nil {
			return nil, fmt.Errorf("%s: %w: it has more than %d pages; send those of the document", f, ErrTooLarge, MaxFiledPages)
		}
		lim.tiffPage = index
	case index > 0:
		return nil, ErrNoPage
	}
	return Decode(ctx, data, lim)
}

// HidesPages reports whether a file is a TIFF of several pages, of which Decode and DecodePages return only the first.
func HidesPages(data []byte) bool {
	if f, _ := format.Detect(data); f != format.TIFF {
		return false
	}
	_, err := parseTIFF(data, 1)
	return err == nil
}
