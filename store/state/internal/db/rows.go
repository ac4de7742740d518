package db

import (
	"encoding/binary"
	"errors"
	"fmt"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/state/table"
)

// Reader reads rows. It is implemented by views and by commands in progress.
type Reader interface {
	Get(t table.Table, k []byte) []byte
	LastKey(t table.Table, tenant string) []byte
}

// Scanner is a reader that can iterate over rows.
type Scanner interface {
	Reader
	Scan(t table.Table, prefix, from []byte, do func(k, v []byte) bool)
}

// Load decodes one row. Errors: ErrNotFound, ErrUnusable.
func Load[T any, P interface {
	*T
	proto.Message
}](r Reader, t table.Table, k []byte) (P, error) {
	return DecodeRow[T, P](t, k, r.Get(t, k))
}

// LoadOptional is like Load, but returns nil if the row is missing.
func LoadOptional[T any, P interface {
	*T
	proto.Message
}](r Reader, t table.Table, k []byte) (P, error) {
	row, err := Load[T, P](r, t, k)
	if errors.Is(err, ErrNotFound) {
		return nil, nil
	}
	return row, err
}

// DecodeRow decodes b, the value of a row that was looked up. It returns ErrNotFound if b is nil.
func DecodeRow[T any, P interface {
	*T
	proto.Message
}](t table.Table, k, b []byte) (P, error) {
	if b == nil {
		return nil, ErrNotFound
	}
	m := P(new(T))
	if err := proto.Unmarshal(b, m); err != nil {
		return nil, CorruptRowError(t, k, err)
	}
	return m, nil
}

// EachRow decodes every row of a table and calls do, until that fails.
func EachRow[T any, P interface {
	*T
	proto.Message
}](r *Tables, t table.Table, do func(k []byte, row P) error) (err error) {
	r.Scan(t, nil, nil, func(k, v []byte) bool {
		row := P(new(T))
		if err = proto.Unmarshal(v, row); err != nil {
			err = CorruptRowError(t, k, err)
		} else {
			err = do(k, row)
		}
		return err == nil
	})
	return err
}

// ScanTenantRows calls do, in key order and starting at from, for the part of a table in which a tenant's rows lie,
// until do returns false. That is the whole table unless its keys begin with the tenant. do is also called for other
// rows in that part, with own set to false, so that it can bound the work.
func ScanTenantRows(r Scanner, t table.Table, tenant string, from []byte, do func(k, v []byte, own bool) bool) {
	var prefix []byte
	switch t.Ownership() {
	case table.OwnedByCluster, table.OwnedByRequest:
		return
	case table.OwnedByPrefix, table.OwnedByLog:
		prefix = table.Key(tenant)
	}
	r.Scan(t, prefix, from, func(k, v []byte) bool { return do(k, v, table.RowTenant(t, k, v) == tenant) })
}

// MetaUint64 reads a number from the meta table, or returns 0 if it is not set.
func MetaUint64(r Reader, k []byte) uint64 {
	if b := r.Get(table.Meta, k); len(b) == 8 {
		return binary.BigEndian.Uint64(b)
	}
	return 0
}

// CorruptRowError returns the error for a row that does not decode, or that is missing although another row
// refers to it.
func CorruptRowError(table table.Table, key []byte, cause error) error {
	err := fmt.Errorf("cannot load row %q of table %s: %v", key, table.Name(), cause)
	if errors.Is(cause, ErrNotFound) || errors.As(cause, new(DanglingRefError)) {
		return DanglingRefError{err}
	}
	return fmt.Errorf("%w: %w", ErrUnusable, err)
}

// DanglingRefError is the error for a row that refers to a missing row. The cause can be a defect in the
// rules as well as damage.
type DanglingRefError struct{ error }

// Is makes the error match ErrUnusable for readers, which cannot consult other nodes.
func (DanglingRefError) Is(target error) bool { return target == ErrUnusable }
