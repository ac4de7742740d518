package policy

import (
	"fmt"
	"strings"
)

// SettingDefaults returns the values that apply to omitted settings, as a document has them, by dotted path.
// Settings whose default is empty, or is not a single value, are left out.
func (k *Manager) SettingDefaults() (map[string]string, error) {
	packs, err := k.packsInUse()
	if err != nil {
		return nil, err
	}
	form, err := NewForm(packs[0].Calibration, k.defaultRules, nil)
	if err != nil {
		return nil, err
	}
	all := map[string]string{}
	for _, f := range form {
		in := f.Inputs[0]
		if f.Layout != Single || in.Default == "" {
			continue
		}
		value, err := in.parse(in.Default)
		if err != nil {
			return nil, err
		}
		if in.Kind == Switch {
			value = in.Default == on
		}
		all[strings.ReplaceAll(f.Path, "/", ".")] = fmt.Sprint(value)
	}
	return all, nil
}
