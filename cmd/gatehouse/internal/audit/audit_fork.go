package audit

import (
	"context"
	"flag"
	"fmt"
	"strings"

	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/store/audit/trust"
)

func forkCommand() cli.Command {
	return cli.Command{
		Name: "audit fork", Plain: true, Args: "EVIDENCE --trust FILE", Summary: "verify the evidence of a forked audit log, offline",
		Manual: `
EVIDENCE is a file written by 'audit verify' or 'audit witness'. It contains two
checkpoints of one log that contradict each other, both signed with the log's keys. To
check it you need only a policy with these keys. No witness signatures are required,
because the log itself signed both checkpoints.

Exit codes: 0 the evidence is valid; 1 it is not, or another failure; 2 wrong usage;
3 a file was refused.

Example:
  gatehouse audit fork bank-2026-q4.ekab.fork.json --trust bank.policy`,
		Flags: func(fs *flag.FlagSet) func(context.Context, *cli.Call, []string) error {
			var files auditorFiles
			fs.StringVar(&files.trust, "trust", "", "trust the keys in this policy `FILE`")
			return func(_ context.Context, c *cli.Call, args []string) error {
				if err := cli.CheckArgs(args, "EVIDENCE"); err != nil {
					return err
				}
				if files.trust == "" {
					return fmt.Errorf("%w: requires --trust FILE", cli.ErrUsage)
				}
				return checkFork(c, args[0], &files)
			}
		},
	}
}

// forkResult is the output for valid fork evidence.
type forkResult struct {
	Fork bool `json:"fork"`
	*trust.Evidence
}

// maxEvidence is the size limit of an evidence file. It is above the limit of package trust.
const maxEvidence = 1 << 20

func checkFork(c *cli.Call, file string, files *auditorFiles) error {
	policy, err := files.loadPolicy()
	if err != nil {
		return err
	}
	b, err := cli.ReadSmall(file, maxEvidence)
	if err != nil {
		return err
	}
	e, err := trust.ParseSaved(b, trust.ParseEvidence)
	if err != nil {
		return &cli.InputError{File: file, Err: err}
	}
	if err := e.Check(policy); err != nil {
		return fmt.Errorf("%s is not valid evidence: %w", file, err)
	}
	cli.Show(c, &forkResult{true, e}, (*forkResult).describe)
	return nil
}

func (f *forkResult) describe() string {
	var w strings.Builder
	fmt.Fprintf(&w, "The evidence is valid: %s\n", f.What)
	cli.WriteField(&w, "log", f.Origin)
	cli.WriteField(&w, "size", fmt.Sprint(f.Size))
	fmt.Fprintf(&w, "\nThe log signed this:\n\n%s\nand this:\n\n%s\n", cli.Indent(f.A), cli.Indent(f.B))
	return w.String()
}
