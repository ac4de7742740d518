package bundle

import (
	"bytes"
	"context"
	"fmt"
	"io"

	"gatehouse/store/audit"
)

// Size returns the size of the bundle in bytes.
func (p *PreparedBundle) Size() int64 {
	size := int64(trailerSize)
	for _, m := range p.members {
		size += blockSize + m.Size + padding(m.Size)
	}
	return size
}

// Write reads the leaves again and writes the bundle. It returns ErrLogChanged if they have changed since
// Prepare; the partial output is then not a valid bundle.
func (p *PreparedBundle) Write(ctx context.Context, w io.Writer) error {
	entries := false
	for _, m := range p.members {
		var err error
		switch {
		case m.body != nil:
			err = writeMember(w, m)
		case m.write != nil:
			err = writePiece(ctx, w, m)
		case !entries: // one pass over the leaves writes them all
			entries = true
			err = p.writeEntries(ctx, w)
		}
		if err != nil {
			return err
		}
	}
	_, err := w.Write(make([]byte, trailerSize))
	return err
}

func writeMember(w io.Writer, m preparedMember) error {
	b, err := tarHeader(m.Name, m.Size)
	if err != nil {
		return err
	}
	b = append(append(b, m.body...), make([]byte, padding(m.Size))...)
	_, err = w.Write(b)
	return err
}

// writeBuffer is the size of the output buffer in bytes.
const writeBuffer = 256 << 10

// writeEntries writes all entries members. It never writes more than a member's header declares.
func (p *PreparedBundle) writeEntries(ctx context.Context, w io.Writer) error {
	e := p.export
	var left []preparedMember
	for _, m := range p.members {
		if m.isEntries() {
			left = append(left, m)
		}
	}
	again := chunker{to: e.To}
	buf := bytes.NewBuffer(make([]byte, 0, writeBuffer))
	return e.forEachLeaf(ctx, e.To-e.From, func(seq int64, leaf []byte) error {
		want := left[0]
		if again.open == nil {
			b, err := tarHeader(want.Name, want.Size)
			if err != nil {
				return err
			}
			buf.Write(b)
		}
		done := again.add(seq, leaf)
		if now := again.open; now != nil && now.Size >= want.Size || done != nil && done.manifestEntry != want.manifestEntry {
			return fmt.Errorf("%w: leaf %d or an earlier one changed during the export", ErrLogChanged, seq)
		}
		buf.Write(leaf)
		buf.WriteByte('\n')
		if done != nil {
			buf.Write(make([]byte, padding(done.Size)))
			left = left[1:]
		}
		if buf.Len() >= writeBuffer-2*audit.MaxLeaf || len(left) == 0 {
			_, err := buf.WriteTo(w)
			return err
		}
		return nil
	})
}
