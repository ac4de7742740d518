package main_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/testtier"
)

func TestBenchVerify(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	r := decodeOne[struct {
		PerMinute     float64 `json:"verifications_per_minute"`
		Verifications int
		Workers       int
		Decisions     map[string]int
		Latency       struct {
			P50 float64 `json:"p50_ms"`
			P99 float64 `json:"p99_ms"`
		}
		Machine struct{ Cores int }
	}](t, mustRun(t, "bench", "verify", "--duration", "1s", "--workers", "1", "--json"))
	decided := 0
	for _, n := range r.Decisions {
		decided += n
	}
	assert.Positive(t, r.PerMinute, "PerMinute")
	assert.GreaterOrEqual(t, r.Verifications, 2, "Verifications")
	assert.Equal(t, r.Verifications, decided, "decided")
	assert.Equal(t, 1, r.Workers, "Workers")
	assert.Positive(t, r.Latency.P50, "Latency.P50")
	assert.GreaterOrEqual(t, r.Latency.P99, r.Latency.P50, "Latency.P99")
	assert.GreaterOrEqual(t, r.Machine.Cores, 1, "Machine.Cores")
}

func TestBenchVerifyRefuses(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	gatehouse(t, "bench", "verify", "--json", "--duration", "0s").assertProblem(t, 2, "", "--duration")
	gatehouse(t, "bench", "verify", "--json", "--device", "cuda:0").assertProblem(t, 2, "", "--runtime")
	dir := t.TempDir()
	gatehouse(t, "bench", "verify", "--json", "--pictures", dir).assertProblem(t, 3, dir, "no pictures")
	for _, name := range []string{"a-Document.jpg", "a-SELFIE.jpg", "zed-selfie.jpg"} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte("not a picture"), 0o600))
	}
	o := gatehouse(t, "bench", "verify", "--pictures", dir)
	assert.Equal(t, 3, o.code, "exit code: %+v", o)
	assert.Contains(t, o.stderr, filepath.Join(dir, "a-*"))
	assert.Contains(t, o.stderr, "not used: zed-selfie.jpg;")
	for name, want := range map[string]string{"none": "no such file", "zed-selfie.jpg": "not a directory"} {
		gatehouse(t, "bench", "verify", "--json", "--pictures", filepath.Join(dir, name)).assertProblem(t, 3, filepath.Join(dir, name), want)
	}
}
