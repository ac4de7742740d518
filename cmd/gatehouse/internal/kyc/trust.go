package kyc

import (
	"context"
	"errors"
	"flag"
	"os"
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/appliance/kyc/trust"
	"gatehouse/cmd/gatehouse/internal/cli"
)

// TrustCommands returns the commands that manage the trust store.
func TrustCommands() []cli.Command {
	var o trustOptions
	return []cli.Command{{
		Name: "trust status", Args: "[COUNTRY]", Online: true, Summary: "show the trust store and its pending change",
		Manual: `
Prints the lists and certificates that chips, Aadhaar QR codes and wallets are
checked against, and what a pending change would add and remove. With COUNTRY, a code
of two letters, prints that country's CSCAs with their fingerprints instead.

Exit codes: 0 all is up to date; 1 an item is stale, a status list is missing, or the node
cannot read the store.

Example:
  gatehouse trust status DE`,
		OwnArgs: true, Run: runTrustStatus,
	}, {
		Name:    "trust import",
		Args:    "FILE…",
		Online:  true,
		Summary: "propose certificates or lists for chips or wallets",
		Manual: `
Uploads CSCA master lists, CSCA certificates, CRLs and UIDAI's certificates as they were
published: DER, PEM, a zip archive, or an LDIF file of the ICAO PKD. Prints what would
change. Nothing changes until a colleague runs 'gatehouse trust approve'. Further
imports are added to your pending change.

A master list must chain to a root that you pin with --root or --root-sha256. Get that
from a source other than the list. Later lists of the same publisher need no flag.
A CRL must be signed by a trusted CSCA. A list or a CRL that is older than the stored
one is refused.

For wallets, '--wallet issuer' imports the anchors of providers of PIDs, and '--wallet status'
anchors that sign only status lists. '--wallet access' imports the bank's access
certificate, with its key and its registration certificate. A list of PID providers
(ETSI TS 119 602, as JSON or a compact JWS) gives both kinds of anchor. Its signature is
not checked: you and the approver vouch for the file.

Exit codes: 3 a file is refused: the message names it and the cause.

Example:
  gatehouse trust import --root csca-germany.cer GermanMasterList.zip`,
		Flags: func(fs *flag.FlagSet) {
			cli.ListVar(fs, &o.roots, "root", "`FILE` with the root certificate of a master list; may be repeated")
			cli.ListVar(fs, &o.edit.RootSHA256, "root-sha256", "the root certificate's `FINGERPRINT`; may be repeated")
			fs.BoolVar(&o.edit.UIDAI, "uidai", false, "the certificates are UIDAI's, although their subject does not say so")
			fs.StringVar(&o.edit.Wallet, "wallet", "", "the files are for wallets, in the `ROLE` issuer, status or access")
		},
		Run: o.runImport,
	}, {
		Name:    "trust push",
		Args:    "FILE…",
		Online:  true,
		Summary: "store the status lists of wallets' issuers",
		Manual: `
Uploads Token Status Lists in JWT form, which say whose credentials are revoked. They
count at once, without a second person. An anchor in the trust store must have signed
each, and none may be stale or older than the stored one. A tenant has at most 1,000.
Push them from a job that runs more often than they expire. It also prints the addresses
of the lists that open cases still wait for.

Exit codes: 3 a file is refused: the message names it and the cause. The others are stored.

Example:
  gatehouse trust push lists/*.jwt`,
		Run: runTrustPush,
	}, {
		Name: "trust remove", Args: "ID…", Online: true, Summary: "propose to remove items, or to distrust a CSCA",
		Manual: `
ID is an item's id from 'gatehouse trust status', or all. It may also be the fingerprint
of a CSCA: its key is then distrusted, whichever master list has it now or later.
A master list that chains to that key is removed with it.
Nothing changes until a colleague runs 'gatehouse trust approve'.

Example:
  gatehouse trust remove list-nl`,
		Run: cli.Online(runTrustRemove, describeTrustChange),
	}, {
		Name: "trust approve", Args: "VERSION", Online: true, Summary: "approve a colleague's change of the trust store",
		Manual: `
Activates the pending change. Review it first with 'gatehouse trust status', which prints
its VERSION, and compare each new root's fingerprint with the one that its publisher
gives. You cannot approve your own change, nor one by a key that you have just created.

Example:
  gatehouse trust approve lst_01J9ZQ3V7K8M2N4P6R8T0V2X4Z`,
		Idempotent: true, Run: cli.Online(runTrustApprove, describeTrust),
	}, {
		Name: "trust reject", Args: "VERSION", Online: true, Summary: "reject or withdraw the pending change",
		Manual: `
Drops the pending change. 'gatehouse trust status' prints its VERSION.

Example:
  gatehouse trust reject lst_01J9ZQ3V7K8M2N4P6R8T0V2X4Z`,
		Idempotent: true, Run: cli.Online(runTrustReject, describeTrust),
	}}
}

type trustOptions struct {
	edit  client.TrustEdit
	roots []string
}

func (o *trustOptions) runImport(ctx context.Context, c *cli.Call, args []string) error {
	files, done, err := openUploads(slices.Concat(o.roots, args))
	defer done()
	if err != nil {
		return err
	}
	o.edit.Roots, o.edit.Files = files[:len(o.roots)], files[len(o.roots):]
	return cli.CallAndPrint(c, func(n *client.Client) (*api.TrustStore, error) { return n.ChangeTrust(ctx, o.edit) }, describeTrustChange)
}

// runTrustPush goes on after a failure, so that no file keeps another's revocations out.
func runTrustPush(ctx context.Context, c *cli.Call, args []string) error {
	return cli.CallAndPrint(c, func(n *client.Client) (store *api.TrustStore, failures error) {
		for _, names := range batchesOf(args) {
			files, done, err := openUploads(names)
			if err == nil {
				store, err = n.PushStatusLists(ctx, files...)
			}
			done()
			if failures == nil {
				failures = err
			} else if err != nil {
				failures = errors.Join(failures, err)
			}
		}
		return store, failures
	}, describeStatusLists)
}

// batchesOf groups files into requests that a node takes. A file that cannot be read, or is too large for any, is alone.
func batchesOf(names []string) (batches [][]string) {
	const maxBytes, maxFiles = 32 << 20, 250 // well below a form's limits, and those on open files
	var batch []string
	var size int64
	for _, name := range names {
		n, ok := readableSize(name)
		if !ok || n > maxBytes {
			batches = append(batches, []string{name})
			continue
		}
		if size+n > maxBytes || len(batch) == maxFiles {
			batches = append(batches, batch)
			batch = nil
			size = 0
		}
		batch = append(batch, name)
		size += n
	}
	if batch != nil {
		batches = append(batches, batch)
	}
	return batches
}

func readableSize(name string) (size int64, ok bool) {
	info, err := os.Stat(name)
	if err != nil || !info.Mode().IsRegular() {
		return 0, false
	}
	f, err := os.Open(name)
	return info.Size(), err == nil && f.Close() == nil
}

func describeStatusLists(s *api.TrustStore) string {
	var w cli.Text
	for _, i := range cli.ValueOr(s.StatusLists, nil) {
		w.Printf("  status list of %s, %s to %s", i.Country, i.IssuedAt.Format(time.RFC3339), i.ExpiresAt.Format(time.RFC3339))
		if i.Stale {
			w.WriteString(", STALE")
		}
		w.Printf("\n    %s\n", i.Name)
	}
	for _, address := range cli.ValueOr(s.MissingStatusLists, nil) {
		w.Printf("  status list that open cases wait for, MISSING\n    %s\n", address)
	}
	return w.String()
}

func runTrustRemove(ctx context.Context, _ *cli.Call, n *client.Client, args []string) (*api.TrustStore, error) {
	return n.ChangeTrust(ctx, client.TrustEdit{Remove: args})
}

func runTrustApprove(ctx context.Context, c *cli.Call, n *client.Client, args []string) (*api.TrustStore, error) {
	return n.ApproveTrust(ctx, c.Key, api.TrustApproval{Version: args[0], Approve: true})
}

func runTrustReject(ctx context.Context, c *cli.Call, n *client.Client, args []string) (*api.TrustStore, error) {
	return n.ApproveTrust(ctx, c.Key, api.TrustApproval{Version: args[0], Approve: false})
}

func runTrustStatus(ctx context.Context, c *cli.Call, args []string) error {
	describe := describeTrust
	if len(args) > 1 || len(args) == 1 && len(args[0]) != 2 {
		return cli.Usagef("takes at most one COUNTRY, a code of two letters such as DE")
	} else if len(args) == 1 {
		describe = describeCSCAs
	}
	return cli.CallAndPrint(c, func(n *client.Client) (*api.TrustStore, error) {
		s, err := n.Trust(ctx)
		if err != nil {
			return nil, err
		}
		all := slices.Concat(s.Items, cli.ValueOr(s.StatusLists, nil))
		if s.Unreadable != nil || s.MissingStatusLists != nil || slices.ContainsFunc(all, func(i api.TrustItem) bool { return i.Stale }) {
			c.Exit = cli.ExitFailure
		}
		s.Cscas = slices.DeleteFunc(s.Cscas, func(c api.TrustCertificate) bool { return len(args) == 1 && !strings.EqualFold(c.Country, args[0]) })
		return s, nil
	}, describe)
}

func describeTrust(s *api.TrustStore) string {
	var w cli.Text
	switch {
	case s.Unreadable != nil:
		w.Printf("This node cannot read the trust store, and trusts nothing: %s\n", *s.Unreadable)
	case len(s.Items) == 0:
		w.WriteString("The trust store is empty, so no chip, Aadhaar QR code or wallet can be authenticated.\n")
	default:
		w.Printf("Active, with %s:\n", cli.Plural(len(s.Cscas), "CSCA certificate"))
	}
	for _, i := range s.Items {
		// The store's CSCAs lack an imported one only if its key is distrusted.
		trusted := slices.ContainsFunc(s.Cscas, func(c api.TrustCertificate) bool { return c.Sha256 == i.Sha256 })
		writeTrustItem(&w, " ", i, trust.Kind(i.Kind) == trust.CSCA && !trusted)
	}
	w.WriteString(describeStatusLists(s))
	if s.Waiting != nil {
		w.WriteString("\n")
	}
	return w.String() + describeTrustChange(s)
}

// describeTrustChange describes the pending change, and why an import has proposed nothing.
func describeTrustChange(s *api.TrustStore) string {
	var w cli.Text
	if p := s.Waiting; p != nil {
		w.Printf("Pending, proposed by %s at %s:\n", p.ProposedBy, p.ProposedAt.Format(time.RFC3339))
		for _, i := range p.Removed {
			writeTrustItem(&w, "-", i, false)
		}
		for _, i := range p.Added {
			writeTrustItem(&w, "+", i, false)
		}
		if len(p.Countries) > 0 {
			w.WriteString("\n  CSCAs  added  removed  afterwards\n")
		}
		for _, c := range p.Countries {
			w.Printf("  %-5s  %5d  %7d  %10d\n", c.Country, len(c.Added), len(c.Removed), c.After)
		}
		writeTrustNotes(&w, p.Notes)
		w.Printf("\nA second person approves it with: gatehouse trust approve %s\n", p.Version)
	}
	writeTrustNotes(&w, s.Notes)
	return w.String()
}

func writeTrustNotes(w *cli.Text, notes []string) {
	for _, note := range notes {
		w.Printf("Note: %s.\n", note)
	}
}

func writeTrustItem(w *cli.Text, mark string, i api.TrustItem, distrusted bool) {
	w.Printf("%s %s: %s, %s to %s", mark, i.Id, trust.Kind(i.Kind).Label(), i.IssuedAt.Format(time.DateOnly), i.ExpiresAt.Format(time.DateOnly))
	if i.Stale {
		w.WriteString(", STALE")
	}
	if trust.Kind(i.Kind) == trust.CSCA {
		w.WriteString(expiryMark(i.ExpiresAt))
	}
	if distrusted {
		w.WriteString(", KEY DISTRUSTED")
	}
	w.Printf("\n    %s\n", i.Name)
	switch trust.Kind(i.Kind) {
	case trust.MasterList:
		w.Printf("    root %s\n    root's SHA-256 %s\n    %s, %d unusable\n", cli.ValueOr(i.Root, ""), cli.ValueOr(i.RootSha256, ""),
			cli.Plural(i.Count, "usable certificate"), len(i.Defects))
	case trust.CRL:
		w.Printf("    %s\n", cli.Plural(i.Count, "revoked certificate"))
	default:
		w.Printf("    SHA-256 %s\n", i.Sha256)
	}
	for _, defect := range i.Defects {
		w.Printf("      %s\n", defect)
	}
}

func expiryMark(end time.Time) string {
	if time.Now().After(end) {
		return ", EXPIRED"
	}
	return ""
}

func describeCSCAs(s *api.TrustStore) string {
	if s.Unreadable != nil {
		return describeTrust(s)
	}
	var w cli.Text
	if len(s.Cscas) == 0 {
		w.WriteString("No CSCA of this country is trusted.\n")
	}
	for _, c := range s.Cscas {
		w.Printf("%s  %s to %s%s\n  %s\n", c.Sha256, c.NotBefore.Format(time.DateOnly), c.NotAfter.Format(time.DateOnly),
			expiryMark(c.NotAfter), c.Subject)
	}
	for _, i := range s.Items {
		if i.Stale {
			w.Printf("Note: %s is stale since %s. Import its current file.\n", i.Id, i.ExpiresAt.Format(time.DateOnly))
		}
	}
	return w.String()
}
