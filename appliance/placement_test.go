package appliance_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/engine/onnx"
	"gatehouse/store/testtier"
)

// idleGPU runs any model without an error, and computes nothing.
type idleGPU struct{}

func (idleGPU) Name() string                                    { return "cuda:0" }
func (idleGPU) Load(onnx.NetworkSpec) (onnx.LoadedModel, error) { return idleGPU{}, nil }
func (idleGPU) Close() error                                    { return nil }

func (idleGPU) Run(shape []int64, _ []float32) ([]onnx.Output, error) {
	return []onnx.Output{{Shape: shape[:1], Data: make([]float32, shape[0])}}, nil
}

func TestPlacementIsLoggedAndInTheStatus(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	n := appliancetest.Start(t, appliancetest.Config(func(c *appliance.Config) { c.Engine.Runtime.Devices = []onnx.Device{idleGPU{}} }))
	status := string(n.Home.Admin.Do(t, "GET", "/v1/status", nil).Want(t, 200).Body)
	for _, want := range []string{`"placements":[`, `"model":"face.detector"`, `"single_ms":`, `"wrong":true`, "differ from the CPU's"} {
		if !strings.Contains(status, want) {
			t.Errorf("no %s in %s", want, status)
		}
	}
	log := n.Log()
	assert.Contains(t, log, "model placement", "the log lacks the placement")
	assert.Contains(t, log, "WRONG", "the log lacks the placement")
	if other := string(n.Home.Key(t, access.Operator).Do(t, "GET", "/v1/status", nil).Body); strings.Contains(other, "placements") {
		t.Errorf("an operator sees %s", other)
	}
}
