package kyc

import (
	"context"
	"flag"
	"slices"
	"strings"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
)

// entryCommands returns the commands for single entries of a list.
func entryCommands() []cli.Command {
	var o entryOptions
	return []cli.Command{{
		Name: "lists entries", Args: "LIST", Online: true, Summary: "list the entries of a list",
		Manual: `
Prints the entries of the active version, in the order of their ids.

Example:
  gatehouse lists entries watch`,
		Flags: func(fs *flag.FlagSet) {
			fs.StringVar(&o.cursor, "cursor", "", "continue at the `CURSOR` that the previous page printed")
			fs.IntVar(&o.limit, "limit", 0, "print at most this `NUMBER` of entries, up to 200")
		},
		Run: cli.Online(func(ctx context.Context, _ *cli.Call, n *client.Client, args []string) (*api.ListEntries, error) {
			return n.ListEntries(ctx, args[0], o.cursor, o.limit)
		}, describeListEntries),
	}, {
		Name: "lists add-entry", Args: "LIST --name NAME", Online: true, Summary: "add an entry to a list of your own, pending activation",
		Manual: `
Adds the entry to the pending version, or makes one from the active version. Write the
values as in a file, with semicolons between several. Nothing changes until 'gatehouse
lists activate'.

Example:
  gatehouse lists add-entry watch --name "Anna Lindt" --reason "Forged payslips"`,
		Flags: func(fs *flag.FlagSet) {
			cli.OptionalVar(fs, &o.cells.Id, "id", "the entry's `ID` (default: derived from the name and the date of birth)")
			o.defineCells(fs)
		},
		Idempotent: true, Run: cli.Online(func(ctx context.Context, c *cli.Call, n *client.Client, args []string) (*api.ScreeningList, error) {
			return n.AddListEntry(ctx, c.Key, args[0], o.cells)
		}, describeList),
	}, {
		Name: "lists change-entry", Args: "LIST ENTRY", Online: true, Summary: "change an entry of a list of your own, pending activation",
		Manual: `
Replaces the values that you give; an empty text clears one. Nothing changes until
'gatehouse lists activate'. Alerts for the entry must then be judged again.

Example:
  gatehouse lists change-entry watch p-1 --valid-until 2027-12-31`,
		Flags:      o.defineCells,
		Idempotent: true, Run: cli.Online(func(ctx context.Context, c *cli.Call, n *client.Client, args []string) (*api.ScreeningList, error) {
			return n.ChangeListEntry(ctx, c.Key, args[0], args[1], o.cells)
		}, describeList),
	}, {
		Name: "lists remove-entry", Args: "LIST ENTRY", Online: true, Summary: "remove an entry from a list of your own, pending activation",
		Manual: `
Nothing changes until 'gatehouse lists activate', which needs four eyes once the list has
lost more than a tenth of its entries.

Example:
  gatehouse lists remove-entry watch p-1`,
		Idempotent: true, Run: cli.Online(func(ctx context.Context, c *cli.Call, n *client.Client, args []string) (*api.ScreeningList, error) {
			return n.RemoveListEntry(ctx, c.Key, args[0], args[1])
		}, describeList),
	}}
}

type entryOptions struct {
	cursor string
	limit  int
	cells  api.ListEntryCells
}

func (o *entryOptions) defineCells(fs *flag.FlagSet) {
	cli.OptionalVar(fs, &o.cells.Name, "name", "the primary `NAME`")
	cli.OptionalVar(fs, &o.cells.Type, "type", "`TYPE`: person, organisation, vessel or aircraft")
	cli.OptionalVar(fs, &o.cells.Aliases, "aliases", "other `NAMES`")
	cli.OptionalVar(fs, &o.cells.BirthDate, "born", "`DATES` of birth, such as 1974-08-12 or 1974")
	cli.OptionalVar(fs, &o.cells.Nationalities, "nationalities", "`COUNTRIES`, such as ES, Spain or Spanish")
	cli.OptionalVar(fs, &o.cells.Documents, "documents", "`NUMBERS` of documents, or wallet addresses")
	cli.OptionalVar(fs, &o.cells.Category, "category", "`CATEGORY`, such as pep or sanctions")
	cli.OptionalVar(fs, &o.cells.Position, "position", "the person's `POSITION`")
	cli.OptionalVar(fs, &o.cells.Source, "source", "the `SOURCE` of the entry")
	cli.OptionalVar(fs, &o.cells.ValidUntil, "valid-until", "the entry's last `DAY`")
	cli.OptionalVar(fs, &o.cells.Reason, "reason", "the `REASON` for the entry, which a case shows")
}

func describeListEntries(page *api.ListEntries) string {
	var w cli.Text
	for _, e := range page.Entries {
		w.Printf("%s  %s\n", cli.OneLine(e.Id), cli.OneLine(strings.Join(slices.Concat(e.Names, cli.ValueOr(e.Births, nil)), "; ")))
	}
	w.Printf("%d of %d entries\n", len(page.Entries), page.Total)
	w.PrintOptional("More with --cursor %s\n", page.Next)
	return w.String()
}
