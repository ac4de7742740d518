package app

import (
	"flag"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"gatehouse/cmd/gatehouse/internal/cli"
)

const (
	introduction = `gatehouse verifies people on your own machine: it reads an identity document,
matches the face and checks liveness. Nothing leaves this machine, except what a
command sends to the node that it calls.
`
	exitCodes = `Exit codes: 0 done, whatever the decision; 1 failure; 2 wrong usage;
3 an input was refused; 4 not allowed, or not signed in; 5 the node cannot be
reached, is sealed or is too busy.
`
	commandRow = "  %-25s %s\n"
)

// manualPage matches a page of the manual that a help text names.
var manualPage = regexp.MustCompile(`docs/[\w/-]+\.md(#[\w-]+)?`)

// helpCommand replaces cobra's own, which exits with 0 for an unknown command.
func (a *app) helpCommand() *cobra.Command {
	help := a.newNode("help", "show the help for a command, or list all commands with --all")
	help.RunE = func(_ *cobra.Command, args []string) error {
		node, args, err := a.root.Find(args)
		if err != nil {
			return err
		}
		args = slices.Concat(args, a.flagArgs)
		switch {
		case node == a.root && len(args) == 1 && (args[0] == "--all" || args[0] == "-all"):
			a.printOverview(a.stdout, true)
		case node == help:
			a.printHelp(a.stdout, a.root)
		case len(args) > 0 && a.commands[node] == nil && !isHelpFlag(args[0]):
			return a.unknownCommand(node, args[0])
		default:
			a.printHelp(a.stdout, node)
		}
		return nil
	}
	help.ValidArgsFunction = func(_ *cobra.Command, args []string, prefix string) (names []string, _ cobra.ShellCompDirective) {
		if node, args, err := a.root.Find(args); err == nil && len(args) == 0 {
			for _, child := range node.Commands() {
				if child.IsAvailableCommand() && strings.HasPrefix(child.Name(), prefix) {
					names = append(names, cobra.CompletionWithDesc(child.Name(), child.Short))
				}
			}
		}
		return names, cobra.ShellCompDirectiveNoFileComp
	}
	return help
}

// printHelp prints the overview, the manual page of a command, or the subcommands of a parent.
func (a *app) printHelp(w io.Writer, node *cobra.Command) {
	if node == a.root {
		a.printOverview(w, false)
		return
	}
	name := commandName(node)
	fmt.Fprintf(w, "gatehouse %s — %s\n\nUsage: gatehouse %s %s\n", name, node.Short, name, a.synopsis(node))
	if c := a.commands[node]; c != nil {
		fmt.Fprintf(w, "\n%s\n\nFlags:\n", strings.TrimSpace(c.Manual))
		texts := c.Manual
		c.AllFlags().VisitAll(func(f *flag.Flag) {
			kind, text := flag.UnquoteUsage(f)
			fmt.Fprintf(w, "  %-26s %s\n", strings.TrimSpace("--"+f.Name+" "+kind), text)
			texts += " " + text
		})
		if page := manualPage.FindString(texts); page != "" && c.Name != "manual" {
			fmt.Fprintf(w, "\n'gatehouse manual %s' prints that page.\n", page)
		}
	}
	for _, alias := range node.Aliases {
		fmt.Fprintf(w, "\nAlias: %s %s\n", node.Parent().CommandPath(), alias)
	}
	if node.HasSubCommands() {
		fmt.Fprint(w, "\nCommands:\n")
		for _, c := range a.subcommands(node) {
			fmt.Fprintf(w, commandRow, c.Name, c.Summary)
		}
		fmt.Fprintf(w, "\n'gatehouse help %s COMMAND' prints its manual page.\n", name)
	}
}

// synopsis returns what follows the name of node in its usage line.
func (a *app) synopsis(node *cobra.Command) string {
	if c := a.commands[node]; c != nil {
		return "[flags] " + c.Args
	}
	return "COMMAND [flags] [arguments]"
}

// subcommands returns all commands below node, in the order of their definition.
func (a *app) subcommands(node *cobra.Command) (found []cli.Command) {
	for _, g := range a.groups() {
		for _, c := range g.commands {
			if strings.HasPrefix("gatehouse "+c.Name, node.CommandPath()+" ") {
				found = append(found, c)
			}
		}
	}
	return found
}

// printOverview prints one line for each group, or for each command if all is set.
func (a *app) printOverview(w io.Writer, all bool) {
	fmt.Fprintf(w, "%s\nUsage: gatehouse %s\n\n", introduction, a.synopsis(a.root))
	for i, g := range a.groups() {
		if !all {
			printGroup(w, g)
			continue
		}
		if i > 0 {
			fmt.Fprintln(w)
		}
		fmt.Fprintf(w, "%s:\n", g.title)
		for _, c := range g.commands {
			fmt.Fprintf(w, commandRow, c.Name, c.Summary)
		}
	}
	fmt.Fprint(w, "\n'gatehouse help COMMAND' prints its manual page, or lists its subcommands.\n")
	if !all {
		fmt.Fprint(w, "'gatehouse help --all' describes every command; see also 'gatehouse manual'.\n")
	}
	fmt.Fprint(w, "\n", exitCodes)
}

// printGroup prints the title of g and the first words of its commands, within 80 columns.
func printGroup(w io.Writer, g group) {
	var words []string
	for _, c := range g.commands {
		if word, _, _ := strings.Cut(c.Name, " "); !slices.Contains(words, word) {
			words = append(words, word)
		}
	}
	title := g.title + ":"
	for line := range slices.Chunk(words, 5) {
		fmt.Fprintf(w, "  %-31s %s\n", title, strings.Join(line, ", "))
		title = ""
	}
}
