package packs

import (
	"bytes"
	"cmp"
	"context"
	"encoding/gob"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"strings"
	"syscall"
	"time"

	"gatehouse/engine/pack"
)

// ErrMemory means that the pack needs more memory than the job allows.
var ErrMemory = errors.New("the trial ran out of memory")

// Rejection is the error for a pack that is unusable on any node.
type Rejection struct {
	Reason, Advice string
}

func (r *Rejection) Error() string { return r.Reason }

// TrialAssets returns a file that is embedded in the program.
type TrialAssets func(name string) ([]byte, error)

// TrialJob describes a trial.
type TrialJob struct {
	Assets TrialAssets
	// Write writes the pack's file, which has Size bytes.
	Write func(io.Writer) error
	Size  int64
	// Memory limits the child's memory, in bytes.
	Memory uint64
	// Dir is the child's working directory, where the runtime would look for files that a model refers to.
	Dir string
	// Timeout defaults to two minutes, plus one for each 256 MiB: ten times what a busy node needs.
	Timeout time.Duration
}

// TrialResult describes a pack that has passed its trial.
type TrialResult struct {
	Name, Model, Recognisers string
	Dimension                int
	// Memory is the child's peak, in bytes.
	Memory uint64
}

// childName is the name under which the program becomes the child.
const childName = "gatehouse-model-trial"

// Files that the child needs.
const (
	libGCC    = "libgcc_s.so.1"
	libStdCxx = "libstdc++.so.6"
	libONNX   = "libonnxruntime.so"
	portrait  = "samples/obama.jpg"
)

// request precedes the pack's file on the child's standard input.
type request struct {
	Assets map[string][]byte
	Size   int64
	Memory uint64
}

// message is a line of the child's output. The last one has the outcome.
type message struct {
	Step      string       `json:",omitempty"` // what the child begins to do
	Result    *TrialResult `json:",omitempty"`
	Rejection *Rejection   `json:",omitempty"`
	Failure   string       `json:",omitempty"` // not the pack's fault
}

// RunTrial loads a pack and runs its models in a child process, so that a malformed model cannot crash, hang or exhaust
// a node. The child is this program again, started under another name. Errors: *Rejection, ErrMemory, that of Write, the context's.
//
// It guards against accidents. It is no sandbox: a pack that passes then runs inside the node.
func RunTrial(ctx context.Context, j TrialJob) (*TrialResult, error) {
	q := request{Assets: map[string][]byte{}, Size: j.Size, Memory: j.Memory}
	for _, name := range []string{libGCC, libStdCxx, libONNX, portrait, pack.BuiltinFile} {
		var err error
		if q.Assets[name], err = j.Assets(name); err != nil {
			return nil, err
		}
	}
	timeout := cmp.Or(j.Timeout, time.Duration(2+j.Size>>28)*time.Minute)
	limited, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	// This path works even if the program's file was replaced or deleted.
	cmd := exec.CommandContext(limited, "/proc/self/exe")
	var out, said headBuffer
	cmd.Args, cmd.Env, cmd.Dir, cmd.Stdout, cmd.Stderr = []string{childName}, []string{"GOMAXPROCS=2", "MALLOC_ARENA_MAX=2"}, j.Dir, &out, &said
	in, err := cmd.StdinPipe() // stays open, so that the child notices if this process dies
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, fmt.Errorf("the trial of the pack cannot be started: %w; mount /proc", err)
	}
	if err = gob.NewEncoder(in).Encode(q); err == nil {
		err = j.Write(in)
	}
	if err != nil && !errors.Is(err, syscall.EPIPE) { // a broken pipe means that the child has ended, and its output says why
		cancel()
		_ = cmd.Wait() // it was just killed
		return nil, err
	}
	ended := cmd.Wait()
	var last message
	for lines := json.NewDecoder(&out.b); lines.Decode(&last) == nil; {
	}
	switch {
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case last.Result != nil:
		return last.Result, nil
	case limited.Err() != nil:
		return nil, &Rejection{fmt.Sprintf("%s did not finish within %v", cmp.Or(last.Step, "the trial"), timeout), adviceModel}
	case isOutOfMemory(said.b.String()), last.Rejection != nil && isOutOfMemory(last.Rejection.Reason), wasKilled(cmd):
		return nil, ErrMemory
	case last.Rejection != nil:
		return nil, last.Rejection
	case last.Failure != "" || last.Step == "":
		return nil, fmt.Errorf("the trial of the pack cannot run: %s", cmp.Or(last.Failure, fmt.Sprint(ended)))
	}
	cause, _, _ := strings.Cut(strings.ToValidUTF8(said.b.String(), "?"), "\n")
	return nil, &Rejection{fmt.Sprintf("%s crashed the trial process (%v): %.200s", last.Step, ended, cause), adviceModel}
}

// wasKilled reports whether the child got SIGKILL, which only the kernel's OOM killer is expected to send.
func wasKilled(cmd *exec.Cmd) bool {
	status, ok := cmd.ProcessState.Sys().(syscall.WaitStatus)
	return ok && status.Signaled() && status.Signal() == syscall.SIGKILL
}

// isOutOfMemory recognises the messages of Go, the C++ library and ONNX Runtime.
func isOutOfMemory(text string) bool {
	for _, sign := range []string{"out of memory", "cannot allocate memory", "bad_alloc", "failed to allocate memory", "pthread_create failed"} {
		if strings.Contains(strings.ToLower(text), sign) {
			return true
		}
	}
	return false
}

// headBuffer keeps the first MiB that is written to it.
type headBuffer struct{ b bytes.Buffer }

func (h *headBuffer) Write(p []byte) (int, error) {
	h.b.Write(p[:min(len(p), 1<<20-h.b.Len())])
	return len(p), nil
}
