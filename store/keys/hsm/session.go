package hsm

import (
	"cmp"
	"errors"
	"os"
	"slices"

	"github.com/miekg/pkcs11"
)

// errAEADDecryptFailed is CKR_AEAD_DECRYPT_FAILED, which PKCS#11 3.0 added.
const errAEADDecryptFailed = 0x42

// session is the child's session on a token. Keys are looked up for each call, so that a withdrawn key is noticed.
type session struct {
	library *pkcs11.Ctx
	token   string
	slot    uint
	handle  pkcs11.SessionHandle
}

func (s *session) open(library, token, slot string) (Token, error) {
	s.token = token
	if _, err := os.Stat(library); err != nil {
		return Token{}, faultf(faultDevice, "%v: set --hsm-library to the vendor's PKCS#11 library", err)
	}
	if s.library = pkcs11.New(library); s.library == nil {
		return Token{}, faultf(faultDevice, "%s cannot be loaded as a PKCS#11 library: check it and its dependencies with ldd", library)
	}
	if err := s.library.Initialize(); err != nil {
		return Token{}, err
	}
	info, err := s.findToken(slot)
	if err != nil {
		return Token{}, err
	}
	if s.handle, err = s.library.OpenSession(s.slot, pkcs11.CKF_SERIAL_SESSION|pkcs11.CKF_RW_SESSION); hasCode(err, pkcs11.CKR_TOKEN_WRITE_PROTECTED) {
		s.handle, err = s.library.OpenSession(s.slot, pkcs11.CKF_SERIAL_SESSION)
	}
	return Token{Manufacturer: info.ManufacturerID, Model: info.Model, MinPIN: info.MinPinLen, MaxPIN: info.MaxPinLen,
		CountLow: info.Flags&pkcs11.CKF_USER_PIN_COUNT_LOW != 0, FinalTry: info.Flags&pkcs11.CKF_USER_PIN_FINAL_TRY != 0,
		Locked: info.Flags&pkcs11.CKF_USER_PIN_LOCKED != 0, Lacks: s.missingMechanisms()}, err
}

// findToken finds the token by its label, because slot numbers can change between restarts. A slot only narrows the
// search, so the PIN never goes to another token that has taken its number.
func (s *session) findToken(only string) (found pkcs11.TokenInfo, err error) {
	slots, err := s.library.GetSlotList(true)
	if err != nil {
		return found, err
	}
	wanted, narrowed := parseSlot(only)
	var matches []uint
	for _, slot := range slots {
		if info, err := s.library.GetTokenInfo(slot); err == nil && info.Label == s.token {
			if matches = append(matches, slot); !narrowed || slot == wanted {
				s.slot, found = slot, info
			}
		}
	}
	switch {
	case len(matches) == 0:
		return found, faultf(faultDevice, "token %q is not present: connect the HSM, or correct --hsm-token", s.token)
	case narrowed && !slices.Contains(matches, wanted):
		return found, faultf(faultDevice, "token %q is not in slot %s, but in %d: connect the HSM, or correct --hsm-slot", s.token, only, matches)
	case !narrowed && len(matches) > 1:
		return found, faultf(faultDevice, "the tokens in the slots %d have the label %q: choose one with --hsm-slot", matches, s.token)
	}
	return found, nil
}

// missingMechanisms returns the mechanisms of this package that the token does not list, or nil if it gives no list.
func (s *session) missingMechanisms() (missing []Mechanism) {
	listed, err := s.library.GetMechanismList(s.slot)
	if err != nil || len(listed) == 0 {
		return nil
	}
	for name, kind := range map[Mechanism]uint{GCM: pkcs11.CKM_AES_GCM, CBC: pkcs11.CKM_AES_CBC, KeyGen: pkcs11.CKM_AES_KEY_GEN} {
		if !slices.ContainsFunc(listed, func(m *pkcs11.Mechanism) bool { return m.Mechanism == kind }) {
			missing = append(missing, name)
		}
	}
	slices.Sort(missing)
	return missing
}

func (s *session) login(pin []byte) error {
	switch err := s.library.Login(s.handle, pkcs11.CKU_USER, string(pin)); {
	case hasCode(err, pkcs11.CKR_USER_ALREADY_LOGGED_IN):
		return nil
	case hasCode(err, pkcs11.CKR_PIN_INCORRECT, pkcs11.CKR_PIN_INVALID, pkcs11.CKR_PIN_LEN_RANGE):
		return faultf(faultWrongPIN, "token %q rejected the PIN", s.token)
	case hasCode(err, pkcs11.CKR_PIN_LOCKED, pkcs11.CKR_PIN_EXPIRED):
		return faultf(faultPINLocked, "the PIN of token %q is locked or has expired: ask the HSM's security officer to renew it", s.token)
	default:
		return err
	}
}

// findKeys returns the AES keys with a label. A token that is removed or logged out may find nothing without
// failing, so an empty result counts only if the session is still good.
func (s *session) findKeys(label string) ([]pkcs11.ObjectHandle, error) {
	if err := s.library.FindObjectsInit(s.handle, keyAttributes(label)); err != nil {
		return nil, err
	}
	found, err := s.readFound()
	if err := errors.Join(err, s.library.FindObjectsFinal(s.handle)); err != nil || len(found) > 0 {
		return found, err
	}
	if _, err := s.library.GetTokenInfo(s.slot); err != nil {
		return nil, err
	}
	info, err := s.library.GetSessionInfo(s.handle)
	if err == nil && info.State != pkcs11.CKS_RW_USER_FUNCTIONS && info.State != pkcs11.CKS_RO_USER_FUNCTIONS {
		err = pkcs11.Error(pkcs11.CKR_USER_NOT_LOGGED_IN)
	}
	return nil, err
}

// readFound returns all results of the current search, which a token may hand out in parts.
func (s *session) readFound() (all []pkcs11.ObjectHandle, err error) {
	for {
		part, _, err := s.library.FindObjects(s.handle, 16)
		if err != nil || len(part) == 0 {
			return all, err
		}
		all = append(all, part...)
	}
}

func keyAttributes(label string) []*pkcs11.Attribute {
	return []*pkcs11.Attribute{
		pkcs11.NewAttribute(pkcs11.CKA_CLASS, pkcs11.CKO_SECRET_KEY),
		pkcs11.NewAttribute(pkcs11.CKA_KEY_TYPE, pkcs11.CKK_AES),
		pkcs11.NewAttribute(pkcs11.CKA_LABEL, label),
	}
}

func (s *session) findKey(label string) (pkcs11.ObjectHandle, error) {
	found, err := s.findKeys(label)
	switch {
	case err != nil:
		return 0, err
	case len(found) == 0:
		return 0, s.absent(label)
	case len(found) > 1:
		return 0, s.ambiguous(label)
	}
	return found[0], nil
}

func (s *session) absent(label string) error {
	return faultf(faultKeyGone, "token %q has no AES key %q: check the label, or restore the key in the HSM", s.token, label)
}

func (s *session) ambiguous(label string) error {
	return faultf(faultRefused, "token %q has several keys with the label %q: give each its own label", s.token, label)
}

func (s *session) encrypt(label string, plaintext, aad []byte) ([]byte, error) {
	key, err := s.findKey(label)
	if err != nil {
		return nil, err
	}
	e, err := s.encryptWith(key, plaintext, aad)
	return e.bytes(), err
}

// decrypt tries every key with the label, so that a second one neither hides a withdrawal nor causes one. The key is
// gone only if the token has given a definite answer for each.
func (s *session) decrypt(label string, ciphertext, aad []byte) ([]byte, error) {
	found, err := s.findKeys(label)
	if err != nil {
		return nil, err
	}
	if len(found) == 0 {
		return nil, s.absent(label)
	}
	var failed error
	gone := faultf(faultKeyGone, "key %q of token %q is not the key that encrypted this data: restore the original key in the HSM", label, s.token)
	for _, key := range found {
		switch plaintext, err := s.tryKey(key, ciphertext, aad); {
		case err == nil:
			return plaintext, nil
		case isForbidden(err):
			gone = faultf(faultKeyGone, "key %q of token %q may not decrypt: allow that, and the mechanism that encrypted, in the HSM", label, s.token)
		case !errors.Is(err, errOtherKey):
			failed = err
		}
	}
	return nil, cmp.Or(failed, gone)
}

var errOtherKey = errors.New("another key encrypted the data")

// tryKey decrypts with one key. It returns errOtherKey if the token works and the key does not fit.
func (s *session) tryKey(key pkcs11.ObjectHandle, ciphertext, aad []byte) ([]byte, error) {
	e, err := parseEnvelope(ciphertext)
	if err != nil {
		return nil, err
	}
	plaintext, err := s.decryptWith(key, e, aad)
	if e.form == formCBC { // the token checks no tag, so none of its errors means a wrong key
		return plaintext, err
	}
	// Some libraries report a wrong tag like a failure of the device. A round trip tells the two apart.
	if !hasCode(err, pkcs11.CKR_ENCRYPTED_DATA_INVALID, pkcs11.CKR_ENCRYPTED_DATA_LEN_RANGE, errAEADDecryptFailed) &&
		!(hasCode(err, pkcs11.CKR_GENERAL_ERROR, pkcs11.CKR_FUNCTION_FAILED) && s.answers(key)) {
		return plaintext, err
	}
	if plaintext, err := s.decryptWith(key, e, aad); err == nil { // the failure was transient
		return plaintext, nil
	}
	return nil, errOtherKey
}

// isForbidden reports whether the token has refused to use a key, by its usage flags or its allowed mechanisms.
func isForbidden(err error) bool {
	return hasCode(err, pkcs11.CKR_KEY_FUNCTION_NOT_PERMITTED, pkcs11.CKR_MECHANISM_INVALID)
}

// answers reports whether the token completes a round trip with a key, or says that the key may not make one.
func (s *session) answers(key pkcs11.ObjectHandle) bool {
	e, err := s.encryptWith(key, make([]byte, keyBytes), nil)
	if err == nil {
		_, err = s.decryptWith(key, e, nil)
	}
	return err == nil || isForbidden(err)
}

func (s *session) generate(label string) error {
	if found, err := s.findKeys(label); err != nil || len(found) > 0 {
		return err
	}
	template := append(keyAttributes(label), pkcs11.NewAttribute(pkcs11.CKA_VALUE_LEN, keyBytes))
	for _, a := range []uint{pkcs11.CKA_TOKEN, pkcs11.CKA_PRIVATE, pkcs11.CKA_SENSITIVE, pkcs11.CKA_ENCRYPT, pkcs11.CKA_DECRYPT} {
		template = append(template, pkcs11.NewAttribute(a, true))
	}
	for _, a := range []uint{pkcs11.CKA_EXTRACTABLE, pkcs11.CKA_WRAP, pkcs11.CKA_UNWRAP} {
		template = append(template, pkcs11.NewAttribute(a, false))
	}
	_, err := s.library.GenerateKey(s.handle, mechanism(pkcs11.CKM_AES_KEY_GEN, nil), template)
	if hasCode(err, pkcs11.CKR_MECHANISM_INVALID) {
		return faultf(faultRefused, "token %q lacks %s: make an AES key with the vendor's tool, and name it with --hsm-key", s.token, KeyGen)
	}
	return err
}

func (s *session) destroy(label string) error {
	found, err := s.findKeys(label)
	switch {
	case err != nil || len(found) == 0:
		return err
	case len(found) > 1:
		return s.ambiguous(label)
	}
	return s.library.DestroyObject(s.handle, found[0])
}

// classify recognises the errors after which the session is still good. All others count as a failed device.
func (s *session) classify(err error, q request) error {
	switch {
	case q.Op == opOpen || q.Op == opLogin:
		return err
	case hasCode(err, pkcs11.CKR_KEY_FUNCTION_NOT_PERMITTED):
		return faultf(faultKeyGone, "key %q of token %q may not %s: allow it in the HSM", q.Label, s.token, q.Op)
	case hasCode(err, pkcs11.CKR_MECHANISM_INVALID, pkcs11.CKR_MECHANISM_PARAM_INVALID, pkcs11.CKR_FUNCTION_NOT_SUPPORTED,
		pkcs11.CKR_ACTION_PROHIBITED, pkcs11.CKR_TEMPLATE_INCONSISTENT, pkcs11.CKR_TEMPLATE_INCOMPLETE, pkcs11.CKR_ATTRIBUTE_VALUE_INVALID,
		pkcs11.CKR_ATTRIBUTE_TYPE_INVALID, pkcs11.CKR_SESSION_READ_ONLY, pkcs11.CKR_TOKEN_WRITE_PROTECTED, pkcs11.CKR_DEVICE_MEMORY):
		return faultf(faultRefused, "token %q refuses to %s (key %q: %v): check its policy and its free space", s.token, q.Op, q.Label, err)
	}
	return err
}

func hasCode(err error, codes ...pkcs11.Error) bool {
	var code pkcs11.Error
	return errors.As(err, &code) && slices.Contains(codes, code)
}
