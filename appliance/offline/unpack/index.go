package unpack

import (
	"errors"
	"os"
	"path/filepath"

	bolt "go.etcd.io/bbolt"
)

// relation is a kind of entry in the index.
type relation byte

const (
	subjectKeys  relation = iota // subject → its key, wrapped by keys that exist only in memory
	owners                       // session or blocklist entry → subject
	blobFiles                    // blob → path in the output
	blobSubjects                 // blob → subject
	openings                     // log and sequence number → sealed openings
	blobOffsets                  // part of a recording → its position in the file
)

const (
	// indexBatch is the number of entries per commit, which bounds the index's memory.
	indexBatch = 10_000
	// maxIndexKey is far above the longest id.
	maxIndexKey = 1024
)

// index remembers what later items of an export refer to. It is in a file without a name, because it grows with the tenant.
type index struct {
	db      *bolt.DB
	tx      *bolt.Tx
	entries *bolt.Bucket
	pending int
}

func newIndex(dir string) (*index, error) {
	name := filepath.Join(dir, ".index")
	db, err := bolt.Open(name, 0o600, &bolt.Options{NoSync: true, NoFreelistSync: true, NoGrowSync: true, FreelistType: bolt.FreelistMapType})
	if err != nil {
		return nil, err
	}
	x := &index{db: db}
	if err := errors.Join(os.Remove(name), x.begin()); err != nil {
		x.close()
		return nil, err
	}
	return x, nil
}

func (x *index) begin() (err error) {
	if x.tx, err = x.db.Begin(true); err == nil {
		x.entries, err = x.tx.CreateBucketIfNotExists([]byte("entries"))
	}
	x.pending = 0
	return err
}

func indexKey(r relation, key string) []byte {
	return append([]byte{byte(r)}, key[:min(len(key), maxIndexKey)]...)
}

// get returns "" if there is no entry.
func (x *index) get(r relation, key string) string { return string(x.entries.Get(indexKey(r, key))) }

// put adds an entry. After an error the index must not be used.
func (x *index) put(r relation, key, value string) error {
	if err := x.entries.Put(indexKey(r, key), []byte(value)); err != nil {
		return err
	}
	if x.pending++; x.pending < indexBatch {
		return nil
	}
	if err := x.tx.Commit(); err != nil {
		return err
	}
	return x.begin()
}

// close discards the index, so its errors do not matter.
func (x *index) close() {
	if x.tx != nil {
		_ = x.tx.Rollback()
	}
	_ = x.db.Close()
}
