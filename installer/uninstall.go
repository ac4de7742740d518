package installer

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
)

// RemovalSteps returns the steps that uninstall Gatehouse. They keep the data, keys, configuration and user.
func (i *Installation) RemovalSteps() (steps []Step, err error) {
	if _, err := os.Lstat(i.path(packagedBinary)); err == nil {
		return nil, fmt.Errorf("%s was installed by a package: remove that with apt or dnf, which keeps the data as well", i.Home())
	}
	if _, err := os.Lstat(i.path(enabledLink)); err == nil {
		steps = append(steps, Step{"stop the service", i.switchUnit("disable", unitName)})
	}
	if i.exists(pruneTimerLink) {
		steps = append(steps, Step{"stop pruning the backup", i.switchUnit("disable", pruneTimerName)})
	}
	for _, file := range []string{
		pruneTimerFile, pruneServiceFile, pruneCredentials, pruneAuthority, gpuDropInFile, gpuUnitFile, pathsDropIn, unitFile, Command, home,
	} {
		path := i.path(file)
		if _, err := os.Lstat(path); err != nil {
			continue
		}
		if to, err := os.Readlink(path); file == Command && (err != nil || to != current+"/"+program) {
			continue // not installed by us
		}
		steps = append(steps, Step{"remove " + file, func(context.Context) error {
			err := os.RemoveAll(path)
			if file == pathsDropIn || file == gpuDropInFile {
				_ = os.Remove(filepath.Dir(path)) // fails if it holds an administrator's files
			}
			return err
		}})
	}
	if i.exists(trustFile) {
		steps = append(steps, Step{"remove " + trustFile, i.updateTrust})
	}
	if len(steps) > 0 && i.hasSystemd() {
		steps = append(steps, Step{"reload the systemd units", func(ctx context.Context) error { return i.Run(ctx, "systemctl", "daemon-reload") }})
	}
	return steps, nil
}

// packagedBinary is where a deb or rpm package puts its binary.
const packagedBinary = "/usr/lib/gatehouse/gatehouse"
