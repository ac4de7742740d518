package client

import (
	"bytes"
	"context"
	"encoding/hex"
	"fmt"
	"io"
	"net/http"

	"gatehouse/appliance/api"
)

// Chip is one reading of a document's chip.
type Chip struct {
	// Files holds EF.SOD and the data groups as they were read, in any order. The node tells them apart by their tags.
	Files [][]byte
	// Response is the chip's answer to INTERNAL AUTHENTICATE with the session's nonce, without the status bytes. It is
	// optional, and only PutChip can send it.
	Response []byte
}

// formParts returns no parts for a nil Chip.
func (ch *Chip) formParts() (all []formPart) {
	if ch == nil {
		return nil
	}
	add := func(name string, b []byte) {
		all = append(all, formPart{name: name, file: &File{Name: name, Body: io.NewSectionReader(bytes.NewReader(b), 0, int64(len(b)))}})
	}
	for _, b := range ch.Files {
		add("chip", b)
	}
	if len(ch.Response) > 0 {
		add("chip_response", ch.Response)
	}
	return all
}

// ChipNonce returns the challenge that a chip must sign for a session, or nil if the session has none.
func ChipNonce(s *api.Session) ([]byte, error) {
	if s.ChipNonce == nil {
		return nil, nil
	}
	nonce, err := hex.DecodeString(*s.ChipNonce)
	if err != nil {
		return nil, fmt.Errorf("%w: chip_nonce: %v", ErrAnswer, err)
	}
	return nonce, nil
}

// PutChip uploads a reading of the document's chip. It replaces an earlier reading completely.
func (c *Client) PutChip(ctx context.Context, session string, chip *Chip) (*api.Chip, error) {
	r := request{method: http.MethodPut, path: []string{"v1", "sessions", session, "chip"}}
	return doJSON[api.Chip](ctx, c, r.withForm(chip.formParts()...))
}

// Chip writes a session's chip data to w as a ZIP archive, and returns that media type. After an error, the output is
// incomplete.
func (c *Client) Chip(ctx context.Context, session string, why api.Purpose, w io.Writer) (string, error) {
	return c.copyEvidence(ctx, newGet("v1", "sessions", session, "chip").withPurpose(why), w)
}

// Presentation writes what a wallet has presented in a session to w, as JSON, and returns the media type.
func (c *Client) Presentation(ctx context.Context, session string, why api.Purpose, w io.Writer) (string, error) {
	return c.copyEvidence(ctx, newGet("v1", "sessions", session, "wallet").withPurpose(why), w)
}
