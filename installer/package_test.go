package installer_test

import (
	"cmp"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/installer"
)

// The package that 'make release' has built is installed into a root of its own, again
// beside a running release, and removed.
func TestPackage(t *testing.T) {
	built, err := filepath.Glob(cmp.Or(os.Getenv("PACKAGES"), "../build/release") + "/*.deb")
	if err != nil || len(built) == 0 {
		t.Skip("left to make release, which builds the package")
	}
	if _, err := exec.LookPath("dpkg"); err != nil || os.Getuid() != 0 {
		t.Skip("it needs dpkg, and root")
	}
	root := t.TempDir()
	save(t, root, "var/lib/dpkg/status", "")
	save(t, root, "var/lib/dpkg/info/format", "1\n")
	save(t, root, "var/lib/dpkg/updates/.keep", "")
	if err := os.Remove(filepath.Join(root, "var/lib/dpkg/updates/.keep")); err != nil {
		t.Fatal(err)
	}
	dpkg := func(args ...string) string {
		t.Helper()
		// Scripts run with this machine's shell, and DPKG_ROOT says where. Slim images configure dpkg
		// to leave out documentation.
		all := append([]string{"--root=" + root, "--log=/dev/null", "--force-script-chrootless", "--force-depends", "--path-include=*"}, args...)
		out, err := exec.Command("dpkg", all...).CombinedOutput()
		if err != nil {
			t.Fatalf("dpkg %q: %v\n%s", args, err, out)
		}
		return string(out)
	}
	l := installer.Layout{Root: root}
	if said := dpkg("--install", built[0]); !strings.Contains(said, "gatehouse install") {
		t.Errorf("the next step is not told: %s", said)
	}
	version, err := l.Current()
	if err != nil || version == "" || !strings.Contains(built[0], "_"+version+"_") {
		t.Fatalf("current is %q, %v", version, err)
	}
	for _, file := range []string{l.Binary(version), root + "/usr/lib/systemd/system/gatehouse.service", root + "/usr/share/doc/gatehouse/gatehouse.yaml",
		root + "/usr/share/doc/gatehouse/copyright", root + "/usr/share/doc/gatehouse/licences", root + "/usr/share/doc/gatehouse/NOTICE",
		root + "/usr/share/doc/gatehouse/README.md", root + "/usr/share/doc/gatehouse/docs/release-notes.md",
		root + "/usr/share/doc/gatehouse/manual/runbook.html", root + "/usr/share/doc/gatehouse/manual/operations/install.html",
		root + "/usr/share/doc/gatehouse/manual/manual.css", root + "/usr/share/doc/gatehouse/manual/search-index.js",
		root + "/usr/share/doc/gatehouse/manual/audit/verifier.html",
		root + "/usr/share/man/man1/gatehouse.1.gz", root + "/usr/share/man/man1/gatehouse-backup-verify.1.gz",
		root + "/usr/share/bash-completion/completions/gatehouse", root + "/usr/share/zsh/vendor-completions/_gatehouse",
		root + "/usr/share/fish/vendor_completions.d/gatehouse.fish"} {
		st, err := os.Stat(file)
		require.NoError(t, err, file)
		assert.NotZero(t, st.Size(), "%s: Size", file)
	}

	// The package does not replace another running release.
	if err := l.InstallRelease("0.0.1", strings.NewReader("an earlier one")); err != nil {
		t.Fatal(err)
	}
	if err := l.SwitchRelease("0.0.1"); err != nil {
		t.Fatal(err)
	}
	save(t, root, "etc/gatehouse/gatehouse.yaml", "data: /var/lib/gatehouse\n")
	save(t, root, "var/lib/gatehouse/state.db", "people")
	dpkg("--install", built[0])
	if now, err := l.Current(); now != "0.0.1" || err != nil {
		t.Errorf("the package made %q current, %v", now, err)
	}

	dpkg("--purge", "gatehouse")
	for path, stays := range map[string]bool{"var/lib/gatehouse/state.db": true, "etc/gatehouse/gatehouse.yaml": true,
		"opt/gatehouse": false, "usr/bin/gatehouse": false} {
		if _, err := os.Lstat(filepath.Join(root, path)); (err == nil) != stays {
			t.Errorf("after the removal %s: %v", path, err)
		}
	}
}
