package local

import (
	"bytes"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/store/testtier"
)

func runModelsVerify(t *testing.T, args ...string) (out []byte, exit int, err error) {
	t.Helper()
	var b bytes.Buffer
	command, call := modelsVerifyCommand(), &cli.Call{Out: &cli.Output{W: &b}, Err: io.Discard}
	err = command.Execute(t.Context(), call, args)
	return b.Bytes(), call.Exit, err
}

func TestAcceptanceFailsWithoutAGPU(t *testing.T) {
	testtier.Sequential(t)
	testtier.Full(t)
	dir := t.TempDir()
	out, exit, err := runModelsVerify(t, "--report", filepath.Join(dir, "gpu.html"), "--duration", "1ms", "--json")
	require.NoError(t, err, "running the command")
	assert.Equal(t, cli.ExitFailure, exit, "exit code")

	var r modelsVerifyResult
	require.NoError(t, json.Unmarshal(out, &r), "decoding the result")
	assert.Equal(t, []string{"nothing ran on a GPU; name one with --device"}, r.Problems, "problems")
	assert.Positive(t, r.Acceptance.Runs[0].Verifications, "verifications on the CPU")
	left, err := os.ReadDir(dir)
	require.NoError(t, err, "listing the report's folder")
	require.Len(t, left, 1, "files that are left")
	assert.Equal(t, "gpu.html", left[0].Name(), "the file that is left")
}

func TestAcceptanceRefusesMistakesAtOnce(t *testing.T) {
	dir := t.TempDir()
	report := filepath.Join(dir, "gpu.html")
	for want, args := range map[string][]string{
		"needs --report":               {"--customers", dir},
		"--duration must be positive":  {"--report", report, "--duration", "0s"},
		"need --customers with a file": {"--report", report, "--pictures", dir},
		"exists already":               {"--report", dir},
		"cannot write into its folder": {"--report", filepath.Join(dir, "absent", "gpu.html")},
		"absent.csv":                   {"--report", report, "--customers", filepath.Join(dir, "absent.csv")},
	} {
		_, _, err := runModelsVerify(t, args...)
		assert.ErrorContains(t, err, want, "error for %q", args)
	}
	left, err := os.ReadDir(dir)
	require.NoError(t, err, "listing the report's folder")
	assert.Empty(t, left, "files that are left")
}
