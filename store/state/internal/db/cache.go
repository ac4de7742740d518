package db

import (
	"google.golang.org/protobuf/proto"

	"gatehouse/store/state/table"
)

// rowCache holds the rows that nearly every command reads, so that they are looked up and decoded once per
// bbolt transaction instead of once per entry. Only commands fill it, and the next commit drops it. It mirrors
// the transaction exactly: flush updates both, and no command reads MetaApplied or MetaChecksums through it.
type rowCache [table.Count]map[string]*cachedRow

type cachedRow struct {
	value   []byte        // nil if the row does not exist
	decoded proto.Message // nil until LoadShared has decoded the value
}

// cachedRow returns a row from the cache, reading it first if necessary, or nil if its table is not cached.
func (r *Tables) cachedRow(t table.Table, k []byte) *cachedRow {
	if t != table.Meta && t != table.Tenants && t != table.Heads {
		return nil
	}
	row := r.cache[t][string(k)]
	if row == nil {
		if r.cache[t] == nil {
			r.cache[t] = map[string]*cachedRow{}
		}
		row = &cachedRow{value: r.Get(t, k)}
		r.cache[t][string(k)] = row
	}
	return row
}

// update replaces a row if it is cached.
func (c *rowCache) update(w *pendingWrite) {
	if row := c[w.table][string(w.key)]; row != nil {
		*row = cachedRow{value: w.value}
	}
}

// LoadShared is like Load, but may return the same message to later commands. The caller must not change it.
func LoadShared[T any, P interface {
	*T
	proto.Message
}](r Reader, tb table.Table, k []byte) (P, error) {
	command, isCommand := r.(interface{ tx() *Tx })
	if !isCommand { // only commands fill the cache
		return Load[T, P](r, tb, k)
	}

	t := command.tx()
	row := t.cachedRow(tb, k)
	if row == nil || t.lastWrite(tb, k) != nil {
		return Load[T, P](t, tb, k)
	}
	if m, ok := row.decoded.(P); ok {
		return m, nil
	}
	m, err := Load[T, P](t, tb, k)
	if err == nil {
		row.decoded = m
	}
	return m, err
}

// tx finds the transaction in whatever embeds it.
func (t *Tx) tx() *Tx { return t }
