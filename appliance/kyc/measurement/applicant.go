package measurement

import (
	"errors"
	"fmt"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"gatehouse/appliance/kyc/person"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/face"
)

// ExpectedIdentity is the identity that the caller expects on the document. An empty field is not compared.
// It is stored encrypted, as JSON.
type ExpectedIdentity struct {
	Name  string `json:"name,omitempty"`
	Birth string `json:"birth_date,omitempty"`
}

const (
	// maxExpectedName is several times the characters that a passport has room for.
	maxExpectedName = 200
	// firstBirthYear catches a mistyped century.
	firstBirthYear = 1900
)

// CheckExpectedName refuses a text that cannot be a name. The error does not quote it, because
// errors are logged.
func CheckExpectedName(name string) error {
	if !utf8.ValidString(name) || utf8.RuneCountInString(name) > maxExpectedName ||
		!strings.ContainsFunc(name, unicode.IsLetter) || strings.ContainsFunc(name, unicode.IsControl) {
		return fmt.Errorf("the expected name must be one line of at most %d characters, with letters in it", maxExpectedName)
	}
	return nil
}

// CheckExpectedBirth refuses a text that cannot be a date of birth on the given day.
func CheckExpectedBirth(date string, today time.Time) error {
	if day, err := time.Parse(time.DateOnly, date); err != nil || day.Year() < firstBirthYear || day.After(today) {
		return errors.New("the expected date of birth must be a past date since 1900, written like 1974-08-12")
	}
	return nil
}

// KnownIdentity is the comparison of a returning customer's document with their identities on file.
type KnownIdentity struct {
	Session string // that has another identity; empty if all agree
}

// WithKnownIdentity returns a copy of m for a returning customer. k may be nil.
func (m *Measurements) WithKnownIdentity(k *KnownIdentity) *Measurements {
	returning := *m
	returning.known = k
	return &returning
}

// KnownFace is the comparison of a returning customer's selfie with their face on file.
type KnownFace struct {
	Session string // that the face is from or, without one, the customer's last approved one
	// Comparison is nil if no template or picture is left, or if Unreadable is set.
	Comparison *face.Comparison
	Threshold  float64
	Source     string // what of the session was compared, in words
	Unreadable bool   // a picture is kept, but cannot be read at present
}

// WithKnownFace returns a copy of m for a returning customer. k may be nil.
func (m *Measurements) WithKnownFace(k *KnownFace) *Measurements {
	returning := *m
	returning.knownFace = k
	return &returning
}

// addKnownFace adds the signal that keeps a stranger from becoming the face on file.
func (m *Measurements) addKnownFace(l *signalList) {
	switch k := m.knownFace; {
	case k == nil:
	case k.Unreadable:
		l.addMeasured(ruleset.SameFace, 0, k.Threshold, false, 0).Note = "the customer's picture could not be read, so compare the faces yourself"
	case k.Comparison == nil:
		l.addMissing(ruleset.SameFace, ruleset.NotCompared)
	case !k.Comparison.Match && m.work.selfie.defect != "": // no rule set approves such a selfie
		l.addMissing(ruleset.SameFace, "the selfie's face is "+string(m.work.selfie.defect))
	default:
		c := k.Comparison
		s := l.addMeasured(ruleset.SameFace, c.Similarity, k.Threshold, c.Similarity >= k.Threshold, 0)
		s.FMR, s.Model, s.Note = &c.FMR, c.Model, "compared with the "+k.Source+" on file"
	}
}

// earlierSession returns the session that a reviewer must compare a returning customer with, or "".
func (m *Measurements) earlierSession(signals []engine.Signal) (session string) {
	for _, s := range signals {
		switch {
		case s.Name == ruleset.SameFace && s.Status != engine.Passed && s.Note != ruleset.NotCompared,
			s.Name == ruleset.FaceOnFile && s.Status == engine.Failed:
			return m.knownFace.Session
		case s.Name == ruleset.SameIdentity && s.Status == engine.Failed:
			session = m.known.Session
		}
	}
	return session
}

// addApplicantSignals compares the document's holder with the expected identity and the identity on file. The
// signals' notes never quote a name or a date.
func (m *Measurements) addApplicantSignals(l *signalList) {
	d := m.work.document
	compare := func(signal string, same func(*mrz.Fields) bool) {
		switch f := d.UsableIdentity(); {
		case f == nil:
			l.addMissing(signal, "no valid MRZ")
		case d.MRZ == nil && f.Birth.ISO == "" && signal != ruleset.ExpectedName:
			l.addMissing(signal, "no date of birth was read")
		default:
			l.addFact(signal, same(f), 0)
		}
	}
	expected := m.work.expected
	if expected.Name != "" {
		compare(ruleset.ExpectedName, func(f *mrz.Fields) bool { return expected.sameName(f) || expected.isNameAsCut(d.MRZ) })
	}
	if expected.Birth != "" {
		compare(ruleset.ExpectedBirth, expected.sameBirth)
	}
	if m.known != nil {
		compare(ruleset.SameIdentity, func(*mrz.Fields) bool { return m.known.Session == "" })
	}
}

func (e ExpectedIdentity) sameName(f *mrz.Fields) bool { return nameOf(f).Matches(e.Name) }

// isNameAsCut reports whether the caller expects the name exactly as the MRZ truncates it, as a system does that has
// it from an MRZ reader.
func (e ExpectedIdentity) isNameAsCut(r *mrz.Reading) bool {
	return r != nil && r.Fields.NameTruncated && person.Name{Surname: r.Fields.Surname, GivenNames: r.Fields.GivenNames}.Matches(e.Name)
}

func (e ExpectedIdentity) sameBirth(f *mrz.Fields) bool {
	return f.Birth.ISO != "" && person.DatesAgree(e.Birth, f.Birth.ISO)
}

func nameOf(f *mrz.Fields) person.Name {
	return person.Name{Surname: f.Surname, GivenNames: f.GivenNames, Truncated: f.NameTruncated}
}

// PortraitTemplate returns the template of the document's portrait. It has no vector unless that is good enough to tell two
// people apart.
func (m *Measurements) PortraitTemplate() face.Template {
	if p := m.work.matchedPortrait(); p != nil && p.defect == "" {
		return p.template
	}
	return face.Template{}
}
