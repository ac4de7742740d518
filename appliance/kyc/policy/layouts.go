package policy

import (
	"encoding/json"
	"fmt"
	"slices"

	"gatehouse/appliance/base/strictyaml"
	"gatehouse/engine/document"
	"gatehouse/engine/document/layout"
)

// maxLayouts bounds the time that a document without an MRZ takes, as every layout is tried on it.
const maxLayouts = 100

func parseLayout(written map[string]any) (*layout.Layout, error) {
	text, err := json.Marshal(written)
	if err != nil {
		return nil, err
	}
	return layout.Parse(text)
}

func (s *Settings) checkLayouts(d *strictyaml.Document) {
	if n := len(s.Layouts); n > maxLayouts {
		d.AddMistake("layouts", "too many layouts: %d, at most %d are allowed", n, maxLayouts)
		return
	}
	named := map[string]bool{}
	for i, written := range s.Layouts {
		switch l, err := parseLayout(written); {
		case err != nil:
			d.AddMistake(fmt.Sprintf("layouts/%d", i), "%v", err)
		case named[l.Name]:
			d.AddMistake(fmt.Sprintf("layouts/%d/name", i), "another layout is called %s", l.Name)
		default:
			named[l.Name] = true
		}
	}
}

// parsedLayouts returns the layouts of settings that were checked.
func (s *Settings) parsedLayouts() (all []*layout.Layout) {
	for _, written := range s.Layouts {
		if l, err := parseLayout(written); err == nil {
			all = append(all, l)
		}
	}
	return all
}

// namesDocumentsWithoutMRZ reports whether the settings have a member or a type that release 0.3.0 cannot read.
func (s *Settings) namesDocumentsWithoutMRZ(members map[string]json.RawMessage) bool {
	_, hasLayouts := members["layouts"]
	return hasLayouts || slices.ContainsFunc(s.Documents, func(a AcceptedDocument) bool { return a.Type == document.DrivingLicence })
}
