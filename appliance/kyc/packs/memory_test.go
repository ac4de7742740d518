package packs

import (
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
)

func TestAvailableMemory(t *testing.T) {
	for name, c := range map[string]struct {
		files       map[string]string
		free, total uint64
	}{
		"no cgroup": {nil, 1 << 20, 4 << 20},
		"no limit":  {map[string]string{"proc/self/cgroup": "0::/a\n", "sys/fs/cgroup/a/memory.max": "max\n"}, 1 << 20, 4 << 20},
		"a parent's limit": {map[string]string{"proc/self/cgroup": "0::/a/b\n", "sys/fs/cgroup/a/b/memory.max": "max\n", "sys/fs/cgroup/a/memory.max": "1000\n",
			"sys/fs/cgroup/a/memory.current": "900\n", "sys/fs/cgroup/a/memory.stat": "anon 600\ninactive_file 200\nactive_file 100\n"}, 400, 1000},
		"a container with cgroup v1": {map[string]string{"proc/self/cgroup": "3:cpu:/\n2:memory:/docker/1\n",
			"sys/fs/cgroup/memory/memory.limit_in_bytes": "1000\n", "sys/fs/cgroup/memory/memory.usage_in_bytes": "1100\n"}, 0, 1000},
	} {
		root := fstest.MapFS{"proc/meminfo": {Data: []byte("MemTotal: 4096 kB\nMemAvailable:    1024 kB\n")}}
		for file, text := range c.files {
			root[file] = &fstest.MapFile{Data: []byte(text)}
		}
		free, total := readMemory(root)
		assert.Equal(t, c.free, free, "available memory with %s", name)
		assert.Equal(t, c.total, total, "total memory with %s", name)
	}
}
