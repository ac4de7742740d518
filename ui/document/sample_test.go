package document

import (
	"bytes"
	"fmt"
	"image"
	"image/color"
	"image/png"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// names are written in the scripts of the built-in fonts.
var names = []string{"Nguyễn Thị Phượng", "Şükrü Çağlayan Łęcka", "Ελένη Παπαδοπούλου", "Љиљана Їжакевич Қасымова",
	"محمد عبد السلام", "علی\u200cرضا پژمان ٹھاکر", "שרה בת אברהם"}

func pngFile(t testing.TB, width, height int) []byte {
	img := image.NewNRGBA(image.Rect(0, 0, width, height))
	for y := range height {
		for x := range width {
			img.SetNRGBA(x, y, color.NRGBA{uint8(x * 255 / width), uint8(y * 255 / height), 128, uint8(255 * min(1, 20*x/width))})
		}
	}
	var b bytes.Buffer
	if err := (&png.Encoder{CompressionLevel: png.BestSpeed}).Encode(&b, img); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func events(n int) Table {
	table := Table{Columns: []Column{{Title: "Entry", Numeric: true}, {Title: "Time"}, {Title: "Action"}, {Title: "Details"}, {Title: "Result"}}}
	for i := range n {
		table.Rows = append(table.Rows, []Text{Plain(fmt.Sprint(1000 + i)), Plain("2026-03-01 09:30:00 UTC"), Code("session.decided"),
			{Value: "The name was screened against three lists, and the face against the gallery of customers.", Note: names[i%len(names)]},
			{Value: "Passed", Tone: Good}})
	}
	return table
}

// sample has every kind of block.
func sample(t testing.TB) *Document {
	portrait, err := os.ReadFile("../../build/assets/samples/obama.jpg")
	if err != nil {
		t.Fatalf("%v; run make assets", err)
	}
	var facts Facts
	for _, name := range names {
		facts = append(facts, Fact{"Name", Plain(name)})
	}
	return &Document{Title: "KYC report č. 7", Subtitle: "Verification of 1 March 2026", Issuer: "Example Bank", Reference: "ses_01JABCDEFGH0123456789ABCDE",
		Footer: "Confidential: contains personal data", Language: "en-GB", Created: time.Date(2026, 3, 1, 9, 30, 0, 0, time.UTC),
		Summary: []Block{Notice{Good, "Approved", "Every check passed."}},
		Sections: []Section{
			{Title: "Identity", Blocks: []Block{facts, Heading("Document"), Facts{
				{"Machine-readable zone", Code("P<UTOERIKSSON<<ANNA<MARIA<<<<<<<<<<<<<<<<<<<\nL898902C36UTO7408122F1204159ZE184226B<<<<<10")},
				{"Face match", Text{Value: "0.62 ≥ 0.40 → match", Note: "False match rate of 1 in 1,000", Tone: Warning}},
				{"With vowels", Plain("مُحَمَّد (أبو 25) and שָׂרָה")}, {"Typed", Plain("invoice\u202Efdp.exe <b>(x)</b>")}}}},
			{Title: "Pictures", Blocks: []Block{Pictures{
				{pngFile(t, 1500, 950), "Document", "", false}, {portrait, "Selfie", "Taken at the branch", false}, {nil, "Back", "Erased", false}}}},
			{Title: "Notes", Blocks: []Block{Paragraph(strings.Repeat("The customer came to the branch with the original. ", 8) + strings.Repeat("W", 250)),
				Paragraph(strings.Repeat("حضر العميل إلى الفرع ومعه جواز السفر رقم AB123 الأصلي. ", 5)), Table{}}},
			{Title: "Audit trail", Blocks: []Block{Grid{Columns: 3, Facts: facts}, events(30)}},
		}}
}

// keep saves a rendered file for a look, if SHOTS names a directory.
func keep(t *testing.T, name string, data []byte) {
	if dir := os.Getenv("SHOTS"); dir != "" {
		if err := os.WriteFile(filepath.Join(dir, name), data, 0o644); err != nil {
			t.Error(err)
		}
	}
}
