package local

import (
	"bytes"
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/api"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/engine"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/onnx"
	"gatehouse/store/testtier"
)

// idleGPU loads and runs any model without an error, and computes nothing.
type idleGPU struct{}

func (idleGPU) Name() string                                    { return "cuda:0" }
func (idleGPU) Load(onnx.NetworkSpec) (onnx.LoadedModel, error) { return idleGPU{}, nil }
func (idleGPU) Close() error                                    { return nil }

func (idleGPU) Run(shape []int64, _ []float32) ([]onnx.Output, error) {
	return []onnx.Output{{Shape: shape[:1], Data: make([]float32, shape[0])}}, nil
}

func TestModelsVerifyReportsAWrongGPU(t *testing.T) {
	testtier.Full(t)
	config, now := enginetest.Config(t), time.Time{}
	config.Runtime.Devices = []onnx.Device{idleGPU{}}
	config.Runtime.Now = func() time.Time {
		now = now.Add(6 * time.Millisecond)
		return now
	}
	e, err := engine.Open(config)
	if err != nil {
		t.Fatal(err)
	}
	defer e.Close()
	verify := func(flags cli.CommonFlags) []byte {
		var out, errOut bytes.Buffer
		call := &cli.Call{Out: &cli.Output{W: &out}, Err: &errOut, CommonFlags: flags}
		r, err := verifyModels(t.Context(), call, e, true)
		if err == nil {
			r.conclude(call)
		}
		if err != nil || call.Exit != cli.ExitFailure || !strings.Contains(errOut.String(), "differ from the CPU's") {
			t.Fatalf("%v, exit code %d: %s", err, call.Exit, &errOut)
		}
		return out.Bytes()
	}
	text := verify(cli.CommonFlags{})
	for _, want := range []string{`face.detector +cuda:0 +fp32 +6.00 .* 0.000000 +no +WRONG`, `text.detector +cpu +fp32 +6.00 +6.00 +1 +1.000000 +yes`} {
		if !regexp.MustCompile(want).Match(text) {
			t.Errorf("no %s in\n%s", want, text)
		}
	}
	var r modelsVerifyResult
	if err := json.Unmarshal(verify(cli.CommonFlags{JSON: true}), &r); err != nil {
		t.Fatal(err)
	}
	assert.False(t, r.OK, "OK")
	assert.Len(t, r.Placements, 2*len(r.Models), "Placements")
	assert.True(t, slices.ContainsFunc(r.Placements, func(p api.ModelPlacement) bool { return p.Wrong }), "want a match in Placements: %+v", r)
	for _, p := range r.Placements {
		assert.Equal(t, p.Device == onnx.CPU, p.Placed, "Placed")
		if p.Placed {
			assert.NotNil(t, p.Measured, "Measured: %+v", p)
		}
	}
}
