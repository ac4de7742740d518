package chip

import (
	"bytes"
	"crypto"
	"crypto/rsa"
	"errors"
	"fmt"
	"math/big"
)

const oidActiveAuthentication = "2.23.136.1.1.5"

// checkResponse does active authentication (Doc 9303-11, section 6.1) with data groups whose hashes are
// verified. It returns ErrTampered only if the response is wrong, and another error if it cannot tell.
func checkResponse(groups map[string][]byte, nonce, response []byte) error {
	// Readers may leave the status word on, and a signature may also end in these bytes by chance.
	if bare, ok := bytes.CutSuffix(response, []byte(statusOK)); ok && checkSignedNonce(groups, nonce, bare) == nil {
		return nil
	}
	return checkSignedNonce(groups, nonce, response)
}

func checkSignedNonce(groups map[string][]byte, nonce, response []byte) error {
	switch {
	case groups[DG15] == nil:
		return errors.New("EF.SOD lists DG15, but it was not sent")
	case len(response) == 0:
		return errors.New("the chip's response to the nonce was not sent")
	case len(nonce) != NonceSize:
		return fmt.Errorf("there is no nonce of %d bytes", NonceSize)
	}
	key := parseKey(openGroup(15, groups[DG15]).read(tagSequence).raw)
	if key.err != nil {
		return fmt.Errorf("DG15: %w", key.err)
	}
	if key.rsa != nil {
		return checkISO9796(key.rsa, nonce, response)
	}
	if groups[DG14] == nil {
		return errors.New("DG14, which names the hash function of the chip's signature, was not sent")
	}
	a, err := parseActiveAlgorithm(groups[DG14])
	if err != nil {
		return fmt.Errorf("DG14: %w", err)
	}
	// The standard prescribes the plain format, but some chips answer in DER.
	a.scheme = ecdsaPlain
	if err = key.verify(a, nonce, response); err != nil {
		a.scheme = ecdsaDER
		err = key.verify(a, nonce, response)
	}
	return err
}

// ResponseSize returns the length of a signature with the RSA key in DG15, which may not fit a short answer. It is 0 for other keys.
func ResponseSize(dg15 []byte) int {
	if key := parseKey(openGroup(15, dg15).read(tagSequence).raw); key.rsa != nil {
		return key.rsa.Size()
	}
	return 0
}

func parseActiveAlgorithm(dg14 []byte) (algorithm, error) {
	infos := openGroup(14, dg14).read(tagSet)
	for infos.more() {
		if info := infos.read(tagSequence); info.oid() == oidActiveAuthentication {
			info.small()
			return algorithmOf(info.oid()), *info.err
		}
	}
	infos.fail("it does not describe active authentication")
	return algorithm{}, *infos.err
}

// checkISO9796 checks a signature of ISO/IEC 9796-2, scheme 1, with partial recovery. It opens to 6A, a
// message that the chip chose, the hash of that message and the nonce, and a trailer that names the hash.
func checkISO9796(key *rsa.PublicKey, nonce, signature []byte) error {
	wrong := fmt.Errorf("%w: the signature is wrong", ErrTampered)
	s := new(big.Int).SetBytes(signature)
	if s.Cmp(key.N) >= 0 {
		return wrong
	}
	if key.N.BitLen()%8 != 0 {
		return unsupported("active authentication with an RSA key of %d bits", key.N.BitLen())
	}
	s.Exp(s, big.NewInt(int64(key.E)), key.N)
	if s.Bit(0) == 1 { // a chip may send the smaller of s and N-s
		s.Sub(key.N, s)
	}
	b := s.FillBytes(make([]byte, key.Size()))
	hash, end := crypto.SHA1, len(b)-1
	if b[end] == 0xcc {
		end--
		hash = map[byte]crypto.Hash{0x33: crypto.SHA1, 0x34: crypto.SHA256, 0x35: crypto.SHA512, 0x36: crypto.SHA384, 0x38: crypto.SHA224}[b[end]]
	} else if b[end] != 0xbc {
		return wrong
	}
	if b[0] != 0x6a || hash == 0 {
		return wrong
	}
	if start := end - hash.Size(); !bytes.Equal(b[start:end], digest(hash, b[1:start], nonce)) {
		return wrong
	}
	return nil
}
