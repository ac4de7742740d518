package service

import (
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/cmd/eval/figure"
)

const (
	// usualCases is the number of cases generated for an operation that a role may call. With the
	// description's examples there are about 20,000 in all.
	usualCases = 110
	// deniedCases is the number for an operation that the role may not call.
	deniedCases = 3
	// schemaTime bounds one run of the tool: the longest takes three minutes on two quiet
	// cores.
	schemaTime = time.Hour
)

// checks lists the checks on every response: no 5xx, and nothing undescribed.
const checks = "not_a_server_error,status_code_conformance,content_type_conformance,response_headers_conformance,response_schema_conformance"

//go:embed clients/schemathesis.toml
var schemaConfig []byte

const (
	schemaCases    = "api_schema_cases"
	schemaFailures = "api_schema_failures"
)

func schemaFigures() []figure.Figure {
	return []figure.Figure{figure.Goal(schemaCases, "requests", 0, ">=", 20_000), figure.Goal(schemaFailures, "failures", 0, "<=", 0)}
}

// trial tests some operations with one credential.
type trial struct {
	name       string
	role       access.Role
	operations []string
	phases     string
	cases      int  // generated per operation
	revokes    bool // it may revoke its own credential
}

// trials returns a role's trials. Most cases go to the operations that it may call.
func trials(role access.Role, cases int) []trial {
	may := trial{name: string(role), role: role, phases: "examples,coverage,fuzzing", cases: cases}
	revoke, denied := may, may
	revoke.name, revoke.revokes = may.name+"-revoke", true
	denied.name, denied.phases, denied.cases = may.name+"-denied", "fuzzing", min(cases, deniedCases)
	for _, r := range access.Routes() {
		of := &may
		switch {
		case r.Operation == "sealNode", r.Operation == "setup":
			continue // a sealed node serves nothing, and wrong setup codes slow it down
		case len(r.Roles) > 0 && !slices.Contains(r.Roles, role):
			of = &denied
		case r.Operation == "revokeClient":
			of = &revoke
		}
		of.operations = append(of.operations, r.Operation)
	}
	return slices.DeleteFunc([]trial{may, denied, revoke}, func(t trial) bool { return len(t.operations) == 0 })
}

// schema sends the requests that schemathesis generates to each operation, as each role.
func (m *clientsRun) schema(ctx context.Context) error {
	interpreter, why, err := tools().Install(ctx, m.Progress)
	if err != nil {
		fmt.Fprintf(m.Out, "the schema is skipped: %s: %v\n\n", why, err)
		m.Skip(why)
		return ctx.Err()
	}
	tool, err := filepath.Abs(filepath.Join(filepath.Dir(interpreter), "schemathesis"))
	if err == nil {
		err = os.WriteFile(filepath.Join(m.dir, "schemathesis.toml"), schemaConfig, 0o600)
	}
	if err != nil {
		return err
	}
	cases, failures := 0, 0
	t := figure.Table{Title: "The API, tried by its description", Head: []string{"role", "requests", "failures"}}
	for _, role := range access.Roles() {
		ofRole, failed := 0, 0
		for _, one := range trials(role, m.cases) {
			n, f, err := m.try(ctx, tool, one)
			if err != nil {
				return fmt.Errorf("%s: %w", one.name, err)
			}
			ofRole, failed = ofRole+n, failed+f
		}
		fmt.Fprintf(m.Progress, "%s: %d requests, %d failures\n", role, ofRole, failed)
		t.Add(string(role), fmt.Sprint(ofRole), fmt.Sprint(failed))
		cases, failures = cases+ofRole, failures+failed
	}
	m.Table(t)
	m.Measure(schemaCases, float64(cases))
	m.Measure(schemaFailures, float64(failures))
	return nil
}

// try runs a trial with its own credential, and reads the tool's summary.
func (m *clientsRun) try(ctx context.Context, tool string, t trial) (cases, failures int, err error) {
	made, err := m.node.Admin.CreateClient(ctx, "", api.ClientRequest{Name: "schema " + t.name, Roles: []api.Role{api.Role(t.role)}})
	if err != nil {
		return 0, 0, err
	}
	summary := filepath.Join(m.dir, "schema-"+t.name+".json")
	args := []string{"run", filepath.Join(m.dir, "openapi.yaml"), "--url", m.node.Address, "--tls-verify", filepath.Join(m.dir, "ca.pem"),
		"--header", "Authorization: Bearer " + *made.Key, "--checks", checks, "--max-examples", strconv.Itoa(t.cases), "--seed", "1", "--phases", t.phases,
		"--request-timeout", "60", "--suppress-health-check", "all", "--generation-database", "none", "--no-shrink",
		"--no-color", "--report", "json", "--report-json-path", summary}
	for _, operation := range t.operations {
		args = append(args, "--include-operation-id", operation)
	}
	soon, cancel := context.WithTimeout(ctx, schemaTime)
	defer cancel()
	run := exec.CommandContext(soon, tool, args...)
	run.Dir = m.dir // it reads its configuration there, and leaves a cache
	out, err := run.CombinedOutput()
	var ended *exec.ExitError
	if soon.Err() != nil {
		return 0, 0, fmt.Errorf("schemathesis: %w: %s", soon.Err(), lastLines(string(out)))
	}
	if err != nil && !errors.As(err, &ended) {
		return 0, 0, err
	}
	log := filepath.Join(figure.BuildDir, "schema-"+t.name+".txt")
	if err := os.WriteFile(log, out, 0o600); err != nil {
		return 0, 0, err
	}
	var ran struct {
		Cases struct {
			Generated int `json:"generated"`
			Failures  int `json:"unique_failures"`
			Errored   int `json:"errored"`
		} `json:"test_cases"`
	}
	b, err := os.ReadFile(summary)
	if err == nil {
		err = json.Unmarshal(b, &ran)
	}
	if err != nil {
		return 0, 0, fmt.Errorf("schemathesis gave no summary: %w: %s", err, lastLines(string(out)))
	}
	if failures = ran.Cases.Failures + ran.Cases.Errored; failures > 0 {
		fmt.Fprintf(m.Progress, "%s: %d failures, see %s\n", t.name, failures, log)
	}
	if !t.revokes { // if the credential stopped working, the trial proves nothing
		if _, err := m.node.Get(ctx, *made.Key, "/v1/openapi.yaml"); err != nil {
			return 0, 0, fmt.Errorf("the credential afterwards: %w", err)
		}
	}
	return ran.Cases.Generated, failures, nil
}

// lastLines returns the last lines of a program's output.
func lastLines(text string) string {
	lines := strings.Split(strings.TrimSpace(text), "\n")
	return strings.Join(lines[max(0, len(lines)-5):], "; ")
}
