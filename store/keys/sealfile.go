package keys

import (
	"bytes"
	"crypto/hkdf"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

const (
	sealName         = "seal.json"
	sealFormat       = 1
	staleSlotsFormat = 2 // some slots hold an earlier root key
	hsmFormat        = 3 // the file has fields about an HSM
	slotIDSize       = 8

	// maxSlots allows a few methods for a few people. Paths are bounded by PATH_MAX (limits.h), and all of
	// them fit in the file even if JSON escapes every byte as six.
	maxSlots    = 16
	maxPath     = 4096
	maxSealFile = 512 << 10
)

// SlotKind is the type of secret that opens a slot.
type SlotKind string

const (
	File       SlotKind = "file"
	Passphrase SlotKind = "passphrase"
	Shamir     SlotKind = "shamir"
	HSM        SlotKind = "hsm"
)

// Slot describes one way to unseal the store.
type Slot struct {
	ID                string
	Kind              SlotKind
	Created           time.Time
	Path              string // path of the key file
	Threshold, Shares int    // parameters of a Shamir slot
	Given             int    // shares entered so far
	HSMKey            HSMKeyName
	Cluster           bool // the slot unseals every node
}

// sealFile is the content of seal.json. Nothing in it is secret by itself: each slot holds the root key
// wrapped by the slot's secret.
type sealFile struct {
	Format  int    `json:"format"`
	Cluster string `json:"cluster"`
	// RootVersion increases when the root key is rotated.
	RootVersion uint32 `json:"root_version"`
	// Check verifies that a root key belongs to this cluster. See rootCheck.
	Check []byte       `json:"check"`
	Slots []storedSlot `json:"slots"`
	// RetiredHSMKeys are the managed HSM keys that no slot uses, until they are destroyed.
	RetiredHSMKeys []HSMKeyName `json:"retired_hsm_keys,omitempty"`
	// Manual is set while an operator keeps the store sealed. See SetManual.
	Manual bool `json:"manual,omitempty"`
}

type storedSlot struct {
	ID        string        `json:"id"`
	Kind      SlotKind      `json:"kind"`
	Created   time.Time     `json:"created"`
	Path      string        `json:"path,omitempty"`
	Argon2id  *argon2Params `json:"argon2id,omitempty"`
	Threshold int           `json:"threshold,omitempty"`
	Shares    int           `json:"shares,omitempty"`
	HSM       *hsmSecret    `json:"hsm,omitempty"`
	wrappedRoot
	// Before is the wrapping that the key file opens until it has its new secret.
	Before *wrappedRoot `json:"before,omitempty"`
}

// wrappedRoot is a root key wrapped by a slot's secret.
type wrappedRoot struct {
	// RootVersion and Check are set for an earlier root key. If they are empty, the file's values apply.
	RootVersion uint32 `json:"root_version,omitempty"`
	Check       []byte `json:"check,omitempty"`
	Wrapped     []byte `json:"wrapped"`
}

func parseSealFile(data []byte) (*sealFile, error) {
	if len(data) > maxSealFile {
		return nil, fmt.Errorf("%d bytes: %w of %d", len(data), ErrLimit, maxSealFile)
	}
	d := json.NewDecoder(bytes.NewReader(data))
	d.DisallowUnknownFields()
	f := new(sealFile)
	if err := d.Decode(f); err != nil {
		return nil, fmt.Errorf("%w: %v", ErrFormat, err)
	}
	if _, err := d.Token(); err != io.EOF {
		return nil, fmt.Errorf("%w: unexpected data after the JSON value", ErrFormat)
	}
	if err := f.validate(); err != nil {
		return nil, err
	}
	return f, nil
}

func (f *sealFile) validate() error {
	switch {
	case f.Format < sealFormat || f.Format > hsmFormat:
		return fmt.Errorf("format %d %w (expected format %d to %d)", f.Format, ErrFormat, sealFormat, hsmFormat)
	case len(f.Check) != sha256.Size, f.RootVersion == 0:
		return fmt.Errorf("%w: check or root_version is missing", ErrFormat)
	case len(f.Slots) == 0 || len(f.Slots) > maxSlots:
		return fmt.Errorf("%d slots: %w: expected 1 to %d", len(f.Slots), ErrFormat, maxSlots)
	}
	if err := checkName("cluster", f.Cluster); err != nil {
		return err
	}
	for i := range f.Slots {
		s := &f.Slots[i]
		if err := s.validate(); err != nil {
			return fmt.Errorf("slot %d: %w", i+1, err)
		}
		if f.find(s.ID) != s {
			return fmt.Errorf("slot %d: %w: duplicate id", i+1, ErrFormat)
		}
		if s.HSM != nil && slices.Contains(f.RetiredHSMKeys, s.HSM.HSMKeyName) {
			return fmt.Errorf("slot %d: %w: its HSM key is retired", i+1, ErrFormat)
		}
	}
	if slices.ContainsFunc(f.RetiredHSMKeys, func(n HSMKeyName) bool { return !n.IsManaged() }) {
		return fmt.Errorf("%w: a retired HSM key is not a managed key", ErrFormat)
	}
	return nil
}

func (s *storedSlot) validate() error {
	if id, err := parseSlotID(s.ID); err != nil || formatSlotID(id) != s.ID {
		return fmt.Errorf("%w: id", ErrFormat)
	}
	for _, w := range []*wrappedRoot{&s.wrappedRoot, s.Before} {
		if w != nil && (len(w.Wrapped) != wrappedSize || (w.RootVersion != 0) != (len(w.Check) == sha256.Size) || w.RootVersion == 0 && len(w.Check) > 0) {
			return fmt.Errorf("%w: invalid value of wrapped, root_version or check", ErrFormat)
		}
	}
	var ok bool
	switch s.Kind {
	case File:
		ok = filepath.IsAbs(s.Path) && len(s.Path) <= maxPath && s.Argon2id == nil && s.Threshold == 0 && s.Shares == 0
	case Passphrase:
		ok = s.Path == "" && s.Argon2id.isValid() && s.Threshold == 0 && s.Shares == 0
	case Shamir:
		ok = s.Path == "" && s.Argon2id == nil && isValidSplit(s.Threshold, s.Shares)
	case HSM:
		ok = s.Path == "" && s.Argon2id == nil && s.Threshold == 0 && s.Shares == 0 && s.HSM.isValid()
	}
	if !ok || s.Kind != HSM && s.HSM != nil {
		return fmt.Errorf("%w: invalid fields for slot kind %.20q", ErrFormat, s.Kind)
	}
	return nil
}

func (f *sealFile) find(id string) *storedSlot {
	if i := slices.IndexFunc(f.Slots, func(s storedSlot) bool { return s.ID == id }); i >= 0 {
		return &f.Slots[i]
	}
	return nil
}

func (f *sealFile) slotsOfKind(kind SlotKind) []storedSlot {
	var all []storedSlot
	for _, s := range f.Slots {
		if s.Kind == kind {
			all = append(all, s)
		}
	}
	return all
}

func (f *sealFile) write(dir string) error {
	f.Format = sealFormat
	if slices.ContainsFunc(f.Slots, func(s storedSlot) bool { return s.isStale() }) {
		f.Format = staleSlotsFormat
	}
	if len(f.slotsOfKind(HSM)) > 0 || len(f.RetiredHSMKeys) > 0 || f.Manual {
		f.Format = hsmFormat
	}
	data, err := json.MarshalIndent(f, "", "  ")
	if err != nil {
		return err
	}
	return writeFile(filepath.Join(dir, sealName), append(data, '\n'))
}

// unwrap opens a slot with its secret and verifies the root key in it. It returns ErrWrongKey if the secret
// is wrong, and ErrAltered if the slot is damaged.
func (f *sealFile) unwrap(s *storedSlot, secret *key, o *openedSlot) error {
	w := &s.wrappedRoot
	if s.Before != nil && s.Before.isOpenedBy(s, secret, f.Cluster) {
		w = s.Before
	}
	if err := secret.openKey(&o.root, typeSlot, w.Wrapped, f.Cluster, s.ID, string(s.Kind)); err != nil {
		return fmt.Errorf("slot %s: %w", s.ID, err)
	}
	check, err := o.root.rootCheck(f.Cluster)
	if err != nil {
		return err
	}
	want := f.Check
	if o.version = f.RootVersion; w.RootVersion != 0 {
		o.version, want = w.RootVersion, w.Check
	}
	if !hmac.Equal(check, want) {
		return fmt.Errorf("slot %s holds another root key: it %w", s.ID, ErrAltered)
	}
	o.slot, o.secret = s.ID, *secret
	return nil
}

// isOpenedBy reports whether secret unwraps w.
func (w *wrappedRoot) isOpenedBy(s *storedSlot, secret *key, cluster string) bool {
	var k key
	defer clear(k[:])
	return secret.openKey(&k, typeSlot, w.Wrapped, cluster, s.ID, string(s.Kind)) == nil
}

// rootCheck returns the HMAC-SHA256 of the cluster name under a key derived from the root key.
func (k *key) rootCheck(cluster string) ([]byte, error) {
	derived, err := hkdf.Key(sha256.New, k[:], nil, "gatehouse/root/check/1", keySize)
	if err != nil {
		return nil, err
	}
	defer clear(derived)
	mac := hmac.New(sha256.New, derived)
	mac.Write([]byte(cluster))
	return mac.Sum(nil), nil
}

const slotPrefix = "slt_"

func formatSlotID(id [slotIDSize]byte) string {
	return slotPrefix + strings.ToLower(textEncoding.EncodeToString(id[:]))
}

func parseSlotID(name string) (id [slotIDSize]byte, err error) {
	rest, ok := strings.CutPrefix(name, slotPrefix)
	if !ok || len(rest) != textEncoding.EncodedLen(slotIDSize) {
		return id, ErrFormat
	}
	b, err := textEncoding.DecodeString(strings.ToUpper(rest))
	if err != nil || len(b) != slotIDSize {
		return id, ErrFormat
	}
	return [slotIDSize]byte(b), nil
}
