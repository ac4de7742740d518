package screening

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/base/usertext"
	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/cluster/replica"
	"gatehouse/store/audit"
	"gatehouse/store/blob"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/keys"
)

const (
	// MaxFile is the size limit of a list file in bytes. The largest public one, OpenSanctions' default collection,
	// has about 3 GB.
	MaxFile = 8 << 30
	// MaxFiles is the maximum number of files in one list.
	MaxFiles = 8
	// maxFileName is the character limit of a file name.
	maxFileName = 100
)

// Upload holds the files of a list that is being uploaded. They are stored encrypted like pictures, and
// nothing refers to them until they are imported.
type Upload struct {
	s       *Service
	caller  access.Caller
	tenant  *keys.Tenant
	key     *keys.Subject
	subject *command.Subject
	version *command.ListVersion
	sums    [][sha256.Size]byte // SHA-256 of each file
	kept    bool
	reading *list.Reading
	mapping list.Mapping
	edited  *command.List // the list as it was when its entry was changed; nil for a file

	encoding    string
	unconverted *command.ListVersion // holds the uploaded file once decode has replaced it
}

// NewUpload starts an upload. The caller must call Drop when done.
func (s *Service) NewUpload(c access.Caller) (*Upload, error) {
	t, err := s.tenantKey(c.Tenant)
	if err != nil {
		return nil, err
	}
	now := s.Now()
	d := &Upload{s: s, caller: c, tenant: t, version: &command.ListVersion{Id: id.New(id.List, now, s.Rand)},
		subject: &command.Subject{Id: id.New(id.Subject, now, s.Rand), Tenant: c.Tenant, CreatedNs: now.UnixNano()}}
	d.key, d.subject.Key, err = t.NewSubject(d.subject.Id)
	d.version.Subject = d.subject.Id
	return d, err
}

// blobHeader returns the blob header of one of a version's files.
func blobHeader(tenant string, v *command.ListVersion, file int) blob.Header {
	return blob.Header{Tenant: tenant, Subject: v.Subject, Object: v.Id + "." + strconv.Itoa(file), KeyID: v.Subject,
		KeyVersion: 1, Class: "application/octet-stream"}
}

// Add stores one file.
func (u *Upload) Add(ctx context.Context, name string, body io.Reader) error {
	if name = path.Base(strings.ReplaceAll(name, `\`, "/")); name == "." { // the sender gave no name
		name = "the file"
	}
	if !utf8.ValidString(name) || utf8.RuneCountInString(name) > maxFileName {
		return problem.New(problem.BadValue, "a file's name must have at most %d characters", maxFileName).WithField("file")
	}
	name = usertext.OneLine(name) // it goes into the audit log
	if len(u.version.Files) == MaxFiles {
		return problem.New(problem.BadValue, "a list has at most %d files", MaxFiles).WithField("file")
	}
	return u.store(ctx, name, body)
}

func (u *Upload) store(ctx context.Context, name string, body io.Reader) error {
	n := len(u.version.Files)
	hash := sha256.New()
	ref, err := u.s.Copies.Put(ctx, u.key, blobHeader(u.caller.Tenant, u.version, n), io.TeeReader(body, hash), MaxFile)
	switch {
	case errors.Is(err, blob.ErrTooLarge):
		return problem.New(problem.TooLarge, "%s is too large", name).WithField("file").WithLimit(fmt.Sprintf("%d bytes", int64(MaxFile)))
	case errors.Is(err, blob.ErrEmpty) && list.MayBeEmpty(name):
		return nil
	case errors.Is(err, blob.ErrEmpty):
		return problem.New(problem.NotAList, "%s is empty", name).WithField("file")
	case errors.Is(err, blob.ErrFull):
		return problem.New(problem.DiskFull, "there is not enough disk space for the list").WithCause(err)
	case errors.Is(err, replica.ErrOneCopy):
		p := problem.New(problem.Unavailable, "cannot replicate the list to another node of the cluster").WithCause(err)
		p.After = time.Second
		return p
	case err != nil:
		return err
	}
	u.version.Files = append(u.version.Files, &command.ListFile{Name: name, Blob: ref.Name, Stored: ref.Stored, Size: ref.Size})
	if name != mappingFile {
		u.sums = append(u.sums, [sha256.Size]byte(hash.Sum(nil)))
	}
	return nil
}

// Sum returns a hash of all files added so far.
func (u *Upload) Sum() []byte {
	h := sha256.New()
	for _, one := range u.sums {
		h.Write(one[:])
	}
	return h.Sum(nil)
}

// Reading returns how Import understood a bank's own list, or nil for any other list.
func (u *Upload) Reading() *list.Reading { return u.reading }

// Drop deletes the files unless they were imported. The node's sweep collects any that remain.
func (u *Upload) Drop() {
	unused := u.unconverted.GetFiles()
	if !u.kept {
		unused = slices.Concat(unused, u.version.Files)
	}
	for _, f := range unused {
		if err := u.s.Copies.Discard(f.Blob); err != nil {
			u.s.Log.Warn("an unused file of a list could not be removed yet", "error", err)
		}
	}
}

// Import imports the files as a new, pending version of a list. An empty name is derived from the files. If
// sums, the publisher's checksums, are given, each file must match one. If the entries equal the active
// version's, that version is confirmed as current.
func (u *Upload) Import(ctx context.Context, name string, sums [][sha256.Size]byte, idem *proposal.Idempotency) (*command.List, error) {
	s, v := u.s, u.version
	if len(v.Files) == 0 {
		return nil, problem.New(problem.BadValue, "a list needs a file").WithField("file")
	}
	for i, f := range v.Files {
		if len(sums) > 0 && !slices.Contains(sums, u.sums[i]) {
			return nil, problem.New(problem.DigestMismatch, "the SHA-256 of %s is %x, which was not published", f.Name,
				u.sums[i]).WithField("sha256").WithAdvice("download the file again")
		}
	}
	if err := u.decode(ctx); err != nil {
		return nil, err
	}
	l, err := u.read(ctx)
	if err != nil {
		return nil, err
	}
	u.version.Tidied, u.version.Series = l.Tidied, l.Series
	u.reading = l.Reading
	if name == "" {
		name = defaultName(l, v.Files)
	}
	if name != sanitiseName(name) || name == "" {
		return nil, problem.New(problem.BadValue, "the name of a list must be 1 to 64 characters of a–z, 0–9 and dashes").WithField("list")
	}
	p := &command.ImportList{List: name, Version: v, Subject: u.subject}
	before, err := s.activeVersion(ctx, u.caller.Tenant, name)
	if err != nil {
		return nil, err
	}
	if before != nil {
		p.Against = before.version.Id
	}
	if err := u.fillStats(l, before); err != nil {
		return nil, err
	}
	if v.FirstSanctions, err = s.bringsFirstSanctions(ctx, u.caller.Tenant, l); err != nil {
		return nil, err
	}
	if err := s.keepContent(u.tenant, v, u.sums); err != nil {
		return nil, err
	}
	if err := u.checkUnchanged(ctx, p); err != nil {
		return nil, err
	}
	a, err := s.Propose(ctx, u.caller, command.Type_IMPORT_LIST, p, idem, u.importEvent(name, before))
	if err != nil {
		var refused *problem.Problem
		u.kept = !errors.As(err, &refused) // the outcome is unknown, so the command may still refer to the files
		return nil, err
	}
	if u.kept = a.Id == v.Id; u.kept {
		s.cache.keep(u.caller.Tenant, v, l)
	}
	return s.loadList(u.caller.Tenant, name)
}

// fillStats fills in the version's statistics and its changes from the previous version.
func (u *Upload) fillStats(l *list.List, before *loadedVersion) error {
	v := u.version
	v.Format, v.Entries, v.Unread = string(l.Format), uint64(len(l.Entries)), uint64(l.Unread)
	if !l.Published.IsZero() {
		v.PublishedNs = l.Published.UnixNano()
	}
	sortEntries(l.Entries)
	hash := sha256.New()
	for _, e := range l.Entries {
		v.Names += uint64(len(e.Names))
		io.WriteString(hash, e.ID+"\x00")
		hash.Write(e.Sum[:])
		if e.Terms != nil {
			fmt.Fprintf(hash, "%q%q", e.Terms.Offices, e.Terms.Sanctions)
		}
	}
	var err error
	if v.Sum, err = u.tenant.BlindIndex("list", hash.Sum(nil)); err != nil {
		return err
	}
	v.Loss = computeLoss(before.allEntries(), l.Entries, u.s.Now())
	v.Older = before != nil && isOFAC(l.Format) && isOFAC(list.Format(before.version.Format)) && lacksNewest(before.entries, l.Entries)
	for c := range diff(before.allEntries(), l.Entries) {
		switch {
		case c.Before == nil:
			v.Added++
		case c.After == nil:
			v.Removed++
		default:
			v.Changed++
		}
	}
	return nil
}

func (u *Upload) importEvent(name string, before *loadedVersion) *command.Event {
	v := u.version
	e := proposal.Event(u.caller, audit.ListImport, "list", name)
	number := func(n uint64) string { return strconv.FormatUint(n, 10) }
	e.Facts = map[string]string{"version": v.Id, "format": v.Format, "entries": number(v.Entries), "names": number(v.Names),
		"added": number(v.Added), "changed": number(v.Changed), "removed": number(v.Removed)}
	if v.PublishedNs > 0 {
		e.Facts["published"] = time.Unix(0, v.PublishedNs).UTC().Format(time.DateOnly)
	}
	if before != nil && slices.Equal(before.version.Sum, v.Sum) {
		e.Facts["confirms"] = "true"
	}
	u.s.addContent(e, "content", v.Id)
	if v.Format != string(list.Own) { // a short own list could be guessed from its hash
		for i, name := range FileNames(v) {
			e.Facts["file_"+strconv.Itoa(i+1)] = name + " sha256:" + hex.EncodeToString(u.sums[i][:])
		}
	}
	return e
}

// defaultName derives a list's name from its content or, failing that, its file name.
func defaultName(l *list.List, files []*command.ListFile) string {
	switch l.Format {
	case list.OpenSanctions: // all its collections have the same file names, and the PEPs must not replace the sanctions
		peps := 0
		for i := range l.Entries {
			if isPEP(&l.Entries[i]) {
				peps++
			}
		}
		if peps*4 >= len(l.Entries)*3 {
			return "opensanctions-peps"
		}
	case list.OFAC, list.OFACAdvanced, list.OFACShort, list.OFACEnhanced:
		if isConsolidated(l.Series, files) {
			return "ofac-consolidated"
		}
		return "ofac-sdn"
	case list.Own:
		return sanitiseName(strings.TrimSuffix(files[0].Name, path.Ext(files[0].Name)))
	}
	return string(l.Format)
}

// sanitiseName reduces name to the characters and length allowed in a list name.
func sanitiseName(name string) string {
	name = strings.Map(func(r rune) rune {
		if r >= 'a' && r <= 'z' || r >= '0' && r <= '9' {
			return r
		}
		return '-'
	}, strings.ToLower(name))
	return name[:min(len(name), 64)]
}
