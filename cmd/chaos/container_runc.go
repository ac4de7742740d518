package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"gatehouse/cmd/internal/process"
)

// The ids in a pod are like those that OpenShift assigns, and not the image's. On the host, they and runc's are nobody's.
const (
	podUser    = 1000680000
	podFSGroup = 1000690000

	hostRoot    = 1900000000
	hostUser    = hostRoot + 1
	hostFSGroup = hostRoot + 2
)

// seccompProfile is the default of Podman and CRI-O.
const seccompProfile = "/usr/share/containers/seccomp.json"

// unpackImage has umoci verify and unpack a release's image, and names it after the release's folder.
func (k *kubernetes) unpackImage(release string) {
	layout := filepath.Join(k.dir, release+".layout")
	must(os.Mkdir(layout, 0o700))
	must(process.Run(k.ctx, nil, "tar", "-x", "-C", layout, "-f", filepath.Join(k.settings.releases, release, "gatehouse-image.tar")))
	tag, err := exec.CommandContext(k.ctx, "umoci", "list", "--layout", layout).Output()
	must(err)

	k.versions[release] = strings.TrimSpace(string(tag))
	mapping := fmt.Sprintf("0:%d:65536", hostRoot)
	must(process.Run(k.ctx, nil, "umoci", "unpack", "--uid-map", mapping, "--gid-map", mapping,
		"--image", layout+":"+k.versions[release], filepath.Join(k.dir, release)))
	must(errors.Join(os.Chmod(filepath.Join(k.dir, release), 0o755), os.RemoveAll(layout)))
}

// runtimeSpec returns the OCI runtime configuration of a pod's container. It has no capabilities.
func (k *kubernetes) runtimeSpec(p *pod) object {
	container, ids := p.container(), p.manifest.Spec.SecurityContext
	unpacked, err := os.ReadFile(filepath.Join(k.dir, container.Image, "config.json"))
	must(err)
	image := decode[struct{ Process struct{ Args, Env []string } }](string(unpacked)).Process
	if container.Args != nil {
		image.Args = append(image.Args[:1], container.Args...)
	}

	mounts := []object{
		mount("proc", "proc", "/proc"),
		mount("tmpfs", "tmpfs", "/dev", "nosuid", "mode=755"),
		mount("bind", "/sys", "/sys", "rbind", "ro"),
		mount("cgroup", "cgroup", "/sys/fs/cgroup", "ro"),
		mount("bind", filepath.Join(k.dir, "resolv.conf"), "/etc/resolv.conf", "bind", "ro"),
	}
	for _, m := range container.VolumeMounts {
		access := "rw"
		if m.ReadOnly {
			access = "ro"
		}
		mounts = append(mounts, mount("bind", k.volume(p, m.Name), m.MountPath, "bind", access))
	}

	var namespaces []object // runc itself starts in the pod's user and network namespaces
	for _, kind := range []string{"mount", "pid", "ipc", "uts", "cgroup"} {
		namespaces = append(namespaces, object{"type": kind})
	}
	return object{
		"ociVersion": "1.0.2",
		"hostname":   p.name,
		"root":       object{"path": filepath.Join(k.dir, container.Image, "rootfs"), "readonly": container.SecurityContext.ReadOnlyRootFilesystem},
		"mounts":     mounts,
		"linux":      object{"namespaces": namespaces, "seccomp": seccompFilter()},
		"process": object{
			"args":            image.Args,
			"env":             slices.DeleteFunc(image.Env, func(v string) bool { return strings.HasPrefix(v, "HOME=") }),
			"cwd":             "/",
			"user":            object{"uid": ids.RunAsUser, "gid": ids.RunAsGroup, "additionalGids": []int{ids.FSGroup}},
			"capabilities":    object{},
			"noNewPrivileges": !container.SecurityContext.AllowPrivilegeEscalation,
		},
	}
}

func mount(kind, source, destination string, options ...string) object {
	return object{"type": kind, "source": source, "destination": destination, "options": options}
}

// seccompFilter returns the rules of the default profile that apply on amd64 without capabilities.
func seccompFilter() object {
	type rule struct {
		Names    []string                        `json:"names"`
		Action   string                          `json:"action"`
		Args     []object                        `json:"args"`
		ErrnoRet *int                            `json:"errnoRet"`
		Includes struct{ Arches, Caps []string } `json:"includes"`
	}
	text, err := os.ReadFile(seccompProfile)
	must(err)
	profile := decode[struct {
		DefaultAction   string
		DefaultErrnoRet int
		Syscalls        []rule
	}](string(text))

	rules := slices.DeleteFunc(profile.Syscalls, func(r rule) bool {
		isForeign := len(r.Includes.Arches) > 0 && !slices.Contains(r.Includes.Arches, "amd64")
		return isForeign || len(r.Includes.Caps) > 0
	})
	return object{"defaultAction": profile.DefaultAction, "defaultErrnoRet": profile.DefaultErrnoRet, "syscalls": rules}
}

// runc returns the words of a command of runc for this pod.
func (p *pod) runc(args ...string) []string {
	return slices.Concat([]string{"runc", "--rootless=true", "--root", filepath.Join(p.dir, "runc")}, args)
}

// runContainer starts runc in a user namespace, as rootless Podman and containerd do, and under the container's CPU quota.
func (k *kubernetes) runContainer(p *pod) {
	must(os.WriteFile(filepath.Join(p.dir, "config.json"), []byte(encode(k.runtimeSpec(p))), 0o644))
	log, err := os.Create(p.log)
	must(err)
	defer log.Close()

	// The shell waits until it has been put into the cgroup.
	cmd := exec.Command("sh", append([]string{"-c", `read _; exec "$@"`, "sh"}, p.runc("run", "--bundle", p.dir, p.name)...)...)
	cmd.Dir = p.dir
	cmd.Stdout, cmd.Stderr = log, log
	cmd.Env = []string{"PATH=/usr/sbin:/usr/bin"}
	root := syscall.SysProcIDMap{ContainerID: 0, HostID: hostRoot, Size: 1}
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags:                 syscall.CLONE_NEWUSER,
		UidMappings:                []syscall.SysProcIDMap{root, {ContainerID: podUser, HostID: hostUser, Size: 1}},
		GidMappings:                []syscall.SysProcIDMap{root, {ContainerID: podFSGroup, HostID: hostFSGroup, Size: 1}},
		GidMappingsEnableSetgroups: true,
		Credential:                 &syscall.Credential{},
	}
	hold, err := cmd.StdinPipe()
	must(err)
	defer hold.Close()
	p.process, err = p.network.Enter(cmd)
	must(err)
	p.limitCPU(filepath.Base(k.dir) + "-" + filepath.Base(p.dir))
}

// limitCPU puts the pod's process into a new cgroup with the container's quota.
func (p *pod) limitCPU(group string) {
	const period = 100_000 // the kernel's default, in microseconds
	cores, err := strconv.Atoi(p.container().Resources.Limits.CPU)
	must(err)

	hierarchy, file := "/sys/fs/cgroup/cpu", "cpu.cfs_quota_us"
	if _, err := os.Stat(hierarchy); err != nil { // version 2
		hierarchy, file = "/sys/fs/cgroup", "cpu.max"
	}
	p.cgroup = filepath.Join(hierarchy, group)
	must(os.Mkdir(p.cgroup, 0o755))
	must(os.WriteFile(filepath.Join(p.cgroup, file), fmt.Append(nil, cores*period), 0))
	must(os.WriteFile(filepath.Join(p.cgroup, "cgroup.procs"), fmt.Append(nil, p.process.PID()), 0))
}

// requireConfined asks the kernel whether runc and the container are as restricted as the trial claims.
func (p *pod) requireConfined() {
	requireIn := func(pid int, file string, patterns ...string) {
		text, err := os.ReadFile(fmt.Sprintf("/proc/%d/%s", pid, file))
		must(err)
		for _, pattern := range patterns {
			require(regexp.MustCompile("(?m)"+pattern).Match(text), "want %s in the %s of process %d, got:\n%s", pattern, file, pid, text)
		}
	}
	state, err := os.ReadFile(filepath.Join(p.dir, "runc", p.name, "state.json"))
	must(err)
	node := decode[struct {
		PID int `json:"init_process_pid"`
	}](string(state)).PID

	requireIn(p.process.PID(), "status", fmt.Sprintf(`^Uid:(\t%d){4}$`, hostRoot))
	requireIn(node, "status", fmt.Sprintf(`^Uid:(\t%d){4}$`, hostUser), `^CapBnd:\t0+$`, `^CapEff:\t0+$`, `^NoNewPrivs:\t1$`, `^Seccomp:\t2$`, `^NSpid:.*\t1$`)
	requireIn(node, "mountinfo", `^(\S+ ){4}/ ro,`)
}
