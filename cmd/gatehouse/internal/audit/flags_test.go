package audit_test

import (
	"crypto/sha256"
	"fmt"
	"os"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"

	"gatehouse/cmd/gatehouse/internal/cli"
)

func TestReportIsCountedFromTheEvents(t *testing.T) {
	file := t.TempDir() + "/report.html"
	verify := func(bundle string) int {
		code, _, _ := gatehouse(t, cli.Build{}, "audit", "verify", golden+bundle, "--trust", golden+"/policy", "--report", file)
		return code
	}
	if code := verify("/second.ekab"); code != 30 {
		t.Errorf("a bundle from the middle of the log: %d", code)
	}
	if code := verify("/first.ekab"); code != 0 { // so the bad bundle left no report
		t.Fatalf("a good bundle: %d", code)
	}
	if page := string(read(t, file)); !strings.Contains(page, "<b>20</b> events") || !strings.Contains(page, "The verifier counted it") {
		t.Errorf("the report is\n%s", page)
	}
	if code := verify("/first.ekab"); code != 3 {
		t.Errorf("a report that exists: %d", code)
	}
}

func TestVerifierIsWritten(t *testing.T) {
	page, file := []byte("<p>the page"), t.TempDir()+"/verifier.html"
	if code, _, stderr := gatehouse(t, cli.Build{}, "audit", "verifier", "--out", file); code != 1 || !strings.Contains(stderr, "built without") {
		t.Errorf("a program without the page: %d, %s", code, stderr)
	}
	build := cli.Build{Manual: fstest.MapFS{"manual/audit/verifier.html": {Data: page}}}
	code, stdout, _ := gatehouse(t, build, "audit", "verifier", "--out", file)
	assert.Zero(t, code, "code")
	assert.Equal(t, fmt.Sprintf("%x  %s\n", sha256.Sum256(page), file), stdout, "stdout")
	assert.Equal(t, string(page), string(read(t, file)), "read")
	must(t, os.WriteFile(file, []byte("notes"), 0o600))
	if code, _, _ := gatehouse(t, build, "audit", "verifier", "--out", file); code != 3 || string(read(t, file)) != "notes" {
		t.Errorf("another file is in the way: %d", code)
	}
}
