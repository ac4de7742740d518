package console

import (
	"fmt"

	"gatehouse/ui"
)

const faceChangesPath = "/console/reports/face-changes"

func (v *requestContext) showFaceChanges() error {
	found, err := v.Faces.FindChanges(v.ctx(), v.who)
	if err != nil {
		return err
	}
	p := &ui.FaceChanges{Threshold: fmt.Sprintf("%.2f", found.Threshold), Compared: found.Compared, NotCompared: found.NotCompared}
	for _, c := range found.All {
		p.Changes = append(p.Changes, ui.FaceChange{Subject: c.Subject, Earlier: c.Earlier, Later: c.Later, At: c.At, Reviewed: c.Reviewed,
			Similarity: fmt.Sprintf("%.2f", c.Similarity)})
	}
	return v.render("Changed faces", p)
}
