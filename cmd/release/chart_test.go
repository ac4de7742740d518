package main

import (
	"encoding/json"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v4"

	"gatehouse/store/testtier"
)

// chartObject holds what the tests read of any kind of object.
type chartObject struct {
	Data map[string]string
	Spec struct {
		ExternalTrafficPolicy    string
		LoadBalancerSourceRanges []string
		Ports                    []struct{ Port int }
		Template                 struct {
			Spec struct{ Containers []struct{ Args []string } }
		}
	}
}

// The chart is rendered by Helm's engine, and must fit Kubernetes' own types.
func TestChart(t *testing.T) {
	testtier.Full(t)
	archive, program := filepath.Join(t.TempDir(), chartArchive), filepath.Join(t.TempDir(), "chart")
	require.NoError(t, writeChart("../..", "1.2.3", archive), "packaging")
	said, err := exec.CommandContext(t.Context(), "go", "build", "-C", "../interop", "-o", program, "./chart").CombinedOutput()
	require.NoError(t, err, "building the renderer: %s", said)
	render := func(values string) (objects map[string]chartObject, refusal string) {
		cmd := exec.CommandContext(t.Context(), program, archive, "idv", "bank")
		cmd.Stdin = strings.NewReader("image: a\npeersSecret: b\n" + values)
		out, err := cmd.CombinedOutput()
		if err != nil {
			return nil, string(out)
		}
		require.NoError(t, json.Unmarshal(out, &objects), "the objects")
		return objects, ""
	}

	plain, refusal := render("")
	require.Empty(t, refusal, "the defaults")
	assert.Empty(t, plain["Service/idv"].Spec.ExternalTrafficPolicy, "the policy of a ClusterIP")
	assert.NotContains(t, plain, "Service/idv-capture", "the default services")

	all, refusal := render(`"zones": [a, "1", c]
settings: {capture: "0.0.0.0:8445", console: "0.0.0.0:8446"}
service: {type: LoadBalancer, loadBalancerSourceRanges: [10.0.0.0/8]}
captureService: {type: LoadBalancer, externalTrafficPolicy: Cluster}`)
	require.Empty(t, refusal, "all values")
	inner, public := all["Service/idv"].Spec, all["Service/idv-capture"].Spec
	assert.Equal(t, "Local [10.0.0.0/8] [{8443} {8446}]", fmt.Sprint(inner.ExternalTrafficPolicy, " ", inner.LoadBalancerSourceRanges, inner.Ports), "the API")
	assert.Equal(t, "Cluster [] [{8445}]", fmt.Sprint(public.ExternalTrafficPolicy, " ", public.LoadBalancerSourceRanges, public.Ports), "the capture page")
	assert.Contains(t, all["StatefulSet/idv"].Spec.Template.Spec.Containers[0].Args, "/etc/gatehouse/$(POD_NAME).yaml", "the arguments")
	for pod, want := range []string{"a", "1", "c"} {
		var config map[string]any
		require.NoError(t, yaml.Unmarshal([]byte(all["ConfigMap/idv"].Data[fmt.Sprintf("idv-%d.yaml", pod)]), &config), "pod %d", pod)
		assert.Equal(t, want, config["zone"], "the place of pod %d", pod)
		assert.Len(t, config["peers"], 3, "the peers of pod %d", pod)
	}

	for values, want := range map[string]string{
		`"zones": [a, b]`: "three names",
		"\"zones\": [a, b, c]\nsettings: {\"zone\": a}":     "settings.zone",
		"captureService: {type: LoadBalancer}":              "settings.capture",
		"service: {loadBalancerSourceRanges: [10.0.0.0/8]}": "type LoadBalancer",
	} {
		_, refusal := render(values)
		assert.Contains(t, refusal, want, "the refusal of %q", values)
	}
}
