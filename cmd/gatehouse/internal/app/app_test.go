package app_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"gatehouse/cmd/gatehouse/internal/app"
	"gatehouse/cmd/gatehouse/internal/cli"
)

func run(t *testing.T, args ...string) (code int, stdout, stderr string) {
	var out, errOut strings.Builder
	code = app.Run(t.Context(), cli.Build{Version: "1.2.3", Commit: "0123456789ab"}, args, &out, &errOut)
	return code, out.String(), errOut.String()
}

func TestDispatch(t *testing.T) {
	for _, c := range []struct {
		args string
		code int
		want string // in stdout if code is 0, else in stderr
	}{
		{"--version", 0, "gatehouse 1.2.3 ("},
		{"-version --json", 0, `"version": "1.2.3"`},
		{"version", 0, "\nbuilt from commit 0123456789ab\n"},
		{"version --json", 0, `"commit": "0123456789ab"`},
		{"help backup", 0, "\n  backup verify "},
		{"backup --help", 0, "\n  backup verify "},
		{"-h backup", 0, "\n  backup verify "},
		{"help user", 0, "\n  user provider set "},
		{"help seal", 0, "\n  seal status "},
		{"help help", 0, "Usage: gatehouse COMMAND"},
		{"help --all", 0, "\n  cluster rotate-authority "},
		{"cluster rotate-ca --help", 0, "Usage: gatehouse cluster rotate-authority"},
		{"help cluster finalize", 0, "Alias: gatehouse cluster finalize"},
		{"completion bash", 0, "__start_gatehouse"},
		{"completion zsh", 0, "#compdef gatehouse"},
		{"completion fish", 0, "complete -c gatehouse"},
		{"completion csh", 2, `not "csh"`},
		{"man", 2, "DIR"},
		{"man /dev/null/man1", 1, "/dev/null"},
		{"backup", 2, "\n  backup verify "},
		{"backup --json", 2, "backup verify"},
		{"import", 2, "did you mean 'customers import' or 'lists import'"},
		{"help", 0, "\n  pilot     judge"},
		{"verify --document a", 2, "--selfie FILE, or --kind document"},
		{"verify --kind document", 2, "--document FILE"},
		{"verify --kind document --document a --selfie b", 2, "leave out --selfie"},
		{"verify --kind reauthentication --selfie b", 2, "identity or document"},
		{"bakup", 2, "did you mean 'backup'?"},
		{"backup verfy", 2, "did you mean 'backup verify'?"},
		{"help backup verfy", 2, "did you mean 'backup verify'?"},
		{"--json version", 2, "unknown command '--json'"},
		{"specimen -out test", 2, "gatehouse help specimen'"},
		{"case list --queue nowhere", 2, `"nowhere"`},
		{"bench gallery --ef-search many", 2, "many"},
	} {
		code, text, other := run(t, strings.Fields(c.args)...)
		if c.code != 0 {
			text, other = other, text
		}
		if code != c.code || !strings.Contains(text, c.want) || other != "" {
			t.Errorf("gatehouse %s: exit code %d, output %q and %q; want %d and %q", c.args, code, text, other, c.code, c.want)
		}
	}
}

func TestOverviewFitsOnAScreen(t *testing.T) {
	_, stdout, _ := run(t)
	lines := strings.Split(stdout, "\n")
	if len(lines) > 36 || slices.ContainsFunc(lines, func(line string) bool { return len(line) > 80 }) {
		t.Errorf("the overview exceeds 36 lines or 80 columns:\n%s", stdout)
	}
}

func TestHelpBeginsWithWhatIsCommon(t *testing.T) {
	_, overview, _ := run(t)
	for _, line := range strings.Split(strings.Split(overview, "\n\n")[2], "\n")[1:] {
		if code, _, stderr := run(t, "help", strings.Fields(line)[0]); code != 0 {
			t.Errorf("%q: %s; want an existing command", line, stderr)
		}
	}
	_, stdout, _ := run(t, "help", "run")
	if common, more, _ := strings.Cut(stdout, "More flags:"); !strings.Contains(common, "  --listen ADDRESS") || !strings.Contains(more, "  --hsm-slot") {
		t.Errorf("want --listen among the first flags, and --hsm-slot among the others:\n%s", stdout)
	}
}

func TestCompletion(t *testing.T) {
	const files, nothing, directories = ":0", ":4", ":16" // cobra's directives
	for line, want := range map[string]string{
		"back":                         "backup " + nothing,
		"backup st":                    "status " + nothing,
		"help backup st":               "status " + nothing,
		"completion z":                 "zsh " + nothing,
		"verify --doc":                 "--document --document-back " + nothing,
		"verify --json -sel":           "--selfie " + nothing,
		"verify --selfie ":             files,
		"verify -selfie ":              files,
		"verify --selfie=":             files,
		"verify --workers ":            nothing,
		"data check --data ":           directories,
		"face compare a.jpg ":          files,
		"face inspect --json ":         files,
		"face inspect -- -":            files,
		"session get ":                 nothing,
		"audit verify --trust policy ": files,
	} {
		code, stdout, _ := run(t, append([]string{"__completeNoDesc"}, strings.Split(line, " ")...)...)
		if got := strings.Join(strings.Fields(stdout), " "); code != 0 || got != want {
			t.Errorf("%q: exit code %d, completed with %q, want %q", line, code, got, want)
		}
	}
}

func TestEveryCommandHasAManPage(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "man1")
	code, _, stderr := run(t, "man", dir)
	require.Zero(t, code, "code: %v", stderr)
	_, all, _ := run(t, "help", "--all")
	commands := regexp.MustCompile(`(?m)^  ([a-z][a-z -]*)  `).FindAllStringSubmatch(all, -1)
	if len(commands) < 150 {
		t.Fatalf("only %d commands in %q", len(commands), all)
	}
	for _, c := range commands {
		words := append([]string{"gatehouse"}, strings.Fields(c[1])...)
		for i := range words {
			name := strings.Join(words[:i+1], "-")
			page, err := os.ReadFile(filepath.Join(dir, name+".1"))
			if err != nil || !regexp.MustCompile(`\n`+name+` \\- \w`).Match(page) {
				t.Fatalf("%s has no page with a summary: %v", name, err)
			}
			if i == len(words)-1 && !strings.Contains(string(page), `\fB\-\-json\fR`) {
				t.Errorf("%s lacks its flags", name)
			}
		}
	}
}
