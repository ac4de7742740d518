package policy

import (
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"gatehouse/appliance/base/strictyaml"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine/document"
	"gatehouse/engine/document/layout"
	"gatehouse/store/state"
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

// hasProofOnLayouts reports whether a proof is enabled for a type of document that layouts read. Its issuers do not matter, nor those
// of the layouts: a bank's layout is tried first, so it can take over any card, and give it any type and issuer or deprive it of them.
func (s *Settings) hasProofOnLayouts() bool {
	return slices.ContainsFunc(s.Proofs, func(p ruleset.Proof) bool {
		return p.Type != document.Passport && p.Type != document.Visa && p.Type != document.CrewCard
	})
}

// changesProofLayouts reports whether replacing the active settings changes the content or order of layouts on which a proof may rest.
// next returns the other settings. If one of the two cannot be read, a second person decides, so that a rollback remains possible.
func (m *Manager) changesProofLayouts(tenant string, active uint64, next func() (*Settings, error)) bool {
	if row, err := m.loadVersion(tenant, state.Settings, active); err == nil && len(row.GetProofsSum()) == 0 {
		return false
	}
	now, err := m.loadSettings(tenant, active)
	if err != nil {
		return true
	}
	if !now.hasProofOnLayouts() {
		return false
	}
	then, err := next()
	return err != nil || !slices.EqualFunc(now.Layouts, then.Layouts, func(a, b map[string]any) bool { return reflect.DeepEqual(a, b) })
}

// diffSettings is strictyaml.Diff for two settings documents in JSON. It adds a change in the order of the layouts, which
// decides which of them reads a card.
func diffSettings(was, is []byte) ([]strictyaml.Change, error) {
	changes, err := strictyaml.Diff(was, is)
	if err != nil {
		return nil, err
	}
	before, after := layoutNames(was), layoutNames(is)
	kept := slices.DeleteFunc(slices.Clone(before), func(name string) bool { return !slices.Contains(after, name) })
	if !slices.Equal(kept, after[:min(len(kept), len(after))]) {
		changes = append(changes, strictyaml.Change{Path: "layouts", Was: strings.Join(before, ", "), Is: strings.Join(after, ", ")})
	}
	return changes, nil
}

// layoutNames returns the names of the layouts in a settings document in JSON, in their order.
func layoutNames(settings []byte) (names []string) {
	var members struct{ Layouts []struct{ Name string } }
	if json.Unmarshal(settings, &members) != nil {
		return nil
	}
	for _, l := range members.Layouts {
		names = append(names, l.Name)
	}
	return names
}

// layoutChanges lists the keys in which the layouts of two valid documents differ, because an approver would not find them in the
// whole text. The paths begin with label.
func layoutChanges(label string, was, is []byte) (all []strictyaml.Change) {
	changes, _ := diffSettings(strictyaml.Read(was, &map[string]any{}).JSON, strictyaml.Read(is, &map[string]any{}).JSON) // it is valid JSON
	for _, c := range changes {
		switch key, isOfLayout := strings.CutPrefix(c.Path, "layouts."); {
		case isOfLayout:
			all = append(all, strictyaml.Change{Path: label + ": " + key, Was: c.Was, Is: c.Is})
		case c.Path == "layouts":
			all = append(all, strictyaml.Change{Path: label + ", in the order in which they are tried", Was: c.Was, Is: c.Is})
		}
	}
	return all
}
