package service

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/rig"
)

// clientsRun is one run against one node.
type clientsRun struct {
	*figure.Report
	program string // the built gatehouse
	dir     string // holds the node and the pictures
	node    *rig.Node
	cases   int
}

// Clients runs verifications from other languages, each with a client generated from the OpenAPI description. It also
// sends the API schema-generated requests, as each role. It must never help a generator: if a client needs a description
// other than the published ones, that is our bug.
func Clients(ctx context.Context, r *figure.Report, o rig.Options) error {
	m := &clientsRun{Report: r, program: o.Program, cases: cmp.Or(o.Rows, usualCases)}
	var all []figure.Part
	for _, l := range languages() {
		all = append(all, figure.Part{Name: l.name, Figures: []figure.Figure{l.figure()}, Run: func(ctx context.Context) error { return m.verify(ctx, l) }})
	}
	parts, err := figure.Choose(append(all, figure.Part{Name: "schema", Figures: schemaFigures(), Run: m.schema}), o.Only)
	if err != nil || o.LacksProgram(r, parts...) {
		return err
	}
	// Generated requests may name an address, and the node must not connect to it.
	flags := []string{"--workers", "1", "--webhook-allow", "127.0.0.0/8", "--provider-allow", "127.0.0.0/8"}
	return rig.WithNewNode(ctx, r, o.Program, func(n *rig.Node) error {
		m.node, m.dir = n, n.Dir()
		if err := m.writeInputs(ctx); err != nil {
			return err
		}
		return r.Run(ctx, parts)
	}, flags...)
}

// writeInputs writes the CA certificate, the description that the node serves, the one for branches from the
// manual, a passport and a selfie.
func (m *clientsRun) writeInputs(ctx context.Context) error {
	description, err := m.node.Get(ctx, m.node.Who.Key, "/v1/openapi.yaml")
	if err != nil {
		return err
	}
	branch, err := exec.CommandContext(ctx, m.program, "manual", "branch-openapi.yaml").Output()
	if err != nil {
		return fmt.Errorf("reading the branch's description from the manual: %w", err)
	}
	selfie, err := os.ReadFile(rig.SamplePath("obama2.jpg"))
	if err != nil {
		return fmt.Errorf("run make assets first: %w", err)
	}
	files := map[string][]byte{"openapi.yaml": description, "ca.pem": m.node.Certificate, "selfie.jpg": selfie, "branch.yaml": branch}
	for name, b := range files {
		if err := os.WriteFile(filepath.Join(m.dir, name), b, 0o600); err != nil {
			return err
		}
	}
	drawn := exec.CommandContext(ctx, m.program, "specimen", "--portrait", rig.SamplePath("obama.jpg"),
		"--seed", "7", "--camera", "--out", filepath.Join(m.dir, "passport.jpg"))
	if said, err := drawn.CombinedOutput(); err != nil {
		return fmt.Errorf("drawing a passport: %w: %s", err, said)
	}
	return nil
}

// environment returns the variables that tell a client program which node and pictures to use.
func (m *clientsRun) environment() []string {
	file := func(name string) string { return filepath.Join(m.dir, name) }
	return []string{"SERVER=" + m.node.Address, "KEY=" + m.node.Who.Key, "CA=" + file("ca.pem"),
		"DOCUMENT=" + file("passport.jpg"), "SELFIE=" + file("selfie.jpg")}
}

// language is a programming language with its most common client generator.
type language struct {
	name string
	// verifications is the number that its program runs. Each should be approved.
	verifications int
	// make generates the client in dir, adds the program, and returns the command that runs it.
	make func(ctx context.Context, m *clientsRun, dir string) (*exec.Cmd, error)
}

func languages() []language {
	return []language{{"python", 3, pythonClient}, {"typescript", 3, typescriptClient}, {"java", 3, javaClient}}
}

func (l *language) approved() string { return "client_" + l.name + "_approved" }

func (l *language) figure() figure.Figure {
	return figure.Goal(l.approved(), fmt.Sprintf("of_%d", l.verifications), 0, ">=", float64(l.verifications))
}

// installTime bounds what a registry may take for the tools of a language: hundreds of
// small files through a slow proxy take minutes.
const installTime = 15 * time.Minute

// verify runs the language's program, and counts the approved verifications. A missing tool is an error, because a release
// must not pass on a client that never ran.
func (m *clientsRun) verify(ctx context.Context, l language) error {
	dir := filepath.Join(m.dir, l.name)
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	run, err := l.make(ctx, m, dir)
	if err != nil {
		return fmt.Errorf("building the %s client: %w", l.name, err)
	}
	run.Env = append(run.Environ(), m.environment()...)
	out, err := run.CombinedOutput()
	fmt.Fprintf(m.Out, "%s\n\n", strings.TrimSpace(string(out)))
	approved := strings.Count(string(out), ": approved")
	m.Measure(l.approved(), float64(approved))
	if err != nil || approved < l.verifications {
		return errors.Join(fmt.Errorf("the %s client got %d of %d approvals", l.name, approved, l.verifications), err)
	}
	return nil
}

// step runs a tool in dir. An error includes its output.
func step(ctx context.Context, dir, program string, args ...string) error {
	c := exec.CommandContext(ctx, program, args...)
	c.Dir = dir
	c.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	c.Cancel = func() error { return syscall.Kill(-c.Process.Pid, syscall.SIGKILL) } // its children too
	out, err := c.CombinedOutput()
	if ctx.Err() != nil {
		err = ctx.Err()
	}
	if err != nil {
		err = fmt.Errorf("%s: %w: %s", filepath.Base(program), err, strings.TrimSpace(string(out)))
	}
	return err
}

// install runs a step that uses a registry, which may hang.
func install(ctx context.Context, dir, program string, args ...string) error {
	soon, cancel := context.WithTimeout(ctx, installTime)
	defer cancel()
	return step(soon, dir, program, args...)
}
