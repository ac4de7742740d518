package keys

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"slices"
)

// ShardEpochs selects shards of a tenant, each with an epoch.
type ShardEpochs struct {
	Tenant *Tenant
	Epochs map[byte]uint32
}

// PrepareErasureKeyRotation prepares a change that gives each shard an active erasure key with an epoch above
// the given one, generating keys as needed. Earlier keys can still decrypt until the change from
// PrepareErasureKeyDestruction is adopted. It returns nil if no new key is needed.
func (s *Store) PrepareErasureKeyRotation(of []ShardEpochs) (*RingChange, error) {
	return s.changeShards(of, s.sealRing, func(t *Tenant, k *tenantKeys, shard byte, above uint32, all []erasureKey) ([]erasureKey, bool, error) {
		last := len(all) - 1
		if last < 0 || all[last].state != active {
			return nil, false, fmt.Errorf("shard %d has no active erasure key: %w", shard, ErrUnknownKey)
		}
		if all[last].epoch > above {
			return all, false, nil
		}
		var fresh key
		defer clear(fresh[:])
		if err := s.random(fresh[:]); err != nil {
			return nil, false, err
		}
		epoch := all[last].epoch + 1
		record, err := k.seal(typeErasureKey, fresh[:], erasureParts(t.id, shard, epoch)...)
		if err != nil {
			return nil, false, err
		}
		all = slices.Clone(all)
		all[last].state = decryptOnly
		return append(all, erasureKey{epoch: epoch, state: active, record: record}), true, nil
	})
}

// PrepareErasureKeyDestruction prepares a change that destroys each shard's erasure keys below the given
// epoch, except the active one. This erases whatever they wrap. The change also rotates the root key, so that
// older copies of the key-ring cannot be decrypted either. It returns nil if there are no such keys.
func (s *Store) PrepareErasureKeyDestruction(of []ShardEpochs) (*RingChange, error) {
	return s.changeShards(of, s.rotateRoot, func(_ *Tenant, _ *tenantKeys, _ byte, below uint32, all []erasureKey) ([]erasureKey, bool, error) {
		left := slices.DeleteFunc(slices.Clone(all), func(k erasureKey) bool { return k.epoch < below && k.state != active })
		return left, len(left) < len(all), nil
	})
}

// changeShards prepares a change that replaces each shard's erasure keys with the result of change. It
// returns nil if nothing changed.
func (s *Store) changeShards(of []ShardEpochs, seals func(*keyPage, *ring) (*RingChange, error),
	change func(t *Tenant, k *tenantKeys, shard byte, epoch uint32, all []erasureKey) ([]erasureKey, bool, error)) (*RingChange, error) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.page == nil {
		return nil, ErrSealed
	}
	next := *s.ring.Load()
	next.serial++
	next.tenants = maps.Clone(next.tenants)
	changed := false
	for _, o := range of {
		if o.Tenant.page != s.page {
			return nil, ErrSealed
		}
		before, err := o.Tenant.erasureKeys()
		if err != nil {
			return nil, err
		}
		k, err := o.Tenant.unmaskKeys()
		if err != nil {
			return nil, err
		}
		defer k.clear()
		after := *before
		for shard, epoch := range o.Epochs {
			all, other, err := change(o.Tenant, k, shard, epoch, before[shard])
			if err != nil {
				return nil, fmt.Errorf("tenant %s: %w", o.Tenant.id, err)
			}
			changed = changed || other
			after[shard] = all
		}
		next.tenants[o.Tenant.id] = &after
	}
	if !changed {
		return nil, nil
	}
	return seals(s.page, &next)
}

// Epoch returns the epoch of a shard's active erasure key.
func (t *Tenant) Epoch(shard byte) (epoch uint32, err error) {
	err = t.withKeys(func(*tenantKeys) error {
		e, err := t.erasureKeys()
		if err != nil {
			return err
		}
		k, err := e.activeKey(shard)
		if err == nil {
			epoch = k.epoch
		}
		return err
	})
	return epoch, err
}

// WrappedKey is a subject's wrapped key, as stored by the caller.
type WrappedKey struct {
	Subject string
	Key     []byte
}

// Rewrap rewraps subject keys with the active erasure keys of their shards. It works on a batch so that each
// erasure key is decrypted only once. Keys that can no longer be decrypted are omitted, with the reasons in
// lost. It works for a locked tenant; for an unlocked one that has a secret, it also protects the keys.
func (t *Tenant) Rewrap(all []WrappedKey) (fresh []WrappedKey, lost []error, err error) {
	err = t.withKeys(func(k *tenantKeys) error {
		e, err := t.erasureKeys()
		if err != nil {
			return err
		}
		w := k.newUnwrapper()
		type use struct {
			*erasureKey
			recordType
		}
		ready := map[use]*recordCipher{}
		open := func(shard byte, k *erasureKey, kind recordType) (*recordCipher, error) {
			if b := ready[use{k, kind}]; b != nil {
				return b, nil
			}
			var erasure key
			defer clear(erasure[:])
			if err := w.open(&erasure, t.id, shard, k); err != nil {
				return nil, err
			}
			b, err := erasure.newCipher(kind, k.epoch)
			ready[use{k, kind}] = b
			return b, err
		}
		for _, u := range all {
			moved, err := t.rewrapSubjectKey(k, e, u, open)
			switch {
			case errors.Is(err, ErrErased), errors.Is(err, ErrAltered), errors.Is(err, ErrWrongKey), errors.Is(err, ErrFormat):
				lost = append(lost, fmt.Errorf("subject %s: %w", u.Subject, err))
			case err != nil:
				return err
			default:
				fresh = append(fresh, WrappedKey{u.Subject, moved})
			}
		}
		return nil
	})
	return fresh, lost, err
}

func (t *Tenant) rewrapSubjectKey(k *tenantKeys, e *erasureKeys, u WrappedKey,
	open func(byte, *erasureKey, recordType) (*recordCipher, error)) ([]byte, error) {
	h, err := parseHeader(u.Key)
	if err != nil {
		return nil, err
	}
	shard := Shard(u.Subject)
	before, err := e.find(shard, h.version)
	if err != nil {
		return nil, err
	}
	after, err := e.activeKey(shard)
	if err != nil {
		return nil, err
	}
	kind := subjectRecordType(u.Key)
	from, err := open(shard, before, kind)
	if err != nil {
		return nil, err
	}
	parts := wrapParts(t.id, u.Subject, shard)
	plaintext, err := from.openSubjectRecord(u.Key, parts...)
	if err != nil {
		return nil, err
	}
	defer clear(plaintext)
	if kind == typeSubjectKey {
		kind, plaintext, err = k.encodeSubjectKey((*key)(plaintext))
		defer clear(plaintext)
		if err != nil {
			return nil, err
		}
	}
	to, err := open(shard, after, kind)
	if err != nil {
		return nil, err
	}
	return to.seal(plaintext, parts...), nil
}

// SealTransient encrypts a tenant's value that becomes unreadable at the next erasure of any of its subjects.
// The key is derived from all active erasure keys, and from the tenant's secret if it has one.
func (t *Tenant) SealTransient(place FieldLocation, plaintext []byte) (sealed []byte, err error) {
	if err := checkSealArgs(place, plaintext); err != nil {
		return nil, err
	}
	err = t.withTransientKey(func(k *key, now uint32) error {
		sealed, err = k.seal(typeTransient, now, plaintext, t.aadParts(place)...)
		return err
	})
	return sealed, err
}

// OpenTransient decrypts the output of SealTransient. It returns ErrErased if the value has expired.
func (t *Tenant) OpenTransient(place FieldLocation, sealed []byte) (plaintext []byte, err error) {
	if err := checkOpenArgs(place, sealed); err != nil {
		return nil, err
	}
	h, err := parseHeader(sealed)
	if err != nil {
		return nil, err
	}
	err = t.withTransientKey(func(k *key, now uint32) error {
		if h.typ == typeTransient && h.version != now {
			return ErrErased
		}
		plaintext, err = k.open(typeTransient, sealed, t.aadParts(place)...)
		return err
	})
	return plaintext, err
}

// TransientVersion returns a number that changes whenever the values encrypted by SealTransient expire.
func (t *Tenant) TransientVersion() (now uint32, err error) {
	err = t.withKeys(func(*tenantKeys) error {
		e, err := t.erasureKeys()
		if err != nil {
			return err
		}
		now, err = e.epochSum()
		return err
	})
	return now, err
}

// epochSum returns the sum of the active epochs, which increases whenever one of them does.
func (e *erasureKeys) epochSum() (n uint32, err error) {
	for shard := range e {
		k, err := e.activeKey(byte(shard))
		if err != nil {
			return 0, err
		}
		n += k.epoch
	}
	return n, nil
}

func (t *Tenant) withTransientKey(f func(k *key, now uint32) error) error {
	return t.withUnlockedKeys(func(k *tenantKeys) error {
		e, err := t.erasureKeys()
		if err != nil {
			return err
		}
		now, err := e.epochSum()
		if err != nil {
			return err
		}
		w := k.newUnwrapper()
		all := sha256.New()
		var erasure, passing key
		defer clear(erasure[:])
		defer clear(passing[:])
		for shard := range e {
			k, err := e.activeKey(byte(shard))
			if err != nil {
				return err
			}
			if err := w.open(&erasure, t.id, byte(shard), k); err != nil {
				return err
			}
			all.Write(erasure[:])
		}
		if k.since != 0 {
			all.Write(k.secret[:])
		}
		all.Sum(passing[:0])
		return f(&passing, now)
	})
}
