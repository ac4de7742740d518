package document

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"image"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"
	"unicode"

	"gatehouse/store/testtier"

	"github.com/stretchr/testify/require"
)

func readFont(name string) ([]byte, error) {
	b, err := os.ReadFile("../../build/assets/fonts/" + name)
	if err != nil {
		return nil, fmt.Errorf("%w; run make assets", err)
	}
	return b, nil
}

var builtInFonts = NewFonts(readFont, "")

func renderPDF(t testing.TB, d *Document, fonts *Fonts) ([]byte, Result) {
	t.Helper()
	var b bytes.Buffer
	result, err := PDF(t.Context(), &b, d, fonts)
	if err != nil {
		t.Fatal(err)
	}
	return b.Bytes(), result
}

func of(blocks ...Block) *Document { return &Document{Summary: blocks} }

func reversed(s string) string { return visual([]rune(s), 1) }

func testShaper(t testing.TB) *shaper {
	s, err := newShaper(builtInFonts, nil)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestSample(t *testing.T) {
	data, result := renderPDF(t, sample(t), builtInFonts)
	keep(t, "sample.pdf", data)
	pages := pageTexts(t, data)
	if len(pages) != result.Pages || len(result.Missing) > 0 || len(data) > 400<<10 {
		t.Errorf("%d pages and %d bytes, with %+v", len(pages), len(data), result)
	}
	for i, page := range pages {
		for _, want := range []string{"Example Bank", "KYC report č. 7", "ses_01JABCDEFGH0123456789ABCDE", "Confidential",
			fmt.Sprintf("Page %d of %d", i+1, len(pages))} {
			if !strings.Contains(page, want) {
				t.Errorf("page %d lacks %q", i+1, want)
			}
		}
	}
	for _, want := range []string{"1. Identity", "invoice[U+202E]fdp.exe <b>(x)</b>", noPicture, names[0], reversed(names[4])} {
		if !strings.Contains(pages[0], want) {
			t.Errorf("the first page lacks %q:\n%s", want, pages[0])
		}
	}
	if n := bytes.Count(data, []byte("/DCTDecode")); n != 2 || !bytes.Contains(data, []byte("/Lang(en-GB)")) {
		t.Errorf("%d JPEG pictures, or no language", n)
	}
}

func TestPopplerReadsTheSample(t *testing.T) {
	testtier.Full(t)
	if _, err := exec.LookPath("pdftotext"); err != nil {
		t.Fatal("pdftotext is missing: run 'sh cmd/deps.sh test full'")
	}
	data, _ := renderPDF(t, sample(t), builtInFonts)
	var complaints bytes.Buffer
	cmd := exec.CommandContext(t.Context(), "pdftotext", "-htmlmeta", "-enc", "UTF-8", "-", "-")
	cmd.Stdin, cmd.Stderr = bytes.NewReader(data), &complaints
	out, err := cmd.Output()
	require.NoError(t, err)
	require.LessOrEqual(t, complaints.Len(), 0, "complaints.Len")
	for _, want := range append([]string{"<title>KYC report č. 7</title>", `content="Example Bank"`}, names...) {
		if !bytes.Contains(out, []byte(want)) {
			t.Errorf("the text lacks %q", want)
		}
	}
}

func TestVisualOrder(t *testing.T) {
	const sara, levi, ali = "שרה", "לוי", "علي"
	for text, want := range map[string]string{
		"name " + sara + " " + levi + " was seen": "name " + reversed(sara+" "+levi) + " was seen",
		sara + " matched the list":                reversed(sara) + " matched the list",
		"name " + sara + " 1,250 was seen":        "name 1,250 " + reversed(sara) + " was seen",
		"name " + ali + " ١٢ ٣٤ was seen":         "name ٣٤ ١٢ " + reversed(ali) + " was seen",
		"born in ١٢ ٣٤":                           "born in ٣٤ ١٢",
		sara + " AB12 " + levi + ".":              "." + reversed(levi) + " AB12 " + reversed(sara),
		sara + "\u202E" + levi:                    reversed(levi) + "[U+202E]" + reversed(sara),
	} {
		data, _ := renderPDF(t, of(Paragraph(text)), builtInFonts)
		if got, _, _ := strings.Cut(pageTexts(t, data)[0], "\n"); got != want {
			t.Errorf("%+q is drawn as %+q, want %+q", text, got, want)
		}
	}
}

func TestArabicLettersJoin(t *testing.T) {
	s := testShaper(t)
	forms := map[uint16]bool{}
	for _, g := range s.shape("ههه ه", regular, true) {
		forms[g.id] = true
	}
	if len(forms) != 5 {
		t.Errorf("%d different glyphs, want four forms and a space", len(forms))
	}
	if glyphs := s.shape("ه\u200Cه", regular, true); glyphs[0].id != glyphs[len(glyphs)-1].id {
		t.Error("letters join across a non-joiner")
	}
}

func TestMissingCharactersAreFlagged(t *testing.T) {
	d := of(Facts{{"Name", Plain("王 Li 王\x00")}})
	d.Footer = "😀"
	data, result := renderPDF(t, d, builtInFonts)
	page := pageTexts(t, data)[0]
	if !slices.Equal(result.Missing, []rune("王😀")) || !strings.Contains(page, "[U+738B] Li [U+738B][U+0000]") || !strings.Contains(page, "U+738B, U+1F600") {
		t.Errorf("missing %q:\n%s", result.Missing, page)
	}
}

func TestPageBreaks(t *testing.T) {
	table := events(60)
	table.Rows[30][3] = Plain(strings.Repeat("lengthy ", 1500))
	data, _ := renderPDF(t, &Document{Sections: []Section{
		{Title: "Table", Blocks: []Block{table}},
		{Title: "Text", NewPage: true, Blocks: []Block{Paragraph(strings.Repeat("running ", 2000))}},
	}}, builtInFonts)
	pages := pageTexts(t, data)
	text := slices.IndexFunc(pages, func(p string) bool { return strings.HasPrefix(p, "2. Text\n") })
	if text < 5 || text > len(pages)-2 {
		t.Fatalf("the second section starts page %d of %d", text+1, len(pages))
	}
	for i, page := range pages[1:text] {
		if !strings.HasPrefix(page, "Entry\nTime\nAction\nDetails\nResult\n") {
			t.Errorf("page %d does not start with the table's head", i+2)
		}
	}
	for word, want := range map[string]int{"lengthy": 1500, "running": 2000, "2026-03-01 09:30:00 UTC": 60} {
		if got := strings.Count(strings.Join(pages, ""), word); got != want {
			t.Errorf("%q stands %d times, want %d", word, got, want)
		}
	}
}

func TestHeadingsStayWithTheirBlock(t *testing.T) {
	for lines := 48; lines < 61; lines++ {
		data, _ := renderPDF(t, &Document{Summary: []Block{Paragraph(strings.Repeat("x\n", lines))},
			Sections: []Section{{Title: "Section", Blocks: []Block{Heading("Heading"), events(1)}}}}, builtInFonts)
		for _, page := range pageTexts(t, data) {
			if strings.Contains(page, "Section") != strings.Contains(page, "Passed") {
				t.Errorf("after %d lines, a heading is apart from its table", lines)
			}
		}
	}
}

func TestPictures(t *testing.T) {
	p := newPhoto(pngFile(t, 2600, 130))
	img, format, err := image.Decode(bytes.NewReader(p.jpeg))
	require.NoError(t, err, "%v, %v", p.Width, p.Height)
	require.Equal(t, "jpeg", format, "format")
	require.Equal(t, image.Rect(0, 0, maxSide, 60), img.Bounds(), "Bounds")
	if r, _, _, _ := img.At(5, 5).RGBA(); r < 0xf000 {
		t.Error("a transparent area is not white")
	}
	if whole := pngFile(t, 40, 40); newPhoto(whole[:len(whole)/2]) != nil || newPhoto([]byte("text")) != nil {
		t.Error("a damaged picture is shown")
	}
}

func TestConcurrentRendersShareFonts(t *testing.T) {
	d, fonts := of(events(8)), NewFonts(readFont, "")
	var files [4]bytes.Buffer
	var wg sync.WaitGroup
	for i := range files {
		wg.Go(func() {
			if _, err := PDF(t.Context(), &files[i], d, fonts); err != nil {
				t.Error(err)
			}
		})
	}
	wg.Wait()
	// The bytes can differ, because each subset of a font records when it was made.
	alone, _ := renderPDF(t, d, builtInFonts)
	for i := range files {
		if got := pageTexts(t, files[i].Bytes()); !slices.Equal(got, pageTexts(t, alone)) {
			t.Errorf("file %d reads %q", i, got)
		}
	}
}

func TestCancellation(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	var b bytes.Buffer
	if _, err := PDF(ctx, &b, of(events(1)), builtInFonts); !errors.Is(err, context.Canceled) || b.Len() > 0 {
		t.Errorf("PDF: %v after %d bytes", err, b.Len())
	}
	if err := HTML(ctx, &b, of(events(1))); !errors.Is(err, context.Canceled) {
		t.Errorf("HTML: %v", err)
	}
}

// letters returns the characters of s in ascending order, without white space and joiners.
func letters(s string) []rune {
	return slices.Sorted(slices.Values(slices.DeleteFunc([]rune(s), func(r rune) bool { return unicode.IsSpace(r) || isJoiner(r) })))
}

// FuzzText checks that any text is rendered in any place, that it stays within its column, and that no character is lost.
func FuzzText(f *testing.F) {
	for _, seed := range append([]string{"", "\n", " ", strings.Repeat("W", 250), strings.Repeat("ب", 2100),
		") Tj ET <</JS(x)>> \\", "\xff\x00\r\u2028\u2066\uFFFF",
		"</title></style><script>alert(1)</script>", "a" + strings.Repeat("\u0301", 100), "\u200D\u0301", "\u180F",
		"مُحَمَّد لا الله (١٢) a", "👨‍👩‍👧 \uFE0F", "e\u0302\u0301 ﷽"}, names...) {
		f.Add(seed, uint8(3))
	}
	f.Add("many columns", uint8(200))
	f.Fuzz(func(t *testing.T, text string, columns uint8) {
		s := testShaper(t)
		var want, got strings.Builder
		for _, p := range paragraphs(text) {
			runes, _ := reveal(p, func(r rune) bool { return s.faceFor(r, regular) != nil })
			want.WriteString(string(runes))
		}
		const width = 120
		for _, l := range wrap(s.text(text, style{size: bodySize}), width) {
			graphemes := 0
			for _, g := range l.glyphs {
				if got.WriteString(g.text); g.startsGrapheme {
					graphemes++
				}
				if g.id == 0 {
					t.Errorf("%+q has no glyph", g.text)
				}
			}
			if l.width() > width+1 && graphemes > 1 {
				t.Errorf("a line is %.1f wide", l.width())
			}
		}
		if !slices.Equal(letters(got.String()), letters(want.String())) {
			t.Errorf("%+q is drawn as %+q", &want, &got)
		}

		value := Text{Value: text, Note: text, Tone: Warning, Code: columns%2 == 0}
		d := &Document{Title: text, Subtitle: text, Issuer: text, Reference: text, Footer: text, Language: text}
		d.Sections = []Section{{Title: text, Blocks: []Block{
			Heading(text), Paragraph(text), Notice{Bad, text, text}, Facts{{text, value}}, Pictures{{[]byte(text), text, text, false}}, Table{Empty: text}, nil,
			Grid{Columns: 2, Facts: Facts{{text, value}}},
			Table{Columns: []Column{{Title: text}}, Rows: [][]Text{append(make([]Text, columns), value), nil}}, Paragraph("the end")}}}
		data, result := renderPDF(t, d, builtInFonts)
		if pages := pageTexts(t, data); len(pages) != result.Pages || !strings.Contains(pages[len(pages)-1], "the end") {
			t.Errorf("%d pages of %d, or the last lacks the end", len(pages), result.Pages)
		}
		checkInert(t, renderHTML(t, d))
	})
}

func BenchmarkPDF(b *testing.B) {
	for _, rows := range []int{48, 480, 4800} {
		b.Run(fmt.Sprint(rows, " rows"), func(b *testing.B) {
			d := of(events(rows))
			b.ReportAllocs()
			for b.Loop() {
				data, result := renderPDF(b, d, builtInFonts)
				b.ReportMetric(float64(result.Pages), "pages")
				b.ReportMetric(float64(len(data)), "bytes")
			}
		})
	}
}
