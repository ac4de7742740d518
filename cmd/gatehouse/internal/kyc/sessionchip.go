package kyc

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/cmd/gatehouse/internal/local"
	"gatehouse/engine/chip"
	"gatehouse/engine/chip/testissuer"
)

// chipDir is a directory with the files of a document's chip.
type chipDir struct {
	files chip.Files
	// specimen is the issuer of a specimen chip, which answers any nonce in the chip's place. It is nil for a real chip.
	specimen *testissuer.Issuer
	// hasAnswered means that put has answered a nonce in the specimen's place.
	hasAnswered bool
}

func readChipDir(dir string) (*chipDir, error) {
	files, err := local.ReadChipDir(dir)
	if err != nil {
		return nil, err
	}
	issuer, err := testissuer.New(testissuer.Options{})
	if err != nil {
		return nil, err
	}
	d := &chipDir{files: files}
	if r := chip.Verify(files, issuer.Anchors(), nil); r.Status == chip.Authentic && r.ListsDG15 && files.Data[chip.DG15] != nil {
		d.specimen = issuer
	}
	return d, nil
}

// reading returns the files without a response.
func (d *chipDir) reading() *client.Chip {
	out := &client.Chip{}
	for _, name := range slices.Sorted(maps.Keys(d.files.Data)) {
		out.Files = append(out.Files, d.files.Data[name])
	}
	return out
}

// put uploads the files with the response to the session's nonce: a specimen's own, or else the one in the directory.
func (d *chipDir) put(ctx context.Context, n *client.Client, s *api.Session) (*api.Chip, error) {
	nonce, err := client.ChipNonce(s)
	if err != nil {
		return nil, err
	}
	reading := d.reading()
	switch {
	case d.specimen == nil:
		reading.Response = d.files.Response
	case nonce != nil:
		if reading.Response, err = d.specimen.Answer(d.files, nonce); err != nil {
			return nil, err
		}
		d.hasAnswered = true
	}
	return n.PutChip(ctx, s.Id, reading)
}

func runSessionPutChip(ctx context.Context, c *cli.Call, session, dir string) error {
	d, err := readChipDir(dir)
	if err != nil {
		return err
	}
	var note string
	return cli.CallAndPrint(c, func(n *client.Client) (*api.Chip, error) {
		s, err := n.Session(ctx, session, 0)
		if err != nil {
			return nil, err
		}
		if d.specimen != nil && s.ChipNonce != nil {
			note = d.describeAnswer()
		}
		return d.put(ctx, n, s)
	}, func(e *api.Chip) string { return fmt.Sprintf("Evidence %s: %s\n%s", e.Id, describeChip(e), note) })
}

// describeAnswer says that the command has answered in a specimen's place, lest a test of a stale response mislead.
func (d *chipDir) describeAnswer() string {
	const answered = "This is a specimen chip, so a fresh response to the session's nonce was sent"
	if len(d.files.Response) > 0 {
		return answered + " instead of " + chip.ResponseFile + ".\n"
	}
	return answered + ".\n"
}

func describeChip(e *api.Chip) string { return fmt.Sprintf("chip, %d bytes, try %d", e.Bytes, e.Tries) }

// verifyInSteps verifies with a specimen chip, which needs the session's nonce before its data can be sent. Like the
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
	if _, err := d.put(ctx, n, s); err != nil {
		return nil, err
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
	if retake {
		return n.Session(ctx, s.Id, 0)
	}
	return n.SubmitUntil(ctx, "", s.Id, wait, until)
}
