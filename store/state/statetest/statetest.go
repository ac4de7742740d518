// Package statetest lets tests alter a closed state file. No part of a node may use it.
package statetest

import (
	"errors"
	"hash/crc32"

	bolt "go.etcd.io/bbolt"
)

// RemoveChecksums stores all rows as earlier releases did, so that a change to them does not count as damage. Each
// table must have checksums for all of its rows, or for none.
func RemoveChecksums(tx *bolt.Tx) error {
	return tx.ForEach(func(_ []byte, b *bolt.Bucket) error {
		if b.Sequence() == 0 {
			return nil
		}
		rows := map[string][]byte{}
		err := b.ForEach(func(k, v []byte) error {
			rows[string(k)] = v[:len(v)-crc32.Size]
			return nil
		})
		for k, v := range rows {
			err = errors.Join(err, b.Put([]byte(k), v))
		}
		return errors.Join(err, b.SetSequence(0))
	})
}
