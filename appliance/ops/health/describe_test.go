package health

import (
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus/testutil/promlint"
	dto "github.com/prometheus/client_model/go"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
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

// This is the linter of 'promtool check metrics'.
func TestMetricsFollowPrometheusConventions(t *testing.T) {
	node, standby := Describe()
	var all []*dto.MetricFamily
	for _, d := range append(node, standby...) {
		kind := dto.MetricType(dto.MetricType_value[strings.ToUpper(d.Type)])
		all = append(all, &dto.MetricFamily{Name: &d.Name, Help: &d.Help, Type: &kind})
	}
	problems, err := promlint.NewWithMetricFamilies(all).Lint()
	require.NoError(t, err)
	assert.Empty(t, problems, "problems")
	for _, name := range []string{"gatehouse_jobs_done", "gatehouse_jobs_done_total"} {
		if described(t)[name] == "" {
			t.Errorf("%s is not served", name)
		}
	}
}
