package picture

import (
	"encoding/binary"
	"fmt"
	"slices"
)

// Tags of a page (TIFF 6.0, and its supplements for JPEG).
const (
	tagKind          = 254
	tagWidth         = 256
	tagHeight        = 257
	tagBits          = 258
	tagCompression   = 259
	tagColours       = 262
	tagBitOrder      = 266
	tagStrips        = 273
	tagOrientation   = 274
	tagSamples       = 277
	tagStripHeight   = 278
	tagStripBytes    = 279
	tagPlanes        = 284
	tagFax           = 292
	tagPredictor     = 317
	tagPalette       = 320
	tagTileWidth     = 322
	tagTileHeight    = 323
	tagTiles         = 324
	tagTileBytes     = 325
	tagExtra         = 338
	tagNumbers       = 339
	tagTables        = 347
	tagOldJPEG       = 513
	tagOldJPEGBytes  = 514
	tagChromaSamples = 530
	maxKnownTag      = 700 // higher tags are metadata or private, and are ignored
)

// Compressions.
const (
	tiffPlain      = 1
	tiffRuns       = 2 // CCITT run lengths, with byte-aligned rows
	tiffGroup3     = 3
	tiffGroup4     = 4
	tiffLZW        = 5
	tiffOldJPEG    = 6
	tiffJPEG       = 7
	tiffDeflate    = 8
	tiffDeflateOld = 32946
	tiffPackBits   = 32773
)

// Colours (PhotometricInterpretation).
const (
	tiffWhiteIsZero = 0
	tiffBlackIsZero = 1
	tiffRGB         = 2
	tiffPalette     = 3
	tiffCMYK        = 5
	tiffYCbCr       = 6
)

// tiffPage is one page of a TIFF file.
type tiffPage struct {
	limits Limits // for its JPEG blocks; set only while it is decoded
	data   []byte
	order  binary.ByteOrder
	big    bool // BigTIFF: offsets and counts of 8 bytes
	tags   map[int]tiffValue

	width, height        int
	compression, colours int
	bits, samples        int // bits per sample, samples per pixel
	extra                int // meaning of the first extra sample
	planes               int // number of sample planes
	// Each plane consists of blocks, which are tiles or strips. The last strip may be shorter.
	tiled                   bool
	blockWidth, blockHeight int
	across, down            int
	offsets, sizes          []int
	palette                 []int
	predicted               bool
	adobe                   string // APP14 segment for JPEG data
	codes                   *faxCodes
}

type tiffValue struct {
	kind, count int
	at          []byte // the inline value, or the file from the value's offset on
}

// parseTIFF parses the page with an index. Thumbnails and masks are no pages.
func parseTIFF(data []byte, index int) (*tiffPage, error) {
	t := &tiffPage{data: data, order: binary.LittleEndian}
	if data[0] == 'M' {
		t.order = binary.BigEndian
	}
	header := 8
	if t.big = t.order.Uint16(data[2:]) == 43; t.big {
		header = 16
	}
	if len(data) < header {
		return nil, fmt.Errorf("%w: truncated header", ErrTruncated)
	}
	const reduced, mask = 1, 4
	next := t.readOffset(data[header/2:])
	for passed, previews := 0, 0; previews < maxPages; {
		if next == 0 && passed > 0 {
			return nil, ErrNoPage
		}
		if next == 0 {
			return nil, fmt.Errorf("%w that can be read: the file contains only a preview, like a camera's raw file", ErrUnsupported)
		}
		var err error
		if next, err = t.readIFD(next); err != nil {
			return nil, err
		}
		switch {
		case t.tagValue(tagKind, 0)&(reduced|mask) != 0:
			previews++
		case passed == index:
			return t, t.parseLayout()
		default:
			passed, previews = passed+1, 0
		}
	}
	return nil, fmt.Errorf("%w: no full-size page among the first %d pages", ErrCorrupt, maxPages)
}

const (
	// maxPages limits the search for a page that is not a preview. It is usually the first.
	maxPages = 16
	// maxBlocks allows one strip per row in each of four planes.
	maxBlocks = 4 * maxSide
	// maxTIFFSamples allows four inks and alpha per pixel.
	maxTIFFSamples = 5
)

// readOffset reads a 4- or 8-byte offset. Huge values are clamped to an offset beyond any file.
func (t *tiffPage) readOffset(b []byte) int {
	if !t.big {
		return int(t.order.Uint32(b))
	}
	return int(min(t.order.Uint64(b), 1<<62))
}

// readIFD reads the image file directory (IFD) at an offset, and returns the offset of the next IFD.
func (t *tiffPage) readIFD(at int) (next int, err error) {
	entry, count, size := 12, 2, 4
	if t.big {
		entry, count, size = 20, 8, 8
	}
	if at > len(t.data)-count {
		return 0, fmt.Errorf("%w: IFD offset %d is beyond the end of the file (%d bytes)", ErrTruncated, at, len(t.data))
	}
	n := int(t.order.Uint16(t.data[at:]))
	if t.big {
		n = t.readOffset(t.data[at:])
	}
	rest := t.data[at+count:]
	if n > len(rest)/entry {
		return 0, fmt.Errorf("%w: truncated IFD", ErrTruncated)
	}
	t.tags = map[int]tiffValue{}
	for ; n > 0; n, rest = n-1, rest[entry:] {
		tag, v := int(t.order.Uint16(rest)), tiffValue{kind: int(t.order.Uint16(rest[2:])), count: t.readOffset(rest[4:]), at: rest[4+size : entry]}
		width := tiffTypeSize(v.kind)
		if width == 0 || tag > maxKnownTag {
			continue
		}
		if v.count > size/width {
			v.at = t.data[min(t.readOffset(v.at), len(t.data)):]
		}
		if v.count > len(v.at)/width {
			return 0, fmt.Errorf("%w: truncated IFD", ErrTruncated)
		}
		t.tags[tag] = v
	}
	if len(rest) < size { // some writers omit the last page's terminator
		return 0, nil
	}
	return t.readOffset(rest), nil
}

// tiffTypeSize returns the size in bytes of a supported field type, or 0.
func tiffTypeSize(kind int) int {
	return map[int]int{1: 1, 3: 2, 4: 4, 7: 1, 13: 4, 16: 8}[kind]
}

// tagValues returns the values of a tag, limited to the first most.
func (t *tiffPage) tagValues(tag, most int) (all []int) {
	v := t.tags[tag]
	width := tiffTypeSize(v.kind)
	for i := range min(v.count, most) {
		b := v.at[i*width:]
		switch width {
		case 1:
			all = append(all, int(b[0]))
		case 2:
			all = append(all, int(t.order.Uint16(b)))
		case 4:
			all = append(all, int(t.order.Uint32(b)))
		case 8:
			all = append(all, int(min(t.order.Uint64(b), 1<<62)))
		}
	}
	return all
}

func (t *tiffPage) tagValue(tag, other int) int {
	if v := t.tagValues(tag, 1); len(v) > 0 {
		return v[0]
	}
	return other
}

// parseLayout interprets the tags, and returns an error for unsupported features.
func (t *tiffPage) parseLayout() error {
	t.width, t.height = t.tagValue(tagWidth, 0), t.tagValue(tagHeight, 0)
	if t.width <= 0 || t.height <= 0 || t.width > maxSide || t.height > maxSide {
		return nil // Limits gives a better error
	}
	t.compression, t.samples = t.tagValue(tagCompression, tiffPlain), t.tagValue(tagSamples, 1)
	t.colours, t.extra = t.tagValue(tagColours, tiffWhiteIsZero), t.tagValue(tagExtra, 0)
	predictor := 1 // none
	if slices.Contains([]int{tiffLZW, tiffDeflate, tiffDeflateOld}, t.compression) {
		predictor = t.tagValue(tagPredictor, 1)
	}
	t.predicted = predictor == 2
	depths := t.tagValues(tagBits, 8)
	if len(depths) == 0 {
		depths = []int{1}
	}
	t.bits = depths[0]
	jpeg := t.compression == tiffJPEG || t.compression == tiffOldJPEG
	unsupported := func(format string, a ...any) error {
		return fmt.Errorf("%w that can be read: %s", ErrUnsupported, fmt.Sprintf(format, a...))
	}
	colours := map[int]int{tiffWhiteIsZero: 1, tiffBlackIsZero: 1, tiffRGB: 3, tiffPalette: 1, tiffCMYK: 4, tiffYCbCr: 3}[t.colours]
	switch numbers := t.tagValue(tagNumbers, 1); {
	case colours == 0:
		return unsupported("unsupported photometric interpretation %d", t.colours)
	case !slices.Contains([]int{tiffPlain, tiffRuns, tiffGroup3, tiffGroup4, tiffLZW, tiffOldJPEG, tiffJPEG, tiffDeflate, tiffDeflateOld, tiffPackBits},
		t.compression):
		return unsupported("unsupported compression method %d", t.compression)
	case !slices.Contains([]int{1, 2, 4, 8, 16}, t.bits) || len(slices.Compact(slices.Clone(depths))) > 1 || numbers != 1 && numbers != 4: // 4 means undefined
		return unsupported("unsupported sample type: %d bits per sample in sample format %d", t.bits, numbers)
	case predictor > 2, t.predicted && t.bits < 8:
		return unsupported("unsupported predictor %d", predictor)
	case t.colours == tiffYCbCr && !jpeg && !slices.Equal(t.tagValues(tagChromaSamples, 2), []int{1, 1}): // the default is 2, 2
		return unsupported("chroma subsampling is not supported")
	case t.samples > maxTIFFSamples:
		return unsupported("too many samples per pixel (%d)", t.samples)
	case t.samples < colours || t.colours == tiffPalette && t.bits == 16:
		return fmt.Errorf("%w: %d samples per pixel of %d bits do not match photometric interpretation %d", ErrCorrupt, t.samples, t.bits, t.colours)
	case t.compression >= tiffRuns && t.compression <= tiffGroup4 && t.bits*t.samples != 1:
		return fmt.Errorf("%w: fax compression needs 1 bit per pixel, got %d", ErrCorrupt, t.bits*t.samples)
	}
	if t.colours == tiffPalette {
		t.palette = t.tagValues(tagPalette, 3<<t.bits)
		if len(t.palette) < 3<<t.bits {
			return fmt.Errorf("%w: the palette has only %d of %d values", ErrCorrupt, len(t.palette), 3<<t.bits)
		}
		if slices.Max(t.palette) < 256 { // entries are 16-bit, but some writers use 8
			for i := range t.palette {
				t.palette[i] <<= 8
			}
		}
	}
	t.planes = 1
	if t.tagValue(tagPlanes, 1) == 2 && t.samples > 1 {
		if t.planes = t.samples; jpeg {
			return unsupported("planar JPEG compression is not supported")
		}
	}
	if jpeg { // the decoder outputs RGB, and takes the colour space from the Adobe segment
		switch t.colours {
		case tiffRGB:
			t.adobe = "\xff\xee\x00\x0eAdobe\x00\x64\x00\x00\x00\x00\x00"
		case tiffYCbCr:
			t.adobe = "\xff\xee\x00\x0eAdobe\x00\x64\x00\x00\x00\x00\x01"
		}
		t.colours, t.samples, t.bits, t.extra, t.predicted = tiffRGB, 3, 8, 0, false
	}
	return t.locateBlocks()
}

// locateBlocks reads the geometry, offsets and sizes of the strips or tiles.
func (t *tiffPage) locateBlocks() error {
	where, sizes := tagStrips, tagStripBytes
	t.blockWidth, t.blockHeight = t.width, min(t.height, t.tagValue(tagStripHeight, t.height))
	if _, t.tiled = t.tags[tagTileWidth]; t.tiled {
		where, sizes = tagTiles, tagTileBytes
		t.blockWidth, t.blockHeight = t.tagValue(tagTileWidth, 0), t.tagValue(tagTileHeight, 0)
		if t.blockWidth%16 != 0 || t.blockHeight%16 != 0 || t.blockWidth > maxSide+1 || t.blockHeight > maxSide+1 {
			return fmt.Errorf("%w: invalid tile size of %d×%d pixels", ErrCorrupt, t.blockWidth, t.blockHeight)
		}
	}
	if t.blockWidth <= 0 || t.blockHeight <= 0 {
		return fmt.Errorf("%w: the strips or tiles are empty", ErrCorrupt)
	}
	t.across, t.down = (t.width+t.blockWidth-1)/t.blockWidth, (t.height+t.blockHeight-1)/t.blockHeight
	n := t.across * t.down * t.planes
	if n > maxBlocks {
		return fmt.Errorf("%w: too many strips or tiles (%d)", ErrCorrupt, n)
	}
	t.offsets, t.sizes = t.tagValues(where, n), t.tagValues(sizes, n)
	if len(t.offsets) < n && t.compression != tiffOldJPEG {
		return fmt.Errorf("%w: found only %d of %d strips or tiles", ErrTruncated, len(t.offsets), n)
	}
	return nil
}

func (l Limits) tiffHeader(data []byte) (imageHeader, error) {
	t, err := parseTIFF(data, l.tiffPage)
	if err != nil {
		return imageHeader{}, err
	}
	h := imageHeader{width: t.width, height: t.height, orientation: t.tagValue(tagOrientation, 0)}
	if t.across == 0 { // beyond the limits
		return h, nil
	}
	if stream, ok, err := t.wholePageJPEG(); ok || err != nil {
		if err != nil {
			return h, err
		}
		of, err := jpegHeader(stream)
		of.orientation = h.orientation
		return of, err
	}
	// Each block in a row needs a decompressor; compress/flate's takes 40 KB. JPEG needs the decoded blocks
	// and the decoder's memory.
	const decompressor, jpegPixel = 64 << 10, 9
	if h.memory = t.across * t.planes * decompressor; t.compression == tiffJPEG {
		h.memory = t.across * t.blockWidth * t.blockHeight * jpegPixel
	}
	return h, nil
}
