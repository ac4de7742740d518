package measurement

import (
	"context"

	"gatehouse/engine/face"
)

// Presenter says whether a selfie from the bank's files shows whoever came, so that a finding may be attached to it.
type Presenter struct {
	FiledFace
	// IsProven means that it has passed as live, or is clearly not the document's holder, whom a replay would show.
	IsProven bool
}

// FindPresenter is FindFiledFace for a selfie, which has a fault unless it shows whoever came. scan is the face in their document, and
// may be empty. Errors: *InputError, and those of ctx or the engine.
func (v *Verifier) FindPresenter(ctx context.Context, selfie []byte, scan FiledFace) (Presenter, error) {
	in := Evidence{Selfie: selfie}
	found, err := v.FindFiledFace(ctx, in)
	if err != nil || found.Fault != "" {
		return Presenter{FiledFace: found}, err
	}
	verdict, isCopy, err := v.assessFiledSelfie(ctx, in, scan)
	if err != nil {
		return Presenter{}, err
	}

	isOther := false
	if scan.Template.Vector != nil {
		c, err := v.engine.Faces.Compare(found.Template, scan.Template)
		if err != nil {
			return Presenter{}, err
		}
		isOther = !c.Match && !c.Review
	}
	switch {
	case isCopy:
		found = FiledFace{Fault: "is a copy of the document's portrait"}
	case verdict == face.Attack:
		found = FiledFace{Fault: "seems to show a screen or a print"}
	case verdict == face.NotAssessable && !isOther:
		found = FiledFace{Fault: "cannot be told from a document's portrait"}
	}
	return Presenter{FiledFace: found, IsProven: verdict == face.Live || isOther}, nil
}

func (v *Verifier) assessFiledSelfie(ctx context.Context, in Evidence, scan FiledFace) (_ face.Verdict, isCopy bool, _ error) {
	if v.sceneOf != nil {
		return face.Live, false, nil
	}
	w := &verification{v: v, clock: newStopwatch(), template: make(chan face.Template, 1)}
	if err := w.measureSelfie(ctx, in); err != nil || w.selfie == nil {
		return face.NotAssessable, false, err
	}
	if scan.aligned == nil {
		return w.liveness.Verdict, false, nil
	}

	_, copied, err := w.compareSelfie(ctx, scan.aligned)
	return w.liveness.Verdict, err == nil && copied.isCopy, err
}
