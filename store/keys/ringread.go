package keys

import (
	"bytes"
	"encoding/binary"
	"fmt"
)

// decodeRing parses the output of encode and puts the ring keys into the page. The input is authenticated,
// but is still validated so that a bug in a writer causes an error rather than a wrong key.
func decodeRing(b []byte, p *keyPage) (*ring, error) {
	c := &decoder{rest: b}
	r := &ring{serial: c.u64(), tenants: map[string]*erasureKeys{}}
	n := int(c.u16())
	c.require(1 <= n && n <= maxRing, "number of ring keys")
	for i := 0; i < n && c.err == nil; i++ {
		k := ringKey{version: c.u32(), state: c.readKeyState(), created: int64(c.u64())}
		copy(p.key(ringAt + i)[:], c.readBytes(keySize))
		c.require(k.version > 0 && (i == 0 || k.version > r.keys[i-1].version), "version of a ring key")
		r.keys = append(r.keys, k)
	}
	n = int(c.u16())
	c.require(1 <= n && n <= maxSigning, "number of signing keys")
	for i := 0; i < n && c.err == nil; i++ {
		s := signingKey{id: c.u32(), state: c.readKeyState(), created: int64(c.u64())}
		copy(s.public[:], c.readBytes(32))
		s.record = c.readWrappedKey(s.state)
		c.require(s.id > 0 && (i == 0 || s.id > r.signing[i-1].id), "id of a signing key")
		r.signing = append(r.signing, s)
	}
	before := ""
	for range c.u32() {
		name := string(c.readBytes(int(c.u8())))
		c.require(name > before, "order of tenants")
		e := new(erasureKeys)
		c.readErasureKeys(e)
		if c.err != nil {
			break
		}
		r.tenants[name], before = e, name
	}
	c.require(len(c.rest) == 0, "end")
	if c.err == nil {
		at, _ := r.activeKey()
		c.require(at != 0, "active key")
		c.require(areValidSigners(r.signers()), "number of keys that sign")
	}
	if c.err != nil {
		return nil, c.err
	}
	return r, nil
}

// areValidSigners reports whether there is one active key and at most one overlapping key.
func areValidSigners(signers []signingKey) bool {
	switch len(signers) {
	case 1:
		return signers[0].state == active
	case 2:
		return signers[0].state == active && signers[1].state == decryptOnly
	}
	return false
}

func (d *decoder) readErasureKeys(e *erasureKeys) {
	for shard := range e {
		n := int(d.u16())
		for i := 0; i < n && d.err == nil; i++ {
			k := erasureKey{epoch: d.u32(), state: d.readKeyState()}
			k.record = d.readWrappedKey(k.state)
			d.require(k.epoch > 0 && (i == 0 || k.epoch > e[shard][i-1].epoch), "epoch of an erasure key")
			e[shard] = append(e[shard], k)
		}
	}
}

// decoder decodes values from a byte slice. After the first error it returns zeros.
type decoder struct {
	rest []byte
	err  error
}

func (d *decoder) require(ok bool, what string) {
	if !ok && d.err == nil {
		d.err = fmt.Errorf("%s %w: invalid %s", keyringName, ErrFormat, what)
	}
}

func (d *decoder) readBytes(n int) []byte {
	d.require(n <= len(d.rest), "length")
	if d.err != nil {
		return nil
	}
	b := d.rest[:n]
	d.rest = d.rest[n:]
	return b
}

func (d *decoder) u8() byte {
	if b := d.readBytes(1); b != nil {
		return b[0]
	}
	return 0
}

func (d *decoder) u16() uint16 {
	if b := d.readBytes(2); b != nil {
		return binary.BigEndian.Uint16(b)
	}
	return 0
}

func (d *decoder) u32() uint32 {
	if b := d.readBytes(4); b != nil {
		return binary.BigEndian.Uint32(b)
	}
	return 0
}

func (d *decoder) u64() uint64 {
	if b := d.readBytes(8); b != nil {
		return binary.BigEndian.Uint64(b)
	}
	return 0
}

func (d *decoder) readKeyState() keyState {
	s := keyState(d.u8())
	d.require(active <= s && s <= destroyed, "state of a key")
	return s
}

// readWrappedKey reads a wrapped key, which is empty if the key was destroyed. It returns a copy, because the
// surrounding plaintext is wiped.
func (d *decoder) readWrappedKey(s keyState) []byte {
	b := d.readBytes(int(d.u8()))
	d.require(len(b) == wrappedSize && s != destroyed || len(b) == 0 && s == destroyed, "wrapped key")
	return bytes.Clone(b)
}
