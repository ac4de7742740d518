package standing

import (
	"context"
	"slices"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

// maxSearchedFaces limits the searches for one person. Their newest faces include that of a recent impostor, and older ones mostly
// repeat them.
const maxSearchedFaces = 8

// OtherRecord is a subject that is not linked to a person, but has one of their faces or documents.
type OtherRecord struct {
	Subject string
	Ways    []Way
}

// OtherRecords returns the records that share a face or a document with a person, except known look-alikes. It leaves out
// what strangers have shown under the person's references. It finds only faces whose templates are still kept.
func (s *Service) OtherRecords(ctx context.Context, tenant, subject string) (all []OtherRecord, _ error) {
	p, err := s.Of(tenant, subject)
	if err != nil {
		return nil, err
	}
	add := func(other string, way Way) {
		i := slices.IndexFunc(all, func(r OtherRecord) bool { return r.Subject == other })
		switch {
		case slices.Contains(p.Subjects, other):
		case i < 0:
			all = append(all, OtherRecord{other, []Way{way}})
		case !slices.Contains(all[i].Ways, way):
			all[i].Ways = append(all[i].Ways, way)
		}
	}

	own := slices.DeleteFunc(slices.Clone(p.Sessions), p.showsStranger)
	enrolled := slices.DeleteFunc(slices.Clone(own), func(x *command.Session) bool { return !s.hasTemplate(x) })
	found, err := s.similar(ctx, enrolled[:min(len(enrolled), maxSearchedFaces)])
	if err != nil {
		return nil, err
	}
	for _, c := range found {
		if !p.knowsLookAlike(c.Subject) && c.ID != p.Original.GetId() {
			add(c.Subject, ByFace)
		}
	}

	err = s.Store.State.View(func(v *state.View) error {
		for _, x := range own {
			for _, document := range certainDocuments(x) {
				for _, other := range v.Sharers(tenant, document) {
					add(other, ByDocument)
				}
			}
		}
		return nil
	})
	return all, err
}

// showsStranger reports whether another person than the customer has come in one of their sessions.
func (p *Standing) showsStranger(x *command.Session) bool {
	isKept := slices.ContainsFunc(p.Findings, func(f *Finding) bool { return f.Source == x.Id && f.KeptIn != "" })
	return isKept || (state.IsStranger(x) && len(p.OnFile) > 0)
}
