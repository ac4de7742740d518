// Package chip authenticates the data of an electronic travel document (ICAO Doc 9303, parts 10 to 12).
//
// Passive authentication proves that a state signed the data groups: their hashes are in EF.SOD, a document
// signer signed that, and a trusted CSCA certified the signer. A Proof shows that the data came from the chip
// itself and not from a copy. The package uses no clock, disk or network; package terminal talks to a chip.
package chip

import (
	"errors"
	"time"
)

// Every error about the content of a file wraps one of these.
var (
	ErrMalformed     = errors.New("malformed data")
	ErrUnsupported   = errors.New("unsupported algorithm or format")
	ErrTampered      = errors.New("the data is not what was signed")
	ErrUnknownCSCA   = errors.New("unknown CSCA")
	ErrRevoked       = errors.New("revoked certificate")
	ErrInvalidSigner = errors.New("the signer was not entitled to sign")
	ErrBiometric     = errors.New("fingerprints and irises (DG3, DG4) are not accepted")
)

// Status is the outcome of passive authentication.
type Status string

// Only Authentic proves anything. UnknownCSCA and Unsupported say nothing against the document.
const (
	Authentic     Status = "authentic"
	UnknownCSCA   Status = "unknown_csca"   // consistent, but no trusted CSCA certified the signer
	Revoked       Status = "revoked"        // the signer or its CSCA is on a CRL
	Tampered      Status = "tampered"       // a hash or a signature is wrong
	InvalidSigner Status = "invalid_signer" // certified, but not for this country, purpose or time
	Unsupported   Status = "unsupported"
	Malformed     Status = "malformed"
)

// Proof is a way in which a chip shows that it holds a private key that cannot be copied with its files.
type Proof string

// Only a terminal can witness the last three, because whoever holds the terminal's keys can forge their transcripts.
const (
	ActiveAuthentication Proof = "active_authentication"
	ChipAuthentication   Proof = "chip_authentication"
	PACECAM              Proof = "pace_cam"
	ProofFailed          Proof = "failed" // the chip took part in one of the last two, with another key than the signed one
)

// Clone says whether the files came from the chip itself.
type Clone string

// A chip whose signed files announce a proof is never CloneNotSupported, whatever was left out.
const (
	CloneExcluded     Clone = "excluded"      // the chip gave a proof
	CloneSuspected    Clone = "suspected"     // a proof is wrong
	CloneNotChecked   Clone = "not_checked"   // no proof came that could be checked, or passive authentication failed
	CloneNotSupported Clone = "not_supported" // the signed files announce no proof
)

// NonceSize is the length of the challenge for active authentication.
const NonceSize = 8

// Anchors holds what the operator trusts. The zero value trusts nothing.
type Anchors struct {
	CSCAs []*Certificate // self-signed and link certificates, each trusted by itself
	CRLs  []*CRL         // each counts only if a CSCA of the signer's country signed it
	// Distrusted holds keys that certify nothing, even if a chip brings a link certificate from a trusted CSCA to them.
	Distrusted []*Certificate
}

// Result describes a chip. MRZ, Portrait and FullName are set only if it is Authentic, so that they cannot be used by mistake.
type Result struct {
	Status Status
	Err    error // why Status is not Authentic

	Clone     Clone
	CloneErr  error // why Clone is CloneSuspected or CloneNotChecked
	ListsDG15 bool  // whether EF.SOD says that the chip can do active authentication

	Announced []Proof // what the signed files say that the chip can do, as far as they were sent
	Proof     Proof   // the one that the chip gave, if Clone is CloneExcluded

	Signer      *Certificate // nil if EF.SOD could not be read
	CSCA        *Certificate // nil if none certified the signer
	SigningTime time.Time    // zero if EF.SOD does not say
	CRLChecked  bool         // whether a CRL of the CSCA's country was at hand

	Verified []string // the data groups whose hashes are in EF.SOD, in order
	Unlisted []string // the data groups that EF.SOD does not cover, which were ignored

	MRZ      []string // the lines of DG1
	Portrait []byte   // the first picture of DG2: JPEG or JPEG 2000
	FullName string   // from DG11 if it is there, as "SURNAME<<GIVEN<NAMES" in the national script

	listsDG14 bool
}

// LacksProof reports whether genuine files came without the proof that they announce, or without the DG14 that would
// tell. Anybody who has once read the chip can send those, so they must not count as the chip.
func (r Result) LacksProof() bool { return r.Status == Authentic && r.Clone == CloneNotChecked }
