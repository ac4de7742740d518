package measurement

import (
	"cmp"

	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine/chip"
)

// Assurance states what evidence a decision is based on, so that a check of pictures is not mistaken for a
// stronger check. Stronger evidence will add new values; the meaning of existing values never changes.
type Assurance struct {
	// Document names how the document was checked.
	Document string `json:"document"`
	// Proof names what proves the holder's data and face, such as ruleset.ByRegistry. It is empty if nothing does.
	Proof string `json:"proof,omitempty"`
	// Statement is what that proof says. It is nil without one, and in decisions of earlier releases.
	Statement *ruleset.Statement `json:"statement,omitempty"`
	// CloningExcluded says whether the chip has proven in this session that it is no copy. It is nil unless Document is ChipCheck.
	CloningExcluded *bool `json:"cloning_excluded,omitempty"`
	// ChipProof names how it has, as a chip.Proof. It is empty in decisions from before version 9.
	ChipProof string `json:"chip_proof,omitempty"`
	// Presence names what shows that the person was there: one of ruleset.PresenceLevels, or NotChecked.
	Presence string `json:"presence"`
	// VouchedBy is the client or user who has uploaded the selfie, and vouches that the customer was there.
	VouchedBy string `json:"vouched_by,omitempty"`
	// Waived lists the checks that failed and were waived by the operator.
	Waived []string `json:"waived,omitempty"`
}

// These are the values of an Assurance.
const (
	VisualCheck   = "visual" // pictures of the document were checked
	ChipCheck     = "chip"   // the issuer's signature proves the document's data and portrait
	WalletCheck   = "wallet" // a wallet's presentation was checked
	NotChecked    = "none"   // the kind of session has no document, or no selfie
	SpecimenCheck = "specimen"
	TestCSCA      = "test_csca" // the chip was signed under the test CSCA, whose key is public
)

// PictureAssurance returns the assurance of a decision that is based on uploaded pictures alone.
func PictureAssurance() Assurance {
	return Assurance{Document: VisualCheck, Presence: ruleset.PresencePhoto}
}

// IsCloningExcluded reports whether the chip is proven to be the original.
func (a Assurance) IsCloningExcluded() bool { return a.CloningExcluded != nil && *a.CloningExcluded }

// ChipProofName returns what people call a chip's proof against copies.
func ChipProofName(p chip.Proof) string {
	switch p {
	case chip.ActiveAuthentication:
		return "active authentication"
	case chip.ChipAuthentication:
		return "chip authentication"
	case chip.PACECAM:
		return "PACE-CAM"
	}
	return string(p)
}

// String describes the assurance for people. It passes on values that only a newer release knows.
func (a Assurance) String() string {
	document, presence := a.Document, a.Presence
	switch {
	case document == VisualCheck:
		document = "visually"
	case document == WalletCheck:
		document = "as a wallet's credential"
	case document == ChipCheck && a.ChipProof != "":
		document = "by its chip (cloning excluded by " + ChipProofName(chip.Proof(a.ChipProof)) + ")"
	case document == ChipCheck && a.IsCloningExcluded():
		document = "by its chip (cloning excluded)"
	case document == ChipCheck:
		document = "by its chip (cloning not excluded)"
	}
	switch presence {
	case ruleset.PresencePhoto:
		presence = "an uploaded photograph"
	case ruleset.PresenceAttended:
		presence = "staff, who attended the customer"
	case ruleset.PresenceChallenge:
		presence = "a challenge in front of the camera"
	}
	text := "document checked " + document + ", presence from " + presence
	if a.Document == NotChecked {
		text = "no document, compared with the face on file, presence from " + presence
	} else if a.Presence == NotChecked && a.Document == WalletCheck {
		text = "document checked " + document + ", without a selfie"
	} else if a.Presence == NotChecked {
		text = "document checked " + document + ", nothing shows who presented it"
	}
	if a.VouchedBy != "" {
		text += "; vouched for by " + a.VouchedBy
	}
	if a.Proof != "" && (a.Document != ChipCheck || a.Proof == ruleset.ByRegistry) {
		text += "; proof: " + cmp.Or(map[string]string{ruleset.ByMRZ: "MRZ and print", ruleset.BySignedCode: "signed code"}[a.Proof], a.Proof)
	}
	for _, check := range a.Waived {
		if check == TestCSCA {
			check = "CSCA"
		}
		text += "; " + check + " check WAIVED"
	}
	return text
}
