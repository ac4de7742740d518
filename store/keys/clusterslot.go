package keys

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"slices"
)

// A cluster slot is a set of shares that unseals every node. It is stored in the unencrypted part of the key-ring file,
// and so reaches every node, also future ones, without entering the log. It keeps the root key of its time, and reaches
// the current one through the links.

// maxClusterSlots leaves room to hand out a new set of shares before the old one is removed.
const maxClusterSlots = 4

// NewClusterSlot returns a slot for PrepareClusterSlot, and its shares, which are never stored.
func (s *Store) NewClusterSlot(threshold, shares int) (info Slot, slot []byte, texts []string, err error) {
	var secret key
	defer clear(secret[:])
	n, texts, err := s.newShamirSlot(threshold, shares, &secret)
	if err != nil {
		return Slot{}, nil, nil, err
	}
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.page == nil {
		return Slot{}, nil, nil, ErrSealed
	}
	root := s.page.key(rootAt)
	if err := n.wrapRoot(root, &secret, s.cluster); err != nil {
		return Slot{}, nil, nil, err
	}
	n.RootVersion = s.ring.Load().root
	if n.Check, err = root.rootCheck(s.cluster); err != nil {
		return Slot{}, nil, nil, err
	}
	info = n.info()
	info.Cluster = true
	slot, err = json.Marshal(n)
	return info, slot, texts, err
}

// PrepareClusterSlot returns a key-ring with one more cluster slot. Errors: ErrFormat, ErrLimit.
func (s *Store) PrepareClusterSlot(slot []byte) (*RingChange, error) {
	added, err := parseClusterSlots(slices.Concat([]byte("["), slot, []byte("]")))
	if err != nil {
		return nil, err
	}
	return s.prepareClusterSlots(func(all []storedSlot) ([]storedSlot, error) {
		if len(all)+len(added) > maxClusterSlots {
			return nil, fmt.Errorf("one more set of shares %w of %d: remove one", ErrLimit, maxClusterSlots)
		}
		return append(all, added...), nil
	})
}

// PrepareClusterSlotRemoval returns a key-ring without a cluster slot. Its shares still open earlier copies of the file.
func (s *Store) PrepareClusterSlotRemoval(id string) (*RingChange, error) {
	return s.prepareClusterSlots(func(all []storedSlot) ([]storedSlot, error) {
		return slices.DeleteFunc(all, func(one storedSlot) bool { return one.ID == id }), nil
	})
}

func (s *Store) prepareClusterSlots(change func([]storedSlot) ([]storedSlot, error)) (_ *RingChange, err error) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.page == nil {
		return nil, ErrSealed
	}
	next := *s.ring.Load()
	next.serial++
	if next.slots, err = change(slices.Clone(next.slots)); err != nil {
		return nil, err
	}
	return s.prepareChange(&next)
}

// clusterSlots returns the slots of the key-ring file, also while the store is sealed.
func (s *Store) clusterSlots() []storedSlot {
	if all := s.shared.Load(); all != nil {
		return *all
	}
	return nil
}

// findShamirSlot returns the node's or the cluster's slot to which a share belongs.
func (s *Store) findShamirSlot(f *sealFile, one *share) (*storedSlot, error) {
	name := formatSlotID(one.slot)
	for _, sl := range slices.Concat(f.Slots, s.clusterSlots()) {
		if sl.ID == name && sl.Kind == Shamir && sl.Threshold == int(one.threshold) && one.index != 0 {
			return &sl, nil
		}
	}
	return nil, fmt.Errorf("the share is for slot %s (%d needed) and %w", name, one.threshold, ErrUnknownSlot)
}

func appendClusterSlots(b []byte, slots []storedSlot) ([]byte, error) {
	text, err := json.Marshal(slots)
	return append(binary.BigEndian.AppendUint16(b, uint16(len(text))), text...), err
}

// cutClusterSlots parses the output of appendClusterSlots and returns the rest of b.
func (f *ringFile) cutClusterSlots(b []byte) (rest []byte, err error) {
	d := &decoder{rest: b}
	text := d.readBytes(int(d.u16()))
	if d.err != nil {
		return nil, d.err
	}
	f.slots, err = parseClusterSlots(text)
	return d.rest, err
}

func parseClusterSlots(text []byte) (all []storedSlot, err error) {
	if json.Unmarshal(text, &all) != nil || len(all) == 0 || len(all) > maxClusterSlots ||
		slices.ContainsFunc(all, func(s storedSlot) bool { return s.validate() != nil || s.Kind != Shamir || s.RootVersion == 0 }) {
		return nil, fmt.Errorf("%s %w: invalid cluster slots", keyringName, ErrFormat)
	}
	return all, nil
}
