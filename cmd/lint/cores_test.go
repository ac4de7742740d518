package lint

import (
	"strings"
	"testing"
)

// A container with a quota of four cores on a host with 128 would start 128 workers, which the kernel then throttles.
func TestOnlyCgroupCountsCores(t *testing.T) {
	t.Chdir(root)
	for path, source := range handWritten(t, ".go") {
		describesHost := within(path, "cmd/eval") || within(path, "cmd/chaos")
		if describesHost || within(path, "engine/cgroup") || strings.HasSuffix(path, "_test.go") {
			continue
		}
		if strings.Contains(source, "runtime.NumCPU") {
			t.Errorf("%s ignores a CPU quota; use cgroup.Cores instead of runtime.NumCPU", path)
		}
	}
}
