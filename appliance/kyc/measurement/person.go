package measurement

import (
	"context"
	"errors"

	"gatehouse/engine/face"
	"gatehouse/engine/picture"
)

// alignedFace is a detected and aligned face with its template.
type alignedFace struct {
	face       face.Face
	aligned    *picture.Picture
	defect     face.Defect     // quality defect that prevents assessment
	visibility face.Visibility // of a selfie without a quality defect
	template   face.Template
	ghost      bool      // it is a document's ghost portrait
	foreign    bool      // it lies on another document or a photograph
	page       *shot     // where a document's face was found; set only while the document is measured
	onPage     face.Face // the face in the pixels of page
}

// align aligns a face. It returns nil if the face cannot be aligned.
func align(p *picture.Picture, f face.Face) (*alignedFace, error) {
	aligned, err := f.Align(p)
	if errors.Is(err, face.ErrDegenerate) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return &alignedFace{face: f, aligned: aligned, defect: f.Defect(aligned)}, nil
}

// assessVisibility checks a selfie's face. Unless the picture is too poor for that, a failed check becomes its defect.
func (v *Verifier) assessVisibility(ctx context.Context, p *shot, who *alignedFace) error {
	if who == nil {
		return nil
	}
	checks, err := p.assessVisibility(ctx, v.engine.Faces, &who.face)
	if err == nil && checks.Explains(who.defect) {
		who.visibility, who.defect = checks, checks.Defect()
	}
	return err
}

// embedPrinted computes the template of a face on a document. Only faces that are compared need one, which ornaments and
// bystanders are not.
func (v *verification) embedPrinted(ctx context.Context, who *alignedFace) (err error) {
	defer v.clock.startStage("portrait")()
	who.template, err = who.page.embed(ctx, v.v.engine.Faces, &who.onPage)
	return err
}

// embed computes a face's template. It returns nil if the face cannot be aligned.
func (v *verification) embed(ctx context.Context, p *picture.Picture, f face.Face) (*alignedFace, error) {
	who, err := align(p, f)
	if who == nil || err != nil {
		return nil, err
	}
	who.template, err = v.v.engine.Faces.Embed(ctx, p, &who.face)
	return who, err
}
