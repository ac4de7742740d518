// Command reference writes the generated pages of docs/reference from the definitions that the program itself uses.
// It is below cmd/gatehouse because it reads the command table. `make generate` runs it in the root of the repository.
package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"gatehouse/store/audit"
)

func main() {
	for name, write := range pages() {
		text, err := render(".", write)
		if err == nil {
			err = os.WriteFile(filepath.Join("docs", "reference", name), []byte(text), 0o644)
		}
		if err != nil {
			fmt.Fprintf(os.Stderr, "generate %s: %v\n", name, err)
			os.Exit(1)
		}
	}
	if err := updateActions(filepath.Join("docs", "reference", "audit-events.md")); err != nil {
		fmt.Fprintln(os.Stderr, "generate the audit actions:", err)
		os.Exit(1)
	}
}

// updateActions rewrites the table of actions on a page whose other parts are written by hand.
func updateActions(path string) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	p := &page{}
	p.table("action", "meaning")
	before, rest, found := strings.Cut(string(text), p.out.String())
	if !found {
		return fmt.Errorf("%s has no table of actions", path)
	}
	for _, a := range audit.Actions() {
		p.row(code(string(a)), a.Description())
	}
	_, after, _ := strings.Cut(rest, "\n\n")
	return os.WriteFile(path, []byte(before+p.out.String()+"\n"+after), 0o644)
}

func pages() map[string]func(*page) error {
	return map[string]func(*page) error{
		"commands.md": writeCommands, "roles.md": writeRoles, "signals.md": writeSignals,
		"reason-codes.md": writeReasons, "settings.md": writeSettings, "metrics.md": writeMetrics,
	}
}

func render(root string, write func(*page) error) (string, error) {
	p := &page{root: root}
	err := write(p)
	p.text("This page is generated from the program's source by `make generate`.")
	return strings.TrimPrefix(p.out.String(), "\n"), err
}

// page collects the Markdown of one page.
type page struct {
	root string // of the repository
	out  strings.Builder
}

func (p *page) readSource(name string) ([]byte, error) {
	return os.ReadFile(filepath.Join(p.root, name))
}

// text adds Markdown after a blank line. A code span may be written between ‹ and ›, because a raw string cannot hold a backtick.
func (p *page) text(markdown string) {
	p.out.WriteString("\n" + strings.NewReplacer("‹", "`", "›", "`").Replace(markdown) + "\n")
}

// table starts a table, which row continues.
func (p *page) table(head ...string) {
	p.out.WriteString("\n")
	p.row(head...)
	p.out.WriteString(strings.Repeat("|---", len(head)) + "|\n")
}

func (p *page) row(cells ...string) {
	for _, c := range cells {
		p.out.WriteString("| " + strings.ReplaceAll(c, "|", `\|`) + " ")
	}
	p.out.WriteString("|\n")
}

// code returns the names as code spans, separated by commas.
func code(names ...string) string {
	if len(names) == 0 {
		return ""
	}
	return "`" + strings.Join(names, "`, `") + "`"
}

// plain keeps a text from being read as Markdown.
func plain(text string) string {
	return strings.NewReplacer(`\`, `\\`, "<", `\<`, "*", `\*`, "[", `\[`, "$", `\$`).Replace(text)
}

func tick(yes bool) string {
	if yes {
		return "✓"
	}
	return ""
}
