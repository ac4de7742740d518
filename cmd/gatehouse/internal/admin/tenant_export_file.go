package admin

import (
	"bytes"
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"golang.org/x/mod/sumdb/note"

	"gatehouse/appliance/offline/unpack"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/store/id"
	"gatehouse/store/tenantfile"
)

func exportKeygenCommand() cli.Command {
	var o exportKeygenOptions
	return cli.Command{
		Name: "tenant keygen", Plain: true, Args: "--out FILE", Summary: "create the key with which a tenant's export is received",
		Manual: `
Run this where the export will be opened. The secret key is written to --out with mode
0600, and the public key to FILE.pub. Existing files are not overwritten. Give FILE.pub to
the platform administrators over a tamper-proof channel. Whoever has the secret key and
the export can read all of the tenant's data, and nobody can without the key.

The keys are those of the program age, and age-keygen creates equivalent ones.

Example:
  gatehouse tenant keygen --out receiver.key`,
		Flags: func(fs *flag.FlagSet) {
			fs.StringVar(&o.out, "out", "", "write the secret key to this `FILE`, and the public key to FILE.pub")
			fs.BoolVar(&o.postQuantum, "post-quantum", false, "create an ML-KEM-768 and X25519 key, which needs age 1.3 or later")
		},
		Requires: "--out FILE", Run: o.run,
	}
}

type exportKeygenOptions struct {
	out         string
	postQuantum bool
}

func (o *exportKeygenOptions) run(_ context.Context, c *cli.Call, _ []string) error {
	made, err := writeExportKey(o.out, o.postQuantum)
	if err != nil {
		return err
	}
	c.Showf(made, "%s: the secret key; do not share it\n%s: the public key, for 'gatehouse tenant export --to'\n\n  %s\n",
		cli.OneLine(made.File), cli.OneLine(made.PublicFile), made.Public)
	return nil
}

// exportKey is the output of 'tenant keygen'. It contains no secret.
type exportKey struct {
	File       string `json:"file"`
	PublicFile string `json:"public_file"`
	Public     string `json:"public"`
}

func writeExportKey(name string, postQuantum bool) (*exportKey, error) {
	secret, public, err := tenantfile.GenerateIdentity(postQuantum)
	made := &exportKey{name, name + ".pub", public}
	if err := cmp.Or(err, cli.CheckNotExist(made.File), cli.CheckNotExist(made.PublicFile)); err != nil {
		return nil, err
	}
	f, err := cli.NewPrivateFile(name, false)
	if err != nil {
		return nil, err
	}
	defer f.Discard()
	if err := f.Commit(secret); err != nil {
		return nil, err
	}
	return made, cli.WriteFileAtomic(made.PublicFile, []byte(public+"\n"))
}

func inspectExportCommand() cli.Command {
	var o inspectExportOptions
	return cli.Command{
		Name: "tenant inspect", Plain: true, Args: "FILE --identity FILE", Summary: "verify a tenant's export and show what it holds",
		Manual: `
Reads the whole export, without a cluster. It checks that nothing is cut off or changed,
that the audit logs match their checkpoints, and that the source has signed the content.

The file names its own signing key, and anybody can encrypt to your public key. To know
who wrote it, pass the key of the tenant's audit log ('audit key') as --signed-by, or
compare the file's SHA-256 with the one that the source cluster lists.

Example:
  gatehouse tenant inspect bank.tar.age --identity receiver.key`,
		Flags:   o.source.define,
		OwnArgs: true, Run: o.run,
	}
}

type inspectExportOptions struct{ source exportSource }

func (o *inspectExportOptions) run(ctx context.Context, c *cli.Call, args []string) error {
	return o.source.read(ctx, c, args, func(r *tenantfile.Reader) error {
		subjects, err := unpack.CountSubjects(r)
		if err != nil {
			return err
		}
		cli.Show(c, newExportReport(r, subjects), (*exportReport).describe)
		return nil
	})
}

// exportReport is the output of 'tenant inspect'.
type exportReport struct {
	Manifest     tenantfile.Manifest `json:"manifest"`
	Digest       string              `json:"digest"`
	SignedBy     []string            `json:"signed_by"`
	Subjects     int                 `json:"subjects"`
	Files        int64               `json:"files"`
	FileBytes    int64               `json:"file_bytes"`
	FilesDeleted int64               `json:"files_deleted"`
}

func newExportReport(r *tenantfile.Reader, subjects int) *exportReport {
	s := r.Summary
	files := r.Manifest.Rows(tenantfile.BlobsTable) - s.DeletedBlobs
	return &exportReport{r.Manifest, hex.EncodeToString(s.Digest[:]), r.SignedBy, subjects, files, s.BlobBytes, s.DeletedBlobs}
}

func (x *exportReport) describe() string {
	var w cli.Text
	m := &x.Manifest
	w.WriteString("The export is complete and intact.\n")
	w.Field("tenant", m.Tenant+"  "+cli.OneLine(m.Name))
	w.Field("export", m.ID)
	w.Fieldf("source", "cluster %s, release %s, entry %d", m.Cluster, cli.OneLine(m.Release), m.Index)
	w.Field("data of", cli.FormatTime(time.Unix(0, m.TimeNs)))
	w.Field("subjects", fmt.Sprint(x.Subjects))
	w.Field("sessions", fmt.Sprint(m.Rows("sessions")))
	w.Fieldf("files", "%d, with %d bytes", x.Files, x.FileBytes)
	w.FieldIf(x.FilesDeleted > 0, "left out", "%d files, which were deleted during the export or were lost", x.FilesDeleted)
	for _, l := range m.Logs {
		w.Fieldf("audit log", "%s, %d events", l.Origin, l.Size)
	}
	w.Field("digest", x.Digest)
	w.Each("signed by", x.SignedBy)
	return w.String()
}

func unpackExportCommand() cli.Command {
	var o unpackExportOptions
	return cli.Command{
		Name: "tenant unpack", Plain: true, Args: "FILE --identity FILE --out DIR", Summary: "turn a tenant's export into JSON files and pictures",
		Manual: `
Decrypts an export, without a cluster, into a folder for each person, with the sessions,
results, findings, cases and pictures. It also writes the settings, the screening lists
and the audit logs. Passwords and the secrets of webhooks and connectors are left out,
as are the indexes, queues and counters that omitted.jsonl names.

The output is personal data without encryption, which no erasure reaches. Only you can
read it. DIR must not exist, and appears only once the whole export is verified.

Example:
  gatehouse tenant unpack bank.tar.age --identity receiver.key --out bank`,
		Flags: func(fs *flag.FlagSet) {
			o.source.define(fs)
			fs.StringVar(&o.out, "out", "", "create this `DIR`")
			fs.StringVar(&o.subject, "subject", "", "write only the folder of the subject with this `ID`")
		},
		OwnArgs: true, Run: o.run,
	}
}

type unpackExportOptions struct {
	source       exportSource
	out, subject string
}

func (o *unpackExportOptions) run(ctx context.Context, c *cli.Call, args []string) error {
	if o.out == "" || c.IsSet("subject") && id.Check(id.Subject, o.subject) != nil {
		return cli.Usagef("requires --out DIR, and --subject must be an id that begins with sub_")
	}
	if _, err := os.Lstat(o.out); err == nil {
		return cli.Refusef(o.out, "it already exists; name a folder that does not")
	}
	return o.source.read(ctx, c, args, func(r *tenantfile.Reader) error {
		done, err := unpack.Unpack(r, o.out, o.subject)
		if err != nil {
			return err
		}
		c.Showf(done, "%s: %s, %s, %s, %s\n", cli.OneLine(o.out), cli.Plural(done.Subjects, "subject"), cli.Plural(done.Sessions, "session"),
			cli.Plural(done.Files, "file"), cli.Plural(done.Events, "audit event"))
		if done.Unreadable > 0 {
			c.Warn(fmt.Sprintf("values, files or tables that cannot be read: %d; %s names them", done.Unreadable, unpack.UnreadableFile))
			c.Exit = cli.ExitFailure
		}
		return nil
	})
}

// exportSource holds the flags that open an export.
type exportSource struct {
	flags              *flag.FlagSet
	identity, signedBy string
}

func (s *exportSource) define(fs *flag.FlagSet) {
	s.flags = fs
	fs.StringVar(&s.identity, "identity", "", "decrypt with the secret key in this `FILE`")
	fs.StringVar(&s.signedBy, "signed-by", "", "refuse the export unless this `KEY` of the tenant's audit log has signed it")
}

// checkUsage checks the arguments and the flags. It does not repeat a bad --signed-by, which may be a secret key.
func (s *exportSource) checkUsage(args []string) error {
	if len(args) != 1 || s.identity == "" {
		return cli.Usagef("requires the export's FILE and --identity FILE")
	}
	if !cli.IsSet(s.flags, "signed-by") { // unlike an empty value, such as a failed "$(cat FILE)" leaves
		return nil
	}
	if s.signedBy = strings.TrimSpace(s.signedBy); s.signedBy == "" {
		return cli.Usagef("--signed-by is empty; give the line that 'gatehouse audit key' prints for the tenant in the source")
	}
	if _, err := note.NewVerifier(s.signedBy); err != nil {
		return cli.Usagef("--signed-by is not a key; give the line that 'gatehouse audit key' prints, not the name of a file")
	}
	return nil
}

// warnOfUncheckedSigner warns if nobody has said who must have signed an export. r has been read to its end.
func (s *exportSource) warnOfUncheckedSigner(c *cli.Call, r *tenantfile.Reader) {
	if s.signedBy == "" {
		c.Warn("without --signed-by it is not checked who made the export; it is signed by " + cli.OneLine(strings.Join(r.SignedBy, " and ")))
	}
}

// maxIdentitySize limits an identity file, which may hold several keys.
const maxIdentitySize = 1 << 20

// read calls do with a reader of the export that args names, and reports a bad file as refused input.
func (s *exportSource) read(ctx context.Context, c *cli.Call, args []string, do func(*tenantfile.Reader) error) error {
	if err := s.checkUsage(args); err != nil {
		return err
	}
	identity, err := cli.ReadSmall(s.identity, maxIdentitySize)
	if err != nil {
		return err
	}
	defer clear(identity)
	f, err := cli.Open(args[0])
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	r, err := s.open(&watchedReader{ctx: ctx, r: f, size: info.Size(), show: c.Progress("MiB")}, identity)
	if err != nil {
		return s.inputError(args[0], err)
	}
	defer r.Secrets.Clear()
	if err = do(r); err == nil {
		s.warnOfUncheckedSigner(c, r)
	}
	if errors.Is(err, tenantfile.ErrIncomplete) || errors.Is(err, tenantfile.ErrDamaged) || errors.Is(err, unpack.ErrNoSubject) {
		return &cli.InputError{File: args[0], Err: err}
	}
	return err
}

// inputError names the file that an error from open is about.
func (s *exportSource) inputError(export string, err error) error {
	if errors.Is(err, tenantfile.ErrNoSecretKey) {
		return &cli.InputError{File: s.identity, Err: err}
	}
	return &cli.InputError{File: export, Err: cli.UnwrapPathError(err)}
}

func (s *exportSource) open(file io.Reader, identity []byte) (*tenantfile.Reader, error) {
	plain, err := tenantfile.Decrypt(file, bytes.NewReader(identity))
	if err != nil {
		return nil, err
	}
	r, err := tenantfile.NewReader(plain)
	if key := s.signedBy; err == nil && key != "" {
		if !slices.Contains(r.Manifest.Keys, key) {
			return nil, fmt.Errorf("the export is not signed with the key of --signed-by; give the key that the log %s had at the time of the export, "+
				"which 'gatehouse audit trust' in the source still lists after a restore or a key rotation", cli.OneLine(r.Manifest.Origin))
		}
		r.RequireSigner(key)
	}
	return r, err
}

// watchedReader reports the progress of reading a file, and stops when its context ends.
type watchedReader struct {
	ctx        context.Context
	r          io.Reader
	done, size int64
	show       func(done, total int)
}

func (w *watchedReader) Read(p []byte) (int, error) {
	if err := w.ctx.Err(); err != nil {
		return 0, err
	}
	n, err := w.r.Read(p)
	w.done += int64(n)
	w.show(int(w.done>>20), int(w.size>>20))
	return n, err
}
