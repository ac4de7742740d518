package kyc

import (
	"context"
	"flag"
	"strings"
	"unicode/utf8"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
)

func BlocklistCommands() []cli.Command {
	var o blocklistOptions
	return []cli.Command{{
		Name: "blocklist add", Args: "FILE|--session SESSION --reason-file FILE", Online: true, Summary: "add a face to the blocklist",
		Manual: `
Adds the largest face in a picture, or with --session the face of a decided session, to
the blocklist. The picture is stored encrypted, for the next model migration, until the
entry is removed. From now on, any verification that shows this face goes to review with
the reason code blocklist.face. Each customer who has the face gets a case.

The entry stays on the blocklist even if the session's subject is erased. The reason is
a text of up to 1000 characters. It is personal data, so it is read from a file or
stdin, stored encrypted, and shown only by 'blocklist show'.

Example:
  gatehouse blocklist add --session ses_06c2t0e6o1qk5f3b2a1s9d8f7g --reason-file reason.txt`,
		Flags: func(fs *flag.FlagSet) {
			fs.StringVar(&o.probe.Session, "session", "", "use the face of this decided `SESSION`")
			fs.StringVar(&o.reasonFile, "reason-file", "", "read the reason for blocking the face from this `FILE` (- is stdin)")
		},
		Idempotent: true, OwnArgs: true, Run: o.runAdd,
	}, {
		Name: "blocklist list", Online: true, Summary: "list the entries of the blocklist, oldest first",
		Manual: `
Prints one page of entries. Each line shows the id, the time, who added the entry, and
the source of the face (a session or a picture). If there are more entries, the last
line shows how to get the next page. The reasons are shown only one at a time, by
'blocklist show'.

During a model migration, NEEDS marks the entries that only the old pack can find. If
the mark stays after the recomputation, add the person again from a picture, and then
remove the marked entry. Until then, the old pack cannot be retired.

Example:
  gatehouse blocklist list --limit 200 --json`,
		Flags: func(fs *flag.FlagSet) {
			fs.StringVar(&o.cursor, "cursor", "", "continue at `NEXT`, as printed with the previous page")
			fs.IntVar(&o.limit, "limit", 0, "at most `N` entries, 1 to 200")
		},
		Run: cli.Online(o.runList, describeBlocklist),
	}, {
		Name: "blocklist show", Args: "ENTRY --purpose WHY", Online: true, Summary: "show a blocklist entry with its reason",
		Manual: `
Prints the entry and the reason why the face was blocked. The access and its purpose
are logged before the node answers.

Example:
  gatehouse blocklist show blk_06c2t0e6o1qk5f3b2a1s9d8f7g --purpose compliance`,
		Purpose: true, Run: cli.MethodForPurpose((*client.Client).Blocked, describeBlocklistEntry),
	}, {
		Name: "blocklist remove", Args: "ENTRY --reason REASON --yes", Online: true, Summary: "remove a face from the blocklist",
		Manual: `
Removes the entry permanently: the face is wiped from memory, and its template, reason
and key are deleted. This cannot be undone, so --yes is required. Once the command
has finished, no search finds the face. Earlier decisions do not change.

Example:
  gatehouse blocklist remove blk_06c2t0e6o1qk5f3b2a1s9d8f7g --reason error --yes`,
		Flags: func(fs *flag.FlagSet) {
			fs.StringVar(&o.reason, "reason", "", "record this `REASON`: subject_request, retention, error or legal")
			fs.BoolVar(&o.yes, "yes", false, "confirm the permanent removal")
		},
		Run: o.runRemove,
	}}
}

type blocklistOptions struct {
	probe                      client.Probe
	reasonFile, cursor, reason string
	limit                      int
	yes                        bool
}

func (o *blocklistOptions) runAdd(ctx context.Context, c *cli.Call, args []string) error {
	if err := checkProbeArgs(args, o.probe.Session); err != nil {
		return err
	}
	if o.reasonFile == "" {
		return cli.Usagef("requires --reason-file FILE: a face can only be blocked with a reason")
	}
	reason, err := readReason(o.reasonFile)
	if err != nil {
		return err
	}
	done, err := openProbe(ctx, args, &o.probe)
	if err != nil {
		return err
	}
	defer done()
	return cli.CallAndPrint(c, func(n *client.Client) (*api.BlocklistEntry, error) { return n.AddBlocked(ctx, c.Key, reason, o.probe) }, describeBlocklistEntry)
}

func (o *blocklistOptions) runList(ctx context.Context, _ *cli.Call, n *client.Client, _ []string) (*api.Blocklist, error) {
	return n.Blocklist(ctx, o.cursor, o.limit)
}

func (o *blocklistOptions) runRemove(ctx context.Context, c *cli.Call, args []string) error {
	if !api.ErasureReason(o.reason).Valid() || !o.yes {
		return cli.Usagef("requires --reason (subject_request, retention, error or legal) and --yes, because it cannot be undone")
	}
	return cli.CallAndPrint(c, func(n *client.Client) (*api.BlocklistRemoval, error) {
		return n.RemoveBlocked(ctx, args[0], api.ErasureReason(o.reason))
	}, describeRemoval)
}

// maxReason is the API's limit on a reason, in characters.
const maxReason = 1000

func readReason(file string) (string, error) {
	b, err := cli.ReadText(file, maxReason*utf8.UTFMax+2) // plus a line ending
	if err != nil {
		return "", err
	}
	reason := strings.TrimRight(string(b), "\r\n")
	if strings.TrimSpace(reason) == "" || utf8.RuneCountInString(reason) > maxReason || !utf8.ValidString(reason) {
		return "", cli.Refusef(file, "the reason must be a UTF-8 text of 1 to 1000 characters")
	}
	return reason, nil
}

func describeBlocklistEntry(e *api.BlocklistEntry) string {
	var w cli.Text
	w.Printf("Entry %s\n", cli.OneLine(e.Id))
	w.Field("added", cli.FormatTime(e.CreatedAt))
	w.Field("by", e.CreatedBy)
	w.Field("face of", cli.ValueOr(e.Session, "a picture"))
	w.Optional("needs pack", e.NeedsPack)
	w.Optional("reason", e.Reason)
	return w.String()
}

func describeBlocklist(all *api.Blocklist) string {
	var w cli.Text
	for _, e := range all.Entries {
		w.Printf("%s  %s  %s  %s", cli.OneLine(e.Id), cli.FormatTime(e.CreatedAt), cli.OneLine(e.CreatedBy),
			cli.OneLine(cli.ValueOr(e.Session, "a picture")))
		w.PrintOptional("  NEEDS %s", e.NeedsPack)
		w.WriteString("\n")
	}
	w.PrintOptional("more: gatehouse blocklist list --cursor %s\n", all.Next)
	return w.String()
}

func describeRemoval(r *api.BlocklistRemoval) string {
	var w cli.Text
	w.Printf("Entry %s: removed %s\n", cli.OneLine(r.Id), cli.FormatTime(r.RemovedAt))
	w.Each("pending", r.Pending)
	return w.String()
}
