package host

import (
	"bytes"
	"context"
	"debug/elf"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strconv"
	"strings"
	"unicode/utf8"

	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/cmd/internal/assets"
	"gatehouse/engine/onnx"
	"gatehouse/installer/bundle"
	commandlog "gatehouse/store/command"
)

func VersionCommand() cli.Command {
	return cli.Command{
		Name: "version", Summary: "print the version and the system requirements",
		Manual: `
Prints the version of this program and the minimum version of the C library (glibc) that
it needs. There are two minimums: one for hosts that have a C++ library, and one for
hosts where the built-in copy is used. It then lists the release keys that the program
trusts for upgrades, and the commit of its sources, if the build knew it. With --json it
also prints the newest command version that it supports, the glibc version that each
embedded file needs, and the hash that identifies its CUDA pack.`,
		WrongArgs: "expected no arguments", Run: printVersion,
	}
}

type versions struct {
	Version string `json:"version"`
	Commit  string `json:"commit,omitempty"`
	Go      string `json:"go"`
	// Libc is the minimum glibc version if the host has libstdc++, and LibcAlone if it does not.
	Libc      string `json:"libc_min"`
	LibcAlone string `json:"libc_min_alone"`
	HostLibc  string `json:"libc_here"`
	// Files maps the program and each embedded library to its minimum glibc version.
	Files       map[string]string `json:"libc_files"`
	Commands    int               `json:"commands"`
	ReleaseKeys []string          `json:"release_keys"`
	// CUDAPack is the SHA-256 of the manifest of the CUDA pack that the program accepts.
	CUDAPack string `json:"cuda_pack"`
}

func printVersion(_ context.Context, c *cli.Call, _ []string) error {
	v, err := readVersions(c.Build)
	if err != nil {
		return err
	}
	keys, err := bundle.ParseKeys(c.Build.ReleaseKeys)
	if err != nil {
		return err
	}
	accepts := "development build: it trusts no release keys, so it accepts no release for an upgrade"
	if keys.Threshold() > 0 {
		accepts = fmt.Sprintf("accepts releases that are signed by %d of: %s", keys.Threshold(), strings.Join(v.ReleaseKeys, ", "))
	}
	source := ""
	if v.Commit != "" {
		source = "built from commit " + v.Commit + "\n"
	}
	c.Showf(v, "gatehouse %s (%s)\nneeds glibc %s if the host has a C++ library, %s if not; this machine has %s\n%s\n%s",
		v.Version, v.Go, v.Libc, v.LibcAlone, v.HostLibc, accepts, source)
	return nil
}

// readVersions returns this program's versions and the glibc requirements of its embedded libraries.
func readVersions(build cli.Build) (*versions, error) {
	self, err := os.Executable()
	if err != nil { // /proc is not mounted
		if self, err = exec.LookPath(os.Args[0]); err != nil {
			return nil, err
		}
	}
	f, err := elf.Open(self)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	keys, err := bundle.ParseKeys(build.ReleaseKeys)
	if err != nil {
		return nil, err
	}
	v := &versions{Version: build.Version, Go: runtime.Version(), HostLibc: onnx.LibcVersion(), Files: map[string]string{},
		Commands: commandlog.Version, ReleaseKeys: append([]string{}, keys.Names()...)}
	v.Commit = build.Commit
	if v.CUDAPack, err = ownPackSum(); err != nil {
		return nil, err
	}
	least, err := requiredGlibc(f)
	if err != nil {
		return nil, err
	}
	v.Files["gatehouse"] = least.String()
	for _, l := range []assets.Asset{
		assets.ONNXRuntime, assets.LibDe265, assets.LibDav1d, assets.LibOpenJP2, assets.LibPDFium,
		// These are loaded only if the host lacks them.
		assets.LibStdCxx, assets.LibGCC,
	} {
		b, err := l.Open()
		if err != nil {
			return nil, err
		}
		e, err := elf.NewFile(bytes.NewReader(b))
		if err != nil {
			return nil, fmt.Errorf("%s %w", l, assets.ErrAsset)
		}
		n, err := requiredGlibc(e)
		if err != nil {
			return nil, err
		}
		if l == assets.LibStdCxx {
			v.Libc = least.String()
		}
		v.Files[string(l)], least = n.String(), least.max(n)
	}
	v.LibcAlone = least.String()
	return v, nil
}

// glibcVersion is a glibc version.
type glibcVersion struct{ major, minor int }

func (a glibcVersion) max(b glibcVersion) glibcVersion {
	if a.major > b.major || a.major == b.major && a.minor > b.minor {
		return a
	}
	return b
}

func (a glibcVersion) String() string { return fmt.Sprintf("%d.%d", a.major, a.minor) }

// requiredGlibc returns the newest GLIBC_x.y symbol version that a file requires.
func requiredGlibc(f *elf.File) (glibcVersion, error) {
	var least glibcVersion
	needs, err := f.DynamicVersionNeeds()
	if err != nil {
		return least, err
	}
	for _, n := range needs {
		for _, v := range n.Needs {
			rest, ok := strings.CutPrefix(v.Dep, "GLIBC_")
			if !ok {
				continue
			}
			parts := strings.Split(rest, ".")
			if len(parts) < 2 {
				continue
			}
			major, err1 := strconv.Atoi(parts[0])
			minor, err2 := strconv.Atoi(parts[1])
			if err1 == nil && err2 == nil {
				least = least.max(glibcVersion{major, minor})
			}
		}
	}
	return least, nil
}

func LicencesCommand() cli.Command {
	return cli.Command{
		Name: "licences", Aliases: []string{"licenses"}, Summary: "print the licences of everything in this binary",
		Manual:    "\nPrints the licences and notices of all libraries and models in this program.",
		WrongArgs: "expected no arguments", Run: runLicences,
	}
}

func runLicences(_ context.Context, c *cli.Call, _ []string) error {
	b, err := assets.ThirdParty.Open()
	if err != nil {
		return err
	}
	text := toUTF8(b)
	c.Showf(map[string]string{"licences": text}, "%s", text)
	return nil
}

// toUTF8 converts b to UTF-8, reading invalid bytes as Latin-1, the encoding of FreeType's licence.
func toUTF8(b []byte) string {
	var text strings.Builder
	for len(b) > 0 {
		r, n := utf8.DecodeRune(b)
		if r == utf8.RuneError && n == 1 {
			r = rune(b[0])
		}
		text.WriteRune(r)
		b = b[n:]
	}
	return text.String()
}
