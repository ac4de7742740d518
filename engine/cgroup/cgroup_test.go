package cgroup

import (
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
)

func TestCoresFollowTheQuota(t *testing.T) {
	const v1, v2 = "4:cpuset:/\n3:cpu,cpuacct:/docker/1\n0::/\n", "0::/a/b\n"
	for name, c := range map[string]struct {
		membership string
		files      map[string]string
		want       int
	}{
		"no cgroup":              {"", nil, 64},
		"no quota":               {v2, map[string]string{"a/b/cpu.max": "max 100000\n"}, 64},
		"a container's own view": {"0::/\n", map[string]string{"cpu.max": "400000 100000\n"}, 4},
		"a part of a core":       {v2, map[string]string{"a/b/cpu.max": "50000 100000\n"}, 1},
		"a fraction":             {v2, map[string]string{"a/b/cpu.max": "250000 100000\n"}, 3},
		"a parent's lower quota": {v2, map[string]string{"a/b/cpu.max": "800000 100000\n", "a/cpu.max": "100000 50000\n"}, 2},
		"more than the host has": {v2, map[string]string{"a/b/cpu.max": "9900000 100000\n"}, 64},
		"version 1":              {v1, map[string]string{"cpu/cpu.cfs_quota_us": "600000\n", "cpu/cpu.cfs_period_us": "100000\n"}, 6},
		"version 1, no quota":    {v1, map[string]string{"cpu/cpu.cfs_quota_us": "-1\n", "cpu/cpu.cfs_period_us": "100000\n"}, 64},
	} {
		root := fstest.MapFS{"proc/self/cgroup": {Data: []byte(c.membership)}}
		for file, text := range c.files {
			root["sys/fs/cgroup/"+file] = &fstest.MapFile{Data: []byte(text)}
		}
		assert.Equal(t, c.want, limitCores(root, 64), "cores of 64 with %s", name)
	}
}
