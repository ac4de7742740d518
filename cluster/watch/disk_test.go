package watch_test

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"gatehouse/cluster"
	"gatehouse/cluster/watch"
	"gatehouse/store/testwait"
)

// probing runs a probe of a folder.
func probing(t *testing.T, dir string) (*watch.DiskProbe, context.CancelFunc, <-chan error) {
	t.Helper()
	ctx, stop := context.WithCancel(t.Context())
	d, ran := watch.NewDiskProbe(dir), make(chan error, 1)
	go func() { ran <- d.Run(ctx) }()
	t.Cleanup(stop)
	return d, stop, ran
}

func TestProbe(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	d, stop, ran := probing(t, dir)
	testwait.For(t, "the first writes", func() bool { return d.Latency() > 0 })
	stop()
	must(t, <-ran)
	i, err := os.Stat(filepath.Join(dir, "probe"))
	require.NoError(t, err)
	assert.EqualValues(t, 512, i.Size(), "Size")
	assert.EqualValues(t, 0o600, i.Mode().Perm(), "Perm")
}

// A suspended process or a hypervisor snapshot delays one or two writes, which does not make the disk slow.
func TestLatencyIgnoresOutliers(t *testing.T) {
	t.Parallel()
	d := watch.NewDiskProbe(t.TempDir())
	for i, step := range []struct{ took, want time.Duration }{{900, 0}, {1, 0}, {800, 1}, {2, 2}, {3, 3}, {700, 3}, {600, 600}, {4, 4}} {
		d.RecordLatency(step.took)
		if got := d.Latency(); got != step.want {
			t.Errorf("after write %d: latency %v, want %v", i+1, got, step.want)
		}
	}
}

func TestProbeThatFails(t *testing.T) {
	t.Parallel()
	_, stop, ran := probing(t, filepath.Join(t.TempDir(), "none"))
	defer stop()
	err := <-ran
	assert.ErrorIs(t, err, cluster.ErrDisk)
	assert.ErrorIs(t, err, os.ErrNotExist)
}

// A full disk is not a disk failure.
func TestProbeOfAFullDisk(t *testing.T) {
	t.Parallel()
	dir := mounted(t, "-t", "tmpfs", "-o", "size=64k", "none")
	fill(t, filepath.Join(dir, "all"), 0)
	d, stop, ran := probing(t, dir)
	testwait.For(t, "writes that find no room", func() bool { return d.Latency() > 0 })
	stop()
	must(t, <-ran)
}

// From linux/fs.h.
const (
	fiFreeze = 0xc0045877
	fiThaw   = 0xc0045878
)

// frozen blocks all writes to a file system, like a hung disk, until thaw is called.
func frozen(t *testing.T, dir string) (thaw func()) {
	t.Helper()
	f, err := os.Open(dir)
	must(t, err)
	if err := unix.IoctlSetInt(int(f.Fd()), fiFreeze, 0); err != nil {
		f.Close()
		t.Skipf("the file system cannot be frozen: %v", err)
	}
	thaw = sync.OnceFunc(func() {
		if err := unix.IoctlSetInt(int(f.Fd()), fiThaw, 0); err != nil {
			t.Errorf("thaw: %v", err)
		}
		f.Close()
	})
	late := time.AfterFunc(30*time.Second, thaw) // whatever the test does
	t.Cleanup(func() { late.Stop(); thaw() })
	return thaw
}

func TestProbeOfADiskThatHangs(t *testing.T) {
	t.Parallel()
	image := filepath.Join(t.TempDir(), "image")
	must(t, os.WriteFile(image, nil, 0o600))
	must(t, os.Truncate(image, 16*mib))
	if out, err := exec.Command("mkfs.ext4", "-q", image).CombinedOutput(); err != nil {
		t.Skipf("no ext4 can be made here: %v: %s", err, out)
	}
	dir := mounted(t, "-o", "loop", image)
	d, stop, ran := probing(t, dir)
	testwait.For(t, "the first writes", func() bool { return d.Latency() > 0 })
	thaw := frozen(t, dir)
	n := oneOfThree(true)
	c := n.config()
	c.Stall, c.Stalled = 500*time.Millisecond, d.StallDuration
	ctx, end := context.WithCancel(t.Context())
	defer end()
	go watch.New(c).Run(ctx)
	testwait.For(t, "a stall that is seen", func() bool { return d.StallDuration() > 500*time.Millisecond })
	testwait.For(t, "a hand-over", func() bool { return len(get(n, &n.handed)) == 1 })
	stop() // does not wait for the disk
	must(t, <-ran)
	thaw()

	// A probe resumes when its disk recovers.
	d, stop, ran = probing(t, dir)
	testwait.For(t, "the first writes", func() bool { return d.Latency() > 0 })
	thaw = frozen(t, dir)
	testwait.For(t, "a stall that is seen", func() bool { return d.StallDuration() > 200*time.Millisecond })
	thaw()
	testwait.For(t, "the stall's end", func() bool { return d.StallDuration() <= 200*time.Millisecond })
	stop()
	must(t, <-ran)
}
