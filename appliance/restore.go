package appliance

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/mod/sumdb/note"

	"gatehouse/appliance/archive"
	"gatehouse/appliance/member"
	"gatehouse/cluster"
	"gatehouse/cluster/pki"
	"gatehouse/store/audit"
	"gatehouse/store/backup"
	"gatehouse/store/command"
	"gatehouse/store/disk"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// Source of a restore: the targets of a backup, and what opens them.
type Source struct {
	Target, Keys       string        // folders or stores
	Access, KeysAccess backup.Access // of stores
	Authority          string        // of stores, in PEM
	Secret             string
	// Cut: take the archive although its newest pieces are missing.
	Cut bool
	// Progress is told how far it is; may be nil.
	Progress func(what string, done, total int)
}

// Restoring says into what.
type Restoring struct {
	Source
	Data     string // directory, which must be new or empty
	SealFile string // empty: Data.seal
	Approved []string
	Until    time.Time // zero: the newest state
}

// Restored says what came of it.
type Restored struct {
	Cluster  string    `json:"cluster"`
	Node     string    `json:"node"`
	Data     string    `json:"data"`
	SealFile string    `json:"seal_file"`
	Index    uint64    `json:"index"`        // the newest entry that was restored
	Until    time.Time `json:"until"`        // when it was proposed: what came later is lost
	Erased   time.Time `json:"erased_until"` // who was erased later is back
	Epoch    uint64    `json:"epoch"`        // of the audit logs, that starts
	Former   []string  `json:"former_nodes"`
	Pictures int       `json:"pictures"` // that the node fetches from the backup once it runs
}

func (s Source) targets() archive.Targets {
	return archive.Targets{Data: backup.Location{Address: s.Target, Access: s.Access, Authority: s.Authority}, Keys: backup.Location{Address: s.Keys, Access: s.KeysAccess, Authority: s.Authority}}
}

// source that was opened.
type source struct {
	Source
	secret        *backup.Secret
	archive       *backup.Archive
	keys          *backup.Keys
	branch, begun uint64
	own           *keys.Store // of a node that tries its backup; nil: the secret opens a copy of them
}

// open checks the secret, the format and whose the folders are, and changes nothing.
func (s Source) open(ctx context.Context) (*source, error) {
	if s.Progress == nil {
		s.Progress = func(string, int, int) {}
	}
	o := &source{Source: s}
	var err error
	if o.secret, err = backup.ParseSecret(s.Secret); err != nil {
		return nil, err
	}
	key, err := o.secret.Archive()
	if err != nil {
		return nil, err
	}
	// Only a restore writes here, and no piece that another may write at the same time.
	to := s.targets()
	data, err := to.Data.Open("restore")
	if err != nil {
		return nil, err
	}
	ring, err := to.Keys.Open("restore")
	if err != nil {
		return nil, err
	}
	if o.archive, err = backup.Open(ctx, data, key); err != nil {
		return nil, fmt.Errorf("%s: %w", s.Target, err)
	}
	if o.keys, err = backup.OpenKeys(ctx, ring); err != nil {
		return nil, fmt.Errorf("%s: %w", s.Keys, err)
	}
	if o.keys.Cluster != o.archive.Cluster {
		return nil, fmt.Errorf("%w: the data are those of %s, the keys those of %s", backup.ErrCluster, o.archive.Cluster, o.keys.Cluster)
	}
	if err := o.keys.Try(ctx, o.secret); err != nil {
		return nil, err
	}
	if o.branch, o.begun, err = o.archive.Restorable(ctx); err == nil && !s.Cut {
		err = o.keys.Whole(ctx, o.archive)
	}
	return o, err
}

// room says whether a folder has space for so many copies of the state. The pictures' size
// nobody knows before they are read.
func (o *source) room(ctx context.Context, dir string, copies int64) error {
	size, err := o.archive.Room(ctx, o.branch)
	if err != nil {
		return err
	}
	size *= copies
	for ; ; dir = filepath.Dir(dir) { // the first that there is
		free, _, err := disk.Free(dir)
		if errors.Is(err, fs.ErrNotExist) && dir != filepath.Dir(dir) {
			continue
		}
		if err == nil && free < uint64(size) {
			err = fmt.Errorf("%w: the state alone needs %d MiB, and %s has %d free: free some space", ErrData, size>>20, dir, free>>20)
		}
		return err
	}
}

// rebuilt state in a folder, with the keys that open it.
type rebuilt struct {
	*state.State
	keys *keys.Store
	lent bool // the keys go on
	// The newest entry, and when it was proposed.
	index uint64
	until time.Time
	// Audit logs that extend what was signed of them, and those of them whose signature
	// a present key has made.
	logs, proved int
}

func (r *rebuilt) close() error {
	if r.keys != nil && !r.lent {
		r.keys.Seal()
	}
	return r.State.Close()
}

// goesTo notes how far a state goes.
func (r *rebuilt) goesTo(s *state.State) error {
	r.index, _ = s.Applied()
	return s.View(func(v *state.View) error { r.until = time.Unix(0, v.Time()).UTC(); return nil })
}

// rebuild the newest state in a folder, and hold its audit logs against what was signed.
func (o *source) rebuild(ctx context.Context, dir, sealFile string) (r *rebuilt, err error) {
	o.Progress("state", 0, 1)
	s, err := o.archive.Rebuild(ctx, o.branch, filepath.Join(dir, "state.db"))
	if err != nil {
		return nil, err
	}
	o.Progress("state", 1, 1)
	r = &rebuilt{State: s}
	defer func() {
		if err != nil {
			err = errors.Join(err, r.close())
		}
	}()
	if err := r.goesTo(s); err != nil {
		return r, err
	}
	var ring *command.Ring
	var logs []string
	err = s.View(func(v *state.View) (err error) {
		f, err := v.Founded()
		if err != nil {
			return err
		}
		if f.Cluster != o.archive.Cluster {
			return fmt.Errorf("%w: its state is that of %s", backup.ErrCluster, f.Cluster)
		}
		if active := v.Version(); active > command.Version {
			return fmt.Errorf("%w: the backup uses version %d of the commands, this program supports up to %d: restore with %s", command.ErrUnknown, active, command.Version, knowing(v, active))
		}
		if ring, err = v.Ring(); err != nil && !errors.Is(err, state.ErrNotFound) {
			return err
		}
		logs, err = v.EveryLog()
		return err
	})
	if err != nil {
		return r, err
	}
	for i, name := range logs {
		o.Progress("audit logs", i, len(logs))
		if err := o.archive.Complete(ctx, s.Log(name)); err != nil {
			return r, err
		}
	}
	o.Progress("audit logs", len(logs), len(logs))
	if o.own != nil {
		r.keys, r.lent = o.own, true
		err = o.keys.Has(ctx, o.own.RingSum())
	} else {
		r.keys, err = o.keys.Restore(ctx, o.secret, ring.GetSum(), dir, rand.Reader, func(k *keys.Store) error {
			_, err := k.AddFile(sealFile)
			return err
		})
	}
	if err != nil {
		return r, err
	}
	return r, o.proveLogs(ctx, r)
}

// goBack to a time in the place of the newest state, but for what must not go back.
func (o *source) goBack(ctx context.Context, dir string, r *rebuilt, until time.Time) error {
	o.Progress("state", 0, 1)
	then, err := o.archive.Until(ctx, until, filepath.Join(dir, "then.db"))
	if err != nil {
		return err
	}
	if err = r.goesTo(then); err == nil {
		err = then.Inherit(r.State)
	}
	if err = errors.Join(err, then.Close(), r.State.Close()); err != nil {
		return err
	}
	if err := os.Rename(then.Path(), r.Path()); err != nil {
		return err
	}
	r.State, err = state.Open(r.Path(), false)
	return err
}

// proveLogs holds each audit log against the checkpoint that its cluster has signed.
func (o *source) proveLogs(ctx context.Context, r *rebuilt) error {
	signed, err := o.archive.Signed(ctx, o.branch)
	if err != nil {
		return err
	}
	for name, text := range signed {
		log := r.Log(name)
		h, err := log.Head()
		if err != nil {
			return err
		}
		c, err := audit.ParseCheckpoint([]byte(text))
		if err != nil {
			return fmt.Errorf("%w: the checkpoint of %s: %w", backup.ErrDamaged, h.Origin, err)
		}
		root, err := audit.Root(c.Size, log)
		if err != nil || c.Origin != h.Origin || root != c.Root {
			return fmt.Errorf("%w: the audit log %s does not extend the checkpoint that was signed at %d events: %v", backup.ErrDamaged, h.Origin, c.Size, err)
		}
		r.logs++
		known, err := verifiers(r.keys, h.Origin)
		if err != nil {
			return err
		}
		if _, err := audit.VerifyCheckpoint([]byte(text), h.Origin, known); err == nil { // else the key was retired since
			r.proved++
		}
	}
	return nil
}

func verifiers(k *keys.Store, origin string) (note.Verifiers, error) {
	texts, err := k.Verifiers(origin)
	if err != nil {
		return nil, err
	}
	var all []note.Verifier
	for _, text := range texts {
		v, err := note.NewVerifier(text)
		if err != nil {
			return nil, err
		}
		all = append(all, v)
	}
	return note.VerifierList(all...), nil
}

// Restore the newest state of a backup, or an earlier one, into the directory of a new node,
// which is the cluster from then on: others join it. Nothing is left of a restore that is refused; one
// that was interrupted goes on where it is called again. Errors: ErrData, package backup's.
func Restore(ctx context.Context, r Restoring, now time.Time) (out *Restored, err error) {
	if r.Data, err = filepath.Abs(r.Data); err != nil {
		return nil, err
	}
	if r.SealFile, err = keyFile(r.SealFile, r.Data); err != nil {
		return nil, err
	}
	o, err := r.open(ctx)
	if err != nil {
		return nil, err
	}
	copies := int64(1)
	if !r.Until.IsZero() {
		copies = 3 // the newest, that of then, and the proof that it leads on
	}
	if err := o.room(ctx, r.Data, copies); err != nil {
		return nil, err
	}
	if err := r.begin(); err != nil {
		return nil, err
	}
	if err := harden(); err != nil { // before there is a key
		return nil, err
	}
	defer func() {
		if err != nil && ctx.Err() == nil {
			err = errors.Join(err, r.wipe(), os.Remove(filepath.Join(r.Data, restoring)))
		}
	}()
	s, err := o.rebuild(ctx, r.Data, r.SealFile)
	if err != nil {
		return nil, err
	}
	newest := s.until
	if !r.Until.IsZero() {
		err = o.goBack(ctx, r.Data, s, r.Until)
	}
	out = &Restored{Cluster: o.archive.Cluster, Data: r.Data, SealFile: r.SealFile, Index: s.index, Until: s.until, Erased: newest}
	if err == nil {
		out.Pictures, err = s.pictures()
	}
	if err == nil {
		err = r.goOn(ctx, o, s, out, now)
	}
	return out, errors.Join(err, s.close())
}

// begin in a directory that is new or empty, or where this was begun before.
func (r *Restoring) begin() error {
	mark := filepath.Join(r.Data, restoring)
	b, err := os.ReadFile(mark)
	if err == nil {
		if before := strings.TrimSpace(string(b)); before != r.SealFile {
			return fmt.Errorf("%w: the interrupted restore into %s was begun with --seal-file %s: repeat it with that", ErrData, r.Data, before)
		}
		return r.wipe()
	}
	if !errors.Is(err, fs.ErrNotExist) {
		return denied(r.Data, err)
	}
	if err := vacant(r.Data, "a backup can only be restored into a new or empty directory"); err != nil {
		return err
	}
	if err := newKeyFile(r.SealFile); err != nil {
		return err
	}
	if err := disk.MkdirAll(r.Data); err != nil {
		return err
	}
	return disk.WriteFile(mark, []byte(r.SealFile+"\n"), 0o600)
}

// vacant says whether a directory is new or empty, and why it must be.
func vacant(dir, why string) error {
	files, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	for _, f := range files {
		if f.Name() != lostFound {
			return fmt.Errorf("%w: %s is not empty (it contains %s): %s", ErrData, dir, f.Name(), why)
		}
	}
	return nil
}

// wipe what was made so far.
func (r *Restoring) wipe() error {
	files, err := os.ReadDir(r.Data)
	if err != nil {
		return err
	}
	errs := []error{ignored(os.Remove(r.SealFile), fs.ErrNotExist)}
	for _, f := range files {
		if name := f.Name(); name != lostFound && name != restoring {
			errs = append(errs, os.RemoveAll(filepath.Join(r.Data, name)))
		}
	}
	return errors.Join(errs...)
}

func ignored(err, what error) error {
	if errors.Is(err, what) {
		return nil
	}
	return err
}

// pictures that the state names: the node fetches them, those first that are asked for.
func (r *rebuilt) pictures() (n int, err error) {
	for after := ""; ; {
		names, err := r.BlobNames(after, 1000)
		if err != nil || len(names) == 0 {
			return n, err
		}
		n, after = n+len(names), names[len(names)-1]
	}
}

// goOn as a cluster of one node, under a new epoch of the audit logs. It has the id of a
// former member and a key of its own, so that nobody takes the former one for it.
func (r *Restoring) goOn(ctx context.Context, o *source, s *rebuilt, out *Restored, now time.Time) error {
	f := &nodeFile{Format: nodeFormat, Cluster: out.Cluster, UID: os.Getuid(), SealFile: r.SealFile}
	var epoch uint64
	var members []*command.Member
	err := s.View(func(v *state.View) error {
		founded, err := v.Founded()
		if err != nil {
			return err
		}
		f.Node, epoch = founded.Node, max(1, v.Epoch())
		members, err = v.Members()
		return err
	})
	if err != nil {
		return err
	}
	out.Epoch = max(epoch, o.begun) + 1
	members = slices.DeleteFunc(members, func(m *command.Member) bool { return m.RemovedNs != 0 })
	if len(members) > 0 {
		f.Node = members[0].Id
	}
	out.Node = f.Node
	newest, _ := s.Applied() // of the backup, where the state went back
	acts := offlineActs{node: f.Node, now: now}
	row, err := r.writesTo(s)
	if err != nil {
		return err
	}
	for next := epoch + 1; next <= out.Epoch; next++ { // more than one where a cluster was restored and never wrote
		e := offlineEvent(audit.BackupRestore, "cluster", out.Cluster, now)
		e.Facts = map[string]string{"index": fmt.Sprint(out.Index), "until": out.Until.Format(time.RFC3339), "branch": fmt.Sprint(o.branch),
			"newest": fmt.Sprint(newest), "approved": strings.Join(r.Approved, ",")}
		acts.add(command.Type_START_EPOCH, &command.StartEpoch{Epoch: next, Reason: "restored"}, e)
	}
	if len(members) > 0 {
		key, err := r.certify(s, f, now)
		if err != nil {
			return err
		}
		acts.add(command.Type_CHANGE_MEMBER, &command.ChangeMember{Node: f.Node, Key: key}, offlineEvent(audit.NodeMemberChange, "node", f.Node, now))
		for _, m := range members[1:] {
			out.Former = append(out.Former, m.Id)
			acts.add(command.Type_REMOVE_MEMBER, &command.RemoveMember{Node: m.Id}, offlineEvent(audit.NodeMemberRemove, "node", m.Id, now))
		}
	}
	if row != nil {
		acts.add(command.Type_SET_BACKUP, &command.SetBackup{Backup: row}, offlineEvent(audit.BackupCreate, "backup", "", now))
	}
	if acts.err != nil {
		return acts.err
	}
	c := cluster.Config{Dir: filepath.Join(r.Data, "raft"), Cluster: out.Cluster, ID: f.Node, State: s.State, Log: slog.New(slog.DiscardHandler)}
	if err := cluster.Restore(c, func(*state.State) ([]*command.Command, error) { return acts.commands, nil }); err != nil {
		return err
	}
	o.Progress("cluster", 0, 1)
	// From here on the former cluster is refused.
	first, err := s.Log(audit.System).Hash(0)
	if err != nil {
		return err
	}
	if err := o.archive.Begin(ctx, out.Epoch, first.String()); errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("%w: somebody else has just restored it: if that was a mistake, run the restore again", backup.ErrBranch)
	} else if err != nil {
		return fmt.Errorf("the backup cannot be taken over from the former cluster, which must be refused there from now on: make it writable: %w", err)
	}
	o.Progress("cluster", 1, 1)
	return cmp.Or(f.write(r.Data), os.Remove(filepath.Join(r.Data, restoring)), disk.SyncDir(r.Data))
}

// writesTo says where the backup goes on: where it came from. nil: it did before.
func (r *Restoring) writesTo(s *rebuilt) (*command.Backup, error) {
	var old *command.Backup
	if err := s.View(func(v *state.View) (err error) { old, err = v.Backup(); return err }); err != nil {
		return nil, ignored(err, state.ErrNotFound)
	}
	to := r.targets()
	for _, l := range []*backup.Location{&to.Data, &to.Keys} {
		if l.Remote() {
			continue
		}
		path, err := filepath.Abs(l.Address)
		if err != nil {
			return nil, err
		}
		l.Address = path
	}
	if old.Target == to.Data.Address && old.Keys == to.Keys.Address && len(old.Access) == 0 { // a store's credentials may be new
		return nil, nil
	}
	row, err := to.Row(s.keys)
	if err != nil {
		return nil, err
	}
	row.Key, row.Receiver, row.EnabledNs = old.Key, old.Receiver, old.EnabledNs
	return row, nil
}

// certify the node anew, and give the SHA-256 of its key.
func (r *Restoring) certify(s *rebuilt, f *nodeFile, now time.Time) ([]byte, error) {
	var row *command.Authority
	if err := s.View(func(v *state.View) (err error) { row, err = v.Authority(); return err }); err != nil {
		return nil, err
	}
	a, err := member.Latest(s.keys, row)
	if err != nil {
		return nil, err
	}
	identity, err := member.OpenIdentity(filepath.Join(r.Data, "peer"))
	if err != nil {
		return nil, err
	}
	request, err := identity.Request()
	if err != nil {
		return nil, err
	}
	cert, err := a.Issue(request, f.Cluster, f.Node, now, rand.Reader)
	if err != nil {
		return nil, err
	}
	key := pki.Fingerprint(cert)
	return key[:], identity.Certify(cert.Raw, a.Certificate.Raw)
}
