package picture_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/engine/picture"
	"gatehouse/engine/picture/format"
	"gatehouse/store/testtier"
)

// sandboxedSamples returns valid files in the formats that the sandboxed decoders read.
func sandboxedSamples(t testing.TB) []sample {
	t.Helper()
	colour, grey := known(), shown(knownAt, toGrey)
	return []sample{
		{"heic", format.HEIC, file(t, "still.heic"), colour, 2.5, 14},
		{"heic grid", format.HEIC, file(t, "grid.heic"), colour, 2.5, 14},
		{"heic turned", format.HEIC, file(t, "turned.heic"), colour.Rotate(1), 2.5, 14},
		{"heic 10-bit", format.HEIC, file(t, "ten.heic"), colour, 2.5, 14},
		{"heic grey", format.HEIC, file(t, "grey.heic"), grey, 2.5, 14},
		{"avif", format.AVIF, file(t, "still.avif"), colour, 2.5, 14},
		{"avif 4:4:4", format.AVIF, file(t, "lossless.avif"), colour, 1, 5},
		{"jp2", format.JP2, file(t, "lossless.jp2"), colour, 0, 0},
		{"jp2 grey", format.JP2, file(t, "grey.jp2"), grey, 1, 1},
		{"j2k", format.JP2, file(t, "lossy.j2k"), colour, 2.5, 14},
		{"pdf", format.PDF, file(t, "one.pdf"), colour, 2.5, 14},
	}
}

func TestForeign(t *testing.T) {
	for _, s := range sandboxedSamples(t) {
		t.Run(s.name, func(t *testing.T) {
			p := mustDecode(t, s.data, picture.DefaultLimits())
			if p.Format != s.format || p.FullWidth != p.Width || p.FullHeight != p.Height {
				t.Errorf("format %s, full size %d×%d", p.Format, p.FullWidth, p.FullHeight)
			}
			alike(t, p, s.want, s.mean, s.worst)
			for _, n := range []int{len(s.data) / 4, len(s.data) / 2, len(s.data) - 9} {
				// The missing part may hold no pixels, since EXIF comes last.
				q, err := decode(s.data[:n], picture.DefaultLimits())
				if err == nil && !bytes.Equal(q.Pix, p.Pix) || err != nil && !isOne(err, picture.ErrTruncated, picture.ErrCorrupt) {
					t.Errorf("cut to %d of %d bytes: %v", n, len(s.data), err)
				}
			}
		})
	}
}

func TestForeignReduced(t *testing.T) {
	for _, s := range sandboxedSamples(t) {
		if s.want.Width != knownW || strings.Contains(s.name, "grey") {
			continue
		}
		for _, reduce := range []int{2, 4, 8} {
			lim := picture.DefaultLimits()
			lim.LongSide = knownW / reduce
			p := mustDecode(t, s.data, lim)
			if p.FullWidth != knownW || p.FullHeight != knownH {
				t.Errorf("%s: full size %d×%d", s.name, p.FullWidth, p.FullHeight)
			}
			// JPEG 2000's reduced resolutions are not box averages, and are offset by up to half a pixel.
			alike(t, p, reduced(reduce), 8, 28)
		}
	}
}

// However many cores decode the rows of tiles, the pixels are the same, and so is a refusal.
func TestTilesSideBySide(t *testing.T) {
	data := file(t, "rows.heic")
	for _, reduce := range []int{1, 2, 8} {
		lim := picture.DefaultLimits()
		lim.LongSide = 301 / reduce
		want := mustDecode(t, data, lim)
		for _, lim.Spare = range []int{1, 2, 4, 9} {
			if p := mustDecode(t, data, lim); p.Height != want.Height || !bytes.Equal(p.Pix, want.Pix) {
				t.Errorf("reduced by %d, with %d spare cores: another picture", reduce, lim.Spare)
			}
		}
	}
	damaged := bytes.Clone(data)
	clear(damaged[len(damaged)-200:])
	lim := picture.DefaultLimits()
	lim.Spare = 4
	if _, err := decode(damaged, lim); !isOne(err, picture.ErrTruncated, picture.ErrCorrupt) {
		t.Errorf("its last tiles are damaged: %v", err)
	}
}

// A corrupt byte is reported as a bad picture, and the next picture still decodes.
func TestForeignDamaged(t *testing.T) {
	testtier.Full(t)
	for _, s := range sandboxedSamples(t) {
		for i := range 20 {
			data := bytes.Clone(s.data)
			data[(i+1)*len(data)/21] ^= 0x55
			if p, err := decode(data, picture.DefaultLimits()); err != nil && (p != nil || !picture.IsRefusal(err)) {
				t.Errorf("%s, byte %d: %v", s.name, (i+1)*len(data)/21, err)
			}
		}
	}
}

func TestForeignLimits(t *testing.T) {
	for _, s := range sandboxedSamples(t) {
		for _, lim := range []picture.Limits{{Bytes: len(s.data) - 1, Pixels: knownW * knownH}, {Bytes: len(s.data), Pixels: knownW*knownH - 1}} {
			_, err := decode(s.data, lim)
			assert.ErrorIs(t, err, picture.ErrTooLarge, "%s, %+v", s.name, lim)
		}
	}
}

// A stream that is larger than its container says is refused before it is decoded.
func TestHEICLies(t *testing.T) {
	grid := file(t, "grid.heic")
	ispe := slices.Concat([]byte("ispe"), be32(0), be32(64), be32(64))
	small := bytes.Replace(grid, ispe, slices.Concat(ispe[:8], be32(knownW), be32(knownH)), 1)
	if bytes.Equal(small, grid) {
		t.Fatal("no tile of 64×64")
	}
	_, err := decode(small, picture.DefaultLimits())
	assert.ErrorIs(t, err, picture.ErrCorrupt)
}

func TestWithoutDecoders(t *testing.T) {
	lim := picture.DefaultLimits()
	if _, err := picture.Decode(t.Context(), file(t, "still.heic"), lim); !errors.Is(err, picture.ErrUnsupported) {
		t.Errorf("none: %v", err)
	}
	lim.Decoders = func(string) ([]byte, error) { return []byte("no library"), nil }
	if _, err := picture.Decode(t.Context(), file(t, "still.heic"), lim); err == nil || picture.IsRefusal(err) {
		t.Errorf("broken ones, and the picture is blamed: %v", err)
	}
}

// On RHEL 8 the embedded C++ libraries cannot be loaded, so the host's are used.
func TestDecodersWithTheHostsLibraries(t *testing.T) {
	lim := picture.DefaultLimits()
	lim.Decoders = func(name string) ([]byte, error) {
		if name == "libgcc_s.so.1" || name == "libstdc++.so.6" {
			return []byte("for a newer glibc"), nil
		}
		return decoders(name)
	}
	for _, name := range []string{"still.heic", "one.pdf"} {
		_, err := picture.DecodePages(t.Context(), file(t, name), lim)
		assert.NoError(t, err, name)
	}
}

func TestPDFPages(t *testing.T) {
	lim := picture.DefaultLimits()
	lim.Decoders = decoders
	for name, want := range map[string]struct {
		sides int
		err   error
		says  string
	}{
		"one.pdf": {sides: 1}, "two.pdf": {sides: 2}, // with an empty page between them
		"empty.pdf": {err: picture.ErrPages, says: "all blank"}, "three.pdf": {err: picture.ErrPages, says: "3 pages"},
		"eleven.pdf": {err: picture.ErrTooLarge, says: "11 pages"}, "secret.pdf": {err: picture.ErrPages, says: "encrypted"},
	} {
		sides, err := picture.DecodePages(t.Context(), file(t, name), lim)
		if len(sides) != want.sides || !errors.Is(err, want.err) || err != nil && !strings.Contains(err.Error(), want.says) {
			t.Errorf("%s: %d sides, %v", name, len(sides), err)
		}
	}
	if _, err := decode(file(t, "two.pdf"), lim); !errors.Is(err, picture.ErrPages) {
		t.Errorf("two pages as one picture: %v", err)
	}
}

func TestOnePageAtATime(t *testing.T) {
	lim := picture.DefaultLimits()
	lim.Decoders = decoders
	for name, want := range map[string]int{"three.pdf": 3, "eleven.pdf": 11, "pages.tif": 2, "lzw.tif": 1, "restarts.jpg": 1} {
		data := file(t, name)
		_, err := picture.DecodePage(t.Context(), data, want-1, lim)
		assert.NoError(t, err, "the last page of %s", name)
		_, err = picture.DecodePage(t.Context(), data, want, lim)
		assert.ErrorIs(t, err, picture.ErrNoPage, name)
		assert.Equal(t, name == "pages.tif", picture.HidesPages(data), "whether %s hides pages", name)
	}
	endless := slices.Clone(file(t, "g4.tif"))
	first := binary.LittleEndian.Uint32(endless[4:])
	binary.LittleEndian.PutUint32(endless[first+2+12*uint32(binary.LittleEndian.Uint16(endless[first:])):], first)
	_, err := picture.DecodePage(t.Context(), endless, 0, lim)
	assert.ErrorIs(t, err, picture.ErrTooLarge, "a TIFF whose page follows itself")
}

// decoders reads a built decoder.
func decoders(name string) ([]byte, error) {
	b, err := os.ReadFile("../../build/assets/" + name)
	if err != nil {
		return nil, fmt.Errorf("%w; run make assets", err)
	}
	return b, nil
}

// A picture that needs too much memory is refused by its declared sizes, without running a decoder.
func TestForeignMemory(t *testing.T) {
	for name, held := range map[string]int{"still.heic": 6 * 68 * 64, "grid.heic": 6 * 64 * 64, "still.avif": 6 * knownW * knownH,
		"lossless.jp2": 16 * knownW * knownH} {
		lim := picture.DefaultLimits()
		lim.Memory = held
		_, err := decode(file(t, name), lim)
		assert.NoError(t, err, name)
		lim.Memory--
		if _, err := picture.Decode(t.Context(), file(t, name), lim); !errors.Is(err, picture.ErrTooLarge) {
			t.Errorf("%s, a byte less: %v", name, err)
		}
	}
	lim := picture.DefaultLimits()
	lim.Memory, lim.LongSide = 16*knownW*knownH/4, knownW/2
	if _, err := decode(file(t, "lossless.jp2"), lim); err != nil {
		t.Errorf("jp2 at half its size: %v", err)
	}
}
