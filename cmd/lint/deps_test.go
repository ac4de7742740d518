// Package lint holds the tests that check the repository itself: its imports, links, words and specifications.
package lint

import (
	"encoding/json"
	"errors"
	"io"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"
)

// root is the top of the repository, to which all paths in these tests are relative.
const root = "../.."

// mayImport lists, for each group of packages, what it may import from outside the group. A group is a
// directory with everything below it, and a package belongs to the most specific one.
var mayImport = map[string][]string{
	"engine":    {},
	"store":     {},
	"ui":        {"appliance/api"},
	"cluster":   {"store"},
	"installer": {"engine/cgroup", "store/disk", "store/keys"},

	// Imports within appliance go one way: each group may use only groups that are listed above it.
	"appliance/api":     {},
	"appliance/client":  {"appliance/api", "engine/picture/format"},
	"appliance/base":    {"engine/cgroup", "engine/picture/format", "store"},
	"appliance/kyc":     {"appliance/base", "appliance/api", "cluster", "engine", "store", "ui/capture/language", "ui/document"},
	"appliance/account": {"appliance/base", "appliance/api", "cluster", "store"},
	"appliance/ops": {"appliance/account", "appliance/kyc", "appliance/base", "appliance/api",
		"cluster", "engine", "store", "ui/printable", "ui/document"},
	"appliance/web":         {"appliance/ops", "appliance/account", "appliance/kyc", "appliance/base", "appliance/api", "cluster", "engine", "store", "ui"},
	"appliance/offline":     {"appliance/ops", "appliance/account", "appliance/kyc", "appliance/base", "appliance/api", "cluster", "store"},
	"appliance/diagnostics": {"appliance/offline", "appliance/client", "appliance/api", "engine", "store", "ui/printable"},
	// The tools of a workstation, which no part of a node may import: one of them downloads models.
	"appliance/workstation": {"appliance/base/strictyaml", "appliance/base/usertext", "appliance/kyc/policy", "appliance/kyc/ruleset",
		"appliance/kyc/customerfile", "appliance/kyc/party", "appliance/kyc/table",
		"appliance/kyc/measurement", "appliance/kyc/person", "appliance/kyc/standing", "appliance/kyc/connector",
		"engine", "store/disk", "store/state", "store/textfile", "ui/printable"},
	"appliance": {"appliance/offline", "appliance/web", "appliance/ops", "appliance/account", "appliance/kyc",
		"appliance/base", "appliance/api", "cluster", "engine", "store", "ui/document"},
	"appliance/appliancetest": {"appliance", "engine", "store"}, // starts a node for tests

	"engine/enginetest":    {"engine", "store/testtier"},
	"engine/chip/chiptest": {"engine", "store/testtier"},

	"ui/browser/tabtest": {"ui", "store"},

	"cmd/internal/process": {"appliance"}, // starts the real binary for tests and measurements

	"cmd/gatehouse-reader": {"appliance/api", "appliance/client"}, // runs on a teller's computer, and only relays

	"cmd/gatehouse": {"cmd/internal", "appliance", "installer", "engine", "store"},
	"cmd/internal":  {},
	"cmd/lint":      {},
	"cmd/tests":     {},
	"cmd/assets":    {"engine"},                                                   // writes the packs that the engine reads
	"cmd/release":   {"cmd/internal", "installer", "store/disk", "store/earlier"}, // builds the release bundles
	"cmd/verifier":  {"appliance/ops/auditlog/auditor", "store/audit"},            // the audit verifier as WebAssembly
	"cmd/generate":  {"appliance", "store", "ui/printable", "ui/verifier"},        // generates code and pages from the specifications
	"cmd/eval": {"cmd/internal", "appliance", "engine", "engine/specimen/forgery", "engine/specimen/head", "engine/specimen/namecard",
		"engine/onnx/onnxtest", "cluster", "store", "ui/browser"},
	"cmd/chaos": {"appliance", "installer", "cmd/eval/figure", "cmd/eval/past", "cmd/internal/process",
		"store/audit", "store/backup", "store/disk", "store/earlier"}, // kills the real binary
}

// testOnly packages may be imported by tests, by each other, and by a group that names them exactly.
var testOnly = []string{"engine/enginetest", "engine/onnx/onnxtest", "engine/specimen/forgery", "engine/specimen/head", "engine/specimen/namecard",
	"appliance/appliancetest", "engine/chip/chiptest",
	"store/earlier", "store/backup/s3test", "store/keys/hsm/hsmtest", "store/testport", "store/testtier", "store/testwait", "appliance/kyc/kyctest",
	"ui/browser/tabtest", "appliance/base/egress/egresstest", "appliance/web/capture/journey", "appliance/kyc/kyctest/banktest"}

type listedPackage struct {
	ImportPath, Doc string
	Imports         []string
}

// listPackages runs only once, because it takes a second.
var listPackages = sync.OnceValues(func() ([]byte, error) {
	return exec.Command("go", "list", "-json=ImportPath,Name,Doc,Imports", "./...").Output()
})

func packages(t *testing.T) []listedPackage {
	t.Helper()
	out, err := listPackages()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	var all []listedPackage
	for d := json.NewDecoder(strings.NewReader(string(out))); ; {
		var p listedPackage
		if err := d.Decode(&p); errors.Is(err, io.EOF) {
			return all
		} else if err != nil {
			t.Fatal(err)
		}
		all = append(all, p)
	}
}

// local returns an import path relative to this module, and whether it is in the module.
func local(path string) (string, bool) {
	rest, ok := strings.CutPrefix(path+"/", "gatehouse/")
	return strings.TrimSuffix(rest, "/"), ok
}

func within(path, dir string) bool {
	return path == dir || strings.HasPrefix(path, dir+"/")
}

// groupOf returns the most specific group that contains a package.
func groupOf(path string) (group string, found bool) {
	for g := range mayImport {
		if within(path, g) && len(g) >= len(group) {
			group, found = g, true
		}
	}
	return group, found
}

// allowed reports whether the package from may import the package to.
func allowed(from, to string) bool {
	group, _ := groupOf(from)
	if slices.Contains(testOnly, to) && !slices.Contains(testOnly, from) {
		return slices.Contains(mayImport[group], to)
	}
	if target, _ := groupOf(to); target == group {
		return true
	}
	return slices.ContainsFunc(mayImport[group], func(dir string) bool { return within(to, dir) })
}

func TestImports(t *testing.T) {
	t.Chdir(root)
	for _, p := range packages(t) {
		from, _ := local(p.ImportPath)
		if group, ok := groupOf(from); !ok || group == "appliance" && from != group {
			t.Errorf("%s belongs to no group: move it into one, or add one to mayImport", from)
			continue
		}
		for _, i := range p.Imports {
			if to, ours := local(i); ours && !allowed(from, to) {
				t.Errorf("%s must not import %q", from, to)
			}
		}
	}
}

// A node never downloads a model.
func TestOnlyModelsBuildReachesAHub(t *testing.T) {
	t.Chdir(root)
	for _, p := range packages(t) {
		from, _ := local(p.ImportPath)
		for _, i := range p.Imports {
			to, _ := local(i)
			if to == "appliance/workstation/folder" && within(from, "cmd") {
				continue
			}
			if within(to, "appliance/workstation") && !within(from, "appliance/workstation") && from != "cmd/gatehouse/internal/local" {
				t.Errorf("%s must not import %q", from, to)
			}
		}
	}
}

func TestImportsAgainstTheDirectionAreRefused(t *testing.T) {
	t.Chdir(root)
	for _, c := range [][2]string{
		{"appliance/offline", "appliance"},
		{"appliance/ops/health", "appliance/web/rest"},
		{"appliance/account/staff", "appliance/ops/webhook"},
		{"appliance/account/staff", "appliance/kyc/verification/session"},
		{"appliance/kyc/verification/session", "appliance/account/admin"},
		{"appliance/base/access", "appliance/kyc/verification/session"},
		{"appliance/api", "store/id"},
		{"appliance", "appliance/appliancetest"},
	} {
		if allowed(c[0], c[1]) {
			t.Errorf("%s may import %s", c[0], c[1])
		}
	}
}

func TestPackagesSayWhatTheyAreFor(t *testing.T) {
	t.Chdir(root)
	for _, p := range packages(t) {
		if path, _ := local(p.ImportPath); p.Doc == "" && path != "cmd/lint" {
			t.Errorf("package %q has no doc comment", path)
		}
	}
}
