package installer

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strconv"
	"strings"

	"golang.org/x/sys/cpu"
	"golang.org/x/sys/unix"

	"gatehouse/engine/cgroup"
)

const (
	// minMemory is the least a node needs: a verification takes about 400 MB (docs/reference/measurements.md), and
	// the smallest server runs two at a time.
	minMemory = 2 << 30
	// goodMemory fits a million enrolled people (docs/operations/sizing.md) and the system.
	goodMemory = 8 << 30
	// oldestKernel is the kernel of RHEL 8, the oldest widely used distribution with a recent enough C
	// library.
	oldestKernel = "4.18"
	// A machine reports a little less than its nominal memory.
	reportedMemoryShare = 0.9
)

func (s Server) checkCPU() Check {
	const name = "processor"
	found := fmt.Sprintf("%d cores, ", cgroup.Cores())
	if cgroup.Cores() == 1 {
		return warnCheck(name, "1 core", "enough for a test, but log writes compete with verifications: give the server at least two cores")
	}
	switch {
	case cpu.X86.HasAVX512F && cpu.X86.HasAVX512BW && cpu.X86.HasAVX512VNNI:
		return passCheck(name, found+"AVX-512 VNNI")
	case cpu.X86.HasAVX2:
		return passCheck(name, found+"AVX2")
	}
	return warnCheck(name, found+"no AVX2",
		"verifications and searches take several times as long: in a virtual machine, pass the CPU type through (\"host\")")
}

func (s Server) checkMemory() Check {
	const name = "memory"
	b, err := os.ReadFile(s.path("/proc/meminfo"))
	if err != nil {
		return warnCheck(name, err.Error(), "mount /proc")
	}
	kib := procValue(b, "MemTotal:")
	found := fmt.Sprintf("%.1f GiB", float64(kib)/(1<<20))
	switch total := float64(kib) * 1024; {
	case total < reportedMemoryShare*minMemory:
		return failCheck(name, found, "give the server at least 2 GiB, and 8 GiB for a million people")
	case total < reportedMemoryShare*goodMemory:
		return warnCheck(name, found, "enough for a test or a small branch; a million people need 8 GiB")
	}
	return passCheck(name, found)
}

// procValue returns the number after name in a /proc file.
func procValue(file []byte, name string) uint64 {
	for line := range bytes.Lines(file) {
		if f := strings.Fields(string(line)); len(f) > 1 && f[0] == name {
			n, _ := strconv.ParseUint(f[1], 10, 64) // the kernel always writes a number
			return n
		}
	}
	return 0
}

func (s Server) checkLibc() Check {
	const name = "C library"
	if isOlder(s.LibcHere, s.Libc) {
		return failCheck(name, "glibc "+s.LibcHere, "this release needs glibc "+s.Libc+" or newer: use a newer version of the operating system")
	}
	return passCheck(name, "glibc "+s.LibcHere)
}

// isOlder reports whether version a is older than b, by their first two numbers.
func isOlder(a, b string) bool {
	var x, y [2]int
	for i, v := range []string{a, b} {
		to := []*[2]int{&x, &y}[i]
		_, _ = fmt.Sscanf(v, "%d.%d", &to[0], &to[1]) // missing parts are 0
	}
	return x[0] < y[0] || x[0] == y[0] && x[1] < y[1]
}

func (s Server) checkKernel() Check {
	const name = "kernel"
	var u unix.Utsname
	if err := unix.Uname(&u); err != nil {
		return warnCheck(name, err.Error(), "")
	}
	release := unix.ByteSliceToString(u.Release[:])
	if isOlder(release, oldestKernel) {
		return warnCheck(name, release, "use a newer version of the operating system: Gatehouse is made for "+oldestKernel+" and newer")
	}
	return passCheck(name, release)
}

func (s Server) checkSystemd() Check {
	const name = "systemd"
	if s.hasSystemd() {
		return passCheck(name, "running")
	}
	return warnCheck(name, "not running", "start the node with your own service manager: gatehouse run --config "+ConfigFile)
}

func (s Server) checkHostName() Check {
	const name = "host name"
	host, err := os.Hostname()
	if err != nil {
		return warnCheck(name, err.Error(), "set one with 'hostnamectl hostname NAME'")
	}
	if short, _, _ := strings.Cut(host, "."); short == "localhost" || short == "" {
		return warnCheck(name, host, "the nodes of a cluster and its certificates need a name of their own: 'hostnamectl hostname NAME'")
	}
	return passCheck(name, host)
}

func (s Server) checkClock() Check {
	const name = "clock"
	state, err := unix.Adjtimex(&unix.Timex{}) // Modes 0: read only
	if err != nil {
		return warnCheck(name, err.Error(), "make sure that chrony or another time service runs")
	}
	if state == unix.TIME_ERROR {
		return warnCheck(name, "not synchronised",
			"have chrony or systemd-timesyncd follow the bank's time server: nodes whose clocks differ cannot join, and raise alarms")
	}
	return passCheck(name, "synchronised")
}

func (s Server) checkSwap() Check {
	const name = "swap"
	f, err := os.Open(s.path("/proc/swaps"))
	if errors.Is(err, fs.ErrNotExist) {
		return passCheck(name, "none")
	}
	if err != nil {
		return warnCheck(name, err.Error(), "mount /proc")
	}
	defer f.Close()
	var all []string
	for lines := bufio.NewScanner(f); lines.Scan(); {
		device, _, _ := strings.Cut(lines.Text(), " ")
		device, _, _ = strings.Cut(device, "\t")
		if device != "Filename" && !strings.Contains(device, "zram") { // zram stays in memory
			all = append(all, device)
		}
	}
	if len(all) == 0 {
		return passCheck(name, "none")
	}
	return warnCheck(name, strings.Join(all, ", "),
		"keys and pictures could reach the disk: encrypt the swap, or turn it off with 'swapoff -a' and in /etc/fstab. The installed service does "+
			"not swap where the system has cgroup v2")
}

func (s Server) checkServiceUser() Check {
	const name = "service user"
	switch uid, err := s.lookupServiceUID(); {
	case errors.Is(err, errNoUser):
		return passCheck(name, "none yet; 'gatehouse install' creates "+User)
	case err != nil:
		return warnCheck(name, err.Error(), "")
	case uid == 0:
		return failCheck(name, User+" is root", "give the user "+User+" an id of its own")
	default:
		return passCheck(name, User)
	}
}
