// Package cgroup reads the limits that Linux's control groups put on this process, as in a container or under systemd.
// Whatever sizes its work by the number of cores must ask Cores, because runtime.NumCPU ignores a quota.
package cgroup

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"runtime"
	"slices"
	"strings"
	"sync"
)

// Group is a control group that contains this process.
type Group struct {
	Dir  string // below the root of the file system
	IsV1 bool   // the two versions name their files differently
}

// Groups returns the groups that may limit this process's use of a controller, such as "memory": its own and all above it.
// A container may see only the uppermost of their directories, which is then its own.
func Groups(root fs.FS, controller string) (groups []Group) {
	memberships, _ := fs.ReadFile(root, "proc/self/cgroup") // absent without cgroups
	for line := range strings.Lines(string(memberships)) {
		fields := strings.SplitN(strings.TrimSpace(line), ":", 3)
		if len(fields) < 3 {
			continue
		}

		mount := "sys/fs/cgroup"
		isV1 := slices.Contains(strings.Split(fields[1], ","), controller)
		if isV1 {
			mount = path.Join(mount, controller)
		} else if fields[1] != "" {
			continue
		}
		for dir := path.Join(mount, fields[2]); strings.HasPrefix(dir, mount); dir = path.Dir(dir) {
			groups = append(groups, Group{Dir: dir, IsV1: isV1})
		}
	}
	return groups
}

// Cores returns the number of cores that this process can keep busy: those that it may run on, or its CPU quota, rounded up, if
// that is lower. Like runtime.NumCPU, it does not change while the process runs.
func Cores() int { return cores() }

var cores = sync.OnceValue(func() int { return limitCores(os.DirFS("/"), runtime.NumCPU()) })

// limitCores returns the lowest of count and all CPU quotas.
func limitCores(root fs.FS, count int) int {
	for _, group := range Groups(root, "cpu") {
		files := []string{"cpu.max"}
		if group.IsV1 {
			files = []string{"cpu.cfs_quota_us", "cpu.cfs_period_us"}
		}
		var text string
		for _, name := range files {
			b, _ := fs.ReadFile(root, path.Join(group.Dir, name)) // an absent file sets no quota
			text += string(b)
		}

		var quota, period int // A group without a quota says "max" or -1.
		if _, err := fmt.Sscan(text, &quota, &period); err == nil && min(quota, period) > 0 {
			count = min(count, (quota+period-1)/period)
		}
	}
	return count
}
