package admin

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/store/audit"
	"gatehouse/store/audit/trust"
)

func erasuresCommand() cli.Command {
	var o erasuresOptions
	return cli.Command{
		Name: "tenant erasures", Args: "TENANT", Online: true, Summary: "list the people who were erased since a tenant's export",
		Manual: `
An erasure does not reach an export, or a cluster that has imported it. This command
prints the ids of the people who were erased here since, for 'tenant apply-erasures'.
The list holds no personal data. It is also available after the tenant was deleted.

People who were erased for the reason retention are left out, because the other cluster
applies the retention periods itself, and they may still be customers there.

Example:
  gatehouse tenant erasures ten_06c2t0e6o1qk5f3b2a1s9d8f7g > erased.txt`,
		Flags: func(fs *flag.FlagSet) {
			fs.StringVar(&o.since, "since", "", "list the erasures since the export with this `ID` (default: since the first)")
			fs.BoolVar(&o.expired, "expired", false, "also list those who were erased for the reason retention")
		},
		Run: cli.Online(o.run, formatErasureList),
	}
}

type erasuresOptions struct {
	since   string
	expired bool
}

func (o *erasuresOptions) run(ctx context.Context, c *cli.Call, n *client.Client, args []string) (*api.TenantErasures, error) {
	list, err := n.TenantErasures(ctx, args[0], o.since, o.expired)
	if err == nil && list.LinkedMissing > 0 {
		c.Warn(fmt.Sprintf("the audit log does not name %d linked subjects; the other cluster erases only those that it has linked too",
			list.LinkedMissing))
	}
	return list, err
}

func applyErasuresCommand() cli.Command {
	var o applyErasuresOptions
	return cli.Command{
		Name: "tenant apply-erasures", Args: "FILE --reason REASON --yes", Online: true, Summary: "erase the people on a list from 'tenant erasures'",
		Manual: `
Erases each person on the list as 'subject erase' does. It needs a credential of the
imported tenant with the role compliance, and also works while the tenant is suspended.
The list has one id per line, or is the JSON form. FILE may be - for standard input.

The command can be repeated, and goes on where it was interrupted. It reports the ids
that are unknown here, such as those of people who came after the export. People under a
legal hold are not erased; the exit code is then 3.

Example:
  gatehouse tenant apply-erasures erased.txt --reason subject_request --yes`,
		Flags: func(fs *flag.FlagSet) {
			fs.StringVar(&o.reason, "reason", "", "record this `REASON`: subject_request, retention, error or legal")
			fs.BoolVar(&o.yes, "yes", false, "confirm the permanent erasures")
		},
		Run: o.run,
	}
}

type applyErasuresOptions struct {
	reason string
	yes    bool
}

func (o *applyErasuresOptions) run(ctx context.Context, c *cli.Call, args []string) error {
	if !api.ErasureReason(o.reason).Valid() || !o.yes {
		return cli.Usagef("requires --reason (subject_request, retention, error or legal) and --yes, because it cannot be undone")
	}
	b, err := cli.ReadSmall(args[0], maxErasureListSize)
	if err != nil {
		return err
	}
	list, err := parseErasureList(b)
	if err != nil {
		return cli.Refusef(args[0], "%w; nobody was erased", err)
	}
	if list.announced > len(list.subjects) {
		c.Warn(fmt.Sprintf("the list has %d of the %d ids that its heading announces; check that it is not cut off",
			len(list.subjects), list.announced))
	}
	return cli.CallAndPrint(c, func(n *client.Client) (*appliedErasures, error) {
		if err := checkOwnTenant(ctx, n, args[0], list.tenant); err != nil {
			return nil, err
		}
		return applyErasures(ctx, c, n, list.subjects, api.ErasureReason(o.reason))
	}, (*appliedErasures).describe)
}

// checkOwnTenant refuses a list for another tenant than the credential's, in which every id would merely be unknown.
func checkOwnTenant(ctx context.Context, n *client.Client, file, tenant string) error {
	if tenant == "" {
		return nil
	}
	text, err := n.AuditTrust(ctx)
	if err != nil {
		return err
	}
	policy, err := trust.ParsePolicy(text)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(policy.Logs(), func(origin string) bool { _, log, _, _ := audit.ParseOrigin(origin); return log == tenant }) {
		return cli.Refusef(file, "the list is for tenant %s; use a credential of that tenant with the role compliance", tenant)
	}
	return nil
}

// appliedErasures is the output of 'tenant apply-erasures'.
type appliedErasures struct {
	Erased  int      `json:"erased"`
	Already int      `json:"already_erased"`
	Held    []string `json:"on_hold"`
	Unknown []string `json:"unknown"`
}

func applyErasures(ctx context.Context, c *cli.Call, n *client.Client, subjects []string, reason api.ErasureReason) (*appliedErasures, error) {
	out := &appliedErasures{Held: []string{}, Unknown: []string{}}
	show := c.Progress("subjects")
	for i, subject := range subjects {
		_, err := n.EraseSubject(ctx, subject, reason)
		p := &client.Problem{}
		switch errors.As(err, &p); {
		case err == nil:
			out.Erased++
		case p.Status == http.StatusGone:
			out.Already++
		case strings.HasSuffix(p.Type, ":on-hold"):
			out.Held = append(out.Held, subject)
		case strings.HasSuffix(p.Type, ":not-found"):
			out.Unknown = append(out.Unknown, subject)
		default:
			if i > 0 {
				c.Warn(fmt.Sprintf("stopped after %d of %d ids; run the command again to go on", i, len(subjects)))
			}
			return nil, err
		}
		show(i+1, len(subjects))
	}
	if len(out.Held) > 0 {
		c.Exit = cli.ExitRefused
	}
	return out, nil
}

func (a *appliedErasures) describe() string {
	var w cli.Text
	w.Printf("%d erased, %d already erased, %d on hold, %d unknown\n", a.Erased, a.Already, len(a.Held), len(a.Unknown))
	w.Each("on hold", a.Held)
	w.Each("unknown", a.Unknown)
	if len(a.Held) > 0 {
		w.WriteString("Apply the list again once the holds have ended.\n")
	}
	return w.String()
}
