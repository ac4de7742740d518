package appliance_test

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/engine/onnx"
	"gatehouse/store/testtier"
)

// outOfMemoryGPU is a GPU that is always out of memory.
type outOfMemoryGPU struct{}

func (outOfMemoryGPU) Name() string { return "cuda:0" }

func (outOfMemoryGPU) Load(onnx.NetworkSpec) (onnx.LoadedModel, error) { return outOfMemoryGPU{}, nil }

func (outOfMemoryGPU) Run([]int64, []float32) ([]onnx.Output, error) {
	return nil, errors.New("out of memory")
}

func (outOfMemoryGPU) Close() error { return nil }

// A GPU failure fails no verification, and is reported.
func TestVerifiedWithoutTheCard(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	n := appliancetest.Start(t, appliancetest.Config(func(c *appliance.Config) { c.Engine.Runtime.Devices = []onnx.Device{outOfMemoryGPU{}} }))
	p := appliancetest.Evidence(t)
	op := n.Home.Key(t, access.Operator)
	got := op.Do(t, "POST", "/v1/verifications?wait=30s", appliancetest.VerificationFormOf(t, "one", p.Document, p.Selfie)).Want(t, 200)
	assert.Contains(t, string(got.Body), `"outcome":"approved"`)
	status := string(n.Home.Admin.Do(t, "GET", "/v1/status", nil).Want(t, 200).Body)
	assert.Contains(t, status, `"device":"cuda:0"`)
	assert.Contains(t, status, `on cuda:0: warm-up failed: out of memory"`)
}
