package proposal

import (
	"bytes"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strconv"

	"github.com/klauspost/compress/flate"

	"gatehouse/store/keys"
)

// compactDictionary holds the names and phrases that results repeat. It is part of the format (store/state/FORMAT.md), so it
// must never change: a better one needs another mark.
//
//go:embed compact-1.dict
var compactDictionary []byte

const (
	// compactMark is the first byte of compact JSON. No JSON text begins with it.
	compactMark = 1
	// maxExpanded is far above any result. It bounds what an imported row can make a node allocate.
	maxExpanded = 16 << 20
)

// SealCompact encrypts v as JSON under a subject's key, in a sixth of its size. It is for what
// every session stores. OpenCompact reads it.
func (b *Backend) SealCompact(u *keys.Subject, at keys.FieldLocation, v any) ([]byte, error) {
	text, err := json.Marshal(v)
	if err != nil {
		return nil, err
	}
	text, err = b.compact(text)
	if err != nil {
		return nil, err
	}
	return u.Seal(at, text)
}

func (p *Proposer) compact(text []byte) (_ []byte, err error) {
	w, isReused := p.compressors.Get().(*flate.Writer)
	if !isReused {
		if w, err = flate.NewWriterDict(nil, flate.BestCompression, compactDictionary); err != nil {
			return nil, err
		}
	}
	defer p.compressors.Put(w)

	out := bytes.NewBuffer([]byte{compactMark})
	w.Reset(out)
	_, err = w.Write(roundNumbers(text))
	err = errors.Join(err, w.Close())
	return out.Bytes(), err
}

// roundNumbers rounds the long fractions in a JSON text. The models compute in float32, so further digits mean nothing, and they do
// not compress.
func roundNumbers(text []byte) []byte {
	const minDigits = 10
	out := make([]byte, 0, len(text))
	for len(text) > 0 {
		n := 1
		switch c := text[0]; {
		case c == '"':
			for ; n < len(text) && text[n] != '"'; n++ {
				if text[n] == '\\' {
					n++
				}
			}
			n = min(n+1, len(text))
		case c >= '0' && c <= '9':
			n = len(text) - len(bytes.TrimLeft(text, "0123456789.e+-"))
			_, fraction, _ := bytes.Cut(text[:n], []byte("."))
			fraction, _, _ = bytes.Cut(fraction, []byte("e"))
			if v, err := strconv.ParseFloat(string(text[:n]), 32); err == nil && len(fraction) >= minDigits {
				out, text = strconv.AppendFloat(out, v, 'g', -1, 32), text[n:]
				continue
			}
		}
		out, text = append(out, text[:n]...), text[n:]
	}
	return out
}

// OpenCompact decrypts JSON under a subject's key, whether or not it is compact.
func OpenCompact(u *keys.Subject, at keys.FieldLocation, sealed []byte) ([]byte, error) {
	b, err := u.Open(at, sealed)
	if err != nil {
		return nil, err
	}
	return expand(b)
}

func expand(b []byte) ([]byte, error) {
	if len(b) == 0 || b[0] != compactMark {
		return b, nil
	}
	defer clear(b)
	text, err := io.ReadAll(io.LimitReader(flate.NewReaderDict(bytes.NewReader(b[1:]), compactDictionary), maxExpanded+1))
	if err == nil && len(text) > maxExpanded {
		err = fmt.Errorf("it has more than %d bytes", maxExpanded)
	}
	if err != nil {
		return nil, fmt.Errorf("expanding compact JSON: %w", err)
	}
	return text, nil
}
