package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// nfpm makes the .deb and the .rpm.
const nfpm = "github.com/goreleaser/nfpm/v2/cmd/nfpm@v2.48.0"

// release says which release is built. Its methods run in the root of the repository, after 'make assets'.
type release struct {
	out     string // the folder for its files
	keys    string // the file of release keys that the program trusts; without it, the program accepts no upgrade
	version string // overrides the version in cmd/gatehouse/main.go, to test an upgrade
}

func (r release) path(name string) string { return filepath.Join(r.out, name) }

// build writes the program, its documents, a .deb, an .rpm, an image, its chart, the programs for chip readers and a bundle of them all.
// It returns the bundle's name.
func (r release) build() (bundle string, err error) {
	if err := call(nil, "go", "run", "./cmd/assets", "--tools", "build/tools"); err != nil {
		return "", err
	}
	if err := recreate(r.out); err != nil {
		return "", err
	}
	program := r.path("gatehouse")
	if err := r.compile(".", program); err != nil {
		return "", err
	}
	if err := checkSize(program); err != nil {
		return "", err
	}
	models, err := output(program, "models", "list", "--json")
	if err != nil {
		return "", err
	}
	if err := checkModels(models); err != nil {
		return "", errors.Join(err, os.Remove(program))
	}
	info, err := inspect(program)
	if err != nil {
		return "", err
	}
	committed, err := output("git", "log", "-1", "--format=%ct")
	if err != nil {
		return "", err
	}
	epoch := strings.TrimSpace(string(committed)) // every file has this time, so that a release can be reproduced
	if err := r.writeDocuments(epoch); err != nil {
		return "", err
	}
	if err := writeClientModule(".", r.path(clientArchive)); err != nil {
		return "", err
	}
	if err := writeReaders(".", r.out, info.Version); err != nil {
		return "", err
	}
	if err := r.writePackages(info, epoch); err != nil {
		return "", err
	}
	if err := writeContainerFiles(".", program, info.Version); err != nil {
		return "", err
	}
	files, err := r.contents()
	if err != nil {
		return "", err
	}
	return pack(program, info, files)
}

// maxProgramBytes is the size that the program must stay within. The tests see only a build that is not fully optimised.
const maxProgramBytes = 170_000_000

func checkSize(program string) error {
	info, err := os.Stat(program)
	if err != nil {
		return err
	}
	if info.Size() > maxProgramBytes {
		return fmt.Errorf("%s has %d bytes, and may have %d; look for a new asset or dependency", program, info.Size(), maxProgramBytes)
	}
	return nil
}

// checkModels refuses the starter pack. It takes what 'gatehouse models list --json' prints.
func checkModels(listed []byte) error {
	var models struct{ ID string }
	if err := json.Unmarshal(listed, &models); err != nil {
		return fmt.Errorf("reading the program's list of models: %w", err)
	}

	if models.ID == "starter" {
		return errors.New("the model pack starter is only for development; put the MiniFASNet files that assets.lock names " +
			"into a folder, and run 'make release MODELS=DIR'")
	}
	if bytes.Contains(listed, []byte("faceplugin")) {
		fmt.Fprintln(os.Stderr, "WARNING: this release has a face detector that is only for development; build it with MODELS=DIR")
	}
	return nil
}

// compile builds the program with its manual from the sources in a folder, for glibc 2.28 or later.
func (r release) compile(sources, program string, env ...string) error {
	root, err := os.Getwd()
	if err != nil {
		return err
	}
	if program, err = filepath.Abs(program); err != nil {
		return err
	}
	var keys []byte
	if r.keys != "" {
		if keys, err = os.ReadFile(r.keys); err != nil {
			return fmt.Errorf("reading the release keys: %w", err)
		}
	}
	link := "-s -w -funcalign=16 -buildid= -X main.releaseKeys=" + strings.Join(strings.Fields(string(keys)), ",")
	commit, err := output("sh", "cmd/commit.sh") // of this checkout, also for the copy that reproduces it
	if err != nil {
		return err
	}
	link += " -X main.commit=" + strings.TrimSpace(string(commit))
	if r.version != "" {
		link += " -X main.version=" + r.version
	}
	env = append(env, "GOFLAGS=-trimpath") // The caller's flags must not change a release.
	if err := call(env, "make", "-s", "-C", sources, "manual", "VERSION="+r.version); err != nil {
		return err
	}
	jpeg := root + "/build/tools/libjpeg62-turbo-dev/usr"
	env = append(env, "CGO_ENABLED=1",
		fmt.Sprintf("CC=%s/build/tools/ziglang/ziglang/zig cc -target x86_64-linux-gnu.2.%d", root, oldestMinor),
		fmt.Sprintf("CGO_CFLAGS=-O2 -I%s/include -I%[1]s/include/x86_64-linux-gnu", jpeg),
		fmt.Sprintf("CGO_LDFLAGS=-L%s/lib/x86_64-linux-gnu", jpeg))
	return call(env, "go", "build", "-C", sources, "-tags", "embed", "-trimpath", "-buildvcs=false", "-ldflags="+link, "-o", program, "./cmd/gatehouse")
}

// writeDocuments has the program write its example configuration, its licences, its release notes and its manual.
func (r release) writeDocuments(epoch string) error {
	const paths = "A path that starts with docs/ names a page in manual.tar.gz; './gatehouse manual PATH' prints it.\n\n"
	for _, d := range []struct{ file, preface, command string }{
		{"gatehouse.yaml", "", "config example"},
		{"licences", "", "licences"},
		{"release-notes.md", paths, "manual release-notes"},
	} {
		text, err := output(r.path("gatehouse"), strings.Fields(d.command)...)
		if err != nil {
			return err
		}
		if err := os.WriteFile(r.path(d.file), append([]byte(d.preface), text...), 0o644); err != nil {
			return err
		}
	}
	if err := call(nil, "sh", "installer/package/share.sh", r.path("gatehouse"), r.path("share")); err != nil {
		return err
	}
	// A bundle holds no directories, so the manual goes into it as one archive.
	manual := r.path("share/doc/gatehouse")
	entries, err := os.ReadDir(manual)
	if err != nil {
		return err
	}
	args := []string{"-c", "-f", r.path("manual.tar.gz"), "-I", "gzip -9n", "-C", manual,
		"--sort=name", "--owner=0", "--group=0", "--numeric-owner", "--mtime=@" + epoch}
	for _, e := range entries {
		args = append(args, e.Name())
	}
	return call(nil, "tar", args...)
}

// writePackages makes the .deb and the .rpm, and tests them.
func (r release) writePackages(info *buildInfo, epoch string) error {
	env := []string{"RELEASE=" + r.out, "VERSION=" + info.Version, "GLIBC=" + info.Libc, "SOURCE_DATE_EPOCH=" + epoch}
	for _, kind := range []string{"deb", "rpm"} {
		if err := call(env, "go", "run", nfpm, "package", "--config", "installer/package/nfpm.yaml", "--packager", kind, "--target", r.out); err != nil {
			return err
		}
	}
	packages, err := filepath.Abs(r.out)
	if err != nil {
		return err
	}
	return call([]string{"PACKAGES=" + packages}, "go", "test", "-count", "1", "-run", "TestPackage", "./installer")
}

// contents returns the files that the bundle holds beside the program and its list of components.
func (r release) contents() (files []string, err error) {
	for _, pattern := range []string{
		r.path("*.deb"), r.path("*.rpm"), r.path("licences"), r.path("release-notes.md"), r.path("manual.tar.gz"), r.path(clientArchive),
		r.path(imageArchive), r.path(chartArchive), r.path(readerProgram + "*"),
		r.path("share/doc/gatehouse/manual/audit/verifier.html"), "LICENSE", "NOTICE",
		"appliance/ops/health/monitoring/*.yml", "appliance/ops/health/monitoring/*.json",
	} {
		found, err := filepath.Glob(pattern)
		if err != nil || len(found) == 0 {
			return nil, fmt.Errorf("the bundle needs %s, which is missing", pattern)
		}
		files = append(files, found...)
	}
	return files, nil
}

// reproduce builds the release, and checks that a build in another folder, with an empty cache, gives the same
// programs, image and chart. A build that differs is kept.
func (r release) reproduce() error {
	if _, err := r.build(); err != nil {
		return err
	}
	again, err := filepath.Abs("build/again")
	if err != nil {
		return err
	}
	sources, program := filepath.Join(again, "source"), filepath.Join(again, "gatehouse")
	if err := recreate(again); err != nil {
		return err
	}
	// Git does not track what 'make assets' writes, so the copy gets links to those files.
	const script = `mkdir "$1" && git ls-files | tar -c -T - | tar -x -C "$1" && cp -al --parents build/assets cmd/internal/assets/built "$1"`
	if err := call(nil, "bash", "-o", "pipefail", "-c", script, "bash", sources); err != nil {
		return err
	}
	if err := r.compile(sources, program, "GOCACHE="+filepath.Join(again, "cache")); err != nil {
		return err
	}
	info, err := inspect(program)
	if err != nil {
		return err
	}
	if err := writeContainerFiles(sources, program, info.Version); err != nil {
		return err
	}
	if err := writeReaders(sources, again, info.Version); err != nil {
		return err
	}
	for _, name := range []string{"gatehouse", imageArchive, chartArchive, linuxReader, windowsReader} {
		if err := call(nil, "cmp", r.path(name), filepath.Join(again, name)); err != nil {
			return err
		}
	}
	return os.RemoveAll(again)
}

// recreate makes an empty folder.
func recreate(dir string) error {
	if err := os.RemoveAll(dir); err != nil {
		return err
	}
	return os.MkdirAll(dir, 0o755)
}

// call runs a program with more environment variables, and lets it print.
func call(env []string, program string, args ...string) error {
	c := exec.Command(program, args...)
	c.Env, c.Stdout, c.Stderr = slices.Concat(os.Environ(), env), os.Stdout, os.Stderr
	if err := c.Run(); err != nil {
		return fmt.Errorf("%s: %w", c, err)
	}
	return nil
}

// output runs a program, and returns what it prints.
func output(program string, args ...string) ([]byte, error) {
	c := exec.Command(program, args...)
	c.Stderr = os.Stderr
	out, err := c.Output()
	if err != nil {
		return nil, fmt.Errorf("%s: %w", c, err)
	}
	return out, nil
}
