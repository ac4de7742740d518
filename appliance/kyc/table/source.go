// Package table reads the rows of CSV files and workbooks as people save them, within limits on memory.
//
// It must never know what a column means. Nodes parse stored lists again, so it must never read a stored file differently.
package table

import (
	"bufio"
	"bytes"
	"context"
	"io"

	"gatehouse/store/textfile"
)

// File is a file as it was published or saved. It may be opened more than once.
type File struct {
	Name string
	Open func(context.Context) (io.ReadCloser, error)
}

// MaxEntryBytes limits one entry or row, which is held in memory while it is read. The longest published ones
// have about 100 KB.
const MaxEntryBytes = 4 << 20

// SniffLen is the number of bytes used to detect a format. The EU's header has 3.5 KB.
const SniffLen = 64 << 10

// Source is an open file, read as text.
type Source struct {
	File File
	*bufio.Reader
	limiter *entryLimiter
	close   io.Closer
}

// Open opens a file, converting it to UTF-8 if it has a UTF-16 byte-order mark.
func Open(ctx context.Context, f File) (*Source, error) {
	r, err := f.Open(ctx)
	if err != nil {
		return nil, err
	}
	p := &entryLimiter{ctx: ctx, r: textfile.NewReader(r)}
	p.reset()
	return &Source{f, bufio.NewReaderSize(p, SniffLen), p, r}, nil
}

// BeginEntry renews the limit of MaxEntryBytes.
func (s *Source) BeginEntry() { s.limiter.reset() }

// Close closes the file.
func (s *Source) Close() error { return s.close.Close() }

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

func (p *entryLimiter) reset() { p.left = MaxEntryBytes }

func (p *entryLimiter) Read(b []byte) (int, error) {
	if err := p.ctx.Err(); err != nil {
		return 0, err
	}
	if p.left <= 0 {
		return 0, Errorf("one entry has more than %d MB", MaxEntryBytes>>20)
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

// ReadHead returns the first bytes of a file, as they are.
func ReadHead(ctx context.Context, f File) ([]byte, error) {
	r, err := f.Open(ctx)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	return io.ReadAll(io.LimitReader(r, SniffLen))
}

// InMemory returns a file with the given content.
func InMemory(name string, content []byte) File {
	return File{Name: name, Open: func(context.Context) (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(content)), nil }}
}
