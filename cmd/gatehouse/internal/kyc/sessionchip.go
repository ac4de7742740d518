package kyc

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/api/chiprelay"
	"gatehouse/appliance/client"
	"gatehouse/appliance/client/relay"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/cmd/gatehouse/internal/local"
	"gatehouse/engine/chip"
	"gatehouse/engine/chip/simulated"
	"gatehouse/engine/chip/testissuer"
)

// chipDir is a directory with the files of a document's chip.
type chipDir struct {
	files chip.Files
	// isSpecimen means that the chip can be simulated, because its keys are public.
	isSpecimen bool
}

const simulatedNote = "this is a specimen, so the command simulated its chip, and the node read that; saved files of a real chip cannot be read"

func readChipDir(dir string) (*chipDir, error) {
	files, err := local.ReadChipDir(dir)
	if err != nil {
		return nil, err
	}
	issuer, err := testissuer.New(testissuer.Options{})
	if err != nil {
		return nil, err
	}
	r := chip.Verify(files, issuer.Anchors(), nil)
	isWhole := r.ListsDG15 && files.Data[chip.DG15] != nil
	return &chipDir{files: files, isSpecimen: r.Status == chip.Authentic && isWhole}, nil
}

// reading returns the files without a response.
func (d *chipDir) reading() *client.Chip {
	out := &client.Chip{}
	for _, name := range slices.Sorted(maps.Keys(d.files.Data)) {
		out.Files = append(out.Files, d.files.Data[name])
	}
	return out
}

// specimenCAN opens a simulated chip while the session has no picture of its document.
const specimenCAN = "123456"

// specimenCard is a specimen's chip on a reader.
type specimenCard struct {
	files chip.Files
	chip  *simulated.Chip
}

func (c *specimenCard) Reset(context.Context) (err error) {
	c.chip, err = simulated.New(c.files, simulated.Options{CAN: specimenCAN})
	return err
}

func (c *specimenCard) Transmit(_ context.Context, command []byte) ([]byte, error) {
	return c.chip.Transmit(command), nil
}

// put has the node read a specimen's chip. It uploads the files of any other, with their response.
func (d *chipDir) put(ctx context.Context, n *client.Client, session string) (*api.Chip, error) {
	if !d.isSpecimen {
		reading := d.reading()
		reading.Response = d.files.Response
		return n.PutChip(ctx, session, reading)
	}

	card, options := &specimenCard{files: d.files}, relay.Options{MaxAnswer: chiprelay.ExtendedAnswer}
	err := relay.Read(ctx, n, session, card, options)
	if failure, ok := errors.AsType[*chiprelay.Failure](err); ok && (failure.Reason == chiprelay.NoAccessData || failure.Reason == chiprelay.WrongAccessData) {
		options.CAN = specimenCAN
		err = relay.Read(ctx, n, session, card, options)
	}
	if err != nil {
		return nil, err
	}
	s, err := n.Session(ctx, session, 0)
	if err != nil {
		return nil, err
	}
	if s.Chip == nil {
		return nil, errors.New("the session no longer has the chip that was read; see 'gatehouse session get'")
	}
	return s.Chip, nil
}

func runSessionPutChip(ctx context.Context, c *cli.Call, session, dir string) error {
	d, err := readChipDir(dir)
	if err != nil {
		return err
	}
	err = cli.CallAndPrint(c, func(n *client.Client) (*api.Chip, error) { return d.put(ctx, n, session) },
		func(e *api.Chip) string { return fmt.Sprintf("Evidence %s: %s\n", e.Id, describeChip(e)) })
	if err == nil && d.isSpecimen {
		c.Warn(simulatedNote)
	}
	return err
}

func describeChip(e *api.Chip) string { return fmt.Sprintf("chip, %d bytes, try %d", e.Bytes, e.Tries) }

// verifyInSteps verifies with a specimen chip, which the node reads once it has the pictures. Like the
// single call, it continues where an earlier run with the same key stopped.
func (d *chipDir) verifyInSteps(ctx context.Context, n *client.Client, key string, wait time.Duration, until api.WaitUntil,
	v client.Verification) (*api.Session, error) {
	s, err := n.CreateSession(ctx, key, v.Session)
	if err != nil {
		return nil, err
	}
	if s, err = n.Session(ctx, s.Id, 0); err != nil { // a repeated creation shows the session as it began
		return nil, err
	}
	if s.Retakes != nil { // sending the refused pictures again would use up their tries
		return s, nil
	}
	retake := false
	for _, p := range []struct {
		slot    api.Slot
		picture *client.Picture
	}{{api.SlotDocumentFront, v.DocumentFront}, {api.SlotDocumentBack, v.DocumentBack}, {api.SlotSelfie, v.Selfie}} {
		if p.picture == nil {
			continue
		}
		e, err := n.PutEvidence(ctx, s.Id, p.slot, p.picture)
		if err != nil {
			return nil, err
		}
		retake = retake || e.Retake != nil
	}
	if s.Chip == nil {
		if _, err := d.put(ctx, n, s.Id); err != nil {
			return nil, err
		}
	}
	if retake {
		return n.Session(ctx, s.Id, 0)
	}
	return n.SubmitUntil(ctx, "", s.Id, wait, until)
}
