package installtest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"
)

// Debian creates a bare server's root file system in dir, unless it exists. It fetches packages as apt does.
// Beyond the base system, the server has only systemd and SoftHSM.
func Debian(ctx context.Context, dir string) error {
	if _, err := os.Stat(dir); err == nil {
		return nil
	}
	program, err := exec.LookPath("debootstrap")
	if err != nil {
		return fmt.Errorf("%w: debootstrap (Debian: debootstrap)", ErrNeeds)
	}
	if err := os.MkdirAll(filepath.Dir(dir), 0o755); err != nil {
		return err
	}
	temp, err := os.MkdirTemp(filepath.Dir(dir), ".debian-")
	if err != nil {
		return err
	}
	// Its mounts disappear with its namespace, however it exits.
	c := exec.CommandContext(ctx, program, "--variant=minbase", "--include=systemd-sysv,dbus,softhsm2", "bookworm", temp)
	c.SysProcAttr = &syscall.SysProcAttr{Unshareflags: syscall.CLONE_NEWNS, Setpgid: true}
	c.Cancel = func() error { return syscall.Kill(-c.Process.Pid, syscall.SIGKILL) }
	c.WaitDelay = time.Second
	if out, err := c.CombinedOutput(); err != nil {
		return errors.Join(fmt.Errorf("debootstrap: %w: %s", err, out[max(0, len(out)-500):]), os.RemoveAll(temp))
	}
	return errors.Join(os.Chmod(temp, 0o755), os.Rename(temp, dir))
}
