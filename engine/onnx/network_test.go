package onnx_test

import (
	"errors"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/engine/enginetest"
	"gatehouse/engine/onnx"
	"gatehouse/engine/pack"
)

func TestFeedRefusesAnotherBatch(t *testing.T) {
	p := enginetest.Pack(t)
	m := *p.Find(pack.FaceVisibility)[0]
	m.Input.Batch = 1 // as in third-party packs
	n := open(t, 1).NewNetwork(p, &m, onnx.CompareVectors)
	t.Cleanup(func() { _ = n.Close() })
	for _, count := range []int{0, 2} {
		err := n.Feed(t.Context(), n.Target, count, func(int, []float32) { t.Error("it was fed") }, ignore)
		if !errors.Is(err, onnx.ErrModel) || !strings.Contains(err.Error(), "face.visibility") {
			t.Errorf("%d pictures: %v", count, err)
		}
	}
}

// Each picture of a batch has its place, whatever ran before.
func TestFeedOfAnyBatch(t *testing.T) {
	p := enginetest.Pack(t)
	m := p.Find(pack.FaceEmbed)[1]
	if m.Input.Batch != 0 {
		t.Fatalf("%s takes %d pictures a run, not any number", m.Name, m.Input.Batch)
	}
	n := open(t, 1).NewNetwork(p, m, onnx.CompareVectors)
	t.Cleanup(func() { _ = n.Close() })
	fill := func(i int, dst []float32) {
		for k := range dst {
			dst[k] = float32((k*(i+1))%7)/7 - .5
		}
	}
	feed := func(count, from int) (values []float32) {
		err := n.Feed(t.Context(), n.Target, count, func(i int, dst []float32) { fill(from+i, dst) }, func(out []onnx.Output) error {
			values = append(values, out[0].Data...)
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
		if len(values) != count*m.Dimensions {
			t.Fatalf("%d values for %d pictures", len(values), count)
		}
		return values
	}
	three := feed(3, 0)
	for i := range 3 {
		for k, v := range feed(1, i) {
			if d := v - three[i*m.Dimensions+k]; d > 1e-4 || d < -1e-4 {
				t.Fatalf("picture %d: value %d is %v in a batch and %v alone", i, k, three[i*m.Dimensions+k], v)
			}
		}
	}
}

// A runtime that fails to load returns an error without crashing, and a good one can be loaded afterwards.
// This runs in a child process, since this one has already loaded its runtime.
func TestRuntimeThatIsNone(t *testing.T) {
	const child = "GATEHOUSE_TEST_CHILD"
	if os.Getenv(child) == "" {
		c := exec.Command(os.Args[0], "-test.run=^TestRuntimeThatIsNone$", "-test.v")
		c.Env = append(os.Environ(), child+"=1")
		out, err := c.CombinedOutput()
		require.NoError(t, err, "%s", out)
		assert.Contains(t, string(out), "--- PASS")
		return
	}
	good := enginetest.Runtime(t)
	for _, spoil := range []func(*onnx.Config){
		func(c *onnx.Config) { c.Runtime.Bytes = []byte("no library") },
		func(c *onnx.Config) { c.Runtime.Bytes = enginetest.Asset(t, "libgcc_s.so.1") },
		func(c *onnx.Config) {
			c.Support = append(c.Support, onnx.Library{SOName: "libnowhere.so.1", Bytes: []byte("no library")})
		},
	} {
		bad := good
		spoil(&bad)
		_, err := onnx.Open(bad)
		assert.ErrorIs(t, err, onnx.ErrRuntime)
		assert.ErrorContains(t, err, ".so")
	}
	rt, err := onnx.Open(good)
	if err != nil {
		t.Fatal(err)
	}
	if err := session(t, rt, halves(t), "x", "double").Run(t.Context(), four, count, ignore); err != nil {
		t.Error(err)
	}
	if !strings.HasPrefix(rt.Version(), "1.") {
		t.Errorf("version %q", rt.Version())
	}
}
