package main_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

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
	if r.PerMinute <= 0 || r.Verifications < 2 || decided != r.Verifications || r.Workers != 1 || r.Latency.P50 <= 0 || r.Latency.P99 < r.Latency.P50 ||
		r.Machine.Cores < 1 {
		t.Errorf("%+v", r)
	}
}

func TestBenchVerifyRefuses(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	gatehouse(t, "bench", "verify", "--json", "--duration", "0s").assertProblem(t, 2, "", "--duration")
	gatehouse(t, "bench", "verify", "--json", "--device", "cuda:0").assertProblem(t, 2, "", "--runtime")
	dir := t.TempDir()
	gatehouse(t, "bench", "verify", "--json", "--pictures", dir).assertProblem(t, 3, dir, "no pictures")
	for _, name := range []string{"a-Document.jpg", "a-SELFIE.jpg", "zed-selfie.jpg"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte("not a picture"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	o := gatehouse(t, "bench", "verify", "--pictures", dir)
	if o.code != 3 || !strings.Contains(o.stderr, filepath.Join(dir, "a-*")) || !strings.Contains(o.stderr, "not used: zed-selfie.jpg;") {
		t.Errorf("%+v", o)
	}
	for name, want := range map[string]string{"none": "no such file", "zed-selfie.jpg": "not a directory"} {
		gatehouse(t, "bench", "verify", "--json", "--pictures", filepath.Join(dir, name)).assertProblem(t, 3, filepath.Join(dir, name), want)
	}
}
