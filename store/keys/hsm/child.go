package hsm

import (
	"bufio"
	"errors"
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

// init turns the program into the child before main starts, so that every program that imports this package,
// including a test, can run one. It also keeps all calls to the library on the main thread.
func init() {
	if len(os.Args) != 1 || os.Args[0] != childName {
		return
	}
	// The child sees the PIN and plaintext keys, so it allows no core dump and no debugger.
	if unix.Setrlimit(unix.RLIMIT_CORE, &unix.Rlimit{}) != nil || unix.Prctl(unix.PR_SET_DUMPABLE, 0, 0, 0, 0) != nil {
		os.Exit(1)
	}
	unix.CloseOnExec(requestFD)
	unix.CloseOnExec(responseFD)
	requests := make(chan request)
	go readRequests(requests)
	responses := os.NewFile(responseFD, "responses")
	var s session
	for q := range requests {
		r := s.respond(q)
		if writeLine(responses, r) != nil {
			os.Exit(1)
		}
		clear(q.Data)
		clear(r.Data)
	}
}

// readRequests ends the child when the parent's pipe closes, even while the library hangs in a call.
func readRequests(requests chan<- request) {
	lines := bufio.NewReaderSize(os.NewFile(requestFD, "requests"), maxLine)
	for {
		var q request
		if readLine(lines, &q) != nil {
			os.Exit(0)
		}
		requests <- q
	}
}

// faultError is a failure whose class is known.
type faultError struct {
	fault   fault
	message string
}

func (e *faultError) Error() string { return e.message }

func faultf(f fault, format string, args ...any) error {
	return &faultError{f, fmt.Sprintf(format, args...)}
}

func (s *session) respond(q request) (r response) {
	var err error
	switch q.Op {
	case opOpen:
		r.Token, err = s.open(q.Library, q.Label, q.Slot)
	case opLogin:
		err = s.login(q.Data)
	case opEncrypt:
		r.Data, err = s.encrypt(q.Label, q.Data, q.AAD)
	case opDecrypt:
		r.Data, err = s.decrypt(q.Label, q.Data, q.AAD)
	case opGenerate:
		err = s.generate(q.Label)
	case opDestroy:
		err = s.destroy(q.Label)
	}
	if err == nil {
		return r
	}
	var known *faultError
	if !errors.As(s.classify(err, q), &known) {
		return response{Fault: faultDevice, Message: fmt.Sprintf("token %q failed (%s: %v): check the HSM and the connection to it", s.token, q.Op, err)}
	}
	return response{Fault: known.fault, Message: known.message}
}
