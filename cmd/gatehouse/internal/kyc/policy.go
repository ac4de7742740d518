package kyc

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/store/textfile"
)

// PolicyCommands returns the commands for a tenant's rules and settings, which are both versioned documents.
func PolicyCommands() []cli.Command {
	return []cli.Command{
		showPolicyCommand(client.Rules, "print the decision rules"),
		builtinRulesCommand(),
		checkPolicyCommand("rules test", "check a rule set and run its test cases", `
Checks the whole file and prints every mistake with its line. Runs the test cases in it,
and checks that the file includes the mandatory rules. Then prints what differs
from the current rules. Nothing is changed.

Example:
  gatehouse rules test bank.yaml`),
		dryRunCommand(client.Rules),
		activatePolicyCommand(client.Rules),
		undoPolicyCommand(client.Rules),
		approvalCommand(client.Rules, "approve", true),
		approvalCommand(client.Rules, "reject", false),
		showPolicyCommand(client.Settings, "print the tenant's settings"),
		checkPolicyCommand("settings check", "check a settings file", `
Checks the whole file and prints every mistake with its line, then what differs from the
current settings. Nothing is changed.

Example:
  gatehouse settings check settings.yaml`),
		diffSettingsCommand(),
		dryRunCommand(client.Settings),
		activatePolicyCommand(client.Settings),
		undoPolicyCommand(client.Settings),
		approvalCommand(client.Settings, "approve", true),
		approvalCommand(client.Settings, "reject", false),
	}
}

// policyOptions holds the flags of a command for rules or settings.
type policyOptions struct {
	kind          string // client.Rules or client.Settings
	version       *int64
	after, before *time.Time
	approve       bool
	exitCode      bool // a difference is a failure
}

func checkPolicyCommand(name, summary, manual string) cli.Command {
	kind, _, _ := strings.Cut(name, " ")
	o := policyOptions{kind: kind}
	return cli.Command{Name: name, Args: "FILE", Online: true, Summary: summary, Manual: manual, Run: o.runCheck}
}

func diffSettingsCommand() cli.Command {
	o := policyOptions{kind: client.Settings}
	return cli.Command{
		Name:    "settings diff",
		Args:    "FILE",
		Online:  true,
		Summary: "show what a settings file would change",
		Manual: `
Prints each value that differs from the current settings, and each webhook that the
file would switch on, switch off or change.

Example:
  gatehouse settings diff settings.yaml --exit-code`,
		Flags: func(fs *flag.FlagSet) { fs.BoolVar(&o.exitCode, "exit-code", false, "exit with 1 if anything differs") },
		Run:   o.runCheck,
	}
}

func (o *policyOptions) runCheck(ctx context.Context, c *cli.Call, args []string) error {
	return sendDocument(c, args[0], func(n *client.Client, text string) (*api.PolicyTrial, error) {
		t, err := n.TryPolicy(ctx, o.kind, api.PolicyTrialRequest{Document: text, CheckOnly: new(true)})
		if err == nil && o.exitCode && len(t.Changes) > 0 {
			c.Exit = cli.ExitFailure
		}
		return t, err
	}, func(t *api.PolicyTrial) string { return describeCheck(o.kind, t) })
}

func dryRunCommand(kind string) cli.Command {
	o := policyOptions{kind: kind}
	return cli.Command{
		Name: kind + " dry-run", Args: "FILE", Online: true, Summary: "show which past decisions " + kind + " would change",
		Manual: "\nRe-evaluates past sessions from their recorded signals, using FILE. Prints the sessions\nwhose outcome would differ from " +
			"the outcome under the current " +
			kind + `.
Nothing is changed, and face searches are not repeated. Progress goes to stderr.

Example:
  gatehouse ` + kind + ` dry-run bank.yaml --created-after 2026-11-01T00:00:00Z`,
		Flags: func(fs *flag.FlagSet) {
			cli.TimeVar(fs, &o.after, "created-after", "sessions created at or after this `TIME` (default: 30 days ago)")
			cli.TimeVar(fs, &o.before, "created-before", "sessions created before this `TIME`")
		},
		Run: o.runDryRun,
	}
}

func (o *policyOptions) runDryRun(ctx context.Context, c *cli.Call, args []string) error {
	return sendDocument(c, args[0], func(n *client.Client, text string) (*api.PolicyTrial, error) {
		q := api.PolicyTrialRequest{Document: text, CreatedAfter: o.after, CreatedBefore: o.before}
		all := &api.PolicyTrial{Differences: []api.PolicyDifference{}}
		for {
			part, err := n.TryPolicy(ctx, o.kind, q)
			if err != nil {
				return nil, err
			}
			all.Changes, all.Cases, all.LookedBackTo = part.Changes, part.Cases, cmp.Or(part.LookedBackTo, all.LookedBackTo)
			all.Sessions += part.Sessions
			all.Differences = append(all.Differences, part.Differences...)
			if q.Cursor = part.Next; q.Cursor == nil {
				return all, nil
			}
			fmt.Fprintf(c.Err, "gatehouse: %s decided again, back to %s; %d differ\n", cli.Plural(int(all.Sessions), "session"),
				cli.FormatTime(*all.LookedBackTo), len(all.Differences))
		}
	}, func(t *api.PolicyTrial) string { return describeDryRun(o.kind, t) })
}

func showPolicyCommand(kind, summary string) cli.Command {
	o := policyOptions{kind: kind}
	return cli.Command{
		Name: kind + " show", Online: true, Summary: summary,
		Manual: `
Prints the active document to stdout, and its version and history to stderr. Version
0 is the built-in default. To make a change, save the document to a
` +
			"file, edit the file, and run '" + kind + ` activate'.

Example:
  gatehouse ` + kind + ` show >` + kind + `.yaml`,
		Flags: func(fs *flag.FlagSet) { o.defineVersion(fs, "print this `VERSION` instead") },
		Run:   o.runShow,
	}
}

func (o *policyOptions) runShow(ctx context.Context, c *cli.Call, _ []string) error {
	return cli.CallAndPrint(c, func(n *client.Client) (*api.Policy, error) {
		p, err := n.Policy(ctx, o.kind, o.version)
		if err == nil && !c.JSON {
			fmt.Fprint(c.Err, o.describeStatus(p))
		}
		return p, err
	}, func(p *api.Policy) string { return formatDocument(c, p.Document) })
}

// formatDocument returns a document for output. Only a terminal needs protection from control characters; anything
// else gets the exact bytes, whose hash is in the audit log.
func formatDocument(c *cli.Call, text string) string {
	if !c.Out.IsTerminal() {
		return text
	}
	return strings.TrimRight(sanitiseLines(strings.ReplaceAll(text, "\r\n", "\n")), "\n") + "\n"
}

func activatePolicyCommand(kind string) cli.Command {
	o := policyOptions{kind: kind}
	return cli.Command{
		Name: kind + " activate", Args: "FILE", Online: true, Summary: "replace the " + kind + " on all nodes",
		Manual: `
Checks the file and makes it the ` + kind +
			` for every decision from now on. In a live tenant,
that takes a second person: the command fails, and names the proposal to approve.
The file that is in force already changes nothing, and needs no approval.
With --version, an earlier version is reactivated instead.

Example:
  gatehouse ` + kind + ` activate bank.yaml`,
		Flags:      func(fs *flag.FlagSet) { o.defineVersion(fs, "activate this earlier `VERSION` instead of a file") },
		Idempotent: true, OwnArgs: true, Run: o.runActivate,
	}
}

func (o *policyOptions) runActivate(ctx context.Context, c *cli.Call, args []string) error {
	if o.version != nil {
		if err := cli.CheckArgs(args); err != nil {
			return err
		}
		return cli.Online(o.runUndo, o.describeStatus)(ctx, c, args)
	}
	if err := cli.CheckArgs(args, "FILE"); err != nil {
		return err
	}
	return sendDocument(c, args[0], func(n *client.Client, text string) (*api.Policy, error) {
		return n.ChangePolicy(ctx, c.Key, o.kind, api.PolicyRequest{Document: text})
	}, o.describeStatus)
}

func undoPolicyCommand(kind string) cli.Command {
	o := policyOptions{kind: kind}
	return cli.Command{
		Name: kind + " undo", Online: true, Summary: "reactivate the previous " + kind,
		Manual: `
Reactivates the previous version, on all nodes at once. Run it again to go
back further. If the settings require four-eyes approval, a second person must approve
the undo.

Example:
  gatehouse ` + kind + ` undo`,
		Idempotent: true, Run: cli.Online(o.runUndo, o.describeStatus),
	}
}

// runUndo reactivates the version of --version, or else the previous one.
func (o *policyOptions) runUndo(ctx context.Context, c *cli.Call, n *client.Client, _ []string) (*api.Policy, error) {
	return n.UndoPolicy(ctx, c.Key, o.kind, api.PolicyUndo{Version: o.version})
}

func approvalCommand(kind, verb string, approve bool) cli.Command {
	o := policyOptions{kind: kind, approve: approve}
	c := cli.Command{
		Name: kind + " " + verb, Args: "CHANGE", Online: true, Summary: verb + " a change that awaits four-eyes approval",
		Manual: `
CHANGE is the number printed by '` + kind + ` show'. You cannot approve your own change.
Your credential must be older than the change. The approval is refused if you created
or reset the author's credential within the last day, or if the author created or
reset yours.

Example:
  gatehouse ` + kind + ` ` + verb + ` 88121`,
		Idempotent: true, Run: o.runApproval,
	}
	if !approve {
		c.Manual = "\nDiscards the change; the active version stays. CHANGE is the number printed by\n'" + kind + ` show'.

Example:
  gatehouse ` + kind + ` ` + verb + ` 88121`
	}
	return c
}

func (o *policyOptions) runApproval(ctx context.Context, c *cli.Call, args []string) error {
	var change int64
	if _, err := fmt.Sscanf(args[0]+"\n", "%d\n", &change); err != nil || change < 0 {
		return cli.Usagef("CHANGE must be a number, as '%s show' prints it", o.kind)
	}
	return cli.CallAndPrint(c, func(n *client.Client) (*api.Policy, error) {
		return n.ApprovePolicy(ctx, c.Key, o.kind, api.PolicyApproval{Change: change, Approve: o.approve})
	}, o.describeStatus)
}

func (o *policyOptions) defineVersion(fs *flag.FlagSet, usage string) {
	fs.Func("version", usage, func(s string) error {
		var n int64
		if _, err := fmt.Sscanf(s+"\n", "%d\n", &n); err != nil || n < 0 {
			return errors.New("the version must be a non-negative integer")
		}
		o.version = &n
		return nil
	})
}

// sendDocument reads file, passes it to do, and prints the result or the file's mistakes.
func sendDocument[T any](c *cli.Call, file string, do func(*client.Client, string) (*T, error), human func(*T) string) error {
	text, err := cli.ReadSmall(file, ruleset.MaxDocument)
	if err != nil {
		return err
	}
	// UTF-8 is sent as it is, because an auditor compares the file with the hash in the audit log.
	if marked := textfile.MarkedEncoding(text); marked != "" && marked != textfile.UTF8 {
		text = textfile.Decode(text)
	}

	return reportMistakes(c, file, cli.CallAndPrint(c, func(n *client.Client) (*T, error) { return do(n, string(text)) }, human))
}

// reportMistakes prints each mistake that the node found in file, with its position. It returns other errors
// unchanged.
func reportMistakes(c *cli.Call, file string, err error) error {
	var p *client.Problem
	if !errors.As(err, &p) || len(p.Mistakes) == 0 {
		return err
	}
	for _, m := range p.Mistakes {
		at := file
		if m.Line != nil {
			at = fmt.Sprintf("%s:%d:%d", file, *m.Line, cli.ValueOr(m.Column, 1))
		}
		fmt.Fprintf(c.Err, "gatehouse: %s\n", cli.OneLine(at+": "+m.Text))
	}
	if c.JSON {
		out := cli.DescribeOnline(p)
		out.File = file
		c.Print(map[string]any{"error": struct {
			cli.NodeProblem
			Mistakes []api.Mistake `json:"mistakes"`
		}{out, p.Mistakes}})
	}
	c.Exit = cli.ExitRefused
	return cli.ErrReported
}

// sanitiseLines replaces control characters in s, except newlines.
func sanitiseLines(s string) string {
	lines := strings.Split(s, "\n")
	for i := range lines {
		lines[i] = cli.OneLine(lines[i])
	}
	return strings.Join(lines, "\n")
}

// describeStatus formats the active version, any pending change and the earlier versions.
func (o *policyOptions) describeStatus(p *api.Policy) string {
	var w cli.Text
	w.Printf("Active %s: version %d", o.kind, p.Current)
	if p.Current == 0 {
		w.WriteString(" (built in)")
	}
	if p.Since != nil {
		w.Printf(", since %s", cli.FormatTime(*p.Since))
	}
	w.PrintOptional(", approved by %s", p.ApprovedBy)
	w.WriteString("\n")
	if p.Waiting != nil {
		w.Printf("Version %d waits for a second person: proposed by %s at %s.\n",
			p.Waiting.Version, cli.OneLine(p.Waiting.ProposedBy), cli.FormatTime(p.Waiting.ProposedAt))
		w.Printf("The proposal is change %d, which is not a version number: 'gatehouse %s approve %[1]d'\n", p.Waiting.Change, o.kind)
	}
	for _, v := range p.Earlier {
		w.Printf("  version %-4d %s by %s\n", v.Version, cli.FormatTime(v.CreatedAt), cli.OneLine(v.CreatedBy))
	}
	return w.String()
}

func describeCheck(kind string, t *api.PolicyTrial) string {
	var w cli.Text
	if w.WriteString("No mistakes"); kind == client.Rules {
		w.Printf(", and %s passed", cli.Plural(int(t.Cases), "test case"))
	}
	if len(t.Changes) == 0 {
		w.Printf(". Nothing differs from the current %s.\n", kind)
		return w.String()
	}
	w.Printf(". What differs from the current %s:\n", kind)
	for _, c := range t.Changes {
		w.Printf("  %s: %s → %s\n", cli.OneLine(c.Path), cli.OneLine(cli.ValueOr(c.Was, "–")), cli.OneLine(cli.ValueOr(c.Is, "–")))
	}
	return w.String()
}

func describeDryRun(kind string, t *api.PolicyTrial) string {
	var w cli.Text
	turns := map[string]int{}
	for _, d := range t.Differences {
		turn := fmt.Sprintf("%s → %s", d.Was, d.Is)
		if turns[turn]++; d.Reviewed != nil {
			turn += fmt.Sprintf(" (people decided: %s)", *d.Reviewed)
		}
		w.Printf("%s  %s  %s  %s\n", cli.OneLine(d.Session), cli.FormatTime(d.CreatedAt), turn, cli.OneLine(strings.Join(d.Reasons, ", ")))
	}
	w.Printf("%s decided again: %d would differ from the current %s\n", cli.Plural(int(t.Sessions), "session"), len(t.Differences), kind)
	for _, turn := range slices.Sorted(maps.Keys(turns)) {
		w.Printf("  %-24s %d\n", turn, turns[turn])
	}
	return w.String()
}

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
		Run: runRulesBuiltin,
	}
}

func runRulesBuiltin(_ context.Context, c *cli.Call, args []string) error {
	source, known := map[string][]byte{"default": ruleset.DefaultSource(), "mandatory": ruleset.MandatorySource()}[args[0]]
	if !known {
		return cli.Usagef("the built-in rules are default and mandatory, not %q", args[0])
	}
	c.Showf(builtinRules{string(source)}, "%s", source)
	return nil
}
