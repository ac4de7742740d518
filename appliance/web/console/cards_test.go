package console_test

import (
	"strings"
	"testing"

	"gatehouse/appliance"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/engine/onnx"
)

// overheatedGPU is a GPU that is too hot to take work.
type overheatedGPU struct{ onnx.LoadedModel }

func (overheatedGPU) Name() string { return "cuda:0" }

func (overheatedGPU) Load(onnx.NetworkSpec) (onnx.LoadedModel, error) { return overheatedGPU{}, nil }

func (overheatedGPU) Close() error { return nil }

func (overheatedGPU) Health() (onnx.Health, bool) {
	return onnx.Health{Used: 2 << 30, Memory: 16 << 30, Load: .5, Degrees: 95, ThrottleDegrees: 90}, true
}

func TestCardsAreShown(t *testing.T) {
	t.Parallel()
	n := appliancetest.Start(t, appliancetest.Config(func(c *appliance.Config) { c.Engine.Runtime.Devices = []onnx.Device{overheatedGPU{}} }))
	page := newUser(t, n, n.Home, "Olga Meyer", access.PlatformAdmin).get(t, "/console/cluster").want(t, 200).page
	for _, want := range []string{"cuda:0", "not in use: temperature is 95 °C", "50 %", "2.0 GiB of 16.0 GiB"} {
		if !strings.Contains(page, want) {
			t.Errorf("%q is not in\n%s", want, page)
		}
	}
}
