package measurement

import (
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine/document"
	"gatehouse/engine/document/layout"
	"gatehouse/engine/document/mrz"
)

// WithLayouts returns a copy of v that also reads documents by a tenant's own layouts.
func (v *Verifier) WithLayouts(own []*layout.Layout) *Verifier {
	extended := *v
	extended.layouts = own
	return &extended
}

// cardBack says what the pictures show of the back of a card in which no MRZ was found.
type cardBack struct{ shown, blurred bool }

// findBack looks for a side without the portrait, so that a front that was sent twice does not count.
func findBack(sides []*side, front *side, portrait *alignedFace) (b cardBack) {
	const samePortrait = 0.75 // a ghost portrait on the back is smaller than this, relative to the portrait
	for _, s := range sides {
		if s != front && (len(s.faces) == 0 || s.relativeHeight(s.faces[0]) < samePortrait*front.relativeHeight(portrait)) {
			b = cardBack{shown: true, blurred: s.document.Quality.IsBlurred()}
		}
	}
	return b
}

// mayHaveMRZOnBack reports whether a document without an MRZ in the pictures is a card that could have one on its back.
func mayHaveMRZOnBack(d *document.Document) bool {
	// A card with Cyrillic or Greek names spells them in Latin script in its MRZ. Its dates are read, but its script is not named.
	transliterates := d.Outcome == layout.UnsupportedScript && d.Script == "" && d.Fields[document.FieldBirth].Value != ""
	isCard := d.Type == document.IdentityCard || d.Type == document.ResidencePermit || d.Type == document.Unknown && (d.Identity() != nil || transliterates)
	return d.MRZ == nil && isCard && !d.OneSided
}

// addSignalsWithoutMRZ adds what the print and the barcodes allow to check.
func (v *verification) addSignalsWithoutMRZ(l *signalList) {
	d := v.document
	for _, n := range []string{ruleset.Visible, ruleset.MRZValid, ruleset.MRZTrusted} {
		l.addMissing(n, "no machine-readable zone")
	}
	id := d.Identity()
	if id == nil {
		l.addMissing(ruleset.Dates, "no machine-readable zone")
		l.addMissing(ruleset.Unexpired, "no machine-readable zone")
	} else {
		addPrintedDateSignals(l, id, v.v.now())
		addBarcodeSignal(l, d)
		v.addSpecimenSignals(l)
	}
	// Each of these signals says that another picture would not help, so none is added while one might.
	switch {
	case d.Unfinished || d.ShouldHaveMRZ() || v.isCardSideMissing() || v.isBlurred():
	case v.hidden != "" || v.cutOff && (v.portrait == nil || id == nil || id.Birth.ISO == "" || id.Number == ""):
	case id != nil && (id.Birth.ISO != "" || id.Number != ""):
		s := l.addFact(ruleset.MachineReadable, false, 0)
		if slices.Contains(d.Signed, document.FromBarcode) {
			s.Note = "the issuer's signature of the barcode was verified"
		}
	case d.Outcome == layout.UnsupportedScript:
		l.addFact(ruleset.Script, false, 0).Note = d.Script
	case v.portrait == nil:
	case d.Outcome == layout.UnknownLayout, d.Fields[document.FieldBirth].Value != "": // Blur would not spare the date.
		l.addFact(ruleset.KnownLayout, false, 0)
	}
}

func addPrintedDateSignals(l *signalList, id *mrz.Fields, now time.Time) {
	birth, expiry, today := id.Birth.ISO, id.Expiry.ISO, now.Format(time.DateOnly)
	if birth == "" {
		l.addMissing(ruleset.Dates, "no date of birth was read")
	} else {
		l.addFact(ruleset.Dates, birth <= today && (expiry == "" || birth < expiry), 0)
	}
	switch {
	case id.Expiry.Unlimited:
		l.addFact(ruleset.Unexpired, true, 0).Note = "no expiry"
	case expiry == "":
		l.addMissing(ruleset.Unexpired, "no expiry date was read")
	default:
		l.addFact(ruleset.Unexpired, expiry >= today || strings.HasPrefix(today, expiry), 0)
	}
}

// addBarcodeSignal adds whether the print agrees with the other sources, if any field has two.
func addBarcodeSignal(l *signalList, d *document.Document) {
	var conflicting []string
	compared := false
	for _, c := range d.Conflicts {
		conflicting = append(conflicting, c.Field)
	}
	if d.Barcode.IsAltered() {
		conflicting = append(conflicting, "the barcode was changed after the issuer signed it")
	}
	for _, f := range d.Fields {
		compared = compared || f.Agreement != ""
	}
	if compared || len(conflicting) > 0 {
		l.addFact(ruleset.Print, len(conflicting) == 0, 0).Note = strings.Join(conflicting, ", ")
	}
}
