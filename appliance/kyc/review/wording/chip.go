package wording

import (
	"strings"
	"time"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/engine/chip"
)

// Fact is a value with its caption.
type Fact struct {
	Name  string `json:"name"`
	Value string `json:"value"`
}

// Chip describes a document's chip for staff, and leaves out what is not known. It returns nil if there was no chip.
func Chip(c *measurement.ChipReport) (all []Fact) {
	if c == nil {
		return nil
	}
	add := func(name, value string) {
		if value != "" {
			all = append(all, Fact{name, value})
		}
	}
	authentic := "Authentic"
	if c.TestCSCA {
		authentic = "Waived: signed under the test CSCA, whose key is public"
	}
	add("Signature", lookup([]Label{{string(chip.Authentic), authentic}, {string(chip.UnknownCSCA), "Not proven: unknown CSCA"},
		{string(chip.Unsupported), "Not proven: unsupported algorithm or format"}, {string(chip.Revoked), "Revoked signer"},
		{string(chip.Tampered), "Altered or misread"}, {string(chip.Malformed), "Damaged"}, {string(chip.InvalidSigner), "Signer not entitled"}},
		string(c.Status)))
	add("Problem", Capitalise(c.Problem))
	add("Signer", c.Signer)
	add("CSCA", c.CSCA)
	if c.Status != chip.Authentic {
		if c.SuspectsClone() {
			add("Cloning", "Suspected: wrong response in an earlier reading")
		}
		return all
	}
	if !c.SignedAt.IsZero() {
		add("Signed on", c.SignedAt.UTC().Format(time.DateOnly))
	}
	add("Revocation", map[bool]string{true: "Not revoked", false: "Not checked: no CRL"}[c.CRLChecked])
	add("Cloning", lookup([]Label{{string(chip.CloneExcluded), "Excluded"}, {string(chip.CloneSuspected), "Suspected: wrong response"},
		{string(chip.CloneNotChecked), "Not excluded: the chip's proof is missing"}, {string(chip.CloneNotSupported), "Not excluded: the chip has no proof"}},
		string(c.Clone)))
	add("Proof", Capitalise(measurement.ChipProofName(c.Proof)))
	add("Selfie compared with", map[bool]string{true: "The chip's portrait", false: "The printed portrait"}[c.Matched])
	add("MRZ in the chip", strings.Join(c.MRZ, "\n"))
	return all
}
