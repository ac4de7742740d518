package rig

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/internal/process"
)

// Python is a virtual environment and its pip packages.
type Python struct {
	Name     string
	Packages []string
}

// Install creates the environment once, and returns its Python. why names what is missing, in one word.
func (p *Python) Install(ctx context.Context, progress io.Writer) (python, why string, err error) {
	base, err := exec.LookPath("python3")
	if err != nil {
		return "", "no-python3", err
	}
	dir := filepath.Join(figure.BuildDir, "peers", p.Name)
	python, ready := filepath.Join(dir, "bin", "python"), filepath.Join(dir, "ready")
	if _, err := os.Stat(ready); err == nil {
		return python, "", nil
	}
	fmt.Fprintf(progress, "installing %s into %s\n", strings.Join(p.Packages, ", "), dir)
	for _, step := range []struct {
		why  string
		args []string
	}{
		{"no-venv", []string{base, "-m", "venv", "--clear", dir}},
		{"no-package", append([]string{python, "-m", "pip", "install", "--quiet", "--disable-pip-version-check"}, p.Packages...)},
	} {
		out, err := exec.CommandContext(ctx, step.args[0], step.args[1:]...).CombinedOutput()
		if err != nil {
			return "", step.why, fmt.Errorf("%w: %s", err, lastLine(out))
		}
	}
	return python, "no-venv", os.WriteFile(ready, nil, 0o644)
}

// Output runs a program and returns what it prints. An error has its last words.
func Output(ctx context.Context, program string, args ...string) ([]byte, error) {
	c := exec.CommandContext(ctx, program, args...)
	var said bytes.Buffer
	c.Stderr = &said
	out, err := c.Output()
	if err != nil {
		err = fmt.Errorf("%w: %s", err, lastLine(said.Bytes()))
	}
	return out, err
}

func lastLine(b []byte) string {
	b = bytes.TrimSpace(b)
	return string(b[bytes.LastIndexByte(b, '\n')+1:])
}

// answerTime bounds the wait for a peer's answer. The slowest takes minutes, for the nearest of ten million faces.
const answerTime = 30 * time.Minute

// Peer is another process that is asked and answers in JSON.
type Peer struct {
	*process.Process
	In io.WriteCloser

	out     *os.File
	answers *json.Decoder
}

// StartPeer starts a program with more environment variables, and its messages in the file log. It ends with ctx.
func StartPeer(ctx context.Context, log string, env []string, program string, args ...string) (_ *Peer, err error) {
	p, c := &Peer{}, exec.CommandContext(ctx, program, args...)
	if p.In, err = c.StdinPipe(); err != nil {
		return nil, err
	}
	out, stdout, err := os.Pipe() // our own pipe, because Wait closes exec's before all output is read
	if err != nil {
		return nil, err
	}
	defer stdout.Close() // the process has its own descriptor
	c.Env, c.Stdout, p.out, p.answers = append(os.Environ(), env...), stdout, out, json.NewDecoder(out)
	if p.Process, err = process.Start(c, log); err != nil {
		return nil, errors.Join(err, out.Close())
	}
	return p, nil
}

// Ask sends a question on one line, and reads the answer.
func (p *Peer) Ask(question, answer any) error {
	if err := json.NewEncoder(p.In).Encode(question); err != nil {
		return p.Explain(err)
	}
	return p.Read(answer)
}

// Read reads the next value that the peer prints.
func (p *Peer) Read(v any) error {
	if err := cmp.Or(p.out.SetReadDeadline(time.Now().Add(answerTime)), p.answers.Decode(v)); err != nil {
		return p.Explain(fmt.Errorf("it said nothing more: %w", err))
	}
	return nil
}

// Close kills the process if it still runs.
func (p *Peer) Close() {
	p.Kill()
	p.out.Close()
}
