package host

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"go.yaml.in/yaml/v4"

	"gatehouse/appliance"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/engine/onnx"
	"gatehouse/installer"
)

// checkedConfig is the result of 'config check' for a file without mistakes.
type checkedConfig struct {
	File       string    `json:"file"`
	SyntaxOnly bool      `json:"syntax_only,omitempty"`
	User       string    `json:"user,omitempty"` // whose permissions were checked, if not the caller's
	Warnings   []mistake `json:"warnings,omitempty"`
}

func (o *configOptions) runCheck(ctx context.Context, c *cli.Call, args []string) error {
	r, err := configFlagsForArgs(args)
	if err != nil {
		return err
	}
	r.strict = true
	where, err := r.loadSettings()
	if err != nil {
		return err
	}
	result, warnings := checkedConfig{File: r.file, SyntaxOnly: o.syntaxOnly || isInImage(r.file)}, &ConfigError{file: r.file}
	if !result.SyntaxOnly {
		if result.User, err = r.becomeNodeUser(ctx); err != nil {
			return fmt.Errorf("cannot check as the node's user: %w; run the command as that user", err)
		}
		refused, warned := r.config.Preflight()
		bad := &ConfigError{file: r.file}
		bad.addSettings(append(refused, r.preflightEngine(ctx)...), where, result.User)
		if err := bad.sortedOrNil(); err != nil {
			return err
		}
		warnings.addSettings(warned, where, result.User)
	}
	result.Warnings = warnings.mistakes
	c.Warn(warnings.lines()...)
	cli.Show(c, &result, (*checkedConfig).describe)
	return nil
}

func (r *checkedConfig) describe() string {
	if r.SyntaxOnly {
		return r.File + ": no mistakes in the text; the files and addresses that it names were not checked\n"
	}
	return r.File + ": no mistakes\n"
}

// isInImage reports whether file belongs to a system that 'install --root' has prepared. Its
// paths and addresses are not those of this server.
func isInImage(file string) bool {
	path, err := filepath.Abs(file)
	root, found := strings.CutSuffix(path, installer.ConfigFile)
	if err != nil || !found || root == "" {
		return false
	}
	_, err = os.Stat(installer.Layout{Root: root}.Home())
	return err == nil
}

// addSettings adds errors of settings at their lines. A denied access names the user, if it is
// not the caller.
func (e *ConfigError) addSettings(all []*appliance.SettingError, where map[string]*yaml.Node, username string) {
	for _, s := range all {
		detail := strings.TrimPrefix(strings.ReplaceAll(" "+s.Error(), " --", " "), " ")
		if username != "" && errors.Is(s, os.ErrPermission) {
			detail += " (checked as the node's user, " + username + ")"
		}
		e.add(where[s.Setting], s.Setting, "%s: %s", s.Setting, detail)
	}
}

// preflightEngine loads the model pack on the CPU and checks the CUDA pack. It only counts the GPUs, as the
// running node may need all of their memory.
func (r *runFlags) preflightEngine(ctx context.Context) (all []*appliance.SettingError) {
	if r.call.Models != "" {
		onCPU := cli.Call{CommonFlags: cli.CommonFlags{Models: r.call.Models, Device: "cpu", Workers: 1}}
		e, err := onCPU.OpenEngine(ctx)
		if err == nil {
			err = errors.Join(e.Warm(), e.Close())
		}
		if err != nil {
			all = append(all, &appliance.SettingError{Setting: "models", Err: err})
		}
	}
	if gpus, _, _ := cli.ParseDevices(r.call.Device); len(gpus) > 0 { // loadSettings has validated the list
		if err := checkGPUsExist(gpus); err != nil {
			all = append(all, &appliance.SettingError{Setting: "device", Err: err})
		}
		if err := cli.CheckCUDA(r.call.CUDA.Pack, filepath.Join(r.config.Data, "cuda")); err != nil {
			all = append(all, &appliance.SettingError{Setting: "runtime", Err: err})
		}
	}
	return all
}

// checkGPUsExist checks that NVIDIA's driver lists each of the GPUs.
func checkGPUsExist(gpus []onnx.Device) error {
	if _, err := os.Stat("/dev/dxg"); err == nil { // under WSL, only CUDA itself can list the GPUs
		return nil
	}
	listed, _ := filepath.Glob("/proc/driver/nvidia/gpus/*") // the patterns are valid
	devices, _ := filepath.Glob("/dev/nvidia[0-9]*")
	count := max(len(listed), len(devices))
	for _, gpu := range gpus {
		if number, ok := gpu.(onnx.CUDA); ok && int(number) >= count {
			return fmt.Errorf("there is no %s: NVIDIA's driver shows %s; check it with 'nvidia-smi -L'", gpu.Name(), cli.Plural(count, "GPU"))
		}
	}
	return nil
}

// becomeNodeUser gives up root for the user that runs the node, and returns that user's name:
// root can read a key that the node cannot. For any other caller it does nothing.
func (r *runFlags) becomeNodeUser(ctx context.Context) (string, error) {
	if os.Getuid() != 0 {
		return "", nil
	}
	u := r.nodeUser()
	if u == nil || u.Uid == "0" {
		return "", nil
	}
	groups, _ := u.GroupIds() // a user without an entry has only its primary group
	if u.Username == installer.User {
		granted, err := installer.Layout{}.UnitGroups(ctx)
		if err != nil {
			return "", err
		}
		groups = append(groups, granted...)
	}
	var ids []int
	for _, s := range append([]string{u.Uid, u.Gid}, groups...) {
		id, err := strconv.Atoi(s)
		if err != nil {
			return "", err
		}
		ids = append(ids, id)
	}
	return cmp.Or(u.Username, u.Uid), errors.Join(syscall.Setgroups(ids[1:]), syscall.Setgid(ids[1]), syscall.Setuid(ids[0]))
}

// nodeUser returns the service's user for the service's file, and otherwise the owner of the
// data directory. It returns nil if there is neither.
func (r *runFlags) nodeUser() *user.User {
	if path, err := filepath.Abs(r.file); err == nil && path == installer.ConfigFile {
		if u, err := user.Lookup(installer.User); err == nil {
			return u
		}
	}
	info, err := os.Stat(r.config.Data)
	if err != nil {
		return nil
	}
	owner := info.Sys().(*syscall.Stat_t)
	uid := strconv.Itoa(int(owner.Uid))
	if u, err := user.LookupId(uid); err == nil {
		return u
	}
	return &user.User{Uid: uid, Gid: strconv.Itoa(int(owner.Gid))}
}
