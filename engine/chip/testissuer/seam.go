// Package testissuer writes chips, CRLs and master lists for specimens and tests.
package testissuer

import (
	"time"

	"gatehouse/engine/chip"
)

// Algorithm selects keys and signatures.
type Algorithm string

// Options describes an issuer.
type Options struct {
	Country, Seed string
	Algorithm     Algorithm
}

// Issuer is a CSCA with a document signer.
type Issuer struct{ CSCA, Signer *chip.Certificate }

// Document is what goes on a chip.
type Document struct {
	MRZ      []string
	Portrait []byte
	FullName string
	Passive  bool
}

// New returns an issuer.
func New(o Options) (*Issuer, error) { return nil, chip.ErrUnsupported }

// Anchors trusts the issuer.
func (i *Issuer) Anchors() chip.Anchors { return chip.Anchors{} }

// Issue writes a chip.
func (i *Issuer) Issue(d Document) (chip.Files, error) { return chip.Files{}, chip.ErrUnsupported }

// Answer signs a nonce.
func (i *Issuer) Answer(f chip.Files, nonce []byte) ([]byte, error) { return nil, chip.ErrUnsupported }

// CRL writes a CRL.
func (i *Issuer) CRL(thisUpdate, nextUpdate time.Time, revoked ...*chip.Certificate) ([]byte, error) {
	return nil, chip.ErrUnsupported
}

// MasterList writes a master list.
func (i *Issuer) MasterList(signed time.Time, certificates ...[]byte) ([]byte, error) {
	return nil, chip.ErrUnsupported
}
