package tenantfile

import (
	"bytes"
	"crypto/sha256"
	"hash"

	"github.com/transparency-dev/merkle/compact"
	"github.com/transparency-dev/merkle/rfc6962"

	"gatehouse/store/keys"
)

// section is a kind of content. The sections follow each other in this order.
type section int

const (
	rowSection section = iota
	blobSection
	leafSection
	trailerSection
)

// progress checks that items come in the order and numbers that the manifest announces. The Writer uses it
// too, so that it cannot complete a file that a Reader would refuse.
type progress struct {
	manifest *Manifest

	table   int   // index in manifest.Tables
	row     int64 // rows so far of that table
	lastKey []byte

	blobsLeft     int64
	named, listed hash.Hash // of the names in BlobsTable, and of the blobs so far

	log  int // index in manifest.Logs
	tree *compact.Range
}

func newProgress(m *Manifest) *progress {
	return &progress{manifest: m, blobsLeft: m.Rows(BlobsTable), named: sha256.New(), listed: sha256.New(), tree: newTree()}
}

func newTree() *compact.Range {
	return (&compact.RangeFactory{Hash: rfc6962.DefaultHasher.HashChildren}).NewEmptyRange(0)
}

// section returns the section of the next item.
func (p *progress) section() section {
	switch {
	case p.table < len(p.manifest.Tables):
		return rowSection
	case p.blobsLeft > 0:
		return blobSection
	case p.log < len(p.manifest.Logs):
		return leafSection
	}
	return trailerSection
}

// chunkName returns the name of a member that begins with the next row or leaf.
func (p *progress) chunkName() string {
	if p.section() == rowSection {
		return rowsName(p.manifest.Tables[p.table].Name, p.row)
	}
	return leavesName(p.log, p.seq())
}

// seq returns the sequence number of the next leaf.
func (p *progress) seq() int64 { return int64(p.tree.End()) }

// addRow counts a row, and reports whether it is the last of its table.
func (p *progress) addRow(r Row) (last bool, err error) {
	if p.section() != rowSection || p.manifest.Tables[p.table].Name != r.Table {
		return false, damaged("a row of %s is not where the manifest lists it", r.Table)
	}
	if bytes.Compare(r.Key, p.lastKey) <= 0 {
		return false, damaged("the keys of table %s are not in ascending order", r.Table)
	}
	if n := len(r.SubjectKey); n != 0 && (r.Table != SubjectsTable || n != keys.SubjectSecretSize) {
		return false, damaged("row %d of table %s has an unexpected subject key", p.row, r.Table)
	}
	switch {
	case r.Table == TenantsTable && string(r.Key) != p.manifest.Tenant:
		return false, damaged("it holds another tenant than its manifest names")
	case r.Table == BlobsTable && !isBlobName(string(r.Key)):
		return false, damaged("row %d of table %s does not name a blob", p.row, r.Table)
	case r.Table == BlobsTable:
		p.named.Write(r.Key)
	}
	p.lastKey = append(p.lastKey[:0], r.Key...)
	if p.row++; p.row < p.manifest.Tables[p.table].Rows {
		return false, nil
	}
	p.table, p.row, p.lastKey = p.table+1, 0, p.lastKey[:0]
	return true, nil
}

// addBlob counts a blob, whether it is present or deleted.
func (p *progress) addBlob(name string) error {
	if p.section() != blobSection || !isBlobName(name) {
		return damaged("blob %.80q is misnamed or not where the manifest lists it", name)
	}
	p.listed.Write([]byte(name))
	if p.blobsLeft--; p.blobsLeft == 0 && !bytes.Equal(p.named.Sum(nil), p.listed.Sum(nil)) {
		return damaged("its blobs are not those that its rows name")
	}
	return nil
}

// addLeaf counts a leaf, and reports whether it is the last of its log.
func (p *progress) addLeaf(leaf []byte) (last bool, err error) {
	if p.section() != leafSection || len(leaf) == 0 || bytes.IndexByte(leaf, '\n') >= 0 {
		return false, damaged("an audit event is malformed or not where the manifest lists it")
	}
	if err := p.tree.Append(rfc6962.DefaultHasher.HashLeaf(leaf), nil); err != nil {
		return false, err
	}
	l := &p.manifest.Logs[p.log]
	if p.seq() < l.Size {
		return false, nil
	}
	signed, err := l.Root()
	if err != nil {
		return false, err
	}
	if root, err := p.tree.GetRootHash(nil); err != nil || !bytes.Equal(root, signed[:]) {
		return false, damaged("the events of audit log %s do not match its signed checkpoint", l.Origin)
	}
	p.log, p.tree = p.log+1, newTree()
	return true, nil
}
