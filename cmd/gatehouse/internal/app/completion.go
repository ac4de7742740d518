package app

import (
	"context"
	"flag"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"gatehouse/cmd/gatehouse/internal/cli"
)

func (a *app) completionCommand() cli.Command {
	return cli.Command{
		Name: "completion", Args: "bash|zsh|fish", Plain: true, Summary: "print the completion script for a shell",
		Manual: `
Prints a shell script for the tab completion of commands, flags and file names. The .deb
and .rpm packages and 'make install' install these scripts. For bash, the package
bash-completion must be installed.

Example:
  source <(gatehouse completion bash)`,
		Run: a.printCompletion,
	}
}

func (a *app) printCompletion(_ context.Context, c *cli.Call, args []string) error {
	var script strings.Builder
	var err error
	switch args[0] {
	case "bash":
		err = a.root.GenBashCompletionV2(&script, true)
	case "zsh":
		err = a.root.GenZshCompletion(&script)
	case "fish":
		err = a.root.GenFishCompletion(&script, true)
	default:
		err = cli.Usagef("the shell must be bash, zsh or fish, not %q", args[0])
	}
	if err != nil {
		return err
	}
	c.Showf(map[string]string{"script": script.String()}, "%s", script.String())
	return nil
}

// complete returns the candidates for the word that starts with prefix and follows args.
// Cobra adds the subcommands.
func (a *app) complete(node *cobra.Command, args []string, prefix string) (candidates []string, _ cobra.ShellCompDirective) {
	c := a.commands[node]
	if c == nil {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	if !slices.Contains(args, "--") {
		fs := c.AllFlags()
		if len(args) > 0 {
			if value := flagValueName(fs, args[len(args)-1]); value != "" {
				return nil, completionDirective(value)
			}
		}
		if name, _, hasValue := strings.Cut(prefix, "="); hasValue {
			return nil, completionDirective(flagValueName(fs, name))
		}
		if strings.HasPrefix(prefix, "-") {
			fs.VisitAll(func(f *flag.Flag) {
				if _, text := flag.UnquoteUsage(f); strings.HasPrefix(f.Name, strings.TrimLeft(prefix, "-")) {
					candidates = append(candidates, cobra.CompletionWithDesc("--"+f.Name, text))
				}
			})
			return candidates, cobra.ShellCompDirectiveNoFileComp
		}
	}
	positional, _, _ := strings.Cut(c.Args, "--")
	if choices := strings.Split(positional, "|"); len(choices) > 1 && positional == strings.ToLower(positional) {
		candidates = slices.DeleteFunc(choices, func(choice string) bool { return !strings.HasPrefix(choice, prefix) })
	}
	return candidates, completionDirective(positional)
}

// flagValueName returns the placeholder for the value of the flag arg, such as FILE. It
// returns "" if arg is not a flag that takes a value.
func flagValueName(fs *flag.FlagSet, arg string) string {
	f := fs.Lookup(strings.TrimLeft(arg, "-"))
	if f == nil || !strings.HasPrefix(arg, "-") {
		return ""
	}
	name, _ := flag.UnquoteUsage(f)
	return name
}

// completionDirective tells the shell whether the placeholders of a usage line stand for files, for
// directories or for neither.
func completionDirective(placeholders string) cobra.ShellCompDirective {
	for _, file := range []string{"FILE", "PATH", "BUNDLE", "CHECKPOINT", "EVIDENCE", "A B"} {
		if strings.Contains(placeholders, file) {
			return cobra.ShellCompDirectiveDefault
		}
	}
	if strings.Contains(placeholders, "DIR") {
		return cobra.ShellCompDirectiveFilterDirs
	}
	return cobra.ShellCompDirectiveNoFileComp
}
