// Package testsigner makes Secure QR codes for tests and measurements. Its keys are random, so no node trusts them by accident.
package testsigner

import (
	"bytes"
	"compress/gzip"
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"errors"
	"math/big"
	"slices"
	"strings"
	"time"
)

// Signer stands in for UIDAI.
type Signer struct {
	// Certificate has only the public key.
	Certificate *x509.Certificate
	key         *rsa.PrivateKey
}

// New returns a signer with a new key.
func New() (*Signer, error) {
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		return nil, err
	}
	return &Signer{&x509.Certificate{PublicKey: &key.PublicKey}, key}, nil
}

// Holder is the data of a code.
type Holder struct {
	Number, Name, Sex string
	Birth             time.Time
	Portrait          []byte
}

func (h Holder) record() []byte {
	reference := h.Number[len(h.Number)-4:] + "20240101120000000"
	fields := []string{"V2", "0", reference, h.Name, h.Birth.Format("02-01-2006"), h.Sex}
	const emptyFields = 12 // the address, and the end of the telephone number
	return append([]byte(strings.Join(fields, "\xff")+strings.Repeat("\xff", emptyFields+1)), h.Portrait...)
}

// Code returns the text of a code that holds the data shown, and the signature of the data signed. They are the same in a genuine code.
func (s *Signer) Code(signed, shown Holder) (string, error) {
	digest := sha256.Sum256(signed.record())
	signature, err := rsa.SignPKCS1v15(nil, s.key, crypto.SHA256, digest[:])
	if err != nil {
		return "", err
	}
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, err = w.Write(slices.Concat(shown.record(), signature))
	err = errors.Join(err, w.Close())
	return new(big.Int).SetBytes(packed.Bytes()).String(), err
}
