package bundle

import (
	"context"
	"crypto/hpke"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"gatehouse/store/audit/sample"
)

const (
	drawName    = "sample.json"
	piecePrefix = "sample/"
	maxDraw     = 8 << 20
	// maxPieces admits the largest sample with sixty files for each customer, and maxPiece the largest recording.
	maxPieces = 1 << 15
	maxPiece  = 2 << 30
)

func pieceName(n int) string { return fmt.Sprintf("%s%06d", piecePrefix, n) }

// Sample holds an auditor's sample for a bundle, which needs Export.Recipient.
type Sample struct {
	Request   *sample.Request
	Customers []sample.Customer
	Pieces    []Piece
}

// Piece is a session's record, or a piece of its evidence.
type Piece struct {
	sample.Header
	// Write writes the content. It is called twice, and must write the same both times. With ErrPieceLost the piece is left out,
	// which the auditor then sees.
	Write func(context.Context, io.Writer) error
}

// ErrPieceLost is for a Piece whose content no node has any more.
var ErrPieceLost = errors.New("the evidence is lost")

// draw is the content of sample.json. Its fields are in canonical order, and none needs an escape but the request's line feeds.
type draw struct {
	Customers []sample.Customer `json:"customers"`
	Enc       []byte            `json:"enc"`
	Request   string            `json:"request"`
}

// addDraw adds sample.json, and returns the context that encrypts the pieces.
func (p *PreparedBundle) addDraw() (*hpke.Sender, error) {
	e := p.export
	enc, sender, err := hpke.NewSender(e.Recipient.key, kdf(), aead(), sampleInfo(e.Origin, e.From, e.To))
	if err != nil {
		return nil, fmt.Errorf("encrypting the sample: %w", err)
	}
	b, err := json.Marshal(draw{e.Sample.Customers, enc, e.Sample.Request.String()})
	p.add(drawName, b)
	return sender, err
}

// addPieces reads and encrypts each piece once to learn its hash. Only what Write encrypts again ever leaves the node.
func (p *PreparedBundle) addPieces(ctx context.Context, sender *hpke.Sender) error {
	if len(p.export.Sample.Pieces) > maxPieces {
		return fmt.Errorf("%w: the sample has more than %d files", ErrTooLarge, maxPieces)
	}
	n := 0
	for _, piece := range p.export.Sample.Pieces {
		name := pieceName(n)
		write := func(ctx context.Context, w io.Writer) (manifestEntry, error) {
			return piece.encrypt(ctx, w, sender, name)
		}
		entry, err := write(ctx, io.Discard)
		if errors.Is(err, ErrPieceLost) {
			continue
		}
		if err != nil {
			return err
		}
		p.members = append(p.members, preparedMember{manifestEntry: entry, write: write})
		n++
	}
	return nil
}

// encrypt writes the piece as the member with a name.
func (p *Piece) encrypt(ctx context.Context, w io.Writer, sender *hpke.Sender, name string) (manifestEntry, error) {
	c, err := newPieceCipher(sender, name)
	if err != nil {
		return manifestEntry{}, err
	}
	sum, size := sha256.New(), new(byteCounter)
	out := &pieceWriter{pieceCipher: c, w: io.MultiWriter(w, sum, size)}
	if err := json.NewEncoder(out).Encode(p.Header); err != nil {
		return manifestEntry{}, err
	}
	if err := p.Write(ctx, out); err != nil {
		return manifestEntry{}, err
	}
	err = out.Close()
	return manifestEntry{Name: name, SHA256: hex.EncodeToString(sum.Sum(nil)), Size: int64(*size)}, err
}

type byteCounter int64

func (n *byteCounter) Write(b []byte) (int, error) {
	*n += byteCounter(len(b))
	return len(b), nil
}

func writePiece(ctx context.Context, w io.Writer, m preparedMember) error {
	header, err := tarHeader(m.Name, m.Size)
	if err != nil {
		return err
	}
	if _, err := w.Write(header); err != nil {
		return err
	}
	again, err := m.write(ctx, w)
	if err != nil {
		return err
	}
	if again != m.manifestEntry {
		return fmt.Errorf("%w: %s changed during the export", ErrExport, m.Name)
	}
	_, err = w.Write(make([]byte, padding(m.Size)))
	return err
}
