package tenantfile

import (
	"archive/tar"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"time"

	"gatehouse/store/keys"
)

// Writer writes the tar stream of an export. The caller adds exactly what the manifest lists, in this order:
// the rows by table and key, a blob or a deleted blob for each row of BlobsTable, and the leaves by log.
// After an error the Writer is useless.
type Writer struct {
	tar      *tar.Writer
	manifest *Manifest
	progress *progress
	tally    tally

	chunkName string
	chunk     []byte // the rows or leaves of the next member
	buffer    []byte // for copying blobs
}

// NewWriter writes the manifest and the tenant's keys to w, which should come from Encrypt.
func NewWriter(w io.Writer, m Manifest, secrets *keys.TenantSecrets) (*Writer, error) {
	m.Format = Format
	if err := m.validate(); err != nil {
		return nil, err
	}
	x := &Writer{tar: tar.NewWriter(w), manifest: &m, progress: newProgress(&m), tally: newTally(), buffer: make([]byte, 64<<10)}
	if err := x.writeJSON(manifestName, m); err != nil {
		return nil, err
	}
	return x, x.writeJSON(keysName, secrets)
}

// Row adds a row. It does not retain r.
func (w *Writer) Row(r Row) error {
	w.beginChunk()
	last, err := w.progress.addRow(r)
	if err != nil {
		return err
	}
	for _, part := range [][]byte{r.Key, r.Value, r.SubjectKey} {
		w.chunk = append(binary.BigEndian.AppendUint32(w.chunk, uint32(len(part))), part...)
	}
	return w.endChunk(last)
}

// Blob adds the size bytes of a stored blob, which must hash to name.
func (w *Writer) Blob(name string, size int64, r io.Reader) error {
	if err := w.progress.addBlob(name); err != nil {
		return err
	}
	if err := w.writeHeader(blobPrefix+name, size); err != nil {
		return err
	}
	h := sha256.New()
	if _, err := io.CopyBuffer(io.MultiWriter(w.tar, h), io.LimitReader(r, size), w.buffer); err != nil {
		return fmt.Errorf("copying blob %s: %w", name, err)
	}
	sum := [sha256.Size]byte(h.Sum(nil))
	if hex.EncodeToString(sum[:]) != name {
		return damaged("blob %s does not match its hash", name)
	}
	w.tally.addMember(blobPrefix+name, sum)
	w.tally.blobBytes += size
	return nil
}

// DeletedBlob records that a blob was deleted after the rows were read.
func (w *Writer) DeletedBlob(name string) error {
	if err := w.progress.addBlob(name); err != nil {
		return err
	}
	w.tally.deletedBlobs++
	return w.writeMember(gonePrefix+name, nil)
}

// Leaf adds the next audit event.
func (w *Writer) Leaf(leaf []byte) error {
	w.beginChunk()
	last, err := w.progress.addLeaf(leaf)
	if err != nil {
		return err
	}
	w.chunk = append(append(w.chunk, leaf...), '\n')
	return w.endChunk(last)
}

// Finish writes the trailer. sign returns its text as a note that is signed with one of Manifest.Keys.
func (w *Writer) Finish(sign func(text string) ([]byte, error)) (Summary, error) {
	if w.progress.section() != trailerSection {
		return Summary{}, damaged("it has less than its manifest lists")
	}
	s := w.tally.summary()
	signed, err := sign(trailerText(w.manifest, s))
	if err != nil {
		return Summary{}, fmt.Errorf("signing the export: %w", err)
	}
	if _, err := verifyTrailer(w.manifest, s, signed); err != nil {
		return Summary{}, err
	}
	if err := w.writeMember(trailerName, signed); err != nil {
		return Summary{}, err
	}
	return s, w.tar.Close()
}

func (w *Writer) beginChunk() {
	if len(w.chunk) == 0 {
		w.chunkName = w.progress.chunkName()
	}
}

// endChunk writes the buffered rows or leaves if they are enough for a member, or the last of their kind.
func (w *Writer) endChunk(last bool) error {
	if !last && len(w.chunk) < chunkSize {
		return nil
	}
	err := w.writeMember(w.chunkName, w.chunk)
	clear(w.chunk)
	w.chunk = w.chunk[:0]
	return err
}

func (w *Writer) writeJSON(name string, v any) error {
	b, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		return err
	}
	b = append(b, '\n')
	defer clear(b)
	return w.writeMember(name, b)
}

func (w *Writer) writeMember(name string, content []byte) error {
	if len(content) > maxMember {
		return damaged("%s has %d bytes, and the limit is %d", name, len(content), maxMember)
	}
	if err := w.writeHeader(name, int64(len(content))); err != nil {
		return err
	}
	w.tally.addMember(name, sha256.Sum256(content))
	_, err := w.tar.Write(content)
	return err
}

func (w *Writer) writeHeader(name string, size int64) error {
	return w.tar.WriteHeader(&tar.Header{Typeflag: tar.TypeReg, Format: tar.FormatUSTAR, Name: name, Size: size, Mode: 0o600,
		ModTime: w.manifest.Created.Truncate(time.Second)})
}
