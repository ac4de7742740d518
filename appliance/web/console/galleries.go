package console

import (
	"context"
	"fmt"

	"gatehouse/appliance/api"
	"gatehouse/appliance/kyc/faces"
	"gatehouse/ui"
)

func (v *requestContext) galleriesPage() (*ui.Galleries, error) {
	s, err := v.Faces.GalleryStats(v.ctx(), v.who)
	if err != nil {
		return nil, err
	}
	p := &ui.Galleries{Model: s.Model, MayChange: v.who.CanAccess(v.pages["rebuildGalleries"].Route)}
	lists := []struct {
		name string
		*faces.ListStats
	}{{"Customers", &s.Subjects}, {"Blocklist", &s.Blocklist}, {"Applicants who were not approved", s.Applicants}}
	for _, l := range lists {
		if l.ListStats == nil {
			continue
		}
		g := ui.Gallery{Name: l.name, Faces: l.Templates + l.Fallback, Others: l.Others, Memory: formatSize(uint64(l.Bytes)),
			Threshold: fmt.Sprintf("%.3f", l.Threshold), Graph: "none"}
		if l.Graph > 0 {
			g.Graph = fmt.Sprintf("%d faces", l.Graph)
		} else if l.ListStats == &s.Subjects && s.IndexTask != nil {
			g.Graph = "enabled, not built yet"
		}
		p.Lists = append(p.Lists, g)
	}
	if t := s.Task; t.Name != "" {
		what := map[string]string{"rebuild": "The gallery", "graph": "The graph"}[t.Name]
		switch p.Busy, p.Done, p.Of = t.Busy, t.Done, t.Of; {
		case t.Busy:
			p.Task = what + " is being built"
		case t.Error != "":
			p.Task = what + " could not be built: " + t.Error + "."
		default:
			p.Task = what + " was built."
		}
	}
	return p, nil
}

func (v *requestContext) rebuildGalleries() error {
	in := api.RebuildRequest{Graph: new(v.r.PostForm.Get("graph") != "")}
	_, err := v.Faces.RebuildGallery(v.ctx(), v.who, in, v.idem)
	return v.back("rebuild", err)
}

func (v *requestContext) verifyGalleries() error {
	return v.Alone(v.who, v.r, func() error {
		ctx, cancel := context.WithCancel(v.ctx())
		defer cancel()
		defer context.AfterFunc(v.Stopping, cancel)()
		found, err := v.Faces.VerifyGallery(ctx, v.who, v.idem)
		if err != nil {
			return err
		}
		p, err := v.galleriesPage()
		if err != nil {
			return err
		}
		p.Checked = &ui.GalleryCheck{Whole: found.OK(), Templates: found.Templates, Damaged: found.Damaged, Missing: found.Missing,
			Differ: found.Different, Extra: found.Extra}
		return v.render("Face galleries", p)
	})
}
