package standin

import (
	"encoding/binary"
	"fmt"
	"io"
	"os"
)

// stateVariable names the file in which the libraries keep their counts.
const stateVariable = "STANDIN_STATE"

// Fault is an error number of the CUDA runtime.
type Fault int64

// These are the faults to inject. CUDA works again after OutOfMemory.
const (
	NoFault     Fault = 0
	OutOfMemory Fault = 2
)

// Counts is what the libraries have counted. It has the layout of struct state in src/standin.h.
type Counts struct {
	Fault      Fault
	Plans      int64 // cuDNN execution plans built
	Executions int64 // runs of such plans
	Handles    int64 // cuBLAS and cuDNN handles created
	Used, Peak int64 // bytes of device memory
}

// State is the file that the libraries share with their observer.
type State struct{ file *os.File }

// NewState creates the file with all counts at zero. Call it before the process loads the libraries.
func NewState(path string) (*State, error) {
	if err := os.WriteFile(path, make([]byte, binary.Size(Counts{})), 0o600); err != nil {
		return nil, err
	}
	if err := os.Setenv(stateVariable, path); err != nil {
		return nil, err
	}
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return nil, err
	}
	return &State{f}, nil
}

// Counts returns the current counts. They are consistent with each other only while the device is idle.
func (s *State) Counts() (c Counts, err error) {
	if err := binary.Read(io.NewSectionReader(s.file, 0, int64(binary.Size(c))), binary.NativeEndian, &c); err != nil {
		return c, fmt.Errorf("reading the stand-in's counts: %w", err)
	}
	return c, nil
}

// Inject makes every copy from the device fail with the fault, until it is called with NoFault.
func (s *State) Inject(f Fault) error {
	return binary.Write(io.NewOffsetWriter(s.file, 0), binary.NativeEndian, f)
}

// Close closes the file. The libraries go on counting in it.
func (s *State) Close() error { return s.file.Close() }
