package app

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/cmd/gatehouse/internal/host"
)

// app is one invocation of the program.
//
// Cobra selects the command, suggests names and completes command lines. The standard flag
// package parses the flags, because released scripts may write long flags with a single dash.
type app struct {
	build  cli.Build
	stdout *cli.Output
	stderr io.Writer

	root     *cobra.Command
	commands map[*cobra.Command]*cli.Command // has no entry for a pure parent, such as "backup"
	flagArgs []string                        // the arguments from the first flag on, which cobra does not see
	exitCode int
}

// Run executes a command line, given without the program's name, and returns its exit code.
// A file argument "-" refers to the standard input of the process.
func Run(ctx context.Context, build cli.Build, args []string, stdout, stderr io.Writer) int {
	a := &app{build: build, stdout: &cli.Output{W: stdout}, stderr: stderr}
	a.buildTree()
	var words []string
	words, a.flagArgs = splitArgs(args)
	a.root.SetArgs(words)
	if err := a.root.ExecuteContext(ctx); err != nil {
		fmt.Fprintf(stderr, "gatehouse: %v\n", err)
		a.exitCode = cli.ExitUsage
	}
	if a.stdout.Err != nil {
		fmt.Fprintf(stderr, "gatehouse: the result cannot be printed: %v\n", a.stdout.Err)
		return max(a.exitCode, cli.ExitFailure)
	}
	return a.exitCode
}

// splitArgs splits args before the first flag. Only the words before it may select a command:
// cobra would take the value in "specimen -out test" for the subcommand "specimen test".
// words is never nil, which would make cobra read os.Args.
func splitArgs(args []string) (words, flagArgs []string) {
	if len(args) == 0 {
		return []string{"help"}, nil
	}
	args = slices.Clone(args)
	switch {
	case args[0] == cobra.ShellCompRequestCmd, args[0] == cobra.ShellCompNoDescRequestCmd:
		return args, nil
	case args[0] == "--version", args[0] == "-version":
		args[0] = "version"
	case isHelpFlag(args[0]):
		args[0] = "help"
	}
	if i := slices.IndexFunc(args, func(arg string) bool { return arg == "" || arg[0] == '-' }); i >= 0 {
		return args[:i], args[i:]
	}
	return args, nil
}

func isHelpFlag(arg string) bool { return arg == "-h" || arg == "-help" || arg == "--help" }

// buildTree mounts all commands on cobra, one level for each word of their names.
func (a *app) buildTree() {
	a.commands = map[*cobra.Command]*cli.Command{}
	a.root = a.newNode("gatehouse", "on-premise identity verification")
	a.root.SilenceErrors, a.root.SilenceUsage, a.root.CompletionOptions.DisableDefaultCmd = true, true, true
	a.root.SetOut(a.stdout)
	a.root.SetErr(a.stderr)
	a.root.SetHelpCommand(a.helpCommand())
	summaries := parentSummaries()
	nodes := map[string]*cobra.Command{}
	for _, g := range a.groups() {
		for _, c := range g.commands {
			node, path := a.root, ""
			for word := range strings.FieldsSeq(c.Name) {
				if path += " " + word; nodes[path] == nil {
					nodes[path] = a.newNode(word, summaries[word])
					node.AddCommand(nodes[path])
				}
				node = nodes[path]
			}
			node.Short, node.Aliases, a.commands[node] = c.Summary, c.Aliases, &c
		}
	}
}

func (a *app) newNode(word, summary string) *cobra.Command {
	return &cobra.Command{
		Use: word, Short: summary, Args: cobra.ArbitraryArgs, DisableFlagParsing: true, SuggestionsMinimumDistance: 2,
		RunE: a.dispatch, ValidArgsFunction: a.complete,
	}
}

// dispatch runs the command that cobra selected. It returns an error only if the words name no
// command; a command reports its own errors.
func (a *app) dispatch(node *cobra.Command, args []string) error {
	args = slices.Concat(args, a.flagArgs)
	switch c := a.commands[node]; {
	case c != nil:
		a.exitCode = a.execute(node, c, args)
	case len(args) == 0:
		fmt.Fprintf(a.stderr, "gatehouse: '%s' needs a subcommand\n\n", commandName(node))
		a.printHelp(a.stderr, node)
		a.exitCode = cli.ExitUsage
	case isHelpFlag(args[0]):
		a.printHelp(a.stdout, node)
	default:
		return a.unknownCommand(node, args[0])
	}
	return nil
}

// execute runs c, reports its error and returns its exit code.
func (a *app) execute(node *cobra.Command, c *cli.Command, args []string) int {
	call := &cli.Call{Out: a.stdout, Err: a.stderr, Build: a.build}
	defer call.Node.Close()
	err := c.Execute(node.Context(), call, args)
	var wrong *host.ConfigError
	switch {
	case errors.Is(err, flag.ErrHelp):
		a.printHelp(a.stdout, node)
		return cli.ExitDone
	case err == nil:
		call.NoteTrial()
		return call.Exit
	case errors.Is(err, cli.ErrReported):
		return call.Exit
	case errors.As(err, &wrong):
		return host.FailConfig(call, wrong)
	case cli.IsNodeError(err):
		return call.FailOnline(err)
	case errors.Is(err, cli.ErrUsage):
		err = cli.Usagef("%s: %s; see 'gatehouse help %s'", c.Name, strings.TrimPrefix(err.Error(), cli.ErrUsage.Error()+": "), c.Name)
	}
	return call.Fail(err)
}

// unknownCommand returns the error for a word that is no subcommand of parent.
func (a *app) unknownCommand(parent *cobra.Command, word string) error {
	prefix := ""
	if parent.HasParent() {
		prefix = commandName(parent) + " "
	}
	names := a.suggest(parent, word)
	switch {
	case len(names) > 0:
		slices.Sort(names)
		return fmt.Errorf("unknown command '%s'; did you mean %s? See '%s'", cli.OneLine(prefix+word), strings.Join(names, " or "),
			strings.TrimSpace("gatehouse help "+prefix))
	case !parent.HasParent():
		return fmt.Errorf("unknown command '%s'; 'gatehouse help' lists all commands", cli.OneLine(word))
	}
	for _, c := range a.subcommands(parent) {
		names = append(names, c.Name)
	}
	return fmt.Errorf("unknown command '%s'; use one of: %s; see 'gatehouse help %s'", cli.OneLine(prefix+word), strings.Join(names, ", "), commandName(parent))
}

// suggest returns the quoted commands that a word may mean. A verb without its noun, such as "import", is no typing error.
func (a *app) suggest(parent *cobra.Command, word string) (names []string) {
	for node := range a.commands {
		if node.Name() == word && node.Parent().Parent() == parent {
			names = append(names, "'"+commandName(node)+"'")
		}
	}
	if len(names) > 0 || word == "" {
		return names
	}

	for _, name := range parent.SuggestionsFor(word) {
		names = append(names, "'"+strings.TrimPrefix(parent.CommandPath()+" "+name, "gatehouse ")+"'")
	}
	return names
}

// commandName returns the words that select node, such as "face compare".
func commandName(node *cobra.Command) string {
	return strings.TrimPrefix(node.CommandPath(), "gatehouse ")
}
