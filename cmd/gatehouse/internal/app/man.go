package app

import (
	"context"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"gatehouse/cmd/gatehouse/internal/cli"
)

func (a *app) manCommand() cli.Command {
	return cli.Command{
		Name: "man", Args: "DIR", Plain: true, Summary: "write the man pages of all commands",
		Manual: `
Writes gatehouse.1 and one page for each command, such as gatehouse-backup-verify.1, into
DIR, which is created if necessary. Existing pages are replaced. The .deb and .rpm packages
and 'make install' install these pages.

Example:
  gatehouse man ~/.local/share/man/man1`,
		Run: a.writeManPages,
	}
}

// manPages is the result of the man command.
type manPages struct {
	Dir   string `json:"dir"`
	Pages int    `json:"pages"`
}

func (a *app) writeManPages(_ context.Context, c *cli.Call, args []string) error {
	written := &manPages{Dir: args[0]}
	if err := os.MkdirAll(written.Dir, 0o755); err != nil {
		return fmt.Errorf("cannot create the directory for the man pages: %w", err)
	}
	for queue := []*cobra.Command{a.root}; len(queue) > 0; queue = queue[1:] {
		node := queue[0]
		if !node.IsAvailableCommand() {
			continue
		}
		if err := os.WriteFile(filepath.Join(written.Dir, pageName(node.CommandPath())+".1"), []byte(a.manPage(node)), 0o644); err != nil {
			return fmt.Errorf("cannot write a man page: %w", err)
		}
		written.Pages++
		queue = append(queue, node.Commands()...)
	}
	c.Showf(written, "Wrote %d man pages to %s.\n", written.Pages, written.Dir)
	return nil
}

// manPage returns the page of node in roff. It has no date, so that builds are reproducible.
// Cobra's generator is not used: it reads Markdown, and would reflow the tables in the manuals.
func (a *app) manPage(node *cobra.Command) string {
	var w strings.Builder
	name := pageName(node.CommandPath())
	fmt.Fprintf(&w, ".TH %s 1 \"\" \"gatehouse %s\" \"Gatehouse Manual\"\n", strings.ToUpper(name), a.build.Version)
	fmt.Fprintf(&w, ".SH NAME\n%s \\- %s\n", name, escapeRoff(node.Short))
	fmt.Fprintf(&w, ".SH SYNOPSIS\n.B %s\n%s\n", escapeRoff(node.CommandPath()), escapeRoff(a.synopsis(node)))
	if node == a.root {
		fmt.Fprintf(&w, ".SH DESCRIPTION\n%s.PP\n%s.PP\nThe manual is in /usr/share/doc/gatehouse.\n", escapeRoff(introduction), escapeRoff(exitCodes))
	}
	if c := a.commands[node]; c != nil {
		w.WriteString(".SH DESCRIPTION\n")
		for paragraph := range strings.SplitSeq(strings.TrimSpace(c.Manual), "\n\n") {
			if strings.Contains(paragraph, "  ") { // a table or an example
				fmt.Fprintf(&w, ".PP\n.nf\n%s\n.fi\n", escapeRoff(paragraph))
			} else {
				fmt.Fprintf(&w, ".PP\n%s\n", escapeRoff(paragraph))
			}
		}
		w.WriteString(".SH OPTIONS\n")
		c.AllFlags().VisitAll(func(f *flag.Flag) {
			value, text := flag.UnquoteUsage(f)
			fmt.Fprintf(&w, ".TP\n\\fB%s\\fR \\fI%s\\fR\n%s\n", escapeRoff("--"+f.Name), escapeRoff(value), escapeRoff(text))
		})
	}
	if node.HasSubCommands() {
		w.WriteString(".SH COMMANDS\n")
		for _, c := range a.subcommands(node) {
			fmt.Fprintf(&w, ".TP\n.BR %s (1)\n%s\n", escapeRoff(pageName("gatehouse "+c.Name)), escapeRoff(c.Summary))
		}
	}
	if node.HasParent() {
		fmt.Fprintf(&w, ".SH SEE ALSO\n.BR %s (1)\n", escapeRoff(pageName(node.Parent().CommandPath())))
	}
	return w.String()
}

func pageName(commandPath string) string { return strings.ReplaceAll(commandPath, " ", "-") }

// escapeRoff escapes what roff would interpret, or would print as a character that a shell
// does not understand.
func escapeRoff(text string) string {
	return strings.NewReplacer(`\`, `\e`, "-", `\-`, "'", `\(aq`, "`", `\(ga`, "~", `\(ti`, "^", `\(ha`, "\n.", "\n\\&.").Replace("\n" + text)[1:]
}
