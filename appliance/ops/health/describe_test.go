package health

import (
	"strings"
	"testing"
)

func TestEveryMetricIsDescribed(t *testing.T) {
	help := map[string]string{}
	node, _ := Describe()
	for _, d := range node {
		help[d.Name] = d.Help
	}
	for name := range described(t) {
		if strings.HasPrefix(name, "gatehouse_") && help[name] == "" {
			t.Errorf("the manual would lack %s: register it with a method of describe.go, and give it a help text", name)
		}
	}
}
