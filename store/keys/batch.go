package keys

import "sync"

// ForBatch returns a handle that unwraps many subjects' keys in half the time, because it keeps the cipher of each erasure key that it
// has used. The caller must drop it within seconds. It opens nothing more than t: a destroyed erasure key is still refused.
func (t *Tenant) ForBatch() *Tenant {
	batch := *t
	batch.ciphers = new(sync.Map)
	return &batch
}

type erasureCipherID struct {
	shard byte
	epoch uint32
	kind  recordType
}

// erasureCipher returns the cipher with which an erasure key wraps the subjects' keys of one kind.
func (t *Tenant) erasureCipher(k *tenantKeys, shard byte, e *erasureKey, kind recordType) (*recordCipher, error) {
	id := erasureCipherID{shard, e.epoch, kind}
	if t.ciphers != nil {
		if kept, exists := t.ciphers.Load(id); exists {
			return kept.(*recordCipher), nil
		}
	}

	var erasure key
	defer clear(erasure[:])
	if err := k.newUnwrapper().open(&erasure, t.id, shard, e); err != nil {
		return nil, err
	}
	c, err := erasure.newCipher(kind, 0)
	if err == nil && t.ciphers != nil {
		t.ciphers.Store(id, c)
	}
	return c, err
}
