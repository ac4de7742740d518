package keys

import (
	"context"
	"errors"
	"fmt"

	"github.com/openbao/openbao/sdk/v2/helper/shamir"
)

// isValidSplit reports whether the numbers are valid for Shamir sharing over GF(2^8), which has 255 non-zero
// points.
func isValidSplit(threshold, shares int) bool {
	return 2 <= threshold && threshold <= shares && shares <= 255
}

// AddShamir adds a slot that any threshold of the shares can open. The shares are returned only once and
// never stored.
func (s *Store) AddShamir(threshold, shares int) (Slot, []string, error) {
	var secret key
	defer clear(secret[:])
	n, texts, err := s.newShamirSlot(threshold, shares, &secret)
	if err != nil {
		return Slot{}, nil, err
	}
	added, err := s.addSlot(n, &secret)
	if err != nil {
		return Slot{}, nil, err
	}
	return added, texts, nil
}

// newShamirSlot generates a secret, and returns its shares and a slot that wraps nothing yet.
func (s *Store) newShamirSlot(threshold, shares int, secret *key) (n storedSlot, texts []string, err error) {
	if !isValidSplit(threshold, shares) {
		return n, nil, fmt.Errorf("%d of %d %w", threshold, shares, ErrShares)
	}
	if n, err = s.newSlot(Shamir); err != nil {
		return n, nil, err
	}
	n.Threshold, n.Shares = threshold, shares
	id, err := parseSlotID(n.ID)
	if err != nil {
		return n, nil, err
	}
	if err := s.random(secret[:]); err != nil {
		return n, nil, err
	}
	parts, err := shamir.Split(secret[:], shares, threshold)
	if err != nil {
		return n, nil, fmt.Errorf("splitting a secret: %w", err)
	}
	for _, part := range parts { // each part is the y bytes, then x
		one := share{slot: id, threshold: byte(threshold), index: part[keySize], secret: key(part[:keySize])}
		texts = append(texts, one.encode(sharePrefix))
		clear(one.secret[:])
		clear(part)
	}
	return n, texts, nil
}

// SharesNeeded returns how many shares of a share's slot must be given.
func SharesNeeded(text string) (int, error) {
	one, err := parseShare(sharePrefix, text)
	if err != nil {
		return 0, fmt.Errorf("%w: %w", ErrDamagedShare, err)
	}
	clear(one.secret[:])
	return int(one.threshold), nil
}

// VerifyShares proves that the shares open a slot, and returns it. It works whether or not the store is sealed, and
// changes nothing. Errors: ErrDamagedShare, ErrUnknownSlot, ErrSameShare, ErrWrongShare.
func (s *Store) VerifyShares(texts []string) (Slot, error) {
	var given unsealThrottle
	defer given.wipeShares()
	f := s.seal.Load()
	for _, text := range texts {
		one, err := parseShare(sharePrefix, text)
		if err != nil {
			return Slot{}, fmt.Errorf("%w: %w", ErrDamagedShare, err)
		}
		defer clear(one.secret[:])
		sl, err := s.findShamirSlot(f, one)
		if err != nil {
			return Slot{}, err
		}
		shares, err := given.addShare(sl.ID, one)
		if err != nil {
			return Slot{}, err
		}
		if len(shares) == sl.Threshold {
			if s.opensKeyring(f, sl, shares) {
				return sl.info(), nil
			}
			break
		}
	}
	return Slot{}, ErrWrongShare
}

// opensKeyring reports whether the shares lead to the current root key. Opening the slot proves less, because root on
// the server can write a slot into the files.
func (s *Store) opensKeyring(f *sealFile, sl *storedSlot, shares []*share) bool {
	var o openedSlot
	defer o.wipe()
	s.change.Lock() // keep the key-ring file from changing
	defer s.change.Unlock()
	data, err := s.RingFile()
	if err != nil || unwrapWithShares(f, sl, shares, &o) != nil {
		return false
	}
	file, err := s.checkRingFile(data, s.RingSum())
	if err != nil || file.followLinks(&o.root, o.version, s.cluster) != nil {
		return false
	}
	plaintext, err := o.root.open(typeKeyring, file.record, s.cluster)
	clear(plaintext)
	return err == nil
}

// ShareSlot returns the id of the slot that a share belongs to.
func ShareSlot(text string) (string, error) {
	one, err := parseShare(sharePrefix, text)
	if err != nil {
		return "", fmt.Errorf("%w: %w", ErrDamagedShare, err)
	}
	clear(one.secret[:])
	return formatSlotID(one.slot), nil
}

// UnsealShare collects shares and unseals the store when the threshold is reached. A wrong share is detected
// only then, and all shares of that slot must be entered again.
func (s *Store) UnsealShare(ctx context.Context, text string) (given, needed int, err error) {
	one, err := parseShare(sharePrefix, text)
	if err != nil {
		// A typing mistake: no secret was tried, so nothing is counted.
		return 0, 0, fmt.Errorf("%w: %w", ErrDamagedShare, err)
	}
	defer clear(one.secret[:])
	name := formatSlotID(one.slot)
	err = s.tryUnseal(ctx, func(f *sealFile, o *openedSlot) (bool, error) {
		sl, err := s.findShamirSlot(f, one)
		if err != nil {
			return false, err
		}
		needed = sl.Threshold
		shares, err := s.throttle.addShare(name, one)
		given = len(shares)
		if err != nil || given < needed {
			return false, err
		}
		defer s.throttle.wipeShares(name)
		err = unwrapWithShares(f, sl, shares, o)
		if err == nil {
			return true, nil
		}
		given = 0
		if errors.Is(err, ErrWrongKey) {
			err = ErrWrongShare
		}
		return false, wrongSecretError{err}
	})
	return given, needed, err
}

func unwrapWithShares(f *sealFile, s *storedSlot, shares []*share, o *openedSlot) error {
	var parts [][]byte
	for _, one := range shares {
		part := append(make([]byte, 0, keySize+1), one.secret[:]...)
		part = append(part, one.index)
		defer clear(part)
		parts = append(parts, part)
	}
	b, err := shamir.Combine(parts)
	if err != nil {
		return fmt.Errorf("combining shares: %w", err)
	}
	defer clear(b)
	secret := key(b)
	defer clear(secret[:])
	return f.unwrap(s, &secret, o)
}
