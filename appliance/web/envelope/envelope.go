// Package envelope decrypts the uploads that an app has encrypted to a key of its session, so that a reverse proxy
// which ends TLS sees no picture.
//
// It uses HPKE (RFC 9180) in base mode with DHKEM(P-256, HKDF-SHA256), HKDF-SHA256 and AES-256-GCM, a suite that
// both CryptoKit and Tink have. An envelope is the encapsulated key followed by the ciphertext.
package envelope

import (
	"crypto/ecdh"
	"crypto/hpke"
	"fmt"

	"gatehouse/appliance/base/problem"
)

// MediaType is the Content-Type of an envelope.
const MediaType = "application/vnd.gatehouse.hpke"

// Seed is a session's secret, from which every node derives the same key pair.
type Seed [32]byte

func (s Seed) key() (hpke.PrivateKey, error) {
	key, err := hpke.DHKEM(ecdh.P256()).DeriveKeyPair(s[:])
	if err != nil {
		return nil, fmt.Errorf("deriving the session's upload key: %w", err)
	}
	return key, nil
}

// PublicKey returns the key that an app encrypts to, as an uncompressed point.
func (s Seed) PublicKey() ([]byte, error) {
	key, err := s.key()
	if err != nil {
		return nil, err
	}
	return key.PublicKey().Bytes(), nil
}

// Open decrypts an envelope. The session and the slot are part of the key schedule, so that a proxy cannot move an
// envelope to another.
func (s Seed) Open(session, slot string, envelope []byte) ([]byte, error) {
	key, err := s.key()
	if err != nil {
		return nil, err
	}
	info := "gatehouse-capture-1 " + session + " " + slot
	content, err := hpke.Open(key, hpke.HKDFSHA256(), hpke.AES256GCM(), []byte(info), envelope)
	if err != nil {
		return nil, problem.New(problem.Malformed, "the body cannot be decrypted: encrypt it to the session's key with the info %q", info)
	}
	return content, nil
}
