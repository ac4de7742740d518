package faces

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"

	"gatehouse/store/keys"
)

// A snapshot file in format 1 (store/FORMAT.md) holds a magic string, the length of a JSON header, the
// header, and chunks ("packages" in the specification) encrypted with AES-256-GCM. Each file has its own key,
// which is sealed in the header and becomes unreadable at the next erasure. Each chunk is bound to the
// header, its number, and whether it is the last.
const (
	fileMagic  = "ghsnap1\n"
	fileFormat = 1
	// chunkSize balances the overhead per encrypted chunk against the data that is decrypted twice at the
	// edges of the gallery's own, larger chunks (340 kB with the default pack).
	chunkSize = 256 << 10
	tagSize   = 16
	maxHeader = 4 << 10
)

// header is the header of a snapshot file.
type header struct {
	Format int    `json:"format"`
	Tenant string `json:"tenant"`
	List   string `json:"list"`
	Model  string `json:"model,omitempty"` // absent in files of 0.3.0
	Index  uint64 `json:"index"`           // last log entry included
	Digest []byte `json:"digest"`          // hash of the enrolments at that entry
	Key    []byte `json:"key"`             // encrypted file key
}

func (h *header) place() keys.FieldLocation {
	return keys.FieldLocation{Table: "gallery", Field: h.List, Row: "snapshot", Version: 1}
}

// encode returns the bytes that precede the chunks.
func (h *header) encode() ([]byte, error) {
	b, err := json.Marshal(h)
	if err != nil {
		return nil, err
	}
	out := append([]byte(fileMagic), 0, 0, 0, 0)
	binary.LittleEndian.PutUint32(out[len(fileMagic):], uint32(len(b)))
	return append(out, b...), nil
}

// readHeader reads a header of bounded size, and returns it parsed and raw.
func readHeader(r io.ReaderAt) (*header, []byte, error) {
	front := make([]byte, len(fileMagic)+4)
	if _, err := r.ReadAt(front, 0); err != nil {
		return nil, nil, fmt.Errorf("%w: %w", errSnapshot, err)
	}
	n := binary.LittleEndian.Uint32(front[len(fileMagic):])
	if string(front[:len(fileMagic)]) != fileMagic || n > maxHeader {
		return nil, nil, fmt.Errorf("%w: not a snapshot in format %d", errSnapshot, fileFormat)
	}
	b := make([]byte, n)
	if _, err := r.ReadAt(b, int64(len(front))); err != nil {
		return nil, nil, fmt.Errorf("%w: %w", errSnapshot, err)
	}
	h := &header{}
	if err := json.Unmarshal(b, h); err != nil {
		return nil, nil, fmt.Errorf("%w: %w", errSnapshot, err)
	}
	if h.Format != fileFormat {
		return nil, nil, fmt.Errorf("%w: unsupported format %d", errSnapshot, h.Format)
	}
	return h, append(front, b...), nil
}

// chunkCipher encrypts and decrypts the chunks of one file.
type chunkCipher struct {
	gcm   cipher.AEAD
	bound [2][]byte // additional data: SHA-256 of the header, then 1 for the last chunk or 0
}

func newChunkCipher(key, front []byte) (*chunkCipher, error) {
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	gcm, err := cipher.NewGCM(block)
	if err != nil {
		return nil, err
	}
	sum := sha256.Sum256(front)
	return &chunkCipher{gcm, [2][]byte{append(sum[:], 0), append(sum[:], 1)}}, nil
}

func nonce(i int64) []byte {
	return binary.BigEndian.AppendUint64(make([]byte, 4, 12), uint64(i))
}

// encryptWriter encrypts its input chunk by chunk. Close writes the last chunk.
type encryptWriter struct {
	*chunkCipher
	to     io.Writer
	buffer []byte // one chunk, with capacity for its tag
	n      int64  // chunks written
}

func (w *encryptWriter) Write(p []byte) (int, error) {
	for rest := p; len(rest) > 0; {
		if len(w.buffer) == chunkSize { // more data follows, so this is not the last chunk
			if err := w.flush(0); err != nil {
				return 0, err
			}
		}
		n := min(len(rest), chunkSize-len(w.buffer))
		w.buffer = append(w.buffer, rest[:n]...)
		rest = rest[n:]
	}
	return len(p), nil
}

func (w *encryptWriter) Close() error { return w.flush(1) }

func (w *encryptWriter) flush(last int) error {
	sealed := w.gcm.Seal(w.buffer[:0], nonce(w.n), w.buffer, w.bound[last])
	w.n++
	w.buffer = w.buffer[:0]
	_, err := w.to.Write(sealed)
	return err
}

// decryptReader decrypts chunks at any offset. It is safe for concurrent use.
type decryptReader struct {
	*chunkCipher
	from  io.ReaderAt
	at    int64     // offset of the first chunk
	count int64     // number of chunks
	size  int64     // plaintext size
	spare sync.Pool // buffers of type *[chunkSize + tagSize]byte
}

// openFile validates a snapshot's header and returns a reader for its contents. open decrypts the file's key.
func openFile(f *os.File, open func(*header) ([]byte, error)) (*header, *decryptReader, error) {
	info, err := f.Stat()
	if err != nil {
		return nil, nil, err
	}
	h, front, err := readHeader(f)
	if err != nil {
		return nil, nil, err
	}
	rest := info.Size() - int64(len(front))
	count := (rest + chunkSize + tagSize - 1) / (chunkSize + tagSize)
	if rest-count*tagSize < 1 {
		return nil, nil, fmt.Errorf("%w: no data after the header", errSnapshot)
	}
	key, err := open(h)
	if err != nil {
		return nil, nil, err
	}
	defer clear(key)
	if len(key) != 32 {
		return nil, nil, fmt.Errorf("%w: invalid key length %d", errSnapshot, len(key))
	}
	p, err := newChunkCipher(key, front)
	if err != nil {
		return nil, nil, err
	}
	r := &decryptReader{chunkCipher: p, from: f, at: int64(len(front)), count: count, size: rest - count*tagSize}
	r.spare.New = func() any { return new([chunkSize + tagSize]byte) }
	return h, r, nil
}

func (r *decryptReader) ReadAt(p []byte, off int64) (n int, err error) {
	b := r.spare.Get().(*[chunkSize + tagSize]byte)
	defer func() {
		clear(b[:])
		r.spare.Put(b)
	}()
	for n < len(p) {
		at := off + int64(n)
		if at < 0 || at >= r.size {
			return n, io.EOF
		}
		i := at / chunkSize
		length := min(chunkSize, r.size-i*chunkSize)
		sealed := b[:length+tagSize]
		if _, err := r.from.ReadAt(sealed, r.at+i*(chunkSize+tagSize)); err != nil && !errors.Is(err, io.EOF) {
			return n, err
		}
		last := 0
		if i == r.count-1 {
			last = 1
		}
		plain, err := r.gcm.Open(sealed[:0], nonce(i), sealed, r.bound[last])
		if err != nil {
			return n, fmt.Errorf("%w: package %d: %w", errSnapshot, i, err)
		}
		n += copy(p[n:], plain[at-i*chunkSize:])
	}
	return n, nil
}
