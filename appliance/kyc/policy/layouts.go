package policy

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"gatehouse/appliance/base/strictyaml"
	"gatehouse/engine/document"
	"gatehouse/engine/document/layout"
)

// maxLayouts bounds the time that a document without an MRZ takes, as every layout is tried on it.
const maxLayouts = 100

func parseLayout(written map[string]any, isNew bool) (*layout.Layout, error) {
	text, err := json.Marshal(written)
	if err != nil {
		return nil, err
	}
	if isNew {
		return layout.Parse(text)
	}
	return layout.ParseStored(text)
}

func (s *Settings) checkLayouts(d *strictyaml.Document, isNew bool) {
	if n := len(s.Layouts); n > maxLayouts {
		d.AddMistake("layouts", "too many layouts: %d, at most %d are allowed", n, maxLayouts)
		return
	}
	named := map[string]bool{}
	for i, written := range s.Layouts {
		switch l, err := parseLayout(written, isNew); {
		case err != nil:
			addLayoutMistake(d, i, written, err)
		case named[l.Name]:
			d.AddMistake(fmt.Sprintf("layouts/%d/name", i), "another layout is called %s", l.Name)
		default:
			named[l.Name] = true
		}
	}
}

// addLayoutMistake reports the error of layout i at the key that it is about, and names the layout.
func addLayoutMistake(d *strictyaml.Document, i int, written map[string]any, err error) {
	path, name := fmt.Sprintf("layouts/%d", i), strconv.Itoa(i+1)
	if given, ok := written["name"].(string); ok {
		name = fmt.Sprintf("%.64q", given)
	}
	text := err.Error()
	if wrong := (*layout.KeyError)(nil); errors.As(err, &wrong) {
		path, text = path+"/"+strings.ReplaceAll(wrong.Key, ".", "/"), wrong.Text
	}
	d.AddMistake(path, "layout %s: %s", name, text)
}

// parsedLayouts returns the layouts of settings that were checked.
func (s *Settings) parsedLayouts() (all []*layout.Layout) {
	for _, written := range s.Layouts {
		if l, err := parseLayout(written, false); err == nil {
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
