package audit_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"gatehouse/cmd/gatehouse/internal/app"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/store/testtier"
	"gatehouse/ui/browser"
	"gatehouse/ui/browser/tabtest"
)

const (
	root    = "../../../.."
	golden  = root + "/store/audit/bundle/testdata"
	release = "9.8.7"
)

func TestMain(m *testing.M) { tabtest.Main(m) }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func read(t *testing.T, path ...string) []byte {
	t.Helper()
	b, err := os.ReadFile(filepath.Join(path...))
	must(t, err)
	return b
}

// goTool runs the go command in the root of the repository.
func goTool(t *testing.T, env []string, args ...string) {
	t.Helper()
	c := exec.CommandContext(t.Context(), "go", args...)
	c.Dir, c.Env = root, append(os.Environ(), env...)
	if out, err := c.CombinedOutput(); err != nil {
		t.Fatalf("go %s: %v\n%s", args, err, out)
	}
}

// builtPage keeps the page for later tests. The tests that build it are not parallel.
var builtPage []byte

// buildPage builds the browser verifier as a release does, and returns its URL.
func buildPage(t *testing.T) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "verifier.html")
	if builtPage == nil {
		goTool(t, nil, "run", "./cmd/generate/verifier", "-version", release, file)
		builtPage = read(t, file)
	} else {
		must(t, os.WriteFile(file, builtPage, 0o600))
	}
	return "file://" + file
}

func gatehouse(t *testing.T, build cli.Build, args ...string) (code int, stdout, stderr string) {
	var out, errs strings.Builder
	code = app.Run(t.Context(), build, args, &out, &errs)
	return code, out.String(), errs.String()
}

// verification is a folder with the files bundle, trust, and perhaps state and secret, and the flags to verify them with.
type verification struct {
	dir            string
	Name, Nonce    string
	FirstUse       bool
	AcceptLoss     int64
	ClockTolerance time.Duration
}

// testBundles returns every verification that the tests of the bundle package make, and each golden bundle with each
// policy beside it.
func testBundles(t *testing.T) (all []verification) {
	recorded := t.TempDir()
	goTool(t, []string{"GATEHOUSE_TEST_RECORD=" + recorded}, "test", "-count=1", "./store/audit/bundle")
	dirs, err := filepath.Glob(recorded + "/*")
	must(t, err)
	for _, dir := range dirs {
		v := verification{dir: dir}
		must(t, json.Unmarshal(read(t, dir, "flags"), &v))
		all = append(all, v)
	}
	must(t, filepath.WalkDir(golden, func(file string, _ os.DirEntry, err error) error {
		if err != nil || filepath.Ext(file) != ".ekab" {
			return err
		}
		policies, err := filepath.Glob(filepath.Dir(file) + "/policy*")
		for _, policy := range policies {
			v := verification{dir: t.TempDir(), Name: file + " with " + policy, FirstUse: true}
			must(t, os.WriteFile(v.dir+"/bundle", read(t, file), 0o600))
			must(t, os.WriteFile(v.dir+"/trust", read(t, policy), 0o600))
			all = append(all, v)
		}
		return err
	}))
	return all
}

// verdict is all that an auditor gets from a verification.
type verdict struct {
	Shown map[string]any    // the output of --json
	Files map[string]string // by kind
}

// byCommand verifies with 'gatehouse audit verify'.
func (v verification) byCommand(t *testing.T) verdict {
	out := v.dir + "/out"
	must(t, os.Mkdir(out, 0o700))
	if state, err := os.ReadFile(v.dir + "/state"); err == nil {
		must(t, os.WriteFile(out+"/state", state, 0o600))
	}
	args := []string{"audit", "verify", v.dir + "/bundle", "--json", "--trust", v.dir + "/trust", "--state", out + "/state",
		"--report", out + "/report", "--evidence", out + "/evidence", fmt.Sprint("--first-use=", v.FirstUse)}
	if _, err := os.Stat(v.dir + "/secret"); err == nil && len(read(t, v.dir, "bundle")) > 0 { // --disclosed refuses an empty file
		args = append(args, "--secret", v.dir+"/secret", "--disclosed", out+"/disclosed")
	}
	for name, value := range v.texts() {
		args = append(args, "--"+name, value)
	}
	code, stdout, stderr := gatehouse(t, cli.Build{Version: release}, args...)
	got := verdict{Files: map[string]string{}}
	if err := json.Unmarshal([]byte(stdout), &got.Shown); err != nil || got.Shown["code"] != float64(code) {
		t.Fatalf("%s: exit code %d, %v\n%s%s", v.Name, code, err, stdout, stderr)
	}
	for _, kind := range []string{"state", "report", "evidence", "disclosed"} {
		if b, _ := os.ReadFile(out + "/" + kind); len(b) > 0 && (kind != "state" || code == 0) {
			got.Files[kind] = string(b)
		}
	}
	for _, path := range []string{"file", "state", "report_file", "evidence_file", "disclosed_file"} {
		delete(got.Shown, path)
	}
	return got
}

// texts returns the text flags that are set. The page's inputs have the same names.
func (v verification) texts() map[string]string {
	all := map[string]string{"nonce": v.Nonce, "accept-loss": fmt.Sprint(v.AcceptLoss), "clock-tolerance": v.ClockTolerance.String()}
	maps.DeleteFunc(all, func(_, value string) bool { return value == "" || value == "0" || value == "0s" })
	return all
}

// keepDownloads lets a test read what a link would save. The page's policy forbids fetching it.
const keepDownloads = `
	window.blobs = new Map();
	const createURL = URL.createObjectURL;
	URL.createObjectURL = (blob) => { const url = createURL(blob); blobs.set(url, blob); return url };
	window.saved = (link) => blobs.get(link.href).text();`

// fillAndSubmit is a script that fills in the form, waits for the answer and returns what the page offers to save.
const fillAndSubmit = `(async ({ files, texts, firstUse }) => {
	const $ = (id) => document.getElementById(id);
	$("form").reset();
	for (const [id, content] of Object.entries(files)) {
		const chosen = new DataTransfer();
		chosen.items.add(new File([Uint8Array.fromBase64(content)], id));
		$(id).files = chosen.files;
	}
	for (const [id, text] of Object.entries(texts)) $(id).value = text;
	$("first-use").checked = firstUse;
	$("verify").click();
	await new Promise((done) => new MutationObserver((_, o) => $("fields").disabled || done(o.disconnect())).observe($("fields"), { attributes: true }));
	if ($("outcome").hidden) throw new Error($("problem").textContent);
	const offered = {};
	for (const link of $("downloads").children) offered[link.id.slice("save-".length)] = await saved(link);
	blobs.clear();
	return JSON.stringify({ ...offered, headline: $("headline").textContent, facts: $("facts").textContent });
})`

// byPage verifies in a browser.
func (v verification) byPage(t *testing.T, tab browser.Tab) verdict {
	files := map[string][]byte{}
	for _, name := range []string{"bundle", "trust", "state", "secret"} {
		if b, err := os.ReadFile(v.dir + "/" + name); err == nil {
			files[name] = b
		}
	}
	form, err := json.Marshal(map[string]any{"files": files, "texts": v.texts(), "firstUse": v.FirstUse})
	must(t, err)
	answer, err := tab.Evaluate(t.Context(), fillAndSubmit+"("+string(form)+")")
	require.NoError(t, err, v.Name)
	var got verdict
	must(t, json.Unmarshal([]byte(answer), &got.Files))
	must(t, json.Unmarshal([]byte(got.Files["verdict"]), &got.Shown))
	headline, detail := "Good: ", got.Shown["root"]
	if finding, bad := got.Shown["finding"].(map[string]any); bad {
		headline, detail = fmt.Sprintf("NOT GOOD: code %v,", finding["code"]), finding["detail"]
	}
	if !strings.HasPrefix(got.Files["headline"], headline) || !strings.Contains(got.Files["facts"], detail.(string)) {
		t.Errorf("%s: the page shows %q and %q for %v", v.Name, got.Files["headline"], got.Files["facts"], got.Shown)
	}
	for _, other := range []string{"verdict", "headline", "facts"} {
		delete(got.Files, other)
	}
	return got
}

// withoutClock removes the times at which the verification itself ran.
func (v verdict) withoutClock() verdict {
	if state, saved := v.Files["state"]; saved {
		v.Files["state"] = regexp.MustCompile(`"(seen|accepted)": "[^"]*"`).ReplaceAllString(state, "")
	}
	return v
}

// The page and the command agree on the verdict, the findings and every file that they write. Firefox takes part
// only in a full sweep.
func TestPageAgreesWithCommand(t *testing.T) {
	testtier.Full(t)
	page, all := buildPage(t), testBundles(t)
	var want []verdict
	codes := map[float64]int{}
	for _, v := range all {
		got := v.byCommand(t).withoutClock()
		want = append(want, got)
		codes[got.Shown["code"].(float64)]++
	}
	t.Logf("%d bundles, by exit code: %v", len(all), codes)
	if seen := slices.Sorted(maps.Keys(codes)); !slices.Equal(seen, []float64{0, 10, 20, 21, 22, 30, 31, 32, 40, 41, 50, 60, 70}) {
		t.Errorf("the bundles give only the codes %v", seen)
	}
	for _, name := range []browser.Name{browser.Chromium, browser.Firefox}[:testtier.Sweep(1, 2)] {
		for first := range tabsAtOnce {
			t.Run(string(name), func(t *testing.T) {
				t.Parallel()
				tab := openPage(t, name, page)
				for i := first; i < len(all); i += tabsAtOnce {
					if got := all[i].byPage(t, tab).withoutClock(); !reflect.DeepEqual(got, want[i]) {
						t.Fatalf("%s: the page gives\n%.3000v\nbut the command\n%.3000v", all[i].Name, got, want[i])
					}
				}
			})
		}
	}
}

// tabsAtOnce is the number of tabs that share the bundles. One keeps only one core busy.
const tabsAtOnce = 2

func openPage(t *testing.T, name browser.Name, page string) browser.Tab {
	tab := tabtest.OpenIn(t, name)
	must(t, tab.Navigate(t.Context(), page))
	_, err := tab.Evaluate(t.Context(), keepDownloads+`document.body.style.display = "none"`) // laying out every verdict would be slow
	must(t, err)
	return tab
}
