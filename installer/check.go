package installer

import (
	"context"
	"os"
	"slices"
)

// Verdict is the outcome of a check.
type Verdict string

// Verdicts. A server can run Gatehouse with warnings, but not if a check fails.
const (
	Pass Verdict = "pass"
	Warn Verdict = "warn"
	Fail Verdict = "fail"
)

// Check is the result of one preflight check, with a remedy.
type Check struct {
	Name    string  `json:"name"`
	Verdict Verdict `json:"verdict"`
	Found   string  `json:"found"`
	Remedy  string  `json:"remedy,omitempty"` // empty if it passed
}

func passCheck(name, found string) Check         { return Check{name, Pass, found, ""} }
func warnCheck(name, found, remedy string) Check { return Check{name, Warn, found, remedy} }
func failCheck(name, found, remedy string) Check { return Check{name, Fail, found, remedy} }

// AnyFailed reports whether any check failed.
func AnyFailed(all []Check) bool {
	return slices.ContainsFunc(all, func(c Check) bool { return c.Verdict == Fail })
}

// Server describes the machine to check and what the node needs of it.
type Server struct {
	Layout
	Data   string   // the node's data directory; need not exist
	Listen []string // addresses the node will listen on
	GPUs   []int    // numbers of the GPUs that the node uses
	// Libc is the glibc version that the binary needs, and LibcHere the one installed, such as "2.34".
	Libc, LibcHere string
}

// Check runs all preflight checks. It opens no connection and changes nothing, except for a small temporary
// file beside the data, and what nvidia-smi sets up on a node with a GPU.
func (s Server) Check(ctx context.Context) []Check {
	all := []Check{
		s.checkCPU(),
		s.checkMemory(),
		s.checkLibc(),
		s.checkKernel(),
		s.checkSELinux(),
		s.checkSystemd(),
		s.checkHostName(),
		s.checkClock(),
		s.checkSwap(),
		s.checkServiceUser(),
		s.checkFileSystem(),
		s.checkDiskSpace(),
		s.checkDiskSpeed(ctx),
	}
	all = append(all, s.checkUnit()...)
	if s.hasFapolicyd() {
		all = append(all, s.checkFapolicyd(ctx))
	}
	all = append(all, s.checkGPUs(ctx)...)
	running := s.IsRunning()
	for _, address := range s.Listen {
		all = append(all, checkPort(address, running))
	}
	return all
}

// checkUnit warns of another release's unit. A package replaces the unit, but an upgrade from a bundle leaves it.
func (s Server) checkUnit() []Check {
	installed, err := os.ReadFile(s.path(unitFile))
	if err != nil || string(installed) == Unit {
		return nil
	}
	return []Check{warnCheck("systemd unit", unitFile+" is not this release's", "'gatehouse install --restart' replaces it")}
}
