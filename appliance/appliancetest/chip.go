package appliancetest

import (
	"bytes"
	"encoding/hex"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"gatehouse/engine/chip"
	"gatehouse/engine/chip/testissuer"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/specimen"
)

// Chip returns the files of the chip in the passport that Evidence returns, without a response.
func Chip(t testing.TB) chip.Files {
	t.Helper()
	return ChipOf(t, testIssuer(t))
}

// ChipOf returns the same chip as Chip, signed by another issuer.
func ChipOf(t testing.TB, issuer *testissuer.Issuer) chip.Files {
	t.Helper()
	return issueChip(t, issuer, "samples/obama.jpg")
}

// ChipShowing returns the same chip as Chip, with the given sample as the signed portrait.
func ChipShowing(t testing.TB, sample string) chip.Files {
	t.Helper()
	return issueChip(t, testIssuer(t), sample)
}

func issueChip(t testing.TB, issuer *testissuer.Issuer, sample string) chip.Files {
	t.Helper()
	portrait := specimens.get("chip portrait "+sample, func() []byte {
		var b bytes.Buffer
		require.NoError(t, specimen.WriteJPEG(&b, Portrait(t, sample).FitWithin(480), 85))
		return b.Bytes()
	})
	lines := specimens.get("chip MRZ", func() []byte {
		s, err := specimen.Draw(specimen.Options{Format: mrz.TD3, Seed: passportSeed, Portrait: Portrait(t, "samples/obama.jpg"), Today: issueDay(),
			Font: enginetest.Asset(t, "OCRB.otf")})
		require.NoError(t, err)
		return []byte(strings.Join(s.Lines, "\n"))
	})
	files, err := issuer.Issue(testissuer.Document{MRZ: strings.Fields(string(lines)), Portrait: portrait})
	require.NoError(t, err)
	return files
}

// Answered returns the files with the chip's response to a nonce in hexadecimal.
func Answered(t testing.TB, files chip.Files, nonce string) chip.Files {
	t.Helper()
	challenge, err := hex.DecodeString(nonce)
	if err == nil {
		files.Response, err = testIssuer(t).Answer(files, challenge)
	}
	require.NoError(t, err)
	return files
}

func testIssuer(t testing.TB) *testissuer.Issuer {
	t.Helper()
	issuer, err := testissuer.New(testissuer.Options{})
	require.NoError(t, err)
	return issuer
}

// ChipParts returns the parts of a form that hold a chip's files.
func ChipParts(files chip.Files) (all []Part) {
	for _, name := range slices.Sorted(maps.Keys(files.Data)) {
		all = append(all, Part{Name: "chip", Bytes: files.Data[name]})
	}
	if files.Response != nil {
		all = append(all, Part{Name: "chip_response", Bytes: files.Response})
	}
	return all
}

// PutChip uploads a chip's files, and any further parts.
func (c *Client) PutChip(t testing.TB, session string, files chip.Files, more ...Part) *Response {
	t.Helper()
	return c.Do(t, "PUT", "/v1/sessions/"+session+"/chip", Form(t, append(ChipParts(files), more...)...))
}
