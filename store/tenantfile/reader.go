package tenantfile

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"
	"slices"
	"strings"

	"golang.org/x/mod/sumdb/note"

	"gatehouse/store/keys"
)

// Reader reads and verifies the tar stream of an export. It checks the order and numbers of the items, the
// hashes of the blobs, the audit logs against their checkpoints, and the trailer's signature. It does not
// interpret rows.
//
// The public keys come from the file itself. To know who made a file, call RequireSigner with a trusted key.
type Reader struct {
	Manifest Manifest
	Secrets  *keys.TenantSecrets

	// Summary and SignedBy are set when Next returns io.EOF.
	Summary  Summary
	SignedBy []string // those of Manifest.Keys that have signed the trailer

	source   *errorRecorder
	tar      *tar.Reader
	progress *progress
	tally    tally
	signer   string // the key that must be among SignedBy, if any

	chunk []byte      // what is left of the current member of rows or leaves
	blob  *blobReader // the last item, if that was a blob
	err   error       // sticky
}

// NewReader reads the manifest and the tenant's keys from the stream that Decrypt returns. Errors of
// NewReader and Next: ErrNotExport, ErrVersion, ErrIncomplete, ErrDamaged, or that of plain.
func NewReader(plain io.Reader) (*Reader, error) {
	source := &errorRecorder{r: plain}
	r := &Reader{source: source, tar: tar.NewReader(source), tally: newTally(), Secrets: &keys.TenantSecrets{}}
	h, err := r.nextHeader()
	if errors.Is(err, ErrDamaged) || err == nil && h.Name != manifestName {
		return nil, fmt.Errorf("%w: it does not begin with %s", ErrNotExport, manifestName)
	}
	if err != nil {
		return nil, err
	}
	b, err := r.readContent(h)
	if err != nil {
		return nil, err
	}
	if err := r.parseManifest(b); err != nil {
		return nil, err
	}
	if b, err = r.readMember(keysName); err != nil {
		return nil, err
	}
	defer clear(b)
	if json.Unmarshal(b, r.Secrets) != nil || r.Secrets.Validate() != nil {
		return nil, damaged("%s is malformed", keysName)
	}
	r.progress = newProgress(&r.Manifest)
	return r, nil
}

// parseManifest reads the format first, because a newer manifest may not decode.
func (r *Reader) parseManifest(b []byte) error {
	var head struct{ Format int }
	if err := json.Unmarshal(b, &head); err != nil || head.Format < Format {
		return fmt.Errorf("%w: its %s names no format", ErrNotExport, manifestName)
	}
	if head.Format > Format {
		return fmt.Errorf("%w (it has format %d)", ErrVersion, head.Format)
	}
	if err := json.Unmarshal(b, &r.Manifest); err != nil {
		return damaged("%s is malformed", manifestName)
	}
	return r.Manifest.validate()
}

// Next returns the next item: all rows, then the blobs, then the audit events. It returns io.EOF once the
// whole file has been verified. The caller may keep the bytes of a Row or Leaf, but must read a Blob before
// the next call; what it leaves unread is verified all the same.
func (r *Reader) Next() (item Item, err error) {
	if r.err == nil {
		item, r.err = r.next()
	}
	if r.err != nil {
		return nil, r.err
	}
	return item, nil
}

// RequireSigner makes the file valid only if this public key has signed its trailer.
func (r *Reader) RequireSigner(vkey string) { r.signer = vkey }

// Verify reads the rest of the file and returns nil if all of it is valid.
func (r *Reader) Verify() error {
	for {
		if _, err := r.Next(); err == io.EOF {
			return nil
		} else if err != nil {
			return err
		}
	}
}

func (r *Reader) next() (Item, error) {
	if r.blob != nil {
		if _, err := io.Copy(io.Discard, r.blob); err != nil {
			return nil, err
		}
		r.blob = nil
	}
	switch r.progress.section() {
	case rowSection:
		return r.nextRow()
	case blobSection:
		return r.nextBlob()
	case leafSection:
		return r.nextLeaf()
	}
	if err := r.readTrailer(); err != nil {
		return nil, err
	}
	return nil, io.EOF
}

func (r *Reader) nextRow() (Item, error) {
	if err := r.fillChunk(); err != nil {
		return nil, err
	}
	row := Row{Table: r.Manifest.Tables[r.progress.table].Name}
	for _, part := range []*[]byte{&row.Key, &row.Value, &row.SubjectKey} {
		if len(r.chunk) < 4 || int64(binary.BigEndian.Uint32(r.chunk)) > int64(len(r.chunk)-4) {
			return nil, damaged("row %d of table %s is truncated", r.progress.row, row.Table)
		}
		end := 4 + int(binary.BigEndian.Uint32(r.chunk))
		*part, r.chunk = r.chunk[4:end:end], r.chunk[end:]
	}
	last, err := r.progress.addRow(row)
	if last && len(r.chunk) > 0 {
		return nil, damaged("table %s has more rows than the manifest lists", row.Table)
	}
	return row, err
}

func (r *Reader) nextLeaf() (Item, error) {
	if err := r.fillChunk(); err != nil {
		return nil, err
	}
	leaf := Leaf{Log: r.progress.log, Seq: r.progress.seq()}
	end := bytes.IndexByte(r.chunk, '\n')
	if end < 0 {
		return nil, damaged("audit event %d is truncated", leaf.Seq)
	}
	leaf.Bytes, r.chunk = r.chunk[:end:end], r.chunk[end+1:]
	last, err := r.progress.addLeaf(leaf.Bytes)
	if last && len(r.chunk) > 0 {
		return nil, damaged("an audit log has more events than the manifest lists")
	}
	return leaf, err
}

func (r *Reader) fillChunk() (err error) {
	if len(r.chunk) == 0 {
		r.chunk, err = r.readMember(r.progress.chunkName())
	}
	return err
}

func (r *Reader) nextBlob() (Item, error) {
	h, err := r.nextHeader()
	if err != nil {
		return nil, err
	}
	if name, ok := strings.CutPrefix(h.Name, gonePrefix); ok && h.Size == 0 {
		r.tally.addMember(h.Name, sha256.Sum256(nil))
		r.tally.deletedBlobs++
		return DeletedBlob{name}, r.progress.addBlob(name)
	}
	name, ok := strings.CutPrefix(h.Name, blobPrefix)
	if !ok || h.Size == 0 || h.Size > maxBlob {
		return nil, damaged("expected a blob and found %.100q", h.Name)
	}
	r.tally.blobBytes += h.Size
	r.blob = &blobReader{file: r, name: name, hash: sha256.New()}
	return &Blob{name, h.Size, r.blob}, r.progress.addBlob(name)
}

// blobReader reads the current member and checks its hash at the end.
type blobReader struct {
	file *Reader
	name string
	hash hash.Hash
	err  error // sticky
}

func (b *blobReader) Read(p []byte) (n int, err error) {
	if b.err != nil {
		return 0, b.err
	}
	n, b.err = b.file.tar.Read(p)
	b.hash.Write(p[:n])
	switch {
	case b.err == io.EOF:
		sum := [sha256.Size]byte(b.hash.Sum(nil))
		b.file.tally.addMember(blobPrefix+b.name, sum)
		if hex.EncodeToString(sum[:]) != b.name {
			b.err = damaged("blob %s does not match its hash", b.name)
		}
	case b.err != nil:
		b.err = b.file.source.or(ErrIncomplete)
	}
	return n, b.err
}

// readTrailer verifies the trailer and reads to the end, where age authenticates the file's length.
func (r *Reader) readTrailer() error {
	s := r.tally.summary()
	signed, err := r.readMember(trailerName)
	if err != nil {
		return err
	}
	signedBy, err := verifyTrailer(&r.Manifest, s, signed)
	if err != nil {
		return err
	}
	if r.signer != "" && !slices.Contains(signedBy, r.signer) {
		return damaged("the required key has not signed it")
	}
	const endOfArchive = 2 * 512
	rest, err := io.ReadAll(io.LimitReader(r.source, 2*endOfArchive))
	want := -len(signed)&511 + endOfArchive // with the trailer's padding
	switch {
	case err != nil || len(rest) < want:
		return r.source.or(ErrIncomplete)
	case !bytes.Equal(rest, make([]byte, want)):
		return damaged("something follows its trailer")
	}
	r.Summary, r.SignedBy = s, signedBy
	return nil
}

// verifyTrailer checks that signed is the trailer for this content, and returns the keys that have signed it.
func verifyTrailer(m *Manifest, s Summary, signed []byte) (signedBy []string, err error) {
	for _, vkey := range m.Keys {
		v, err := note.NewVerifier(vkey)
		if err != nil || v.Name() != m.Origin {
			continue
		}
		if n, err := note.Open(signed, note.VerifierList(v)); err == nil && n.Text == trailerText(m, s) {
			signedBy = append(signedBy, vkey)
		}
	}
	if len(signedBy) == 0 {
		return nil, damaged("its content is not what the source cluster has signed")
	}
	return signedBy, nil
}

// nextHeader returns the header of the next member, which must be a plain ustar file. Other kinds are refused
// because a sparse file could expand to any size.
func (r *Reader) nextHeader() (*tar.Header, error) {
	h, err := r.tar.Next()
	switch {
	case err == io.EOF || errors.Is(err, io.ErrUnexpectedEOF):
		return nil, r.source.or(ErrIncomplete)
	case err != nil:
		return nil, r.source.or(damaged("a tar header is malformed"))
	case h.Typeflag != tar.TypeReg || h.Format != tar.FormatUSTAR:
		return nil, damaged("member %.100q is not a regular ustar file", h.Name)
	}
	return h, nil
}

// readMember returns the content of the next member, which must have this name.
func (r *Reader) readMember(name string) ([]byte, error) {
	h, err := r.nextHeader()
	if err != nil {
		return nil, err
	}
	if h.Name != name {
		return nil, damaged("expected %s and found %.100q", name, h.Name)
	}
	return r.readContent(h)
}

func (r *Reader) readContent(h *tar.Header) ([]byte, error) {
	if h.Size == 0 || h.Size > maxMember {
		return nil, damaged("%s has %d bytes, not 1 to %d", h.Name, h.Size, maxMember)
	}
	b := make([]byte, h.Size)
	if _, err := io.ReadFull(r.tar, b); err != nil {
		return nil, r.source.or(ErrIncomplete)
	}
	r.tally.addMember(h.Name, sha256.Sum256(b))
	return b, nil
}
