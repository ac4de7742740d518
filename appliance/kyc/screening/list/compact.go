package list

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"slices"
	"strings"

	"gatehouse/appliance/kyc/table"
)

// maxInterned limits each table of a compactor. The values that many entries have appear early in a file, so
// a larger table would hold mostly values that appear once.
const maxInterned = 100_000

// compactor makes entries share equal values with each other and with an earlier version, because a PEP list
// has a million entries, of which few change in a day.
type compactor struct {
	earlier []Entry // sorted by ID
	texts   map[string]string
	codes   map[string][]string
	births  map[Date][]Date
}

func newCompactor(earlier []Entry) *compactor {
	return &compactor{earlier: earlier, texts: map[string]string{}, codes: map[string][]string{}, births: map[Date][]Date{}}
}

// compact replaces the values of e with equal ones that are already in memory. Call unshare before changing e
// again.
func (c *compactor) compact(e *Entry) {
	was := &Entry{}
	if i := c.findEarlier(e.ID); i >= 0 {
		was = &c.earlier[i]
		e.ID = was.ID
	}
	if e.Terms.Equal(was.Terms) {
		e.Terms = was.Terms
	}
	e.FormerIDs = reuse(e.FormerIDs, was.FormerIDs)
	e.Names, e.Documents = reuse(e.Names, was.Names), reuse(e.Documents, was.Documents)
	e.Nationalities, e.Programs = c.internCodes(e.Nationalities, was.Nationalities), c.internCodes(e.Programs, was.Programs)
	if len(e.Births) == 1 && !slices.Equal(e.Births, was.Births) {
		e.Births = intern(c.births, e.Births[0], slices.Clip(e.Births))
	} else {
		e.Births = reuse(e.Births, was.Births)
	}
	if e.Remarks == was.Remarks {
		e.Remarks = was.Remarks // the same text, but the earlier version's bytes
	} else {
		e.Remarks = intern(c.texts, e.Remarks, e.Remarks)
	}
}

// findEarlier returns the index of an ID in the earlier version, or -1.
func (c *compactor) findEarlier(id string) int {
	i, found := slices.BinarySearchFunc(c.earlier, id, func(e Entry, id string) int { return cmp.Compare(e.ID, id) })
	if !found {
		return -1
	}
	return i
}

func (c *compactor) internCodes(codes, was []string) []string {
	if len(codes) == 0 || slices.Equal(codes, was) {
		return reuse(codes, was)
	}
	return intern(c.codes, strings.Join(codes, "\n"), slices.Clip(codes)) // clean leaves no line break in a code
}

// reserve makes room for an entry for each line that contains mark. Reading the file twice is cheap, whereas a
// slice that grows step by step is in memory twice at each step.
func (b *builder) reserve(ctx context.Context, f File, mark string) error {
	r, err := f.Open(ctx)
	if err != nil {
		return err
	}
	defer r.Close()
	n, lines := 0, bufio.NewScanner(r)
	lines.Buffer(make([]byte, table.SniffLen), table.MaxEntryBytes)
	for n < maxEntries && ctx.Err() == nil && lines.Scan() { // the parser reports any error, with its line
		if bytes.Contains(lines.Bytes(), []byte(mark)) {
			n++
		}
	}
	b.list.Entries = slices.Grow(b.list.Entries, n)
	return nil
}

// intern returns the table's value for key. If there is none, it returns value, and stores it if there is room.
func intern[K comparable, V any](table map[K]V, key K, value V) V {
	if known, there := table[key]; there {
		return known
	}
	if len(table) < maxInterned {
		table[key] = value
	}
	return value
}

// reuse returns was if it equals values, and otherwise values without spare capacity.
func reuse[T comparable](values, was []T) []T {
	switch {
	case len(values) == 0:
		return nil
	case slices.Equal(values, was):
		return was
	case cap(values) > len(values):
		return append(make([]T, 0, len(values)), values...)
	}
	return values
}

// unshare gives a compacted entry its own slices, so that it can be changed.
func (e *Entry) unshare() {
	e.Names, e.Births, e.Documents = slices.Clone(e.Names), slices.Clone(e.Births), slices.Clone(e.Documents)
	e.Nationalities, e.Programs = slices.Clone(e.Nationalities), slices.Clone(e.Programs)
	e.FormerIDs = slices.Clone(e.FormerIDs)
}
