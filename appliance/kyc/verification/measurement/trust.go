package measurement

import (
	"crypto/x509"

	"gatehouse/engine/chip"
)

// Trust holds the certificates against which signed evidence is checked. The zero value trusts nothing. Verifications
// share it, so its slices must be copied before anything is appended.
type Trust struct {
	CSCAs chip.Anchors
	UIDAI []*x509.Certificate // their keys sign Aadhaar's QR codes
}

// WithTrust returns a copy of v that trusts a tenant's certificates.
func (v *Verifier) WithTrust(t Trust) *Verifier {
	own := *v
	own.trust = t
	return &own
}
