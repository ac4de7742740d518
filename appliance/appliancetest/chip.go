package appliancetest

import (
	"bytes"
	"context"
	"encoding/hex"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"gatehouse/appliance/client"
	"gatehouse/appliance/client/relay"
	"gatehouse/engine/chip"
	"gatehouse/engine/chip/simulated"
	"gatehouse/engine/chip/testissuer"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/specimen"
)

// Chip returns the files of the chip in the passport that Evidence returns, without a response.
func Chip(t testing.TB) chip.Files {
	t.Helper()
	return ChipLike(t, testissuer.Document{})
}

// PassiveChip returns the same chip as Chip, without any proof against copies.
func PassiveChip(t testing.TB) chip.Files {
	t.Helper()
	return ChipOf(t, testIssuer(t))
}

// ChipLike returns the same chip as Chip, with the protocols that d names.
func ChipLike(t testing.TB, d testissuer.Document) chip.Files {
	t.Helper()
	return issueChip(t, testIssuer(t), "samples/obama.jpg", d)
}

// ChipOf returns the same chip as Chip, signed by another issuer. It has no proof against copies, so its files alone count.
func ChipOf(t testing.TB, issuer *testissuer.Issuer) chip.Files {
	t.Helper()
	return issueChip(t, issuer, "samples/obama.jpg", testissuer.Document{Passive: true})
}

// ChipShowing returns the same chip as Chip, with the given sample as the signed portrait.
func ChipShowing(t testing.TB, sample string) chip.Files {
	t.Helper()
	return issueChip(t, testIssuer(t), sample, testissuer.Document{})
}

func issueChip(t testing.TB, issuer *testissuer.Issuer, sample string, d testissuer.Document) chip.Files {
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
	if d.MRZ == nil {
		d.MRZ = strings.Fields(string(lines))
	}
	d.Portrait = portrait
	files, err := issuer.Issue(d)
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

// Card is a simulated chip on a reader.
type Card struct {
	Files   chip.Files
	Options simulated.Options
	// Before, if not nil, sees each command with its number since the reset. An error lifts the card.
	Before func(n int, command []byte) error

	chip *simulated.Chip
	sent int
}

// Reset implements relay.Card.
func (c *Card) Reset(context.Context) (err error) {
	c.sent = 0
	c.chip, err = simulated.New(c.Files, c.Options)
	return err
}

// Transmit implements relay.Card.
func (c *Card) Transmit(_ context.Context, command []byte) ([]byte, error) {
	c.sent++
	if c.Before != nil {
		if err := c.Before(c.sent, command); err != nil {
			return nil, err
		}
	}
	return c.chip.Transmit(command), nil
}

// GoClient returns the Go client for an address of the node, with a key or a capture link's token.
func (n *Node) GoClient(t testing.TB, address, key string) *client.Client {
	t.Helper()
	ca, err := os.ReadFile(n.node.CertificateFile())
	require.NoError(t, err)
	c, err := client.New(client.Config{Server: "https://" + address, CA: ca, Key: key})
	require.NoError(t, err)
	t.Cleanup(c.CloseIdleConnections)
	return c
}

// ReadChip has the node read a card into a session.
func (c *Client) ReadChip(t testing.TB, session string, card relay.Card, o relay.Options) error {
	t.Helper()
	return relay.Read(t.Context(), c.node.GoClient(t, c.node.Address(), c.Key), session, card, o)
}
