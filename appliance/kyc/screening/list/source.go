package list

import (
	"bufio"
	"bytes"
	"context"
	"io"

	"gatehouse/store/textfile"
)

// File is a list file as published. It may be opened more than once.
type File struct {
	Name string
	Open func(context.Context) (io.ReadCloser, error)
}

// maxEntryBytes limits one entry or row, which is held in memory while it is read. The longest published ones
// have about 100 KB.
const maxEntryBytes = 4 << 20

// source is an open file, read as text.
type source struct {
	file File
	*bufio.Reader
	limiter *entryLimiter
	close   io.Closer
}

// open opens a file, converting it to UTF-8 if it has a UTF-16 byte-order mark.
func open(ctx context.Context, f File) (*source, error) {
	r, err := f.Open(ctx)
	if err != nil {
		return nil, err
	}
	p := &entryLimiter{ctx: ctx, r: textfile.NewReader(r, textfile.UTF8)}
	p.reset()
	return &source{f, bufio.NewReaderSize(p, sniffLen), p, r}, nil
}

func (s *source) Close() error { return s.close.Close() }

// entryLimiter limits the bytes read per entry, so that no entry can exhaust the memory.
type entryLimiter struct {
	ctx  context.Context
	r    io.Reader
	left int

	quoted     bool // a quotation mark is open
	last       byte
	begun      bool
	crLineEnds bool // lines end in CR, as on old Macs and in some spreadsheet exports
}

func (p *entryLimiter) reset() { p.left = maxEntryBytes }

func (p *entryLimiter) Read(b []byte) (int, error) {
	if err := p.ctx.Err(); err != nil {
		return 0, err
	}
	if p.left <= 0 {
		return 0, formatErrorf("one entry has more than %d MB", maxEntryBytes>>20)
	}
	n, err := p.r.Read(b[:min(len(b), p.left)])
	p.left -= n
	if n > 0 {
		if !p.begun {
			p.begun, p.crLineEnds = true, bytes.IndexByte(b[:n], '\r') >= 0 && bytes.IndexByte(b[:n], '\n') < 0
		}
		if p.crLineEnds {
			copy(b, bytes.ReplaceAll(b[:n], []byte{'\r'}, []byte{'\n'}))
		}
		p.quoted = p.quoted != (bytes.Count(b[:n], []byte{'"'})%2 == 1)
		p.last = b[n-1]
	}
	return n, err
}

// isCutOff reports whether the input ended inside a quoted field.
func (p *entryLimiter) isCutOff() bool { return p.quoted && p.last != '\n' }
