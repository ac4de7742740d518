package hsm

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"time"
)

// childName is the name under which the program becomes the child.
const childName = "gatehouse-pkcs11"

// The child reads requests and writes responses, one JSON value a line, on descriptors of their own, because
// vendors' libraries print to the standard ones.
const (
	requestFD  = 3
	responseFD = 4
	maxLine    = 8 * maxData
)

type operation string

const (
	opOpen     operation = "open" // loads Library and opens a session on the token Label
	opLogin    operation = "login"
	opEncrypt  operation = "encrypt"
	opDecrypt  operation = "decrypt"
	opGenerate operation = "generate"
	opDestroy  operation = "destroy"
)

type request struct {
	Op                   operation
	Library, Label, Slot string
	Data, AAD            []byte
}

// fault classifies a failure in the child.
type fault string

const (
	faultDevice    fault = "device"  // the session cannot be trusted any more
	faultRefused   fault = "refused" // the token works, but does not do this
	faultKeyGone   fault = "key"
	faultWrongPIN  fault = "pin"
	faultPINLocked fault = "locked"
)

type response struct {
	Data    []byte
	Token   Token
	Fault   fault
	Message string
}

func (r response) err() error {
	switch r.Fault {
	case "":
		return nil
	case faultKeyGone:
		return fmt.Errorf("%w: %s", ErrKeyGone, r.Message)
	case faultPINLocked:
		return fmt.Errorf("%w: %s", ErrPINBlocked, r.Message)
	}
	return fmt.Errorf("%w: %s", ErrUnavailable, r.Message)
}

// process is the parent's end of a child.
type process struct {
	cmd                 *exec.Cmd
	requests, responses *os.File
	lines               *bufio.Reader
	timeout             time.Duration
}

// openToken starts a child and has it open a session on the token.
func openToken(ctx context.Context, c Config) (*process, Token, error) {
	p, err := startChild(c)
	if err != nil {
		return nil, Token{}, fmt.Errorf("%w: the process for its library cannot be started: %w", ErrUnavailable, err)
	}
	r, err := p.exchange(ctx, request{Op: opOpen, Library: c.Library, Label: c.Token, Slot: c.Slot})
	if err != nil {
		p.kill()
		return nil, Token{}, err
	}
	return p, r.Token, nil
}

func startChild(c Config) (*process, error) {
	childIn, requests, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer childIn.Close()
	responses, childOut, err := os.Pipe()
	if err != nil {
		return nil, errors.Join(err, requests.Close())
	}
	defer childOut.Close()
	cmd := exec.Command("/proc/self/exe") // works even if the program's file was replaced
	cmd.Args, cmd.Dir, cmd.ExtraFiles = []string{childName}, "/", []*os.File{childIn, childOut}
	cmd.Env = append(slices.DeleteFunc(os.Environ(), isPrivateVariable), c.Env...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // a terminal's Ctrl-C is for the parent
	if err := cmd.Start(); err != nil {
		return nil, errors.Join(err, requests.Close(), responses.Close())
	}
	return &process{cmd, requests, responses, bufio.NewReaderSize(responses, maxLine), cmp.Or(c.Timeout, defaultTimeout)}, nil
}

// isPrivateVariable reports whether an environment variable may hold a credential or is meant for the node alone.
func isPrivateVariable(v string) bool {
	return strings.HasPrefix(v, "GATEHOUSE_") || strings.HasPrefix(v, "NOTIFY_SOCKET=")
}

// exchange sends a request and waits for its response. After an error without a Fault, the child is unusable.
func (p *process) exchange(ctx context.Context, q request) (response, error) {
	setDeadline := func(t time.Time) {
		_, _ = p.requests.SetDeadline(t), p.responses.SetDeadline(t) // a closed pipe fails below
	}
	setDeadline(time.Now().Add(p.timeout))
	defer context.AfterFunc(ctx, func() { setDeadline(time.Now()) })()
	var r response
	err := writeLine(p.requests, q)
	if err == nil {
		err = readLine(p.lines, &r)
	}
	switch {
	case err == nil:
		return r, r.err()
	case ctx.Err() != nil:
		return response{}, fmt.Errorf("%w: the call was interrupted", ErrUnavailable)
	case errors.Is(err, os.ErrDeadlineExceeded):
		return response{}, fmt.Errorf("%w: it did not answer within %v: check the HSM and the connection to it", ErrUnavailable, p.timeout)
	}
	return response{}, fmt.Errorf("%w: its library crashed (operation: %s): check the HSM and the vendor's log", ErrUnavailable, q.Op)
}

// kill ends the child and whatever its library has started. It does not wait, because a driver can block the exit.
func (p *process) kill() {
	_ = syscall.Kill(-p.cmd.Process.Pid, syscall.SIGKILL) // the ID stays reserved until Wait
	p.requests.Close()
	p.responses.Close()
	go func() { _ = p.cmd.Wait() }()
}

func writeLine(f *os.File, v any) error {
	line, err := json.Marshal(v)
	if err != nil {
		return err
	}
	line = append(line, '\n')
	defer clear(line)
	_, err = f.Write(line)
	return err
}

func readLine(r *bufio.Reader, v any) error {
	line, err := r.ReadSlice('\n')
	defer clear(line)
	if err != nil {
		return err
	}
	return json.Unmarshal(line, v)
}
