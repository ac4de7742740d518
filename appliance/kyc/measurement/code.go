package measurement

import (
	"context"

	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine"
	"gatehouse/engine/barcode/aadhaar"
	"gatehouse/engine/document"
	"gatehouse/engine/face"
	"gatehouse/engine/pack"
	"gatehouse/engine/picture"
)

// codeCheck holds the comparisons with the portrait in a signed code. Each is nil if a face is missing.
type codeCheck struct{ printed, selfie *face.Comparison }

// compareWithCode compares the printed portrait and the selfie with the portrait in a signed code, if there is one.
func (v *verification) compareWithCode(ctx context.Context) error {
	if v.document == nil || !v.document.Barcode.IsSigned() || v.document.Barcode.Portrait == nil {
		return nil
	}
	defer v.clock.startStage("portrait")()
	p, err := v.v.engine.Decode(ctx, v.document.Barcode.Portrait)
	if picture.IsRefusal(err) {
		return nil
	}
	if err != nil {
		return err
	}
	signed, err := v.v.engine.Faces.EmbedThumbnail(ctx, p)
	if signed.Vector == nil || err != nil {
		return err
	}
	return v.compareWithThumbnail(signed)
}

func (v *verification) compareWithThumbnail(signed face.Template) (err error) {
	compare := func(with *alignedFace) (*face.Comparison, error) {
		if with == nil || with.defect != "" { // Two blurred faces look alike.
			return nil, nil
		}
		c, err := v.v.engine.Faces.Compare(signed, with.template)
		return &c, err
	}
	if v.code.printed, err = compare(v.portrait); err != nil {
		return err
	}
	v.code.selfie, err = compare(v.selfie)
	return err
}

// addCodeSignals adds the signals of an Aadhaar card's code. Other documents have none.
func (v *verification) addCodeSignals(l *signalList) {
	switch d, b := v.document, v.document.Barcode; {
	case !d.IsAadhaar():
	case b.IsAltered():
		l.addFact(ruleset.CodeAuthentic, false, 0)
	case b.IsSigned() && !d.Fields[document.FieldBirth].Has(document.FromBarcode):
		l.addMissing(ruleset.CodeAuthentic, "the code has no date of birth")
	case b.IsSigned():
		l.addFact(ruleset.CodeAuthentic, true, 0)
		v.addCodePortraitSignals(l)
	case !lacksSecureCode(d):
		l.addMissing(ruleset.CodeAuthentic, "the trust store does not have the code's signer")
	case d.Sides == 1:
		l.addMissing(ruleset.CodeAuthentic, ruleset.CodeNotSent)
	case b == nil || b.Problem != "":
		l.addMissing(ruleset.CodeAuthentic, ruleset.CodeNotRead)
	default:
		l.addMissing(ruleset.CodeAuthentic, "the code is of the older kind, which is not signed")
	}
}

// lacksSecureCode reports whether no code with a signature was read on an Aadhaar card. Most cards have it on their back.
func lacksSecureCode(d *document.Document) bool {
	return d.IsAadhaar() && (d.Barcode == nil || d.Barcode.Problem != "" || d.Barcode.Signature == aadhaar.Unsigned)
}

func (v *verification) addCodePortraitSignals(l *signalList) {
	const missing = "one of the faces is missing, or too poor to compare"
	printed, holder := v.code.printed, v.code.selfie
	if !v.v.scope.hasSelfie() {
		holder = printed
	}
	if holder == nil {
		l.addMissing(ruleset.CodeFace, missing)
	} else { // The policy judges it by the tenant's rate.
		l.add(engine.Signal{Name: ruleset.CodeFace, Value: &holder.Similarity, Unit: "cosine", Model: holder.Model, Status: engine.Unavailable})
	}
	// Both portraits come from one photograph. A failure rules out every proof, so the threshold is the lowest.
	threshold, isMeasured := pack.ThumbnailThreshold(v.v.engine.Pack().Calibration.Match.EmbeddingID, pack.HighestThumbnailFMR)
	switch {
	case !isMeasured:
		l.addMissing(ruleset.CodePortrait, "the model pack was not measured with so small a portrait")
	case printed == nil, printed.Similarity < threshold && holder != nil && holder.Similarity >= threshold:
		l.addMissing(ruleset.CodePortrait, missing)
	default:
		l.addMeasured(ruleset.CodePortrait, printed.Similarity, threshold, printed.Similarity >= threshold, 0).Model = printed.Model
	}
}
