package policy

import (
	"fmt"
	"strings"
)

// SettingDefaults returns the values that apply to omitted settings, as a document has them, by dotted path.
// A default that is empty, or is not a single value, is given in words.
func (m *Manager) SettingDefaults() (map[string]string, error) {
	packs, err := m.packsInUse()
	if err != nil {
		return nil, err
	}
	form, err := NewForm(packs[0].Calibration, m.defaultRules, nil)
	if err != nil {
		return nil, err
	}
	return form.defaults()
}

func (form Form) defaults() (map[string]string, error) {
	all := map[string]string{}
	for _, f := range form {
		in, name := f.Inputs[0], strings.ReplaceAll(f.Path, "/", ".")
		if f.Layout != Single || in.Default == "" {
			all[name] = f.describeDefault()
			continue
		}
		value, err := in.parse(in.Default)
		if err != nil {
			return nil, err
		}
		if in.Kind == Switch {
			value = in.Default == on
		}
		all[name] = fmt.Sprint(value)
	}
	return all, nil
}

func (f *Field) describeDefault() string {
	if f.Layout != Tuple {
		return f.Otherwise
	}
	var all []string
	for _, in := range f.Inputs {
		all = append(all, in.Label+" "+in.Default+" "+in.Unit)
	}
	return strings.Join(all, ", ")
}
