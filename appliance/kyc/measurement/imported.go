package measurement

import (
	"context"
	"errors"

	"gatehouse/engine/document"
	"gatehouse/engine/face"
	"gatehouse/store/state"
)

// FiledFace is the face in a picture from the bank's own files.
type FiledFace struct {
	Template face.Template      // empty if there is a fault
	Fault    string             // completes "the picture ..."
	Document *document.Document // of a scan; may be nil

	aligned *alignedFace // may be nil
}

// rivalFace is the height of a second face, relative to the largest, from which it is unclear whom a photograph shows.
const rivalFace = 0.6

// FindFiledFace returns the face in a photograph, which is in.Selfie, or else the portrait in a document's scan. Nobody is in
// front of a camera, so it checks neither liveness nor the document's validity. Errors: *InputError, and those of ctx or the engine.
func (v *Verifier) FindFiledFace(ctx context.Context, in Evidence) (FiledFace, error) {
	switch {
	case in.Selfie == nil:
		return v.findScannedFace(ctx, in)
	case v.sceneOf != nil:
		return v.simulatePhotograph(in)
	}
	w := &verification{v: v, clock: newStopwatch()}
	p, err := w.decode(ctx, Selfie, 0, in.Selfie)
	if err != nil {
		return FiledFace{}, err
	}
	found, err := v.engine.Faces.Detect(ctx, p)
	switch {
	case err != nil || len(found) == 0:
		return FiledFace{Fault: "shows no face"}, err
	case len(found) > 1 && found[1].Box.H >= rivalFace*found[0].Box.H:
		return FiledFace{Fault: "shows several people"}, nil
	}
	who, err := w.embed(ctx, p, found[0])
	return filedFaceOf(who), err
}

func (v *Verifier) findScannedFace(ctx context.Context, in Evidence) (FiledFace, error) {
	if in.Document == nil {
		in.Document, in.DocumentBack = in.DocumentBack, nil
	}
	in.Filed = true
	m, err := v.WithScope(Scope{Kind: state.KindDocument}).Measure(ctx, in)
	if unclear, ok := errors.AsType[*PagesError](err); ok {
		return FiledFace{Fault: "is in a file that " + unclear.Fault}, nil
	}
	if err != nil {
		return FiledFace{}, err
	}
	f := filedFaceOf(m.work.portrait)
	if m.work.several != "" {
		f = FiledFace{Fault: "is not of one document (" + m.work.several + ")"}
	}
	f.Document = m.Document()
	return f, nil
}

// filedFaceOf refuses a poor face, because it would match strangers, and make a suspect of the customer who returns.
func filedFaceOf(who *alignedFace) FiledFace {
	switch {
	case who == nil:
		return FiledFace{Fault: "shows no face"}
	case who.defect != "":
		return FiledFace{Fault: "has a face that is too " + string(who.defect)}
	}
	return FiledFace{Template: who.template, aligned: who}
}
