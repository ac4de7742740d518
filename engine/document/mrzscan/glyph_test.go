package mrzscan_test

import (
	"bytes"
	"flag"
	"image"
	"image/png"
	"os"
	"testing"

	"gatehouse/engine/enginetest"
	"gatehouse/engine/specimen"
)

var update = flag.Bool("update", false, "write ocrb.png anew, from the font")

// The MRZ reference glyphs match the font.
func TestGlyphs(t *testing.T) {
	drawn, err := specimen.Alphabet(enginetest.Asset(t, "OCRB.otf"))
	if err != nil {
		t.Fatal(err)
	}
	want := image.NewGray(image.Rect(0, 0, drawn.Width, drawn.Height))
	for i := range want.Pix {
		want.Pix[i] = drawn.Pix[3*i]
	}
	if *update {
		var b bytes.Buffer
		if err := (&png.Encoder{CompressionLevel: png.BestCompression}).Encode(&b, want); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile("ocrb.png", b.Bytes(), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	f, err := os.Open("ocrb.png")
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	got, err := png.Decode(f)
	if err != nil {
		t.Fatal(err)
	}
	if grey, ok := got.(*image.Gray); !ok || grey.Rect != want.Rect || !bytes.Equal(grey.Pix, want.Pix) {
		t.Error("ocrb.png is not the font's; run go test ./engine/document/mrzscan -run TestGlyphs -update")
	}
}
