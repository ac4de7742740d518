package mrz

import (
	"slices"
	"strings"
)

// Reading is an MRZ as read by OCR, with its validation results.
type Reading struct {
	Format Format          `json:"format"`
	Lines  []string        `json:"lines"`
	Raw    []string        `json:"raw"` // before repairs
	Checks map[string]bool `json:"checks"`
	// Valid is true if every check digit passes. Trusted also requires high OCR confidence for the text that
	// no check digit covers.
	Valid         bool     `json:"valid"`
	ValidByRepair bool     `json:"valid_by_repair"`
	Trusted       bool     `json:"trusted"`
	Repairs       []Repair `json:"repairs"`
	// Confidence is the mean probability (0..1) of the least certain line. Score compares the
	// grammar-constrained reading with the unconstrained one, in nats per character, and is 0 if they agree.
	Confidence float64 `json:"confidence"`
	Score      float64 `json:"score"`
	// Margin is the lead, in nats, of a valid reading over the best other one that passes the check digits.
	// It is 0 if the reading is invalid or partly hidden.
	Margin float64 `json:"margin"`
	// Plausible counts the known country codes, 0 to 2.
	Plausible int `json:"-"`
	// Listed is true if all country codes are known. No check digit covers them, but a misread letter is
	// unlikely to give another known code.
	Listed bool `json:"-"`
	// Unexpected counts the clear characters that the format's grammar does not allow. Irregular is true if one
	// of them is more likely a misprint or an OCR error than an issuer's own convention, or if the
	// typeface is not OCR-B.
	Unexpected int  `json:"-"`
	Irregular  bool `json:"-"`
	// NumberInDoubt is true if the document number may be misread, for all that the MRZ alone shows.
	NumberInDoubt bool `json:"-"`
	// Clear is true if the recogniser had no doubt about any character, so that another picture would give the same lines.
	Clear  bool   `json:"-"`
	Fields Fields `json:"fields"`
	// Hidden are the characters that cannot be seen; each is Unread in Lines.
	Hidden []HiddenChar `json:"hidden,omitempty"`
}

// Unread is the placeholder in a reading's lines for a character that is not visible.
const Unread = '?'

// HiddenChar is one character that could not be seen.
type HiddenChar struct {
	Line int       `json:"line"` // from 0
	Pos  int       `json:"pos"`  // from 0
	By   Occlusion `json:"by"`
}

// Occlusion is the kind of thing that hides a character.
type Occlusion string

// Kinds of occlusion.
const (
	Reflection Occlusion = "reflection" // or another white patch
	Cover      Occlusion = "cover"      // something dark: a bar, a finger
	Unclear    Occlusion = "unclear"    // ink that is not the character's: a fold, a stamp, wear
)

// Minimum values for a trusted reading. With them, 0 or 1 of 14 blurred photographs gave a "valid" reading
// with a wrong name; without them, up to 5.
const (
	trustedConfidence = 0.88
	trustedScore      = -0.2
	// Of 14 valid photographs, 13 were read correctly: 12 with margins of 3.2 or more, and one with 0.8. The
	// misread one had 2.2, and a line image with ZS… misread as 25… had 2.8.
	trustedMargin = 3.0
)

// Evaluate corrects a raw reading and validates it. score is the grammar's score in nats per character, and
// hidden lists the characters that are Unread in raw.
func Evaluate(f Format, raw []string, alternatives [][]Probabilities, score float64, hidden []HiddenChar) Reading {
	r := Reading{Format: f, Raw: raw, Score: score, Confidence: 1, Hidden: hidden}
	r.Lines, r.Repairs = Correct(f, raw, alternatives)
	if r.Repairs == nil {
		r.Repairs = []Repair{} // the API requires [] in JSON, not null
	}
	r.Checks = VerifyCheckDigits(f, r.Lines)
	r.Valid = allPass(r.Checks)
	r.ValidByRepair = r.Valid && !allPass(VerifyCheckDigits(f, raw))
	for i, line := range r.Lines {
		sum, read := 0.0, 0
		for j := range len(line) {
			if line[j] != Unread {
				sum += float64(alternatives[i][j][Index(line[j])])
				read++
			}
		}
		if read > 0 {
			r.Confidence = min(r.Confidence, sum/float64(read))
		}
	}
	l := layouts[f]
	if r.Valid && len(hidden) == 0 {
		r.Margin = l.margin(f, r.Lines, alternatives)
	}
	r.NumberInDoubt = l.number.to > 0 && l.isNumberInDoubt(&r, alternatives)
	r.Clear = r.CheckDigitRepairs() == 0 && r.Confidence >= trustedConfidence && score > trustedScore && l.isClear(r.Lines, alternatives)
	r.Unexpected, r.Irregular = l.countUnexpected(r.Lines, alternatives)
	codes := 0
	for _, s := range []span{l.issuer, l.nationality} {
		if s.to == 0 {
			continue
		}
		codes++
		if IsKnownCountry(s.slice(r.Lines)) {
			r.Plausible++
		}
	}
	r.Listed = r.Plausible == codes
	// Check digits that pass only after a repair prove nothing.
	r.Trusted = r.Valid && len(hidden) == 0 && !r.MayBeCutOff() && r.Listed && !r.Irregular && r.CheckDigitRepairs() == 0 &&
		r.Confidence >= trustedConfidence && score > trustedScore && r.Margin >= trustedMargin
	return r
}

// IsUsable reports whether anything about the holder may be concluded from the reading. Check digits do not cover the names or the
// issuer, so a valid reading may still lack them.
func (r *Reading) IsUsable() bool { return r.Valid && len(r.Hidden) == 0 }

// IsPadding reports whether a hidden character lies where the name is seen to have ended, so that it can only be a filler.
func (r *Reading) IsPadding(h HiddenChar) bool {
	names := layouts[r.Format].names
	return names.contains(position{h.Line, h.Pos}) && clearPadding(names.slice(r.Lines))[h.Pos-names.from] == '<'
}

// HasDoubtfulLetter reports whether all that the reading lacks is one character of the names, which has ink and is not covered.
func (r *Reading) HasDoubtfulLetter() bool {
	if len(r.Hidden) != 1 {
		return false
	}
	h := r.Hidden[0]
	return h.By == Unclear && layouts[r.Format].names.contains(position{h.Line, h.Pos}) && !r.IsPadding(h)
}

// MayBeCutOff reports whether the MRZ may be the left part of a longer one whose right end is covered or
// outside the picture. A cut-off large visa is a valid small visa, check digits included, and nearly the same
// applies to passports. Three fillers prove that the names have ended, as one or two may separate names; for
// other data, one is enough. A poor score shows that the recogniser saw more than the format has room for.
func (r *Reading) MayBeCutOff() bool {
	isForced := r.Score <= trustedScore
	switch {
	case r.Format == MRVB:
		return isForced || !strings.HasSuffix(r.Lines[0], "<<<") || !strings.HasSuffix(r.Lines[1], "<")
	case r.Format == TD2 && r.Lines[0][0] == 'P':
		return isForced || !strings.HasSuffix(r.Lines[0], "<<<")
	}
	return false
}

// CheckDigitRepairs counts the repairs made to satisfy a check digit.
func (r *Reading) CheckDigitRepairs() int {
	n := 0
	for _, p := range r.Repairs {
		if len(p.Why) > len(WhyCheckDigit) && p.Why[:len(WhyCheckDigit)] == WhyCheckDigit {
			n++
		}
	}
	return n
}

// IntactChecks counts the check digits that pass without a repair, over fields that are not empty.
func (r *Reading) IntactChecks() int {
	l, n := layouts[r.Format], 0
	for _, c := range l.checks {
		if l.checkPasses(r.Format, c, r.Raw) && strings.Trim(c.text(r.Raw), "<") != "" {
			n++
		}
	}
	return n
}

// ValidFraction returns the fraction (0..1) of check digits that pass.
func (r *Reading) ValidFraction() float64 {
	return float64(countPassed(r.Checks)) / float64(len(r.Checks))
}

// PossibleDates counts the dates of birth and of expiry that have a month and a day. One that the format or the issuer leaves
// out counts too.
func (r *Reading) PossibleDates() (n int) {
	l := layouts[r.Format]
	for _, s := range []span{l.birth, l.expiry} {
		if raw := s.slice(r.Lines); !hasUnread(raw) && (looksLikeDate(raw) || slices.Contains(noExpiryDates, raw)) {
			n++
		}
	}
	return n
}
