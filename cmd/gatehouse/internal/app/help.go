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
	firstCommands = `Start here:
  verify    check a document, alone or with a selfie, without a node
  pilot     judge your past onboardings, and compare with their outcomes
  run       start a node; with --demo, one to try the console
  install   set this server up for production
  setup     create the first administrator of a new node
  status    show whether a node is well
  manual    read the manual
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
		text := "\n" + strings.TrimSpace(c.Manual) + "\n" + describeFlags(c)
		fmt.Fprint(w, text)
		if page := manualPage.FindString(text); page != "" && c.Name != "manual" {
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

// describeFlags lists the flags of c. A long list begins with those that the usage line and the examples need.
func describeFlags(c *cli.Command) string {
	const short = 10
	_, examples, _ := strings.Cut(c.Manual, "\nExample")
	used := strings.FieldsFunc(c.Args+" "+examples, func(r rune) bool { return strings.ContainsRune(" \n[]()|=", r) })
	var all, common, other []string
	c.AllFlags().VisitAll(func(f *flag.Flag) {
		kind, text := flag.UnquoteUsage(f)
		row := fmt.Sprintf("  %-26s %s\n", strings.TrimSpace("--"+f.Name+" "+kind), text)
		all = append(all, row)
		if slices.Contains(used, "--"+f.Name) {
			common = append(common, row)
		} else {
			other = append(other, row)
		}
	})
	if len(all) <= short || len(common) == 0 {
		return "\nFlags:\n" + strings.Join(all, "")
	}
	return "\nFlags:\n" + strings.Join(common, "") + "\nMore flags:\n" + strings.Join(other, "")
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

// printOverview prints the first commands and the areas, or every command if all is set.
func (a *app) printOverview(w io.Writer, all bool) {
	fmt.Fprintf(w, "%s\nUsage: gatehouse %s\n", introduction, a.synopsis(a.root))
	if all {
		for _, g := range a.groups() {
			fmt.Fprintf(w, "\n%s:\n", g.title)
			for _, c := range g.commands {
				fmt.Fprintf(w, commandRow, c.Name, c.Summary)
			}
		}
	} else {
		fmt.Fprint(w, "\n", firstCommands, "\nAll commands:\n")
		for _, area := range []string{locally, verifying, compliance, access, servers, program} {
			a.printArea(w, area)
		}
	}
	fmt.Fprint(w, "\n'gatehouse help COMMAND' prints its manual page, or lists its subcommands.\n")
	if !all {
		fmt.Fprint(w, "'gatehouse help --all' describes every command; see also 'gatehouse manual'.\n")
	}
	fmt.Fprint(w, "\n", exitCodes)
}

// printArea prints the name of an area and the first words of its commands, within 80 columns.
func (a *app) printArea(w io.Writer, area string) {
	var words []string
	for _, g := range a.groups() {
		for _, c := range g.commands {
			if word, _, _ := strings.Cut(c.Name, " "); g.area == area && !slices.Contains(words, word) {
				words = append(words, word)
			}
		}
	}
	line := fmt.Sprintf("  %-18s", area+":")
	indent := strings.Repeat(" ", len(line))
	for _, word := range words {
		if len(line+word) > 78 {
			fmt.Fprintln(w, line)
			line = indent
		}
		line += " " + word + ","
	}
	fmt.Fprintln(w, strings.TrimSuffix(line, ","))
}
