package word

// keyChains maps keys to word IDs in a third of the memory of a map of slices, and without pointers for the
// garbage collector to follow. It stores only a key's hash, so a lookup may return other words too.
type keyChains struct {
	last  map[uint64]int32 // position of a key's latest link
	links []link           // the first is unused, so that 0 ends a chain
}

type link struct{ id, previous int32 }

func newKeyChains() keyChains { return keyChains{last: map[uint64]int32{}, links: make([]link, 1)} }

func (c *keyChains) add(kind byte, key string, id int32) {
	h := hashKey(kind, key)
	c.links = append(c.links, link{id, c.last[h]})
	c.last[h] = int32(len(c.links) - 1)
}

// appendIDs appends the IDs that were added with a key of some kind.
func (c *keyChains) appendIDs(ids []int32, kind byte, key string) []int32 {
	for at := c.last[hashKey(kind, key)]; at != 0; at = c.links[at].previous {
		ids = append(ids, c.links[at].id)
	}
	return ids
}

// hashKey is FNV-1a. It has no seed, because all nodes must find the same words.
func hashKey(kind byte, key string) uint64 {
	const offset, prime = 14695981039346656037, 1099511628211
	h := (offset ^ uint64(kind)) * prime
	for i := range len(key) {
		h = (h ^ uint64(key[i])) * prime
	}
	return h
}
