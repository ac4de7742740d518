package document_test

import (
	"bytes"
	"context"
	"image"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/image/font"
	"golang.org/x/image/font/gofont/goregular"
	"golang.org/x/image/font/opentype"
	"golang.org/x/image/math/fixed"

	"gatehouse/engine/document"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/pack"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
	"gatehouse/store/testtier"
)

// Wherever the work runs out, the document is either not relied on, or read as with any larger budget.
func TestExhaustedBudgetPassesNothing(t *testing.T) {
	testtier.Full(t)
	p, reader := draw(t, mrz.TD3, 3, true).Image, enginetest.Cached(t).Documents
	o := document.Options{Today: today, Text: document.TextCompared}
	whole, err := reader.Read(t.Context(), p, o)
	require.NoError(t, err)
	require.True(t, whole.Trusted && whole.Print.Sufficient, "the passport passes with the usual budget")
	for budget := 0.0; ; budget += 30 {
		d, err := reader.WithBudget(budget).Read(t.Context(), p, o)
		require.NoError(t, err)
		if !d.Unfinished {
			assert.Positive(t, budget, "the budget that is enough")
			assert.Less(t, budget, 500.0, "the work on a genuine passport, most of whose print needs no second reading")
			assert.Equal(t, whole, d, "the reading with a budget of %v", budget)
			return
		}
		assert.False(t, d.Trusted, "trusted with a budget of %v", budget)
		assert.False(t, d.Print != nil && d.Print.Sufficient, "sufficient print with a budget of %v", budget)
		assert.Empty(t, d.Conflicts, "conflicts with a budget of %v", budget)
	}
}

// Customers photograph letters by mistake. The general recogniser would spend most of a budget on a few of their lines.
func TestSentencesOfALetterAreNotReadAgain(t *testing.T) {
	testtier.Full(t)
	parsed, err := opentype.Parse(goregular.TTF)
	require.NoError(t, err)
	face, err := opentype.NewFace(parsed, &opentype.FaceOptions{Size: 24, DPI: 72})
	require.NoError(t, err)
	words := strings.Fields("the account holder agrees that payments are due within thirty days of each statement and fees may change with notice")
	page, random := image.NewGray(image.Rect(0, 0, 1240, 1754)), rand.New(rand.NewPCG(1, 1))
	page.Pix = bytes.Repeat([]byte{255}, len(page.Pix))
	for y := 150; y < 1650; y += 38 {
		pen := font.Drawer{Dst: page, Src: image.Black, Face: face, Dot: fixed.P(100, y)}
		for pen.Dot.X.Ceil() < 1040 {
			pen.DrawString(words[random.IntN(len(words))] + " ")
		}
	}
	sheet := specimen.Item{Picture: picture.FromGrey(1240, 1754, page.Pix), X: 750, Y: 1000, Size: 1240, Degrees: 2}
	letter := specimen.Lay(specimen.Table(1500, 2000, 1), sheet)
	d, err := enginetest.Cached(t).Documents.WithBudget(1000).Read(t.Context(), letter, document.Options{Today: today, Text: document.TextCompared})
	require.NoError(t, err)
	assert.False(t, d.Unfinished, "want a letter read within half the usual budget")
}

func TestScanIsReadAsIfItWereNew(t *testing.T) {
	testtier.Full(t)
	reader, ctx := enginetest.Cached(t).Documents, t.Context()
	p, o := draw(t, mrz.TD3, 3, true).Image, document.Options{Today: today, Text: document.TextCompared}
	fresh, err := reader.Read(ctx, p, o)
	require.NoError(t, err)

	scans := []*document.Scan{document.NewScan(p)}
	cancelled, cancel := context.WithCancel(ctx)
	cancel()
	_, _, err = reader.ReadScans(cancelled, scans, o)
	require.ErrorIs(t, err, context.Canceled, "a cancelled reading")
	_, _, err = reader.ReadScans(ctx, scans, document.Options{Today: today.AddDate(-60, 0, 0), Text: document.TextCompared})
	require.NoError(t, err)
	again, _, err := reader.ReadScans(ctx, scans, o)
	require.NoError(t, err)
	assert.Equal(t, fresh, again[0], "the reading after others with other options")
}

func TestPackWithoutAnMRZModel(t *testing.T) {
	testtier.Full(t)
	e := enginetest.Cached(t)
	lacking := *e.Pack()
	lacking.Models = slices.DeleteFunc(slices.Clone(lacking.Models), func(m pack.Model) bool { return m.Task == pack.MRZRecognise })
	e, err := e.WithPack(&lacking)
	require.NoError(t, err)
	defer e.Close()
	d, err := e.Documents.Read(t.Context(), draw(t, mrz.TD3, 3, true).Image, document.Options{Today: today, Text: document.TextCompared})
	require.NoError(t, err)
	assert.True(t, d.Trusted && d.Print.Sufficient, "the passport passes")
}

func TestMRZOfAPassportThatLiesUnderAnother(t *testing.T) {
	upper, lower := draw(t, mrz.TD3, 3, false).Image, draw(t, mrz.TD3, 4, false).Image
	shown, rows := lower.Height/4, 3*upper.Width
	both := picture.New(upper.Width, upper.Height+shown)
	copy(both.Pix, slices.Concat(upper.Pix, lower.Pix[(lower.Height-shown)*rows:]))
	assert.Equal(t, 1, read(t, both).OtherZones, "other MRZs")
}
