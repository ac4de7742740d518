package chip

import (
	"io/fs"
	"math/big"
	"time"
)

// Names of files, and limits.
const (
	SOD          = "SOD"
	DG1          = "DG1"
	DG2          = "DG2"
	DG11         = "DG11"
	DG14         = "DG14"
	DG15         = "DG15"
	ResponseFile = "AA.bin"
	MaxFileSize  = 1 << 20
	MaxSize      = 2 << 20
	MaxListSize  = 32 << 20
)

// Files holds what was read from a chip.
type Files struct {
	Data     map[string][]byte
	Response []byte
}

// Add adds a file.
func (f *Files) Add(name string, b []byte) error { return ErrUnsupported }

// Check checks the structure.
func (f Files) Check() error { return ErrUnsupported }

// ReadDir reads a directory.
func ReadDir(dir fs.FS) (Files, error) { return Files{}, ErrUnsupported }

// Verify authenticates a chip.
func Verify(f Files, anchors Anchors, nonce []byte) Result {
	return Result{Status: Unsupported, Err: ErrUnsupported}
}

// Certificate is an X.509 certificate.
type Certificate struct {
	Raw                      []byte
	Subject, Issuer, Country string
	Serial                   *big.Int
	NotBefore, NotAfter      time.Time
	KeyID, AuthorityKeyID    []byte
	Algorithm                string
}

// ParseCertificate reads a certificate.
func ParseCertificate(b []byte) (*Certificate, error) { return nil, ErrUnsupported }

// Fingerprint returns the SHA-256.
func (c *Certificate) Fingerprint() string { return "" }

// CheckCSCA reports a defect.
func (c *Certificate) CheckCSCA() error { return ErrUnsupported }

// CheckSignatureFrom checks the signature.
func (c *Certificate) CheckSignatureFrom(issuer *Certificate) error { return ErrUnsupported }

// CRL is a revocation list.
type CRL struct {
	Raw                    []byte
	Issuer, Country        string
	ThisUpdate, NextUpdate time.Time
}

// ParseCRL reads a CRL.
func ParseCRL(b []byte) (*CRL, error) { return nil, ErrUnsupported }

// Len counts the entries.
func (l *CRL) Len() int { return 0 }

// Verify returns the signer.
func (l *CRL) Verify(cscas []*Certificate) (*Certificate, error) { return nil, ErrUnsupported }

// MasterList is a list of CSCAs.
type MasterList struct {
	Signer, Root *Certificate
	SigningTime  time.Time
	CSCAs        []*Certificate
	Defects      []Defect
}

// Defect is a certificate that cannot be used.
type Defect struct {
	Index   int
	Subject string
	Err     error
}

// ParseMasterList reads a master list.
func ParseMasterList(b []byte, roots []*Certificate) (*MasterList, error) { return nil, ErrUnsupported }
