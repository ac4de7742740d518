package kyc

import (
	"context"
	"flag"
	"fmt"

	"gatehouse/appliance/kyc/policy/ruleset"
	"gatehouse/cmd/gatehouse/internal/cli"
)

// builtinRules is a file of rules that the program contains.
type builtinRules struct {
	Document string `json:"document"`
}

func builtinRulesCommand() cli.Command {
	return cli.Command{
		Name: "rules builtin", Plain: true, Args: "default|mandatory", Summary: "print the default or mandatory rules of this release, offline",
		Manual: `
Prints a file of rules that this program contains, byte for byte. The default rules
decide unless a tenant has its own, which may extend them. The mandatory rules apply to
every tenant. The audit log records the SHA-256 of these files with each decision.

Example:
  gatehouse rules builtin mandatory | sha256sum`,
		Flags: func(*flag.FlagSet) func(context.Context, *cli.Call, []string) error {
			return func(_ context.Context, c *cli.Call, args []string) error {
				if err := cli.CheckArgs(args, "default|mandatory"); err != nil {
					return err
				}
				source, known := map[string][]byte{"default": ruleset.DefaultSource(), "mandatory": ruleset.MandatorySource()}[args[0]]
				if !known {
					return fmt.Errorf("%w: the built-in rules are default and mandatory, not %q", cli.ErrUsage, args[0])
				}
				cli.Show(c, &builtinRules{string(source)}, func(r *builtinRules) string { return r.Document })
				return nil
			}
		},
	}
}
