package diagnostics

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"os"
	"strings"
	"time"

	"gatehouse/appliance/diagnostics"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/store/textfile"
)

func SupportCommand() cli.Command {
	var o supportOptions
	return cli.Command{
		Name: "support-bundle", Online: true, Summary: "collect diagnostics for the vendor's support",
		Manual: `
Writes a zip file with diagnostics of the nodes that the profile or --server names:
versions, settings, status, metrics, alarms, the last log lines, and current activity.
The file contains no personal data, no pictures and no keys. The command lists the contents
before it writes the file; --list only lists them. Look through the file before you send
it.

It also works on a faulty cluster. A sealed node reports less. If a node does not start,
or the cluster has no majority, run the command on that server, as root or as the node's
user, with --data. This adds the status of the node's disk and log, but none of the
stored data. --log adds the end of a log file, or of standard input:

  journalctl -u gatehouse | gatehouse support-bundle --data /var/lib/gatehouse --log -

The client needs the role platform_admin. Unavailable items are listed as missing.

Example:
  gatehouse support-bundle --out bundle.zip`,
		Flags: func(fs *flag.FlagSet) {
			fs.StringVar(&o.out, "out", "", "write the bundle to this `FILE` (default: gatehouse-support-TIME.zip)")
			fs.StringVar(&o.data, "data", "", "add the state of the data directory `DIR` on this server")
			fs.StringVar(&o.log, "log", "", "add the end of this log `FILE` (- is stdin)")
			fs.BoolVar(&o.list, "list", false, "only list what the bundle would contain")
		},
		Run: o.run,
	}
}

type supportOptions struct {
	out, data, log string
	list           bool
}

// supportResult is the output of 'support-bundle'.
type supportResult struct {
	File     string        `json:"file,omitempty"`
	Contents []bundledFile `json:"contents"`
	Missing  []string      `json:"missing"`
}

type bundledFile struct {
	Name  string `json:"name"`
	Bytes int    `json:"bytes"`
	What  string `json:"what"`
}

func (o *supportOptions) run(ctx context.Context, c *cli.Call, _ []string) error {
	now := time.Now().UTC()
	if o.out == "" {
		o.out = "gatehouse-support-" + now.Format("20060102-150405") + ".zip"
	}
	var file *cli.PrivateFile
	if !o.list {
		err := cli.CheckNotExist(o.out)
		if err != nil {
			return err
		}
		if file, err = cli.NewPrivateFile(o.out, false); err != nil {
			return err
		}
		defer file.Discard()
	}
	var all diagnostics.SupportBundle
	all.AddHost(c.Build.Version)
	servers, err := c.Node.NamedServers()
	if err != nil {
		if o.data == "" {
			return err
		}
		all.Missing = append(all.Missing, "the running nodes: "+cli.OneLine(err.Error()))
	}
	for _, s := range servers {
		all.AddNode(ctx, s.Client)
	}
	if o.data != "" {
		all.AddDataDir(ctx, o.data)
	}
	if o.log != "" {
		if err := o.addLog(&all); err != nil {
			return err
		}
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	printBundleContents(c, o, &all)
	if o.list {
		return nil
	}
	var zip bytes.Buffer
	if err := all.Write(&zip, now); err != nil {
		return err
	}
	if err := file.Commit(zip.Bytes()); err != nil {
		return err
	}
	if !c.JSON {
		fmt.Fprintf(c.Out, "\nWritten to %s. Look through it before you send it.\n", o.out)
	}
	return nil
}

func (o *supportOptions) addLog(all *diagnostics.SupportBundle) error {
	if o.log == "-" {
		all.AddLog(textfile.NewReader(os.Stdin))
		return nil
	}
	f, err := cli.Open(o.log)
	if err != nil {
		return err
	}
	defer f.Close()
	all.AddLog(textfile.NewReader(f))
	return nil
}

func printBundleContents(c *cli.Call, o *supportOptions, all *diagnostics.SupportBundle) {
	if !c.JSON {
		fmt.Fprintf(c.Out, "Contents of the bundle:\n%s", all.Contents())
		if o.data == "" && strings.Contains(strings.Join(all.Missing, " "), "cannot be reached") {
			fmt.Fprint(c.Out, "\nA node cannot be reached: on its server, run this command with --data DIR.\n")
		}
		return
	}
	list := supportResult{Contents: []bundledFile{}, Missing: append([]string{}, all.Missing...)}
	if !o.list {
		list.File = o.out
	}
	for _, f := range all.Files {
		list.Contents = append(list.Contents, bundledFile{f.Name, len(f.Data), f.What})
	}
	c.Print(list)
}
