package host

import (
	"cmp"
	"flag"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"gatehouse/appliance"
)

// SettingDescription is a key of the configuration file, as the manual lists it.
type SettingDescription struct{ Section, Name, Type, Default, Range, Meaning string }

// DescribeSettings returns every key, in the order of the example file.
func DescribeSettings() (all []SettingDescription) {
	rest := nodeSettings(newRunFlags().flags)
	for _, c := range append(configSections(), configSection{"More", slices.Sorted(maps.Keys(rest))}) {
		title, _, _ := strings.Cut(c.title, ".")
		for _, key := range c.keys {
			if f := rest[key]; f != nil {
				all = append(all, describeSetting(title, f))
			}
			delete(rest, key)
		}
	}
	return all
}

func describeSetting(section string, f *flag.Flag) SettingDescription {
	kind, usage := flag.UnquoteUsage(f)
	usage, fallback, _ := strings.Cut(strings.NewReplacer("; may be repeated", "", "--", "").Replace(usage), " (default")
	if fallback = strings.Trim(fallback, ": )"); fallback == "" {
		fallback = f.DefValue
	}
	switch {
	case isList(f):
		kind = "list of " + kind
	case takesNumber(f) && kind != "TIME":
		kind = "integer"
	}
	return SettingDescription{section, f.Name, cmp.Or(kind, "boolean"), fallback, settingRanges()[f.Name], strings.ToUpper(usage[:1]) + usage[1:]}
}

func takesNumber(f *flag.Flag) bool {
	if getter, ok := f.Value.(flag.Getter); ok {
		switch getter.Get().(type) {
		case int, uint64, time.Duration:
			return true
		}
	}
	return false
}

// settingRanges says which numbers runFlags.check accepts.
func settingRanges() map[string]string {
	return map[string]string{
		"reserve":             "at least 1",
		"applicant-days":      fmt.Sprintf("1 to %d", maxApplicantDays),
		"applicant-documents": "at least 2",
		"queue":               "at least 0",
		"stall":               "at least 1s, or 0s for the default",
		"workers":             fmt.Sprintf("1 to %d, or 0 for the default", appliance.MaxWorkers),
	}
}
