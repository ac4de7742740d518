package onnx_test

import (
	"os"
	"regexp"
	"testing"
)

// A release of ONNX Runtime that allocates through another function would only be slower, and nobody would notice.
func TestLargeTensorsAskForHugePages(t *testing.T) {
	if _, err := os.Stat("/sys/kernel/mm/transparent_hugepage/enabled"); err != nil {
		t.Skip("the kernel has no transparent huge pages")
	}
	const rows = 1 << 18
	s := session(t, open(t, 1), halves(t), "x", "double")
	if err := s.Run(t.Context(), []int64{rows, 4}, make([]float32, 4*rows), ignore); err != nil {
		t.Fatal(err)
	}
	mappings, err := os.ReadFile("/proc/self/smaps")
	if err != nil {
		t.Skip(err)
	}
	if !regexp.MustCompile(`(?m)^VmFlags:.* hg\b`).Match(mappings) {
		t.Error("no mapping has asked for huge pages")
	}
}
