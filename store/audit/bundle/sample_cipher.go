package bundle

import (
	"crypto/aes"
	"crypto/cipher"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
)

// pieceChunk is the number of a piece's bytes that are encrypted together. The manifest's hash shows that none is cut off.
const pieceChunk = 64 << 10

// exporter is either side of an HPKE context.
type exporter interface {
	Export(context string, length int) ([]byte, error)
}

// sampleInfo returns the HPKE info string of a sample, which binds its pieces to one bundle's range.
func sampleInfo(origin string, from, to int64) []byte {
	return fmt.Appendf(nil, "gatehouse/sample/1 %s %d %d", origin, from, to)
}

// pieceCipher encrypts or decrypts the chunks of one piece, in order.
type pieceCipher struct {
	cipher.AEAD
	chunks uint64
}

func newPieceCipher(context exporter, member string) (*pieceCipher, error) {
	key, err := context.Export(member, 32)
	if err != nil {
		return nil, err
	}
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	gcm, err := cipher.NewGCM(block)
	return &pieceCipher{AEAD: gcm}, err
}

func (c *pieceCipher) nextNonce() []byte {
	c.chunks++
	return binary.BigEndian.AppendUint64(make([]byte, 4), c.chunks-1)
}

// pieceWriter encrypts a piece. Close writes its last chunk.
type pieceWriter struct {
	*pieceCipher
	w     io.Writer
	plain []byte
}

func (p *pieceWriter) Write(b []byte) (int, error) {
	for rest := b; len(rest) > 0; {
		n := min(len(rest), pieceChunk-len(p.plain))
		p.plain, rest = append(p.plain, rest[:n]...), rest[n:]
		if len(p.plain) == pieceChunk {
			if err := p.Close(); err != nil {
				return 0, err
			}
		}
	}
	return len(b), nil
}

func (p *pieceWriter) Close() error {
	if len(p.plain) == 0 {
		return nil
	}
	sealed := p.Seal(p.plain[:0], p.nextNonce(), p.plain, nil)
	p.plain = sealed[:0]
	_, err := p.w.Write(sealed)
	return err
}

// errOtherKey means that a chunk does not decrypt.
var errOtherKey = errors.New("encrypted for another key, or altered")

// pieceReader decrypts a piece.
type pieceReader struct {
	*pieceCipher
	r             io.Reader
	buffer, plain []byte
}

func (p *pieceReader) Read(b []byte) (int, error) {
	if len(p.plain) == 0 {
		if p.buffer == nil {
			p.buffer = make([]byte, pieceChunk+p.Overhead())
		}
		n, err := io.ReadFull(p.r, p.buffer)
		if n == 0 {
			return 0, err
		}
		if p.plain, err = p.Open(p.buffer[:0], p.nextNonce(), p.buffer[:n], nil); err != nil {
			return 0, errOtherKey
		}
	}
	n := copy(b, p.plain)
	p.plain = p.plain[n:]
	return n, nil
}
