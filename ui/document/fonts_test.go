package document

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/go-text/typesetting/font"
	"github.com/go-text/typesetting/font/cff"
	"github.com/stretchr/testify/assert"
	"golang.org/x/image/font/gofont/gobold"
	"golang.org/x/image/font/gofont/goregular"
)

// gopher is a character that the Go fonts have, and the built-in ones lack.
const gopher = "\uF800"

func folderOf(t testing.TB, files map[string][]byte) string {
	dir := t.TempDir()
	for name, data := range files {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, data, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestFolder(t *testing.T) {
	link := filepath.Join(t.TempDir(), "link")
	if err := os.Symlink(folderOf(t, map[string][]byte{"Bold.ttf": gobold.TTF, "go/Upright (1).TTF": goregular.TTF, "OFL.txt": nil, "._Bold.ttf": nil,
		"cut.ttf": goregular.TTF[:5000], "empty.otf": nil, "web.woff2": nil}), link); err != nil {
		t.Fatal(err)
	}
	fonts := NewFonts(readFont, link)
	problems := fonts.Problems()
	for i, name := range []string{"cut.ttf", "empty.otf", "web.woff2"} {
		if len(problems) != 3 || !strings.Contains(problems[i].Error(), name) {
			t.Fatalf("%s is not named: %v", name, problems)
		}
	}
	data, result := renderPDF(t, of(Paragraph("a"+gopher)), fonts)
	if len(result.Missing) > 0 || !strings.HasPrefix(pageTexts(t, data)[0], "a"+gopher) || !bytes.Contains(data, []byte("+Upright1/")) {
		t.Errorf("the regular font of the folder is not used: %+v", result)
	}
	if problems := NewFonts(readFont, filepath.Join(link, "absent")).Problems(); len(problems) != 1 || !strings.Contains(problems[0].Error(), "absent") {
		t.Errorf("a missing folder gives %v", problems)
	}
}

func TestFontThatFailsLateIsLeftOut(t *testing.T) {
	fonts := NewFonts(readFont, folderOf(t, map[string][]byte{"late.ttf": goregular.TTF}))
	folder, _ := fonts.folder()
	folder[0].data = folder[0].data[:100] // only embedding reads these bytes again
	data, result := renderPDF(t, of(Paragraph(gopher)), fonts)
	assert.Equal(t, gopher, string(result.Missing), "result.Missing")
	assert.Contains(t, fmt.Sprint(result.Damaged), "late.ttf")
	assert.Contains(t, pageTexts(t, data)[0], "[U+F800]")
}

func TestPostScriptOutlinesSurviveSubsetting(t *testing.T) {
	ocr, err := readTypeface("../../build/assets/OCRB.otf")
	if err != nil {
		t.Fatalf("%v; run make assets", err)
	}
	ids := []uint16{0}
	for _, r := range "B8 <B" {
		id, _ := ocr.NominalGlyph(r)
		ids = append(ids, uint16(id))
	}
	s, err := ocr.subset(ids)
	if err != nil {
		t.Fatal(err)
	}
	parsed, err := cff.Parse(s.program)
	if err != nil {
		t.Fatal(err)
	}
	for i, id := range ids {
		got, _, err := parsed.LoadGlyph(uint16(i))
		want := font.NewFace(ocr.Font).GlyphData(font.GID(id)).(font.GlyphOutline).Segments
		if err != nil || !slices.EqualFunc(got, want, func(a, b font.Segment) bool {
			return a.Op == b.Op && slices.EqualFunc(a.ArgsSlice(), b.ArgsSlice(), func(p, q font.SegmentPoint) bool {
				return int(p.X) == ocr.thousandths(q.X) && int(p.Y) == ocr.thousandths(q.Y)
			})
		}) {
			t.Errorf("glyph %d is %v, want %v: %v", i, got, want, err)
		}
	}
}

// FuzzFont damages a font of the folder: a document must still be rendered.
func FuzzFont(f *testing.F) {
	for at := uint32(0); at < 240; at += 20 { // the table directory
		f.Add(at, uint32(0x00ff00ff))
	}
	f.Fuzz(func(t *testing.T, at, value uint32) {
		data := bytes.Clone(goregular.TTF)
		binary.BigEndian.PutUint32(data[int(at)%(len(data)-4):], value)
		fonts := NewFonts(readFont, folderOf(t, map[string][]byte{"a.ttf": data}))
		fonts.builtIn = builtInFonts.builtIn
		if _, err := PDF(t.Context(), io.Discard, of(Paragraph(gopher)), fonts); err != nil {
			t.Error(err)
		}
	})
}
