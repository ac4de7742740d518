package main_test

import (
	"context"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"gatehouse/engine/onnx/onnxtest"
	"gatehouse/store/testport"
	"gatehouse/store/testwait"
)

var (
	fencedBlock      = regexp.MustCompile("(?ms)^ *```(\\w*)\n(.*?)^ *```")
	printedSetupCode = regexp.MustCompile(`--code (\S+)\n`)
)

// A terminal runs the commands of a page of the manual in an empty folder, as its reader would.
type terminal struct {
	t   *testing.T
	dir string
	// values replaces placeholders, and the ports and absolute paths that parallel tests cannot share.
	values map[string]string
	typed  string // what the reader enters when a command asks
	nodes  []*exec.Cmd
}

func newTerminal(t *testing.T) *terminal {
	term := &terminal{t: t, dir: t.TempDir(), values: map[string]string{}}
	for _, address := range []string{"127.0.0.1:8443", "127.0.0.1:8444", "127.0.0.1:9443"} {
		term.values[address] = testport.Reserve(t)
	}
	t.Cleanup(term.killNodes)
	return term
}

func (term *terminal) addPhotographs() {
	copyFile(term.t, obama, filepath.Join(term.dir, "portrait.jpg"))
	copyFile(term.t, obama2, filepath.Join(term.dir, "selfie.jpg"))
}

// follow runs every sh block of a page, and expects the lines of a text block in the output of the block before it.
// The keys of before are the beginnings of blocks, and the functions do what the prose asks for at that point.
func (term *terminal) follow(page string, before map[string]func()) {
	t := term.t
	text, err := os.ReadFile("../../docs/" + page)
	require.NoError(t, err)
	blocks := fencedBlock.FindAllStringSubmatch(string(text), -1)
	if len(blocks) == 0 {
		t.Fatalf("%s has no commands", page)
	}
	pending := maps.Clone(before)
	var output string
	for _, block := range blocks {
		language, body := block[1], block[2]
		for beginning, act := range pending {
			if strings.HasPrefix(body, beginning) {
				act()
				delete(pending, beginning)
			}
		}
		switch {
		case language == "text":
			term.expect(output, body)
		case slices.Contains([]string{"yaml", "go", "kotlin", "swift"}, language): // settings and programs, which are no commands
		case language != "sh":
			t.Fatalf("%s: mark this block as sh or text, so that it is tested:\n%s", page, body)
		case strings.HasPrefix(body, "gatehouse run "):
			term.start(body)
		case strings.HasPrefix(body, "sudo gatehouse install "):
			// The command would change this machine, so it only lists its steps.
			term.run(strings.TrimSpace(strings.TrimPrefix(body, "sudo ")) + " --dry-run --listen 127.0.0.1:8443")
		default:
			output = term.run(body)
		}
	}
	for beginning := range pending {
		t.Fatalf("%s has no block that begins with %q", page, beginning)
	}
}

// expect requires that output has a line beginning with each line of shown, in which an ellipsis stands for any text.
func (term *terminal) expect(output, shown string) {
	for line := range strings.Lines(term.fillIn(shown)) {
		pattern := strings.ReplaceAll(regexp.QuoteMeta(strings.TrimSuffix(line, "\n")), "…", ".*")
		if !regexp.MustCompile("(?m)^" + pattern).MatchString(output) {
			term.t.Fatalf("the manual shows %q, but the output is:\n%s", line, output)
		}
	}
}

func (term *terminal) fillIn(text string) string {
	var pairs []string
	for placeholder, value := range term.values {
		pairs = append(pairs, placeholder, value)
	}
	return strings.NewReplacer(pairs...).Replace(text)
}

func (term *terminal) shell(ctx context.Context, script string) *exec.Cmd {
	c := exec.CommandContext(ctx, "bash", "-euo", "pipefail", "-c", term.fillIn(script))
	c.Dir, c.Env = term.dir, []string{"HOME=" + term.dir, "PATH=" + filepath.Dir(binary) + ":" + os.Getenv("PATH")}
	c.Env = append(c.Env, onnxtest.Variable+"="+os.Getenv(onnxtest.Variable))
	c.WaitDelay = time.Second
	return c
}

// run returns the output of commands that must all succeed. Their variables and functions carry over to the next call.
func (term *terminal) run(commands string) string {
	term.t.Helper()
	ctx, cancel := context.WithTimeout(term.t.Context(), 40*time.Minute) // a rotation of the keys takes 20
	defer cancel()
	// Every command gets its own copy of what is typed.
	c := term.shell(ctx, `gatehouse() { command gatehouse "$@" <<<"$TYPED"; }
		touch .shell; set -a; . ./.shell
		`+commands+`
		{ export -p | grep -v '^declare -x TYPED='; declare -f; } >.shell`)
	c.Env = append(c.Env, "TYPED="+strings.TrimSpace(term.typed))
	o := run(term.t, c)
	if o.code != 0 {
		term.t.Fatalf("exit code %d of:\n%s\n%s%s", o.code, commands, o.stdout, o.stderr)
	}
	return o.stdout
}

// start runs a node as if in a terminal of its own, and notes its setup code if it is new.
func (term *terminal) start(command string) {
	t := term.t
	isNew := strings.Contains(command, "--data ./data")
	var out lockedBuffer
	c := term.shell(t.Context(), "exec "+command)
	c.Stdout, c.Stderr = &out, &out
	require.NoError(t, c.Start())
	term.nodes = append(term.nodes, c)
	testwait.Until(t, func() bool {
		if code := printedSetupCode.FindStringSubmatch(out.String()); code != nil {
			term.values["SETUP-CODE"] = code[1]
			return true
		}
		return !isNew && strings.Contains(out.String(), " serves https://")
	}, func() string { return command + " printed:\n" + out.String() })
}

func (term *terminal) killNodes() {
	for _, c := range term.nodes {
		c.Process.Kill()
		c.Wait()
	}
	term.nodes = nil
}
