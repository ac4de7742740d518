package hsm

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"slices"

	"github.com/miekg/pkcs11"
)

// Tokens disagree on who chooses the IV of AES-GCM, and some have no GCM. Each encryption finds out what its token
// accepts, and the ciphertext records what the decryption must know. store/FORMAT.md specifies the forms.

const (
	keyBytes = 32
	// AES-GCM is used with the IV and tag sizes that SP 800-38D recommends, unless the token insists on longIVBytes.
	ivBytes     = 12
	longIVBytes = 16
	tagBytes    = 16

	// formMark starts every form but the first, followed by the form's number. The first form starts with its IV,
	// which is unlikely to repeat these 64 bits.
	formMark = "gate-hsm"
)

// form is the layout of a ciphertext.
type form byte

const (
	formGCM     form = 1 // the only one that release 0.4.0 reads
	formLongGCM form = 2
	formCBC     form = 3
)

// envelope is a ciphertext taken apart.
type envelope struct {
	form    form
	iv      []byte
	dataKey []byte // only in formCBC, encrypted by the token
	sealed  []byte // the result of AES-GCM, with its tag
}

// header returns all that precedes e.sealed.
func (e envelope) header() []byte {
	if e.form == formGCM {
		return e.iv
	}
	return slices.Concat([]byte(formMark), []byte{byte(e.form)}, e.iv, e.dataKey)
}

func (e envelope) bytes() []byte { return slices.Concat(e.header(), e.sealed) }

// parseEnvelope returns errOtherKey if ciphertext is too short for any key to have encrypted it.
func parseEnvelope(ciphertext []byte) (envelope, error) {
	e, ivSize, keySize := envelope{form: formGCM}, ivBytes, 0
	if rest, marked := bytes.CutPrefix(ciphertext, []byte(formMark)); marked && len(rest) > 0 {
		switch e.form, ciphertext = form(rest[0]), rest[1:]; e.form {
		case formLongGCM:
			ivSize = longIVBytes
		case formCBC:
			ivSize, keySize = aes.BlockSize, keyBytes
		default:
			return e, faultf(faultRefused, "the secret is encrypted in form %d, which this release cannot read: upgrade this node", e.form)
		}
	}
	if len(ciphertext) < ivSize+keySize+tagBytes {
		return e, errOtherKey
	}
	e.iv, e.dataKey, e.sealed = ciphertext[:ivSize], ciphertext[ivSize:ivSize+keySize], ciphertext[ivSize+keySize:]
	return e, nil
}

func randomBytes(size int) []byte {
	b := make([]byte, size)
	rand.Read(b)
	return b
}

// errUnfit means that a token has encrypted, but that its result must not be kept.
var errUnfit = errors.New("the token's result is unfit")

// isUnsupported reports whether the token has definitely refused a way to encrypt. A failing token must not look
// like one, or a passing fault would change the form.
func isUnsupported(err error) bool {
	return errors.Is(err, errUnfit) || hasCode(err, pkcs11.CKR_MECHANISM_INVALID, pkcs11.CKR_MECHANISM_PARAM_INVALID, pkcs11.CKR_ARGUMENTS_BAD)
}

// encryptWith encrypts in the first way that the token accepts. The mechanism list cannot decide that, because it
// shows neither the rules for IVs nor what a key allows.
func (s *session) encryptWith(key pkcs11.ObjectHandle, plaintext, aad []byte) (envelope, error) {
	// A token that makes its own IV asks for zeros to overwrite, or for no IV at all.
	for _, iv := range [][]byte{randomBytes(ivBytes), make([]byte, ivBytes), make([]byte, longIVBytes), nil} {
		if e, err := s.encryptGCM(key, iv, plaintext, aad); !isUnsupported(err) {
			return e, err
		}
	}
	e, err := s.encryptCBC(key, plaintext, aad)
	if isUnsupported(err) {
		err = faultf(faultRefused, "token %q encrypts with neither CKM_AES_GCM nor CKM_AES_CBC (%v): allow one of them for the token and the key", s.token, err)
	}
	return e, err
}

func (s *session) encryptGCM(key pkcs11.ObjectHandle, iv, plaintext, aad []byte) (envelope, error) {
	params := pkcs11.NewGCMParams(iv, aad, 8*tagBytes)
	defer params.Free()
	if err := s.library.EncryptInit(s.handle, mechanism(pkcs11.CKM_AES_GCM, params), key); err != nil {
		return envelope{}, err
	}
	result, err := s.library.Encrypt(s.handle, plaintext)
	size := len(plaintext) + tagBytes
	if err != nil {
		return envelope{}, err
	} else if len(result) < size {
		return envelope{}, errUnfit
	}
	// The token's own IV follows the tag, or replaces the one in the parameters.
	e := envelope{form: formGCM, iv: result[size:], sealed: result[:size]}
	if len(e.iv) == 0 {
		e.iv = params.IV()
	}
	if len(e.iv) == longIVBytes {
		e.form = formLongGCM
	}
	// Zeros that the token has left unchanged would repeat with the next secret, which breaks GCM.
	if len(e.iv) != ivBytes && len(e.iv) != longIVBytes || bytes.Equal(e.iv, make([]byte, len(e.iv))) {
		return envelope{}, errUnfit
	}
	return e, nil
}

// encryptCBC has the token encrypt a new data key, with which this process encrypts and authenticates the
// plaintext. Two whole blocks need no padding, which not every token has, and which could serve as an oracle.
func (s *session) encryptCBC(key pkcs11.ObjectHandle, plaintext, aad []byte) (envelope, error) {
	e, dataKey := envelope{form: formCBC, iv: randomBytes(aes.BlockSize)}, randomBytes(keyBytes)
	defer clear(dataKey)
	err := s.library.EncryptInit(s.handle, mechanism(pkcs11.CKM_AES_CBC, e.iv), key)
	if err != nil {
		return e, err
	}
	if e.dataKey, err = s.library.Encrypt(s.handle, dataKey); err != nil {
		return e, err
	} else if len(e.dataKey) != keyBytes {
		return e, errUnfit
	}
	aead, err := e.dataCipher(dataKey)
	if err != nil {
		return e, err
	}
	e.sealed = aead.Seal(nil, make([]byte, ivBytes), plaintext, aad)
	return e, nil
}

// dataCipher returns the cipher of formCBC. Its key depends on the whole header, so a change there fails the tag. The
// key encrypts only once, so the nonce can be constant.
func (e envelope) dataCipher(dataKey []byte) (cipher.AEAD, error) {
	key, err := hkdf.Key(sha256.New, dataKey, e.header(), "gatehouse/hsm/cbc/1", keyBytes)
	if err != nil {
		return nil, err
	}
	defer clear(key)
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCM(block)
}

func (s *session) decryptWith(key pkcs11.ObjectHandle, e envelope, aad []byte) ([]byte, error) {
	if e.form == formCBC {
		return s.decryptCBC(key, e, aad)
	}
	params := pkcs11.NewGCMParams(e.iv, aad, 8*tagBytes)
	defer params.Free()
	if err := s.library.DecryptInit(s.handle, mechanism(pkcs11.CKM_AES_GCM, params), key); err != nil {
		return nil, err
	}
	return s.library.Decrypt(s.handle, e.sealed)
}

func (s *session) decryptCBC(key pkcs11.ObjectHandle, e envelope, aad []byte) ([]byte, error) {
	if err := s.library.DecryptInit(s.handle, mechanism(pkcs11.CKM_AES_CBC, e.iv), key); err != nil {
		return nil, err
	}
	dataKey, err := s.library.Decrypt(s.handle, e.dataKey)
	if err != nil {
		return nil, err
	}
	defer clear(dataKey)
	aead, err := e.dataCipher(dataKey)
	if err != nil {
		return nil, err
	}
	plaintext, err := aead.Open(nil, make([]byte, ivBytes), e.sealed, aad)
	if err != nil {
		return nil, errOtherKey
	}
	return plaintext, nil
}

func mechanism(kind uint, params any) []*pkcs11.Mechanism {
	return []*pkcs11.Mechanism{pkcs11.NewMechanism(kind, params)}
}
