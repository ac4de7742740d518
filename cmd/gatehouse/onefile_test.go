package main_test

import (
	"debug/elf"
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

	"gatehouse/store/testtier"
)

// cLibrary lists the files of glibc: the loader, and the parts of the C library in old and new releases.
// libSupport lists the libraries embedded in the binary.
var (
	cLibrary   = []string{"ld-linux-x86-64.so.2", "libc.so.6", "libm.so.6", "libdl.so.2", "libpthread.so.0", "librt.so.1"}
	libSupport = []string{"libgcc_s.so.1", "libstdc++.so.6"}
)

const megabyte = 1_000_000

func TestOneFileNeedsTheCLibraryAlone(t *testing.T) {
	t.Parallel()
	st, err := os.Stat(binary)
	require.NoError(t, err)
	if st.Size() > 170*megabyte {
		t.Errorf("the binary has %d bytes", st.Size())
	}
	for _, l := range []struct {
		file    string
		allowed []string
	}{
		{binary, cLibrary},
		{assets + "libgcc_s.so.1", cLibrary},
		{assets + "libstdc++.so.6", slices.Concat(cLibrary, libSupport[:1])},
		{assets + "libonnxruntime.so", slices.Concat(cLibrary, libSupport)},
		{assets + "libde265.so.0", slices.Concat(cLibrary, libSupport)},
		{assets + "libdav1d.so.7", cLibrary},
		{assets + "libopenjp2.so.7", cLibrary},
		{assets + "libpdfium.so", slices.Concat(cLibrary, libSupport)},
	} {
		needed, err := openELF(t, l.file).ImportedLibraries()
		require.NoError(t, err, l.file)
		require.NotEmpty(t, needed, "%s: needed", l.file)
		for _, n := range needed {
			if !slices.Contains(l.allowed, n) {
				t.Errorf("%s needs %s", l.file, n)
			}
		}
	}
}

func TestLeastCLibraryIsTold(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	v := decodeOne[struct {
		Min   string `json:"libc_min"`
		Alone string `json:"libc_min_alone"`
		Here  string `json:"libc_here"`
	}](t, mustRun(t, "version", "--json"))
	withHost := newestGlibc(t, binary, assets+"libonnxruntime.so")
	alone := newestGlibc(t, binary, assets+"libonnxruntime.so", assets+"libstdc++.so.6", assets+"libgcc_s.so.1")
	assert.Equal(t, withHost, v.Min, "told: Min")
	assert.Equal(t, alone, v.Alone, "told: Alone")
	if !atLeast(v.Here, v.Min) {
		t.Errorf("this machine has %s, which is less than %s", v.Here, v.Min)
	}
}

// RHEL 8 has what every embedded library needs: glibc 2.28 and the C++ library of GCC 8. The program itself
// needs the build machine's glibc, unless 'make release' built it, which rejects newer requirements.
func TestLibrariesRunOnOldServers(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	told := decodeOne[struct {
		Files map[string]string `json:"libc_files"`
	}](t, mustRun(t, "version", "--json")).Files
	if len(told) != 8 {
		t.Errorf("told: %q", told)
	}
	for name, least := range told {
		file := assets + name
		if name == "gatehouse" {
			file = binary
		}
		needs, cxx := newestGlibc(t, file), 0
		all, err := openELF(t, file).DynamicVersionNeeds()
		require.NoError(t, err)
		for _, n := range all {
			for _, v := range n.Needs {
				minor := 0
				if _, err := fmt.Sscanf(v.Dep, "GLIBCXX_3.4.%d", &minor); err == nil {
					cxx = max(cxx, minor)
				}
			}
		}
		t.Logf("%s needs glibc %s and GLIBCXX_3.4.%d", name, needs, cxx)
		if needs != least {
			t.Errorf("%s needs glibc %s, told is %s", name, needs, least)
		}
		if slices.Contains(append(libSupport, "gatehouse"), name) { // loaded only where the host has none
			continue
		}
		assert.True(t, atLeast("2.28", needs), "%s does not run on RHEL 8: atLeast", name)
		assert.LessOrEqual(t, cxx, 25, "%s does not run on RHEL 8: cxx", name)
	}
}

// newestGlibc is the newest version of glibc's symbols that files ask for.
func newestGlibc(t *testing.T, files ...string) string {
	t.Helper()
	newest := "0.0"
	for _, file := range files {
		needs, err := openELF(t, file).DynamicVersionNeeds()
		require.NoError(t, err)
		for _, n := range needs {
			for _, v := range n.Needs {
				asked, ok := strings.CutPrefix(v.Dep, "GLIBC_")
				if ok && atLeast(asked, newest) {
					newest = strings.Join(strings.SplitN(asked, ".", 3)[:2], ".")
				}
			}
		}
	}
	return newest
}

// atLeast compares versions; "ABI_DT_RELR" and "PRIVATE" stop the program, as
// nothing here knows which release they mean.
func atLeast(a, b string) bool {
	number := func(v string) (major, minor int) {
		if _, err := fmt.Sscanf(v, "%d.%d", &major, &minor); err != nil {
			panic("not a version of glibc: " + v)
		}
		return major, minor
	}
	aMajor, aMinor := number(a)
	bMajor, bMinor := number(b)
	return aMajor > bMajor || aMajor == bMajor && aMinor >= bMinor
}

func openELF(t *testing.T, name string) *elf.File {
	t.Helper()
	f, err := elf.Open(name)
	require.NoError(t, err)
	t.Cleanup(func() { f.Close() })
	return f
}

// A root with the C library, the binary and three pictures: no /dev, no
// network, no C++ library. The libraries inside the binary are loaded from
// memory where /proc is mounted (there is no /tmp then to fall back on), and
// else from a directory in /tmp, which is left empty.
func TestRunsOnTheCLibraryAlone(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	for _, r := range []struct {
		name string
		dirs []string
	}{{"from memory", []string{"proc"}}, {"from a directory", []string{"tmp"}}} {
		t.Run(r.name, func(t *testing.T) {
			root := newRoot(t, r.dirs...)
			inside := func(args ...string) string {
				t.Helper()
				o := runInRoot(t, root, args...)
				if o.code != 0 {
					t.Errorf("gatehouse %q: exit code %d, stderr %q", args, o.code, o.stderr)
				}
				return o.stdout
			}
			v := decodeOne[struct{ Decision string }](t,
				inside("verify", "--document", "passport.png", "--selfie", "obama2.jpg", "--accept-specimens", "--json"))
			if v.Decision != "accepted" {
				t.Errorf("verify: %s", v.Decision)
			}
			c := decodeOne[struct{ Match bool }](t, inside("face", "compare", "obama.jpg", "obama2.jpg", "--json"))
			if !c.Match {
				t.Error("face compare: no match")
			}
			if out := inside("models", "verify"); out != mustRun(t, "models", "verify") {
				t.Errorf("models verify: %q", out)
			}
			if out := inside("version"); !strings.Contains(out, "glibc") {
				t.Errorf("version: %q", out)
			}
			if left, _ := filepath.Glob(root + "/tmp/*"); len(left) > 0 {
				t.Errorf("left behind: %q", left)
			}
		})
	}
	t.Run("from nowhere", func(t *testing.T) {
		o := runInRoot(t, newRoot(t), "models", "verify", "--json")
		o.assertProblem(t, 1, "", "libgcc_s.so.1", "mount /proc or give a writable TMPDIR")
	})
}

// newRoot makes a root directory that holds the C library, the binary, three
// pictures, and these empty directories.
func newRoot(t *testing.T, dirs ...string) string {
	t.Helper()
	root := t.TempDir()
	for _, d := range dirs {
		require.NoError(t, os.Mkdir(filepath.Join(root, d), 0o777))
	}
	for _, name := range cLibrary {
		from := cLibraryFile(t, name)
		copyFile(t, from, root+from)
	}
	interp := interpreter(t)
	copyFile(t, interp, root+interp)
	for _, f := range []string{binary, passport, obama, obama2} {
		copyFile(t, f, filepath.Join(root, filepath.Base(f)))
	}
	return root
}

// cLibraryFile finds a file of the C library where its loader looks by itself.
func cLibraryFile(t *testing.T, name string) string {
	t.Helper()
	for _, pattern := range []string{"/lib/x86_64-linux-gnu/", "/lib64/", "/usr/lib64/", "/usr/lib/x86_64-linux-gnu/", "/lib/", "/usr/lib/"} {
		if _, err := os.Stat(pattern + name); err == nil {
			return pattern + name
		}
	}
	t.Fatalf("%s is nowhere", name)
	return ""
}

// interpreter is the loader that the binary asks for.
func interpreter(t *testing.T) string {
	t.Helper()
	for _, p := range openELF(t, binary).Progs {
		if p.Type != elf.PT_INTERP {
			continue
		}
		b := make([]byte, p.Filesz)
		_, err := p.ReadAt(b, 0)
		require.NoError(t, err)
		return strings.TrimRight(string(b), "\x00")
	}
	t.Fatal("the binary asks for no loader")
	return ""
}

func copyFile(t *testing.T, from, to string) {
	t.Helper()
	require.NoError(t, os.MkdirAll(filepath.Dir(to), 0o755))
	b, err := os.ReadFile(from)
	if err == nil {
		// A process that another test forks meanwhile would inherit the open file, which could then not be executed.
		syscall.ForkLock.RLock()
		err = os.WriteFile(to, b, 0o755)
		syscall.ForkLock.RUnlock()
	}
	require.NoError(t, err)
}

// runInRoot runs the binary of a root inside it, without a network.
func runInRoot(t *testing.T, root string, args ...string) commandResult {
	t.Helper()
	self, err := os.Executable()
	require.NoError(t, err)
	c := exec.Command(self, append([]string{"/gatehouse"}, args...)...)
	c.Env = []string{rootVariable + "=" + root}
	c.SysProcAttr = newNamespaces()
	return run(t, c)
}

// newNamespaces gives a process its own network and mount namespaces, and the rights to change them if it is not
// root.
func newNamespaces() *syscall.SysProcAttr {
	a := &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET | syscall.CLONE_NEWNS}
	if os.Getuid() != 0 {
		a.Cloneflags |= syscall.CLONE_NEWUSER
		a.UidMappings = []syscall.SysProcIDMap{{ContainerID: 0, HostID: os.Getuid(), Size: 1}}
		a.GidMappings = []syscall.SysProcIDMap{{ContainerID: 0, HostID: os.Getgid(), Size: 1}}
	}
	return a
}

// rootVariable tells a child of this test to call enter.
const rootVariable = "GATEHOUSE_TEST_ROOT"

// execInRoot executes the command in its arguments inside root, and mounts /proc if root has that directory. The
// process must have its own mount namespace.
func execInRoot(root string) {
	steps := []func() error{
		func() error { return syscall.Mount("", "/", "", syscall.MS_REC|syscall.MS_PRIVATE, "") },
		func() error {
			if _, err := os.Stat(root + "/proc"); err != nil {
				return nil
			}
			return syscall.Mount("/proc", root+"/proc", "", syscall.MS_BIND|syscall.MS_REC, "")
		},
		func() error { return syscall.Chroot(root) },
		func() error { return os.Chdir("/") },
		func() error { return syscall.Exec(os.Args[1], os.Args[1:], nil) },
	}
	for _, step := range steps {
		if err := step(); err != nil {
			fmt.Fprintf(os.Stderr, "%s cannot be entered: %v\n", root, err)
			os.Exit(99)
		}
	}
}
