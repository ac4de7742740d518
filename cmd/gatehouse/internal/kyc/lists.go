package kyc

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/store/state"
)

func ListCommands() []cli.Command {
	var o listOptions
	return append([]cli.Command{{
		Name: "lists import", Args: "FILE…", Online: true, Summary: "import a screening list, pending activation",
		Manual: `
Uploads a screening list. Pass all of the list's files, exactly as they were published.
The node detects the format from their content:

  US Treasury (OFAC)  sdn.csv, add.csv, alt.csv and sdn_comments.csv together, or
                      SDN.XML, SDN_ADVANCED.XML or SDN_ENHANCED.XML; the files that
                      begin with cons for the consolidated list
  US trade (CSL)      the Consolidated Screening List as CSV or JSON
  United Nations      consolidated.xml
  European Union      the consolidated financial sanctions list as XML or CSV
  United Kingdom      the UK Sanctions List as XML or CSV, or the earlier ConList.csv
  Switzerland (SECO)  the whole list as XML
  OpenSanctions       entities.ftm.json or targets.simple.csv; a bank needs a licence
  your own            .xlsx or CSV with a column name and, if you have them, id, type,
                      aliases, birth_date, nationalities, documents, category,
                      position, source, valid_until and reason. Map other headers with
                      --column. Check the columns and first rows that the command prints

Prints what would change, and warns if a file of OFAC's set is missing or cut. 'gatehouse
lists show' says how many cases the version would open. Nothing changes until 'gatehouse
lists activate'. If the files match the active version, it is marked as up to date.

If the publisher lists the files' SHA-256, pass it with --sha256: files that differ are
refused.

Exit codes: 3 a file is refused: the message names file, line and cause.

Example:
  gatehouse lists import sdn.csv add.csv alt.csv sdn_comments.csv`,
		Flags: func(fs *flag.FlagSet) {
			fs.StringVar(&o.name, "name", "", "`NAME` of the list: a–z, 0–9 and dashes (default: derived from the publisher or the file name)")
			cli.ListVar(fs, &o.sums, "sha256", "published `HASH` of a file; repeat it for each file")
			columnsVar(fs, &o.columns)
			cli.EncodingVar(fs, &o.encoding)
		},
		Idempotent: true, Run: o.runImport,
	}, {
		Name: "lists status", Online: true, Summary: "show the screening lists and their age",
		Manual: `
Prints each list with its active version, its pending version, and any undo that awaits
a second approver. A list becomes stale 48 hours after its last import, and too old
after 14 days. Import the publisher's latest files every day, even if nothing has
changed. Your own lists never become stale. A list is outdated if its content is older
than is usual for its publisher, however often it is imported.

While a sanctions list is too old, outdated or missing, a live tenant approves no new
customer. The command says how many sessions wait for it.

Exit codes: 0 all are up to date; 1 one is stale, too old or outdated, or approvals have
stopped.

Example:
  gatehouse lists status`,
		Run: cli.Online(runListsStatus, describeLists),
	}, {
		Name: "lists show", Args: "LIST [ENTRY]", Online: true, Summary: "show a list with its pending changes, or one entry",
		Manual: `
Prints the versions of the list, and up to 200 entries that the pending version adds,
changes or removes. It compares the customers with that version, and says how many cases
its activation would open. If you give ENTRY (the publisher's id of an entry), it prints
that entry from the active version instead.

Example:
  gatehouse lists show ofac-sdn 306`,
		Run: runListsShow,
	}, {
		Name: "lists activate", Args: "LIST [VERSION]", Online: true, Summary: "activate the imported version of a list",
		Manual: `
Activates the pending version. If other people import lists too, pass the VERSION that
'lists import' printed, so that you activate the one you reviewed.

Four-eyes approval is required if the new version has older content than the active
version. It is also required if the list would lose more than a tenth of its entries or
names. Losses are added up over all versions since the last four-eyes approval. An entry
that is renamed or expires sooner also counts as lost.

Example:
  gatehouse lists activate ofac-sdn`,
		Idempotent: true, Run: cli.Online(runListsActivate, describeList),
	}, {
		Name:    "lists discard",
		Args:    "LIST [VERSION]",
		Online:  true,
		Summary: "discard the pending version of a list",
		Manual: `
Deletes a version that was imported by mistake. The active version stays. A list that has
no other version is removed.

Example:
  gatehouse lists discard watch`,
		Idempotent: true,
		Run:        cli.Online(runListsDiscard, describeDiscardedList),
	}, {
		Name: "lists undo", Args: "LIST [VERSION]", Online: true, Summary: "reactivate the previous version of a list",
		Manual: `
Reactivates the previous version, or deactivates the list if there is none. Running the
command again reverses the undo.

If the list would lose more than a tenth of its entries or names, or a published list
would lose any entry to older content, the command only records a proposal, and fails
with the error second-person. 'lists status' shows the proposal. It takes effect when a
second person runs the same command within ` + state.ProposedListUndo.Deadline() + `.

Example:
  gatehouse lists undo ofac-sdn`,
		Idempotent: true, Run: cli.Online(runListsUndo, describeList),
	}, {
		Name: "lists remove", Args: "LIST", Online: true, Summary: "remove an inactive list",
		Manual: `
Deletes the files of a list that has no active version. A list has no active version if
it was never activated, or if 'lists undo' deactivated it.

Example:
  gatehouse lists remove watch`,
		Run: cli.MethodOnArg((*client.Client).RemoveList, describeRemovedList),
	}, elsewhereCommand(), waiverCommand()}, entryCommands()...)
}

type listOptions struct {
	name, columns string
	encoding      string
	sums          []string
}

func (o *listOptions) runImport(ctx context.Context, c *cli.Call, args []string) error {
	files, done, err := openUploads(args)
	defer done()
	if err != nil {
		return err
	}
	files[0].Columns = o.columns
	files[0].Encoding = o.encoding
	return reportBadRows(c, args[0], cli.CallAndPrint(c, func(n *client.Client) (*api.ScreeningList, error) {
		return n.ImportList(ctx, c.Key, o.name, o.sums, files...)
	}, describeList))
}

// columnsVar defines the flag that builds a client.File's Columns.
func columnsVar(fs *flag.FlagSet, query *string) {
	fs.Func("column", "`HEADER=FIELD` reads a column as that field, and HEADER= ignores it; may be repeated", func(text string) error {
		i := strings.LastIndex(text, "=")
		if i < 0 {
			return errors.New("expected a header and a field, such as CUST_NAME=name")
		}
		*query = strings.TrimPrefix(*query+"&"+url.QueryEscape(text[:i])+"="+url.QueryEscape(text[i+1:]), "&")
		return nil
	})
}

// reportBadRows prints a line for each mistake if the node found several in a file. It returns other errors unchanged.
func reportBadRows(c *cli.Call, file string, err error) error {
	if p := (*client.Problem)(nil); errors.As(err, &p) && len(p.Mistakes) > 1 {
		return reportMistakes(c, file, err)
	}
	return err
}

func runListsStatus(ctx context.Context, c *cli.Call, n *client.Client, _ []string) (*api.ScreeningLists, error) {
	all, err := n.Lists(ctx)
	if err != nil {
		return nil, err
	}
	if cli.ValueOr(all.ApprovalsStopped, false) {
		c.Exit = cli.ExitFailure
	}
	for _, l := range all.Lists {
		if v := l.Active; v != nil && (cli.ValueOr(v.State, api.ListStateCurrent) != api.ListStateCurrent || v.Outdated != nil) {
			c.Exit = cli.ExitFailure
		}
	}
	return all, nil
}

func runListsShow(ctx context.Context, c *cli.Call, args []string) error {
	if len(args) == 2 {
		return cli.CallAndPrint(c, func(n *client.Client) (*api.ListEntry, error) { return n.ListEntry(ctx, args[0], args[1]) },
			describeListEntry)
	}
	return cli.CallAndPrint(c, func(n *client.Client) (*api.ScreeningList, error) { return n.List(ctx, args[0]) }, describeList)
}

func runListsActivate(ctx context.Context, c *cli.Call, n *client.Client, args []string) (*api.ScreeningList, error) {
	version, err := chooseVersion(ctx, n, args, func(l *api.ScreeningList) *api.ListVersion { return l.Waiting }, "no version is pending activation")
	if err != nil {
		return nil, err
	}
	return n.ActivateList(ctx, c.Key, args[0], version)
}

func runListsDiscard(ctx context.Context, c *cli.Call, n *client.Client, args []string) (*api.ScreeningList, error) {
	version, err := chooseVersion(ctx, n, args, func(l *api.ScreeningList) *api.ListVersion { return l.Waiting }, "no version is pending activation")
	if err != nil {
		return nil, err
	}
	return n.DiscardList(ctx, c.Key, args[0], version)
}

func describeDiscardedList(l *api.ScreeningList) string {
	return fmt.Sprintf("List %s: the pending version was discarded\n", cli.OneLine(l.Name))
}

func runListsUndo(ctx context.Context, c *cli.Call, n *client.Client, args []string) (*api.ScreeningList, error) {
	version, err := chooseVersion(ctx, n, args, func(l *api.ScreeningList) *api.ListVersion { return l.Active }, "no version is active")
	if err != nil {
		return nil, err
	}
	return n.UndoList(ctx, c.Key, args[0], version)
}

func describeRemovedList(l *api.ScreeningList) string {
	return fmt.Sprintf("List %s: removed\n", cli.OneLine(l.Name))
}

// chooseVersion returns the version that follows the list in args. Without that argument, the function of selects it.
func chooseVersion(ctx context.Context, n *client.Client, args []string, of func(*api.ScreeningList) *api.ListVersion, none string) (string, error) {
	if len(args) == 2 {
		return args[1], nil
	}
	l, err := findList(ctx, n, args[0])
	if err != nil {
		return "", err
	}
	if of(l) == nil {
		return "", cli.Refusef(args[0], "%s", none)
	}
	return of(l).Id, nil
}

// findList returns a list without the details of its pending version, which take long to compute.
func findList(ctx context.Context, n *client.Client, name string) (*api.ScreeningList, error) {
	all, err := n.Lists(ctx)
	if err != nil {
		return nil, err
	}
	if i := slices.IndexFunc(all.Lists, func(l api.ScreeningList) bool { return l.Name == name }); i >= 0 {
		return &all.Lists[i], nil
	}
	return n.List(ctx, name) // for the node's own refusal
}

// openUploads opens files for upload.
func openUploads(names []string) (files []*client.File, done func(), err error) {
	var open []*os.File
	done = func() {
		for _, f := range open {
			f.Close()
		}
	}
	for _, name := range names {
		f, err := os.Open(name)
		if err != nil {
			return nil, done, cli.Refusef(name, "the file cannot be opened: %w", errors.Unwrap(err))
		}
		open = append(open, f)
		st, err := f.Stat()
		if err != nil {
			return nil, done, &cli.InputError{File: name, Err: err}
		}
		if !st.Mode().IsRegular() {
			return nil, done, cli.Refusef(name, "not a regular file")
		}
		files = append(files, &client.File{Name: filepath.Base(name), Body: io.NewSectionReader(f, 0, st.Size())})
	}
	return files, done, nil
}

func describeLists(all *api.ScreeningLists) string {
	if len(all.Lists) == 0 {
		return "There are no screening lists: customers are not screened. 'gatehouse lists import' adds one.\n" + describeGate(all)
	}
	var w cli.Text
	if cli.ValueOr(all.ScreensElsewhere, false) {
		w.WriteString("The bank screens in another system, and needs no sanctions list here.\n")
	}
	w.PrintOptional("Customers are not screened: %s.\n", all.NotScreened)
	w.WriteString(describeGate(all))
	for _, l := range all.Lists {
		w.WriteString(describeList(&l))
	}
	if f := all.Rescreening; f != nil {
		w.Printf("\n%s\nSee 'gatehouse rescreening status'.\n", cli.OneLine(f.Summary))
	}
	return w.String()
}

func describeList(l *api.ScreeningList) string {
	var w cli.Text
	w.Printf("List %s\n", cli.OneLine(l.Name))
	in := "none: names are not compared with this list"
	if v := l.Active; v != nil {
		checked := ", up to date "
		if v.Outdated != nil {
			checked = ", OUTDATED, last imported "
		}
		in = describeVersion(v) + checked + cli.FormatTime(v.CheckedAt)
		switch cli.ValueOr(v.State, api.ListStateCurrent) {
		case api.ListStateStale:
			in += ", STALE"
		case api.ListStateUnavailable:
			in += ", TOO OLD: names count as not compared"
		}
		if cli.ValueOr(l.LeftOut, false) {
			in += ", LEFT OUT by the settings"
		}
	}
	w.Field("in force", in)
	writeListContent(&w, l.Active)
	if u := l.Undo; u != nil && l.Active != nil {
		w.Field("undo", "proposed "+cli.FormatTime(u.ProposedAt)+" by "+u.ProposedBy+
			"; another person confirms it with: gatehouse lists undo "+l.Name+" "+l.Active.Id)
	}
	if r := l.Repeat; r != nil {
		since := cli.FormatTime(cli.ValueOr(r.PendingSince, r.StartedAt))
		text := fmt.Sprintf("%d compared again since %s, hits: %d, withdrawn: %d", r.Compared, since, r.Hits, r.Withdrawn)
		if r.FinishedAt == nil {
			text += "; not finished yet"
		}
		w.Field("customers", text)
	}
	w.Optional("audit salt", l.Salt)
	if v := l.Waiting; v != nil {
		w.Field("waiting", describeVersion(v))
		writeListContent(&w, v)
		w.Field("imported", cli.FormatTime(v.ImportedAt)+" by "+v.ImportedBy)
		w.Fieldf("changes", "%d added, %d changed, %d removed", v.Added, v.Changed, v.Removed)
		if n := cli.ValueOr(v.UnreadDates, 0); n > 0 {
			w.Field("not read", cli.Plural(n, "date")+" of birth")
			w.Each("", cli.ValueOr(l.Unread, nil))
		}
		if f := l.Forecast; f != nil {
			whom := "customers in a sample"
			if f.Complete {
				whom = "customers"
			}
			w.Fieldf("forecast", "would raise alerts for %d of %d %s", f.Alerts, f.Compared, whom)
			if f.Cases != nil {
				w.Field("", "would open "+cli.Plural(*f.Cases, "case")+" among them")
			}
		}
		next := "gatehouse lists activate " + l.Name + " " + v.Id
		if v.SecondPerson {
			next += ", by another person than the importer"
		}
		w.Field("next", next)
	}
	if l.Reading != nil {
		writeListReading(&w, l.Reading)
	}
	for _, c := range cli.ValueOr(l.Changes, nil) {
		text := c.Entry + "  " + c.Name
		if c.Detail != nil {
			text += "  (" + *c.Detail + ")"
		}
		w.Field(string(c.Change), text)
	}
	return w.String()
}

// writeListContent writes the hash by which the audit log identifies the files of a version, and the warnings about it. v may be nil.
func writeListContent(w *cli.Text, v *api.ListVersion) {
	if v != nil {
		w.Optional("content", v.Content)
		w.Each("WARNING", cli.ValueOr(v.Warnings, nil))
	}
}

// writeListReading says how the file of a bank's own list was understood.
func writeListReading(w *cli.Text, r *api.ListReading) {
	var used, ignored []string
	for _, c := range r.Columns {
		switch {
		case c.Field == nil:
			ignored = append(ignored, fmt.Sprintf("column %q", c.Header))
		case *c.Field == c.Header:
			used = append(used, c.Header)
		default:
			used = append(used, fmt.Sprintf("%q as %s", c.Header, *c.Field))
		}
	}
	for _, sheet := range cli.ValueOr(r.IgnoredSheets, nil) {
		ignored = append(ignored, fmt.Sprintf("sheet %q", sheet))
	}
	w.NonEmpty("stored as", cli.ValueOr(r.Encoding, ""))
	w.NonEmpty("sheet", cli.ValueOr(r.Sheet, ""))
	w.NonEmpty("columns", strings.Join(used, ", "))
	w.NonEmpty("ignored", strings.Join(ignored, ", "))
	w.NonEmpty("dates", cli.ValueOr(r.DateOrder, ""))
	w.Each("NOTE", cli.ValueOr(r.Notes, nil))
	for i, e := range r.FirstRows {
		cells := []string{e.Id, string(e.Kind), strings.Join(e.Names, "; ")}
		for _, all := range []*[]string{e.Births, e.Nationalities, e.Documents, e.Programs} {
			if all != nil {
				cells = append(cells, strings.Join(*all, "; "))
			}
		}
		w.Field(map[bool]string{true: "first rows"}[i == 0], strings.Join(cells, " | "))
	}
}

func describeVersion(v *api.ListVersion) string {
	text := fmt.Sprintf("%s, entries: %d, names: %d", v.Id, v.Entries, v.Names)
	if v.Published != nil {
		text += ", published " + v.Published.UTC().Format(time.DateOnly)
	}
	return text
}

func describeListEntry(e *api.ListEntry) string {
	var w cli.Text
	w.Printf("Entry %s\n", cli.OneLine(e.Id))
	writeListEntryFields(&w, e)
	return w.String()
}

func writeListEntryFields(w *cli.Text, e *api.ListEntry) {
	w.Field("kind", string(e.Kind))
	w.Optional("category", e.Category)
	for i, n := range e.Names {
		w.Field(map[bool]string{true: "name", false: "also"}[i == 0], n)
	}
	for _, one := range []struct {
		name string
		all  *[]string
	}{{"born", e.Births}, {"nationality", e.Nationalities}, {"documents", e.Documents}, {"programmes", e.Programs}} {
		if one.all != nil {
			w.Field(one.name, strings.Join(*one.all, "; "))
		}
	}
	w.Each("office", cli.ValueOr(e.Offices, nil))
	w.Each("sanction", cli.ValueOr(e.Sanctions, nil))
	w.Optional("valid until", e.ValidUntil)
	w.Optional("remarks", e.Remarks)
}
