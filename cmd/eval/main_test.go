package main

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/openset"
)

func TestOpenSetWithoutData(t *testing.T) {
	t.Chdir(t.TempDir())
	var out, errOut bytes.Buffer
	if code := run(context.Background(), []string{"accuracy", "--data", "absent", "--only", "faces"}, &out, &errOut); code != 0 {
		t.Fatalf("exit code %d: %s", code, errOut.String())
	}
	for _, f := range openset.Figures() { // each is reported as "skipped:" with a reason
		if !strings.Contains(out.String(), f.String()+"no-data\n") {
			t.Errorf("%q is not in %s", f.String(), out.String())
		}
	}
}

func TestServiceWithoutTheProgram(t *testing.T) {
	t.Chdir(t.TempDir())
	for part, want := range map[string]string{
		"api":     "figure api_over_engine - ratio goal >= 0.92 skipped:no-binary",
		"uploads": "figure upload_memory_kb - KB goal < 1024 skipped:no-binary",
		"start":   "figure node_start_10k_s - s goal - - skipped:no-binary",
	} {
		var out, errOut bytes.Buffer
		if code := run(context.Background(), []string{"service", "--only", part}, &out, &errOut); code != 0 {
			t.Errorf("%s: exit code %d: %s", part, code, errOut.String())
		}
		if !strings.Contains(out.String(), want) {
			t.Errorf("%s: %q is not in %s", part, want, out.String())
		}
	}
	left, err := filepath.Glob(filepath.Join(figure.BuildDir, "service-*"))
	if err != nil || len(left) > 0 {
		t.Errorf("data directories are left: %v, %v", left, err)
	}
}

func TestServiceRefusesAnUnknownPart(t *testing.T) {
	t.Chdir(t.TempDir())
	var out, errOut bytes.Buffer
	if code := run(context.Background(), []string{"service", "--only", "noses"}, &out, &errOut); code != 2 || !strings.Contains(errOut.String(), "uploads") {
		t.Errorf("exit code %d: %s", code, errOut.String())
	}
	if _, err := os.Stat(figure.BuildDir); !errors.Is(err, fs.ErrNotExist) {
		t.Error("something was made")
	}
}

// Without the peer programs, ours is still measured, and theirs are reported as skipped.
func TestGalleryWithoutPeers(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("PATH", "")
	var out, errOut bytes.Buffer
	for _, verb := range []string{"gallery", "graph"} {
		if code := run(context.Background(), []string{verb, "--rows", "1000", "--quick"}, &out, &errOut); code != 0 {
			t.Fatalf("%s: exit code %d: %s", verb, code, errOut.String())
		}
	}
	for _, want := range []string{
		"cannot be had here (no-python3", "figure gallery_over_faiss_flat_1k_1core - ratio goal >= 4 skipped:no-peer",
		"figure gallery_recall1_1k - ratio goal >= 1 skipped:no-peer",
		"figure graph_over_hnswlib_1k_1core - ratio goal >= 1.5 skipped:no-peer", "figure gallery_vector_bytes_1k ", "figure graph_build_s_1k ",
	} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("%q is not in %s", want, out.String())
		}
	}
	for _, unwanted := range []string{"gallery_ms_p50_1k_1core -", "gallery_load_s_1k -"} {
		if strings.Contains(out.String(), unwanted) {
			t.Errorf("%q is in %s", unwanted, out.String())
		}
	}
}

func TestGalleryUsage(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, args := range []string{"gallery --only faces", "gallery --rows 10", "gallery --rows -1"} {
		var out, errOut bytes.Buffer
		if code := run(context.Background(), strings.Fields(args), &out, &errOut); code != 2 || errOut.Len() == 0 {
			t.Errorf("%s: exit code %d: %s", args, code, errOut.String())
		}
	}
	if _, err := os.Stat(figure.BuildDir); !errors.Is(err, os.ErrNotExist) {
		t.Error("something was made")
	}
}

// A log shorter than a segment gives the figures that it can, and a reason for each skipped one.
func TestAuditOfAShortLog(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes ten seconds")
	}
	t.Chdir(t.TempDir())
	var out, errOut bytes.Buffer
	if code := run(context.Background(), []string{"audit", "--quick", "--rows", "10000"}, &out, &errOut); code != 0 {
		t.Fatalf("exit code %d: %s", code, errOut.String())
	}
	for _, want := range []string{
		"10000 events", "a person",
		"figure audit_append_flat_sealing - ratio goal <= 1.5 skipped:the-log-is-shorter",
		"figure audit_search_p95_ms - ms goal < 1000 skipped:needs-the-flag-long",
		"figure audit_verify_1m_s - s goal < 60 skipped:no-binary",
		"figure audit_append_flat ", "figure audit_search_p95_10k_ms ", "figure audit_forward_syslog ",
	} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("%q is not in %s", want, out.String())
		}
	}
	left, err := filepath.Glob(filepath.Join(figure.BuildDir, "eval-audit-*"))
	if err != nil || len(left) > 0 {
		t.Errorf("logs are left: %v, %v", left, err)
	}
}

func TestAuditRefuses(t *testing.T) {
	for _, args := range [][]string{{"audit", "--only", "noses"}, {"audit", "--rows", "7"}, {"audit", "--rows", "10000001"}} {
		t.Chdir(t.TempDir())
		var out, errOut bytes.Buffer
		if code := run(context.Background(), args, &out, &errOut); code != 2 {
			t.Errorf("%v: exit code %d: %s", args, code, errOut.String())
		}
		if _, err := os.Stat(figure.BuildDir); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("%v: something was made", args)
		}
	}
}

func TestAuditIsInterrupted(t *testing.T) {
	t.Chdir(t.TempDir())
	ctx, cancel := context.WithCancel(context.Background())
	var out bytes.Buffer
	if code := run(ctx, []string{"audit", "--rows", "200000"}, &out, onFirstWrite(cancel)); code != 1 {
		t.Errorf("exit code %d: %s", code, out.String())
	}
	if left, _ := filepath.Glob(filepath.Join(figure.BuildDir, "eval-audit-*")); len(left) > 0 {
		t.Errorf("logs are left: %v", left)
	}
}

// onFirstWrite is a writer.
type onFirstWrite func()

func (f onFirstWrite) Write(b []byte) (int, error) {
	f()
	return len(b), nil
}

func TestClusterUsage(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("PATH", "")
	for args, code := range map[string]int{"cluster --nodes 2": 2, "cluster --rqlited absent": 1, "cluster-node": 2} {
		var out, errOut bytes.Buffer
		if got := run(t.Context(), strings.Fields(args), &out, &errOut); got != code {
			t.Errorf("%s: exit code %d, want %d: %s", args, got, code, errOut.String())
		}
	}
	if left, err := os.ReadDir("."); err != nil || len(left) > 0 {
		t.Errorf("something was made: %v, %v", left, err)
	}
}

// Without data every figure is skipped, and that is no failure.
func TestNoData(t *testing.T) {
	t.Chdir(t.TempDir())
	page := "# Accuracy\n\n" + figure.MeasuredBy("accuracy") + " earlier.\n"
	if err := os.WriteFile("page.md", []byte(page), 0o644); err != nil {
		t.Fatal(err)
	}
	for _, k := range []struct {
		args []string
		want []string
	}{
		{[]string{"accuracy", "--data", "absent", "--doc", "page.md"}, []string{"There is no evaluation data at absent",
			"figure lfw_accuracy - % goal >= 99.4 skipped:no-data", "figure mrz_trusted_wrong - of_208_readings goal <= 1 skipped:no-data"}},
		{[]string{"accuracy", "--data", "absent", "--only", "mrz"}, []string{"figure mrz_lines_exact - ratio goal >= 0.85 skipped:no-data"}},
		{[]string{"chips", "--data", "absent"}, []string{"figure bad_chips_assured - % goal <= 0 skipped:no-data"}},
		{[]string{"decisions", "--data", "absent"}, []string{"figure honest_accepted - % goal >= 90 skipped:no-data"}},
		{[]string{"barcodes", "--data", "absent"}, []string{"figure barcodes_wrong - pictures goal <= 0 skipped:no-data"}},
		{[]string{"peers", "--data", "absent"}, []string{"figure peers_mrz_right_rapidocr - of_16 goal - - skipped:no-data"}},
	} {
		var out, errOut bytes.Buffer
		if code := run(context.Background(), k.args, &out, &errOut); code != 0 {
			t.Errorf("%v: exit code %d: %s", k.args, code, errOut.String())
		}
		for _, want := range k.want {
			if !strings.Contains(out.String(), want) {
				t.Errorf("%v: %q is not in %s", k.args, want, out.String())
			}
		}
	}
	if got, err := os.ReadFile("page.md"); err != nil || string(got) != page {
		t.Errorf("a page without figures was written: %q, %v", got, err)
	}
}

// An edit of the manual must not remove the place where a target of the Makefile writes its tables.
func TestPagesHaveThePartsThatMakeWrites(t *testing.T) {
	t.Chdir("../..")
	makefile, err := os.ReadFile("Makefile")
	if err != nil {
		t.Fatal(err)
	}
	expanded := strings.ReplaceAll(string(makefile), "$(PERFORMANCE)", "--doc docs/reference/measurements.md")
	calls := regexp.MustCompile(`go run \./cmd/eval ([a-z]+) .*--doc (\S+)`).FindAllStringSubmatch(expanded, -1)
	if len(calls) < 15 {
		t.Fatalf("only %d commands were found in the Makefile", len(calls))
	}
	for _, call := range calls {
		if err := figure.CheckPage(call[2], call[1]); err != nil {
			t.Error(err)
		}
	}
}

func TestWrongPageIsRefusedBeforeTheRun(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.WriteFile("other.md", []byte("# Another page\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	for _, page := range []string{"other.md", "absent.md"} {
		var out, errOut bytes.Buffer
		code := run(t.Context(), []string{"keys", "--rows", "100", "--doc", page}, &out, &errOut)
		if code != 2 || out.Len() > 0 || !strings.Contains(errOut.String(), page) {
			t.Errorf("%s: exit code %d, output %q, error %q", page, code, out.String(), errOut.String())
		}
	}
}

func TestUsage(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, k := range []struct {
		args string
		code int
	}{
		{"", 2}, {"guess", 2}, {"accuracy --only noses", 2}, {"accuracy --only faces --doc page.md", 2}, {"accuracy extra", 2}, {"speed --unknown", 2},
		{"decisions --rows -1", 2}, {"decisions --release absent", 2}, {"gpu --rows -1", 2}, {"gpu", 1},
		{"help", 0}, {"--help", 0}, {"accuracy --help", 0},
	} {
		var out, errOut bytes.Buffer
		if code := run(context.Background(), strings.Fields(k.args), &out, &errOut); code != k.code {
			t.Errorf("%q: exit code %d, want %d", k.args, code, k.code)
		}
		if said := out.String() + errOut.String(); said == "" {
			t.Errorf("%q: nothing was said", k.args)
		}
	}
}

func TestScaleRefuses(t *testing.T) {
	for _, args := range [][]string{{"scale", "--only", "noses"}, {"scale", "--sessions", "0"}, {"scale", "--sessions", "10000001"}} {
		t.Chdir(t.TempDir())
		var out, errOut bytes.Buffer
		if code := run(context.Background(), args, &out, &errOut); code != 2 {
			t.Errorf("%v: exit code %d: %s", args, code, errOut.String())
		}
		if _, err := os.Stat(figure.BuildDir); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("%v: something was made", args)
		}
	}
}

// Without the program every figure says why it has no value.
func TestScaleWithoutTheProgram(t *testing.T) {
	t.Chdir(t.TempDir())
	var out, errOut bytes.Buffer
	if code := run(context.Background(), []string{"scale"}, &out, &errOut); code != 0 {
		t.Fatalf("exit code %d: %s", code, errOut.String())
	}
	for _, want := range []string{
		"figure restart_1m_ready - s goal < 30 skipped:no-binary", "figure restart_1m_ready_after_kill - s goal < 30 skipped:no-binary",
		"figure catchup_share_of_disk - ratio goal >= 0.5 skipped:no-binary", "figure catchup_p99_ratio - ratio goal <= 2 skipped:no-binary",
	} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("%q is not in %s", want, out.String())
		}
	}
}

// A small run, if the program is built, measures every figure under separate names and leaves nothing behind.
func TestScaleOfFewSessions(t *testing.T) {
	program, err := filepath.Abs("../../gatehouse")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(program); err != nil || testing.Short() {
		t.Skip("it needs the built program, and ten seconds")
	}
	t.Chdir(t.TempDir())
	var out, errOut bytes.Buffer
	if code := run(context.Background(), []string{"scale", "--only", "restart", "--sessions", "50", "--binary", program}, &out, &errOut); code != 0 {
		t.Fatalf("exit code %d: %s", code, errOut.String())
	}
	for _, want := range []string{"50 sessions were made", "figure restart_50_ready ", "figure restart_50_ready_after_kill ", "figure scale_50_state_gb "} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("%q is not in %s", want, out.String())
		}
	}
	if left, err := filepath.Glob(filepath.Join(figure.BuildDir, "bench-scale", "*")); err != nil || len(left) > 0 {
		t.Errorf("directories are left: %v, %v", left, err)
	}
}

func TestKeys(t *testing.T) {
	t.Chdir(t.TempDir())
	var out, errOut bytes.Buffer
	if code := run(t.Context(), []string{"keys", "--rows", "100"}, &out, &errOut); code != 0 {
		t.Fatalf("exit code %d: %s", code, errOut.String())
	}
	if !strings.Contains(out.String(), "figure rotation_people ") || strings.Contains(out.String(), "skipped") {
		t.Error(out.String())
	}
	left, err := filepath.Glob(filepath.Join(figure.BuildDir, "eval-keys-*"))
	if err != nil || len(left) > 0 {
		t.Errorf("data is left: %v, %v", left, err)
	}
}

func TestBackupWithoutTheProgram(t *testing.T) {
	t.Chdir(t.TempDir())
	var out, errOut bytes.Buffer
	if code := run(t.Context(), []string{"backup"}, &out, &errOut); code != 0 {
		t.Fatalf("exit code %d: %s", code, errOut.String())
	}
	if want := "figure backup_rpo_max_s - s goal <= 60 skipped:no-binary"; !strings.Contains(out.String(), want) {
		t.Errorf("%q is not in %s", want, out.String())
	}
}

// A quick run kills and restores the built program once, and leaves nothing behind.
func TestBackupOneRound(t *testing.T) {
	program, err := filepath.Abs("../../gatehouse")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(program); err != nil || testing.Short() {
		t.Skip("it needs the built program, and twenty seconds")
	}
	t.Chdir(t.TempDir())
	var out, errOut bytes.Buffer
	if code := run(t.Context(), []string{"backup", "--quick", "--binary", program}, &out, &errOut); code != 0 {
		t.Fatalf("exit code %d: %s", code, errOut.String())
	}
	if strings.Count(out.String(), "skipped:") != 1 || !strings.Contains(out.String(), "figure backup_rto_watched_ready_s - s goal - - skipped:quick") {
		t.Errorf("only the round with the watch should be skipped: %s", out.String())
	}
	if left, err := filepath.Glob(filepath.Join(figure.BuildDir, "eval-backup-*")); err != nil || len(left) > 0 {
		t.Errorf("data is left: %v, %v", left, err)
	}
}
