package backup

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"text/tabwriter"

	"gatehouse/appliance/offline"
	"gatehouse/cmd/gatehouse/internal/cli"
)

func standbyLostCommand() cli.Command {
	var o standbyLostOptions
	return cli.Command{
		Name: "standby lost", Plain: true, Args: "--data DIR [--after INDEX] [--tenant TENANT] [--erasures]",
		Summary: "list the work that a replaced node has and the new site lacks",
		Manual: `
Run it on a stopped node of the old site. It lists what the node accepted after the last
entry of the promoted standby: sessions, decisions, erasures, holds, and changes of
credentials and settings, by ID only. Repeat that work on the new site. Of several
nodes' lists, the one that ends with the highest entry is complete. "unconfirmed" marks
a request whose outcome the node never learned.

A node that has seen the fence knows where the list begins. For any other node, give
--after with the entry that the promotion printed.

--erasures prints only the IDs of the erased subjects, one on each line. Repeat the legal
holds before you erase them: the old site may have refused an unconfirmed erasure.

Example:
  gatehouse standby lost --data /var/lib/gatehouse
  gatehouse standby lost --data /var/lib/gatehouse --erasures > erased.txt`,
		Flags: func(fs *flag.FlagSet) {
			fs.StringVar(&o.data, "data", "", "the old node's `DIR`")
			fs.Uint64Var(&o.after, "after", 0, "list the work after the entry `INDEX` (default: the fence's)")
			fs.StringVar(&o.tenant, "tenant", "", "list only the work of the `TENANT` with this ID or name")
			fs.BoolVar(&o.erasures, "erasures", false, "print only the IDs of the erased subjects")
		},
		Requires: "--data DIR", Run: o.run,
	}
}

type standbyLostOptions struct {
	data, tenant string
	after        uint64
	erasures     bool
}

func (o *standbyLostOptions) run(ctx context.Context, c *cli.Call, _ []string) error {
	work, err := offline.ReadLostWork(ctx, o.data, o.after)
	if err != nil {
		return c.FailWithNodeCode(err)
	}
	if work.Incomplete != "" {
		c.Warn("the node's last entries may be missing from the list: " + cli.OneLine(work.Incomplete))
	}
	if o.tenant != "" {
		if err := work.KeepTenant(o.tenant); err != nil {
			return err
		}
	}
	if !o.erasures {
		cli.Show(c, work, describeLostWork)
		return nil
	}
	work.Items = append([]offline.WorkItem{}, work.Erasures()...)
	c.Showf(work, "%s", cli.DescribeEach(work.Items, func(item *offline.WorkItem) string { return item.Subject + "\n" }))
	return nil
}

func describeLostWork(work *offline.LostWork) string {
	if len(work.Items) == 0 {
		return fmt.Sprintf("This node has no work after entry %d; its last entry is %d.\n", work.After, work.Last)
	}
	var w cli.Text
	table := tabwriter.NewWriter(&w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "ENTRY\tTIME\tTENANT\tACTION\tOBJECT\tSUBJECT")
	for _, item := range work.Items {
		action := string(item.Action)
		if item.Unconfirmed {
			action += " (unconfirmed)"
		}
		fmt.Fprintf(table, "%d\t%s\t%s\t%s\t%s\t%s\n", item.Index, cli.FormatTime(item.At), cmp.Or(item.Tenant, "-"), action,
			cmp.Or(item.Object, item.ObjectType, "-"), cmp.Or(item.Subject, "-"))
	}
	table.Flush()
	w.Printf("The new site lacks %s of entries %d to %d.\n", cli.Plural(len(work.Items), "event"), work.After+1, work.Last)
	if n := len(work.Erasures()); n > 0 {
		w.Printf("Repeat the legal holds there, and then %s: --erasures prints the subjects.\n", cli.Plural(n, "erasure"))
	}
	return w.String()
}
