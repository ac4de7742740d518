package measurement

import (
	"errors"

	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine/chip"
	"gatehouse/engine/document"
)

const unusedChip = "the chip's data was not used"

// addChipSignals adds the chip's signals. Without a chip there are none, so such decisions are unaffected.
func (v *verification) addChipSignals(l *signalList, spent map[string]float64) {
	c := v.chip
	if c == nil {
		return
	}
	if why := v.whyChipUnproven(); why != "" && !v.isChipContradicted() {
		l.addMissing(ruleset.Chip, why)
	} else {
		l.addFact(ruleset.Chip, why == "", 0).Note = why
	}
	c.addAuthenticity(l, spent["chip"])
	c.addOriginality(l)
	if c.Status != chip.Authentic {
		l.addMissing(ruleset.ChipData, unusedChip)
		l.addMissing(ruleset.ChipPortrait, unusedChip)
		return
	}
	if v.reading.chip == document.ChipNotCompared {
		l.addMissing(ruleset.ChipData, "the pictured MRZ was not read well enough")
	} else {
		l.addFact(ruleset.ChipData, v.reading.chip == document.ChipAgrees, 0)
	}
	switch {
	case c.portrait == nil:
		l.addMissing(ruleset.ChipPortrait, "no face was found in the chip's picture")
	case c.printed == nil:
		l.addMissing(ruleset.ChipPortrait, "no printed portrait was found")
	case c.printed.Match || c.refuted:
		l.addMeasured(ruleset.ChipPortrait, c.printed.Similarity, c.printed.Threshold, c.printed.Match, 0).Model = c.printed.Model
	default:
		l.addMissing(ruleset.ChipPortrait, "the printed portrait is "+string(v.portrait.defect))
	}
}

// isChipContradicted reports whether a check of the chip has failed, as opposed to not having been possible.
func (v *verification) isChipContradicted() bool {
	c := v.chip
	if c.Clone == chip.CloneSuspected {
		return true
	}
	if c.Status != chip.Authentic {
		return c.Status != chip.UnknownCSCA && c.Status != chip.Unsupported
	}
	return c.refuted || v.reading.chip != document.ChipAgrees && v.reading.chip != document.ChipNotCompared
}

// addOriginality adds whether the chip has proven that it is no copy.
func (c *chipCheck) addOriginality(l *signalList) {
	switch {
	case c.Clone == chip.CloneSuspected && !errors.Is(c.CloneErr, chip.ErrTampered):
		l.addFact(ruleset.ChipOriginal, false, 0).Note = "an earlier reading gave a wrong response, and this one has no correct one"
	case c.Clone == chip.CloneExcluded, c.Clone == chip.CloneSuspected:
		l.addFact(ruleset.ChipOriginal, c.Clone == chip.CloneExcluded, 0)
	case c.Status != chip.Authentic:
		l.addMissing(ruleset.ChipOriginal, unusedChip)
	case c.Clone == chip.CloneNotSupported:
		l.addMissing(ruleset.ChipOriginal, "the chip has no proof against copies")
	case errors.Is(c.CloneErr, chip.ErrUnsupported):
		l.addMissing(ruleset.ChipOriginal, "the chip's proof uses an algorithm that is not supported")
	case c.unanswered:
		l.addMissing(ruleset.ChipOriginal, "the signed files announce a proof against copies, but it is missing")
	default:
		l.addMissing(ruleset.ChipOriginal, "the chip's proof could not be checked")
	}
}

// addAuthenticity adds the outcome of passive authentication. Its notes are fixed, because the chip's own texts may
// name a person and signals outlive an erasure.
func (c *chipCheck) addAuthenticity(l *signalList, took float64) {
	switch c.Status {
	case chip.Authentic:
		s := l.addFact(ruleset.ChipAuthentic, true, took)
		if c.test {
			s.Note = "waived: the test CSCA counts because specimens are accepted"
		} else if !c.CRLChecked {
			s.Note = "the trust store has no CRL of this country"
		}
	case chip.UnknownCSCA:
		l.addMissing(ruleset.ChipAuthentic, "the trust store does not have the chip's CSCA")
	case chip.Unsupported:
		l.addMissing(ruleset.ChipAuthentic, "the chip uses an algorithm or format that is not supported")
	default:
		l.addFact(ruleset.ChipAuthentic, false, took).Note = map[chip.Status]string{
			chip.Tampered:      "the data is not what was signed: it was altered or misread",
			chip.Malformed:     "the data is damaged: it was altered or misread",
			chip.Revoked:       "the signer's certificate is revoked",
			chip.InvalidSigner: "the signer was not entitled to sign for this country, purpose or time",
		}[c.Status]
	}
}
