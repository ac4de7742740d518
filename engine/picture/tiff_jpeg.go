package picture

import (
	"bytes"
	"context"
	"fmt"
	"io"
)

// wholePageJPEG returns the page's JPEG stream, if the whole page is stored as one stream.
func (t *tiffPage) wholePageJPEG() (stream []byte, ok bool, err error) {
	switch {
	case t.compression == tiffOldJPEG:
		stream, err = t.oldStyleJPEG()
		return stream, true, err
	case t.compression == tiffJPEG && !t.tiled && t.down == 1:
		stream, err = t.completeJPEG(t.blockData(0))
		return stream, true, err
	}
	return nil, false, nil
}

// completeJPEG turns a block into a standalone JPEG, by adding the page's tables and the colour space from
// its tags (Adobe's technical note 2).
func (t *tiffPage) completeJPEG(b []byte) ([]byte, error) {
	const start = "\xff\xd8"
	if !bytes.HasPrefix(b, []byte(start)) {
		return nil, fmt.Errorf("%w: a strip or tile lacks the JPEG start marker", ErrCorrupt)
	}
	head := []byte(start + t.adobe)
	if v := t.tags[tagTables]; v.count > 4 {
		head = append(head, v.at[2:v.count-2]...) // strip the tables' start and end markers
	}
	return append(head, b[2:]...), nil
}

// decodeJPEGBlock decodes one JPEG strip or tile.
func (t *tiffPage) decodeJPEGBlock(ctx context.Context, b []byte, rows int) (io.Reader, error) {
	stream, err := t.completeJPEG(b)
	if err != nil {
		return nil, err
	}
	h, err := jpegHeader(stream)
	if err != nil {
		return nil, err
	}
	if h.width != t.blockWidth || h.height < rows || h.height > t.blockHeight {
		return nil, fmt.Errorf("%w: a JPEG strip or tile has %d×%d pixels, expected %d×%d", ErrCorrupt, h.width, h.height, t.blockWidth, rows)
	}
	p, err := t.limits.decodeJPEG(ctx, stream, h, 1)
	if err != nil {
		return nil, err
	}
	return bytes.NewReader(p.Pix), nil
}

// oldStyleJPEG returns the stream of an old-style JPEG (TIFF 6.0, section 22). Files that hold only parts of
// a stream are unsupported, because writers disagreed on their layout.
func (t *tiffPage) oldStyleJPEG() ([]byte, error) {
	at := t.tagValue(tagOldJPEG, 0)
	if at <= 0 || at >= len(t.data) || !bytes.HasPrefix(t.data[at:], []byte("\xff\xd8")) {
		return nil, fmt.Errorf("%w that can be read: the file uses old-style JPEG compression; save it again", ErrUnsupported)
	}
	return t.data[at:], nil
}
