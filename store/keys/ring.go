package keys

import (
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
)

const (
	keyringName = "keyring"
	// The file is an unencrypted preamble followed by one record.
	keyringMagic  = "GHKEYRNG"
	keyringFormat = 1 // has no root key links
	linkedFormat  = 2
	// The cluster slots precede a whole file of format 1 or 2.
	slotsFormat = 3
	// maxKeyring is the maximum size of the key-ring file, which is always read and written whole. It fits
	// about 3,000 tenants with 256 erasure keys (21 KiB per tenant).
	maxKeyring = 64 << 20

	shardCount = 256
	// maxSigning limits the signing keys; one a year is typical. Beyond it, the oldest destroyed key is
	// dropped.
	maxSigning = 64
)

// keyState is the lifecycle state of a key, as in SP 800-57 part 1, section 7.
type keyState uint8

const (
	active      keyState = 1
	decryptOnly keyState = 2 // a signing key in this state still signs alongside the active one
	destroyed   keyState = 3 // only its metadata remains
)

// ring is the content of the key-ring. It is immutable: a change creates a new one.
type ring struct {
	serial  uint64 // increases with every write, to order copies
	keys    []ringKey
	signing []signingKey
	tenants map[string]*erasureKeys
	// Stored unencrypted in the file:
	root  uint32       // version of the root key that encrypts it
	links [][]byte     // links from earlier root keys to the current root key
	slots []storedSlot // the cluster slots
}

// ringKey describes the i-th ring key; the key itself is in the page.
type ringKey struct {
	version uint32
	state   keyState
	created int64 // Unix seconds
}

type signingKey struct {
	id      uint32
	state   keyState
	created int64
	public  [32]byte
	record  []byte // the seed, wrapped by a ring key; empty if destroyed
	at      int    // the seed's position in the page; not stored
}

// erasureKeys holds one tenant's erasure keys by shard, in ascending order of epoch.
type erasureKeys [shardCount][]erasureKey

type erasureKey struct {
	epoch  uint32
	state  keyState
	record []byte // wrapped by the tenant key; empty if destroyed
}

// activeKey returns the page position and version of the active ring key.
func (r *ring) activeKey() (at int, version uint32) {
	for i, k := range r.keys {
		if k.state == active {
			at, version = ringAt+i, k.version
		}
	}
	return at, version
}

func (r *ring) find(version uint32) (at int, err error) {
	for i, k := range r.keys {
		if k.version == version && k.state != destroyed {
			return ringAt + i, nil
		}
	}
	return 0, fmt.Errorf("version %d of the ring key: %w", version, ErrUnknownKey)
}

// signers returns the keys that sign: the active one, then any overlapping one.
func (r *ring) signers() []signingKey {
	var all []signingKey
	for _, want := range []keyState{active, decryptOnly} {
		for _, k := range r.signing {
			if k.state == want {
				all = append(all, k)
			}
		}
	}
	return all
}

// withSigningKeys returns a copy of r with different signing keys.
func (r *ring) withSigningKeys(signing []signingKey) *ring {
	next := *r
	next.serial++
	next.signing = signing
	return &next
}

// find returns the erasure key of an epoch. Epochs are issued in order, so a missing one below the newest has
// been destroyed.
func (e *erasureKeys) find(shard byte, epoch uint32) (*erasureKey, error) {
	all := e[shard]
	for i := range all {
		if all[i].epoch == epoch && all[i].state != destroyed {
			return &all[i], nil
		}
	}
	if epoch == 0 || len(all) == 0 || epoch > all[len(all)-1].epoch {
		return nil, fmt.Errorf("shard %d, epoch %d: %w", shard, epoch, ErrUnknownKey)
	}
	return nil, ErrErased
}

func (e *erasureKeys) activeKey(shard byte) (*erasureKey, error) {
	for i := range e[shard] {
		if e[shard][i].state == active {
			return &e[shard][i], nil
		}
	}
	return nil, fmt.Errorf("shard %d has no active erasure key: %w", shard, ErrUnknownKey)
}

// withTenant returns a copy of r with a tenant added.
func (r *ring) withTenant(tenant string, e *erasureKeys) *ring {
	next := *r
	next.serial++
	next.tenants = maps.Clone(r.tenants)
	next.tenants[tenant] = e
	return &next
}

// encrypt returns the contents of the key-ring file.
func (r *ring) encrypt(p *keyPage, root *key, cluster string) ([]byte, error) {
	front := filePreamble(keyringMagic, keyringFormat, cluster)
	if len(r.links) > 0 {
		front = appendLinks(filePreamble(keyringMagic, linkedFormat, cluster), r.links)
	}
	if len(r.slots) > 0 {
		slots, err := appendClusterSlots(filePreamble(keyringMagic, slotsFormat, cluster), r.slots)
		if err != nil {
			return nil, err
		}
		front = append(slots, front...)
	}
	size := len(front) + overhead + r.size()
	if size > maxKeyring {
		return nil, fmt.Errorf("key-ring of %d bytes %w of %d: move tenants to another cluster", size, ErrLimit, maxKeyring)
	}
	plaintext := r.encode(p)
	defer clear(plaintext)
	record, err := root.seal(typeKeyring, r.root, plaintext, cluster)
	if err != nil {
		return nil, err
	}
	return append(front, record...), nil
}

// parseKeyring parses and validates the unencrypted part of the file.
func parseKeyring(data []byte, cluster string) (*ringFile, error) {
	f := &ringFile{}
	if rest, err := cutPreamble(keyringName, keyringMagic, slotsFormat, data, cluster); err == nil {
		if data, err = f.cutClusterSlots(rest); err != nil {
			return nil, err
		}
	}
	format := byte(keyringFormat)
	if len(data) > len(keyringMagic) && data[len(keyringMagic)] == linkedFormat {
		format = linkedFormat
	}
	rest, err := cutPreamble(keyringName, keyringMagic, format, data, cluster)
	if err == nil && format == linkedFormat {
		rest, err = f.cutLinks(rest)
	}
	if err != nil {
		return nil, err
	}
	h, err := parseHeader(rest)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", keyringName, err)
	}
	if h.typ != typeKeyring {
		return nil, fmt.Errorf("%s with a record of type %d %w", keyringName, h.typ, ErrFormat)
	}
	if n := len(f.links); n > 0 && f.oldestRoot()+uint32(n) != h.version {
		return nil, fmt.Errorf("%s %w: the root key links do not lead to the current root key", keyringName, ErrFormat)
	}
	f.record, f.root = rest, h.version
	return f, nil
}

// size returns the length of encode's result, so that its buffer is never reallocated.
func (r *ring) size() int {
	n := 8 + 2 + len(r.keys)*(4+1+8+keySize) + 2 + 4
	for _, s := range r.signing {
		n += 4 + 1 + 8 + 32 + 1 + len(s.record)
	}
	for name, e := range r.tenants {
		n += 1 + len(name)
		for shard := range e {
			n += 2
			for _, k := range e[shard] {
				n += 4 + 1 + 1 + len(k.record)
			}
		}
	}
	return n
}

func (r *ring) encode(p *keyPage) []byte {
	be := binary.BigEndian
	b := be.AppendUint64(make([]byte, 0, r.size()), r.serial)
	b = be.AppendUint16(b, uint16(len(r.keys)))
	for i, k := range r.keys {
		b = append(be.AppendUint32(b, k.version), byte(k.state))
		b = be.AppendUint64(b, uint64(k.created))
		b = append(b, p.key(ringAt + i)[:]...)
	}
	b = be.AppendUint16(b, uint16(len(r.signing)))
	for _, s := range r.signing {
		b = append(be.AppendUint32(b, s.id), byte(s.state))
		b = be.AppendUint64(b, uint64(s.created))
		b = append(b, s.public[:]...)
		b = appendRecord(b, s.record)
	}
	b = be.AppendUint32(b, uint32(len(r.tenants)))
	for _, name := range slices.Sorted(maps.Keys(r.tenants)) {
		b = append(append(b, byte(len(name))), name...)
		for _, keys := range r.tenants[name] {
			b = be.AppendUint16(b, uint16(len(keys)))
			for _, k := range keys {
				b = append(be.AppendUint32(b, k.epoch), byte(k.state))
				b = appendRecord(b, k.record)
			}
		}
	}
	return b
}

// appendRecord appends a length-prefixed wrapped key, which may be empty and is under 256 bytes.
func appendRecord(b, record []byte) []byte {
	return append(append(b, byte(len(record))), record...)
}
