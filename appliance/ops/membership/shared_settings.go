package membership

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// SettingsDiffer is the kind of problem of a setting that must be the same on all nodes, and is not.
const SettingsDiffer = "settings_differ"

// maxSharedValue keeps a report with a long list of networks below maxReport.
const maxSharedValue = 500

// SharedSettings holds, by the name of its flag, each setting that changes what a node decides or sends. It is "" if it is not set.
type SharedSettings map[string]string

// Set records a setting with its values, whose order does not matter.
func (s SharedSettings) Set(name string, values ...string) {
	text := strings.Join(slices.Compact(slices.Sorted(slices.Values(values))), " ")
	if len(text) > maxSharedValue {
		text = fmt.Sprintf("%.*s… (%.4x)", maxSharedValue, text, sha256.Sum256([]byte(text)))
	}
	s[name] = text
}

// settingProblems returns a problem for each shared setting that differs between the members that are up. A member of another
// release may not report a setting, which is no difference. The problems name no nodes: none of them is the wrong one, and an
// upgrade would roll back the node that first shows an old difference.
func (o *Overview) settingProblems() (all []Problem) {
	holders := map[string]map[string][]string{} // by setting and value
	for _, m := range o.Members {
		if !m.Up || m.Report.Setup == nil {
			continue
		}
		for name, value := range m.Report.Setup.Shared {
			if holders[name] == nil {
				holders[name] = map[string][]string{}
			}
			holders[name][value] = append(holders[name][value], m.Label())
		}
	}

	for _, name := range slices.Sorted(maps.Keys(holders)) {
		var values []string
		for _, value := range slices.Sorted(maps.Keys(holders[name])) {
			values = append(values, cmp.Or(value, "not set")+" on "+strings.Join(holders[name][value], ", "))
		}
		if len(values) > 1 {
			all = append(all, NewProblem(SettingsDiffer, "docs/operations/configure.md#starting-and-reloading",
				fmt.Sprintf("The setting %s differs between the nodes: %s.", name, strings.Join(values, "; ")),
				"Give every node the same value, and restart those that you have changed."))
		}
	}
	return all
}
