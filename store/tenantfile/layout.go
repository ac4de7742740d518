package tenantfile

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"hash"
	"io"
	"strings"
)

// The names of the members, in the order of the file.
const (
	manifestName = "manifest.json"
	keysName     = "keys.json"
	blobPrefix   = "blobs/"
	gonePrefix   = "deleted/"
	trailerName  = "trailer"
)

// rowsName and leavesName name a member after the number of its first row or leaf.
func rowsName(table string, first int64) string { return fmt.Sprintf("rows/%s/%012d", table, first) }
func leavesName(log int, first int64) string    { return fmt.Sprintf("audit/%d/%012d.jsonl", log, first) }

const (
	// chunkSize is the size at which a Writer ends a member of rows or leaves. A tar header needs the size, so
	// the member is buffered.
	chunkSize = 1 << 20
	// maxMember limits every member but a blob, and with it a Reader's memory. A row has about 256 KiB at most.
	maxMember = 8 << 20
	// maxBlob is the largest size that a ustar header holds.
	maxBlob = 1<<33 - 1
)

// Item is a part of an export: a Row, a *Blob, a DeletedBlob or a Leaf.
type Item interface{ item() }

// Row is a row of the source's state, with its key and value unchanged.
type Row struct {
	Table      string
	Key, Value []byte
	// SubjectKey is the plaintext key of a subject that is not erased, for keys.Tenant.ImportSubject. It is
	// empty outside SubjectsTable. The wrapped key in Value is of no use outside the source.
	SubjectKey []byte
}

// Blob is a blob as the source stores it, encrypted with its subject's key. Its reader returns an error
// instead of io.EOF if the bytes do not hash to Name.
type Blob struct {
	Name string
	Size int64
	io.Reader
}

// DeletedBlob stands for a blob that the rows refer to, but that the source deleted while it wrote the export.
type DeletedBlob struct{ Name string }

// Leaf is an audit event, in the exact bytes that were hashed.
type Leaf struct {
	Log   int // index in Manifest.Logs
	Seq   int64
	Bytes []byte
}

func (Row) item()         {}
func (*Blob) item()       {}
func (DeletedBlob) item() {}
func (Leaf) item()        {}

// Summary is what the trailer states about a complete export.
type Summary struct {
	// Digest identifies the content. It is the SHA-256 of what sha256sum prints for the other members.
	Digest       [sha256.Size]byte
	BlobBytes    int64
	DeletedBlobs int64
}

// tally accumulates a Summary. Writer and Reader keep the same one.
type tally struct {
	members      hash.Hash
	blobBytes    int64
	deletedBlobs int64
}

func newTally() tally { return tally{members: sha256.New()} }

func (t *tally) addMember(name string, sum [sha256.Size]byte) {
	fmt.Fprintf(t.members, "%x  %s\n", sum, name)
}

func (t *tally) summary() Summary {
	return Summary{[sha256.Size]byte(t.members.Sum(nil)), t.blobBytes, t.deletedBlobs}
}

// trailerText returns the text that is signed. Its first line keeps it from passing for a checkpoint.
func trailerText(m *Manifest, s Summary) string {
	return fmt.Sprintf("gatehouse/tenant-export/v%d\n%s\n%s\n%x\n%d\n%d\n", Format, m.Origin, m.ID, s.Digest, s.BlobBytes, s.DeletedBlobs)
}

func isBlobName(s string) bool {
	return len(s) == 2*sha256.Size && strings.Trim(s, "0123456789abcdef") == ""
}

// Errors of this package, wrapped with the details.
var (
	ErrNotExport  = errors.New("the file is not a tenant export")
	ErrIdentity   = errors.New("the export is encrypted to another key: use the identity file of one of its recipients")
	ErrIncomplete = errors.New("the export is cut off or damaged: copy or download it again")
	ErrDamaged    = errors.New("the export is not valid")
	ErrVersion    = errors.New("the export is from a newer release: upgrade this program")
	ErrRecipient  = errors.New("invalid recipient")
)
