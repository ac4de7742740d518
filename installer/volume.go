package installer

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"gatehouse/store/disk"
)

const (
	// minSpace is twice a node's default reserve (gatehouse run --reserve). goodSpace is what a
	// million verifications take, without their pictures (docs/operations/sizing.md).
	minSpace  = 2 << 30
	goodSpace = 17e9
	// A write is acknowledged after a sync. etcd, which writes its log the same way, recommends a 99th
	// percentile below 10 ms (see its FAQ).
	goodSync = 10 * time.Millisecond
	// slowSync is a quarter of the time after which a leader gives up (--stall).
	slowSync = time.Second
	// The probe stops at whichever limit it reaches first.
	probeTime  = time.Second
	probeSyncs = 200
	probeBlock = 4096
)

// nearestExistingDir returns the data directory, or its nearest existing ancestor.
func (s Server) nearestExistingDir() string {
	dir := s.path(s.Data)
	for {
		if _, err := os.Stat(dir); err == nil || dir == "/" {
			return dir
		}
		dir = filepath.Dir(dir)
	}
}

func (s Server) checkFileSystem() Check {
	const name = "file system"
	dir := s.nearestExistingDir()
	b, err := os.ReadFile("/proc/self/mountinfo")
	if err != nil {
		return warnCheck(name, err.Error(), "mount /proc")
	}
	real, err := filepath.EvalSymlinks(dir)
	if err != nil {
		return warnCheck(name, err.Error(), "")
	}
	return checkMount(name, findMount(b, real))
}

// mount is a line of mountinfo (proc_pid_mountinfo(5)).
type mount struct {
	at, kind string
	options  []string
}

// findMount returns the mount that contains path: the longest matching mount point, and the last among
// equals.
func findMount(mountinfo []byte, path string) (best mount) {
	unescape := strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`)
	for line := range bytes.Lines(mountinfo) {
		before, after, ok := strings.Cut(string(line), " - ")
		f, g := strings.Fields(before), strings.Fields(after)
		if !ok || len(f) < 6 || len(g) < 3 {
			continue
		}
		at := unescape.Replace(f[4])
		if path != at && !strings.HasPrefix(path, strings.TrimSuffix(at, "/")+"/") || len(at) < len(best.at) {
			continue
		}
		best = mount{at, g[0], append(strings.Split(f[5], ","), strings.Split(g[2], ",")...)}
	}
	return best
}

func checkMount(name string, m mount) Check {
	found := fmt.Sprintf("%s at %s", m.kind, m.at)
	has := func(options ...string) bool {
		return slices.ContainsFunc(options, func(o string) bool { return slices.Contains(m.options, o) })
	}
	local := "put the data directory on a local disk with ext4 or xfs"
	switch {
	case has("ro"):
		return failCheck(name, found+", read-only", "mount it for writing, or choose another data directory")
	case has("nobarrier", "barrier=0"):
		return failCheck(name, found+", without write barriers", "a power cut would lose what was acknowledged: remount it without nobarrier")
	case slices.Contains([]string{"tmpfs", "ramfs"}, m.kind):
		return failCheck(name, found, "the data would be lost when the server restarts: "+local)
	case strings.HasPrefix(m.kind, "nfs") || strings.HasPrefix(m.kind, "fuse") || m.kind == "cifs" || m.kind == "smb3" || m.kind == "9p":
		return failCheck(name, found, "locks and syncs are unreliable over a network: "+local)
	case m.kind != "ext4" && m.kind != "xfs":
		return warnCheck(name, found, "Gatehouse is tested with ext4 and xfs")
	}
	return passCheck(name, found)
}

func (s Server) checkDiskSpace() Check {
	const name = "disk space"
	free, total, err := disk.FreeSpace(s.nearestExistingDir())
	if err != nil {
		return warnCheck(name, err.Error(), "")
	}
	found := fmt.Sprintf("%.0f of %.0f GB free", float64(free)/1e9, float64(total)/1e9)
	switch {
	case free < minSpace:
		return failCheck(name, found, "the node refuses pictures when less than 1 GiB is free: enlarge the volume")
	case free < goodSpace:
		return warnCheck(name, found, "a million verifications need 20 GB, and room for their pictures")
	}
	return passCheck(name, found)
}

func (s Server) checkDiskSpeed(ctx context.Context) Check {
	const name = "disk speed"
	took, err := measureSyncs(ctx, s.nearestExistingDir())
	switch {
	case errors.Is(err, fs.ErrPermission):
		return warnCheck(name, "not measured", "run this as root, or as the node's user")
	case err != nil:
		return failCheck(name, err.Error(), "check the disk")
	}
	return checkSyncLatency(name, took)
}

// measureSyncs measures the latency of small synced appends.
func measureSyncs(ctx context.Context, dir string) (took []time.Duration, err error) {
	f, err := os.CreateTemp(dir, ".gatehouse-probe-")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, f.Close(), os.Remove(f.Name())) }()
	block := make([]byte, probeBlock)
	for begin := time.Now(); len(took) < probeSyncs && (len(took) == 0 || time.Since(begin) < probeTime) && ctx.Err() == nil; {
		at := time.Now()
		if _, err := f.Write(block); err != nil {
			return nil, err
		}
		if err := unix.Fdatasync(int(f.Fd())); err != nil {
			return nil, fmt.Errorf("fdatasync: %w", err)
		}
		took = append(took, time.Since(at))
	}
	return took, ctx.Err()
}

func checkSyncLatency(name string, took []time.Duration) Check {
	slices.Sort(took)
	p99 := took[len(took)*99/100]
	found := fmt.Sprintf("%d syncs, median %.1f ms, 99th percentile %.1f ms", len(took), milliseconds(took[len(took)/2]), milliseconds(p99))
	switch {
	case p99 >= slowSync:
		return failCheck(name, found, "the node would give up leadership again and again: use a local SSD")
	case p99 >= goodSync:
		return warnCheck(name, found, "every write waits for a sync: use a local SSD, ideally with power-loss protection")
	}
	return passCheck(name, found)
}

func milliseconds(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }

// IsRunning reports whether a process uses the data directory, without taking its lock.
func (s Server) IsRunning() bool {
	st, err := os.Stat(filepath.Join(s.path(s.Data), "lock"))
	if err != nil {
		return false
	}
	b, err := os.ReadFile("/proc/locks")
	if err != nil {
		return false
	}
	sys := st.Sys().(*syscall.Stat_t)
	// proc_locks(5): MAJOR:MINOR in hexadecimal, then the inode.
	file := fmt.Sprintf(" %02x:%02x:%d ", unix.Major(sys.Dev), unix.Minor(sys.Dev), sys.Ino)
	for line := range bytes.Lines(b) {
		if strings.Contains(string(line), " FLOCK ") && strings.Contains(string(line), file) {
			return true
		}
	}
	return false
}

func checkPort(address string, running bool) Check {
	name := "port " + address
	if _, p, err := net.SplitHostPort(address); err == nil {
		name = "port " + p
	}
	l, err := net.Listen("tcp", address)
	switch {
	case err == nil:
		if err := l.Close(); err != nil {
			return warnCheck(name, err.Error(), "")
		}
		if n, err := strconv.Atoi(strings.TrimPrefix(name, "port ")); err == nil && n > 0 && n < 1024 {
			return warnCheck(name, "free, but for root only",
				"allow the service to use it: see 'gatehouse manual docs/operations/configure.md#restrict-the-service', or choose another")
		}
		return passCheck(name, "free")
	case errors.Is(err, unix.EADDRINUSE) && running:
		return passCheck(name, "used by the running node")
	case errors.Is(err, unix.EADDRINUSE):
		_, p, _ := net.SplitHostPort(address)
		return failCheck(name, "in use", "find the program with 'ss -ltnp sport = :"+p+"', or choose another port")
	case errors.Is(err, unix.EADDRNOTAVAIL):
		return failCheck(name, address+" is not an address of this server",
			"correct the address, or set peer-listen if this address is forwarded to the server")
	}
	return failCheck(name, err.Error(), "correct the address")
}
