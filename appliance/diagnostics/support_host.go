package diagnostics

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"time"

	"gatehouse/appliance/offline"
	"gatehouse/engine/cgroup"
	"gatehouse/store/disk"
)

// AddHost adds information about this server, from the files an operator would be asked to check.
func (b *SupportBundle) AddHost(version string) {
	var w bytes.Buffer
	fmt.Fprintf(&w, "gatehouse %s, %s, %d CPUs\n", version, runtime.Version(), cgroup.Cores())
	for _, f := range []struct {
		path  string
		lines []string // prefixes of the lines to keep; nil keeps all
	}{
		{"/proc/version", nil}, {"/etc/os-release", []string{"PRETTY_NAME"}}, {"/proc/uptime", nil}, {"/proc/loadavg", nil},
		{"/proc/meminfo", []string{"MemTotal", "MemAvailable", "SwapTotal", "SwapFree", "Dirty"}}, {"/proc/pressure/cpu", nil},
		{"/proc/pressure/io", nil}, {"/proc/pressure/memory", nil},
	} {
		text, err := os.ReadFile(f.path)
		if err != nil { // not every system has all of these files
			continue
		}
		fmt.Fprintf(&w, "\n%s\n", f.path)
		for line := range strings.Lines(string(text)) {
			if f.lines == nil || hasAnyPrefix(line, f.lines) {
				w.WriteString(line)
			}
		}
	}
	if text, err := os.ReadFile("/proc/cpuinfo"); err == nil {
		w.WriteString("\n/proc/cpuinfo, the first CPU\n")
		first, _, _ := strings.Cut(string(text), "\n\n")
		for line := range strings.Lines(first) {
			if hasAnyPrefix(line, []string{"model name", "cpu MHz", "cache size", "flags"}) {
				w.WriteString(line)
			}
		}
	}
	b.add("host.txt", "release, system, CPUs, memory and load of this server", w.Bytes())
}

func hasAnyPrefix(line string, with []string) bool {
	for _, s := range with {
		if strings.HasPrefix(line, s) {
			return true
		}
	}
	return false
}

// AddDataDir adds a listing of a node's data directory, even if the node is running or cannot start. It
// includes names and sizes, and the contents of only node.json and quarantine.txt, which are meant for
// operators.
func (b *SupportBundle) AddDataDir(ctx context.Context, dir string) {
	var w bytes.Buffer
	free, total, err := disk.FreeSpace(dir)
	if err != nil {
		b.addMissing("data/files.txt", err)
		return
	}
	fmt.Fprintf(&w, "disk: %.1f of %.1f GB free\n%s\n", float64(free)/1e9, float64(total)/1e9, describeMount(dir))
	entries, err := os.ReadDir(dir)
	if err != nil {
		b.addMissing("data/files.txt", err)
		return
	}
	for _, e := range entries {
		files, size, newest, err := diskUsage(ctx, filepath.Join(dir, e.Name()))
		changed := "-"
		if files > 0 {
			changed = newest.UTC().Format(time.RFC3339)
		}
		fmt.Fprintf(&w, "%-24s %8d files %14d bytes  %s\n", e.Name(), files, size, changed)
		if err != nil {
			b.addMissing("data/"+e.Name(), err)
		}
	}
	b.add("data/files.txt", "sizes of the data directory, and room on its disk", w.Bytes())
	for _, name := range []string{"node.json", "quarantine.txt"} {
		text, err := os.ReadFile(filepath.Join(dir, name))
		if err == nil {
			b.add("data/"+name, "whose directory it is, or why its node may not start", text)
		} else if !errors.Is(err, fs.ErrNotExist) {
			b.addMissing("data/"+name, err)
		}
	}
	if s, err := offline.ReadSurvivor(dir); err == nil {
		b.addJSON("data/raft.json", "how far the stopped node's log goes", s)
	} else if !errors.Is(err, disk.ErrLocked) { // a running node reports this in its metrics
		b.addMissing("data/raft.json", err)
	}
}

// diskUsage returns the file count, total size and latest modification time under path.
func diskUsage(ctx context.Context, path string) (files int, size int64, newest time.Time, err error) {
	err = filepath.WalkDir(path, func(_ string, d fs.DirEntry, err error) error {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err != nil || d.IsDir() {
			return err
		}
		st, err := d.Info()
		if errors.Is(err, fs.ErrNotExist) { // the running node has just removed it
			return nil
		} else if err != nil {
			return err
		}
		files, size = files+1, size+st.Size()
		if st.ModTime().After(newest) {
			newest = st.ModTime()
		}
		return nil
	})
	return files, size, newest, err
}

// describeMount returns the file system and options of the mount that contains dir (proc_pid_mounts(5)).
func describeMount(dir string) string {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return ""
	}
	text, err := os.ReadFile("/proc/self/mounts")
	if err != nil {
		return ""
	}
	best, length := "", 0
	for line := range strings.Lines(string(text)) {
		f := strings.Fields(line)
		if len(f) >= 4 && len(f[1]) >= length && (f[1] == "/" || dir == f[1] || strings.HasPrefix(dir, f[1]+"/")) {
			best, length = fmt.Sprintf("mounted at %s: %s, %s\n", f[1], f[2], f[3]), len(f[1])
		}
	}
	return best
}

// logBytes is how much of the end of a log file is included.
const logBytes = 1 << 20

// AddLog adds the end of a node's log.
func (b *SupportBundle) AddLog(r io.Reader) {
	var kept []byte
	for part := make([]byte, 64<<10); ; {
		n, err := r.Read(part)
		if kept = append(kept, part[:n]...); len(kept) > 2*logBytes {
			kept = bytes.Clone(kept[len(kept)-logBytes:])
		}
		if errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			b.addMissing("log.txt", err)
			break
		}
	}
	if len(kept) > logBytes {
		kept = kept[len(kept)-logBytes:]
		kept = kept[bytes.IndexByte(kept, '\n')+1:]
	}
	b.add("log.txt", "the end of the log that you named", kept)
}
