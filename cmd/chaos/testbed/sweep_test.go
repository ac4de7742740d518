package testbed_test

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/cmd/chaos/testbed"
	"gatehouse/store/testwait"
)

// dyingHarness opens a test bed, optionally freezes its machine's disk, prints the process id and the test
// bed's name, and waits to be killed.
func dyingHarness(dir string, freeze bool) {
	ctx := context.Background()
	check := func(err error) {
		if err != nil {
			fmt.Println("failed", err)
			os.Exit(1)
		}
	}
	l, err := testbed.Open(ctx, testbed.Config{Dir: dir})
	check(err)
	m, err := l.AddMachine(ctx, 32<<20)
	check(err)
	p, err := m.Launch(server(m))
	check(err)
	if freeze && l.Has(testbed.Freeze) {
		_, err = l.FreezeDisk(ctx, m)
		check(err)
	}
	if l.Has(testbed.SlowDevice) {
		_, err = l.SlowDisk(ctx, m, 50)
		check(err)
	}
	fmt.Println(p.PID(), l.Timeline()[0].Where)
	select {}
}

// left returns the leftovers of a run.
func left(t *testing.T, name, dir string) (found []string) {
	t.Helper()
	spaces, err := filepath.Glob("/run/netns/" + name + "-*")
	ok(t, err)
	marks, err := filepath.Glob("/run/gatehouse-chaos/" + name)
	ok(t, err)
	found = append(spaces, marks...)
	mounts, err := os.ReadFile("/proc/self/mountinfo")
	ok(t, err)
	for line := range strings.Lines(string(mounts)) {
		if strings.Contains(line, dir) {
			found = append(found, line)
		}
	}
	loops, err := filepath.Glob("/sys/block/loop*/loop/backing_file")
	ok(t, err)
	for _, path := range loops {
		if b, _ := os.ReadFile(path); strings.HasPrefix(string(b), dir) {
			found = append(found, path)
		}
	}
	return found
}

// limits returns the block device limits under cgroup v1.
func limits(t *testing.T) string {
	b, err := os.ReadFile("/sys/fs/cgroup/blkio/blkio.throttle.write_iops_device")
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		t.Fatal(err)
	}
	return string(b)
}

func dead(pid int) bool { // dead reports whether a process has exited, even if its new parent has not reaped it yet.
	b, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	return err != nil || strings.Contains(string(b), ") Z ")
}

// This test is not parallel, because it inspects resources that all test beds share.
func TestSweepAfterADeath(t *testing.T) {
	w := open(t, 1) // survives the sweep
	for _, disk := range []string{"working", "frozen"} {
		t.Run(disk, func(t *testing.T) {
			before, dir := limits(t), filepath.Join(t.TempDir(), "other")
			c := exec.Command(os.Args[0], dir, disk)
			c.Env = append(os.Environ(), role+"=harness")
			c.Stderr = os.Stderr
			out, err := c.StdoutPipe()
			ok(t, err)
			ok(t, c.Start())
			line, err := bufio.NewReader(out).ReadString('\n')
			var pid int
			var name string
			if n, _ := fmt.Sscan(line, &pid, &name); n != 2 {
				c.Process.Kill()
				t.Fatalf("the harness said %q, %v", line, err)
			}
			if swept, err := testbed.Sweep(t.Context()); err != nil || slices.Contains(swept, name) {
				t.Errorf("swept %q while it lives, %v", swept, err)
			}
			ok(t, c.Process.Kill())
			c.Wait()
			if disk == "working" {
				testwait.For(t, "its process dies with it", func() bool { return dead(pid) })
			}
			if len(left(t, name, dir)) < 4 {
				t.Fatalf("it left %q, there is nothing to test", left(t, name, dir))
			}
			swept, err := testbed.Sweep(t.Context())
			if err != nil || !slices.Contains(swept, name) {
				t.Errorf("swept %q, %v", swept, err)
			}
			if found := left(t, name, dir); len(found) > 0 {
				t.Errorf("left: %q", found)
			}
			if !dead(pid) {
				t.Error("its process lives")
			}
			if _, err := os.Stat(filepath.Join(dir, "m1", "disk.img")); err != nil {
				t.Errorf("the disk is kept to be looked at: %v", err)
			}
			if now := limits(t); now != before {
				t.Errorf("limits of disks were %q and are %q", before, now)
			}
		})
	}
	w.must(t, 0)
	ok(t, w.Close())
	if found := left(t, w.Timeline()[0].Where, w.dir); len(found) > 0 {
		t.Errorf("Close left: %q", found)
	}
}

func TestNotRoot(t *testing.T) {
	if os.Geteuid() == 0 {
		c := exec.Command("/proc/self/exe") // its folder is root's
		c.Env = append(os.Environ(), role+"=nobody")
		c.Dir = "/"
		c.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: 65534, Gid: 65534}}
		out, err := c.CombinedOutput()
		require.NoError(t, err, "%s", out)
		assert.Equal(t, "true", string(out), "CombinedOutput")
		return
	}
	_, err := testbed.Open(t.Context(), testbed.Config{Dir: t.TempDir()})
	is(t, err, testbed.ErrRoot)
}
