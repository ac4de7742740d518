package host

import "testing"

func TestEverySettingIsDescribed(t *testing.T) {
	flags := nodeSettings(newRunFlags().flags)
	for _, s := range DescribeSettings() {
		if takesNumber(flags[s.Name]) != (s.Range != "") {
			t.Errorf("%s has the range %q: settingRanges must have every number, and nothing else", s.Name, s.Range)
		}
		delete(flags, s.Name)
	}
	for name := range flags {
		t.Errorf("the manual would lack %s", name)
	}
}
