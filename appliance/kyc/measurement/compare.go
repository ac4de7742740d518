package measurement

import (
	"context"

	"gatehouse/engine/document"
	"gatehouse/engine/face"
)

// copyCheck holds the evidence that the selfie is a copy of the document.
type copyCheck struct {
	overlay *face.Overlay // nil if the faces are of two people
	hasMRZ  bool          // the selfie shows an MRZ
	isCopy  bool
}

// A selfie within these limits narrowly misses being a copy, as a bent page would. It is
// searched for an MRZ, which costs some 0.3 seconds and so is not done for every selfie.
const (
	// suspiciousShare places the similarity between the match threshold and 1: at 0.85 for gatehouse-default-1.
	suspiciousShare       = 0.7264
	suspiciousCorrelation = face.CopyCorrelation - 0.1
	suspiciousMotion      = 1.25 * face.CopyMotion
)

// compare compares the selfie with the printed portrait and a signed one, or with the face on file.
func (v *verification) compare(ctx context.Context) (err error) {
	defer func() { v.picture = nil }()
	if !v.v.scope.hasDocument() {
		return v.compareWithFile()
	}
	v.minorsPortrait = v.document != nil && v.document.MayShowMinor(v.v.now())
	if v.portrait != nil && v.selfie != nil {
		if v.comparison, v.copied, err = v.compareSelfie(ctx, v.portrait); err != nil {
			return err
		}
	}
	if err := v.findSwap(ctx, v.document); err != nil {
		return err
	}
	if err := v.compareWithCode(ctx); err != nil {
		return err
	}
	return v.compareWithChip(ctx)
}

// compareSelfie checks whether a portrait and the selfie show the same person, and whether they are the same
// picture.
func (v *verification) compareSelfie(ctx context.Context, portrait *alignedFace) (*face.Comparison, *copyCheck, error) {
	c, err := v.v.engine.Faces.Compare(portrait.template, v.selfie.template)
	if err != nil || !c.Match && !c.Review {
		return &c, &copyCheck{}, err
	}
	defer v.clock.startStage("copy")()
	o, err := face.Superimpose(portrait.aligned, v.selfie.aligned)
	if err != nil {
		return nil, nil, err
	}
	copied := &copyCheck{overlay: &o, isCopy: o.IsCopy()}
	suspiciousSimilarity := c.Threshold + suspiciousShare*(1-c.Threshold)
	if copied.isCopy || c.Similarity < suspiciousSimilarity || o.Motion > suspiciousMotion || o.Correlation < suspiciousCorrelation {
		return &c, copied, nil
	}
	d, err := v.v.engine.Documents.Read(ctx, v.picture, document.Options{Today: v.v.now()})
	if err != nil {
		return nil, nil, err
	}
	copied.hasMRZ, copied.isCopy = d.MRZ != nil, d.MRZ != nil || d.Unfinished // an unfinished search clears nobody
	return &c, copied, nil
}
