// Package unpack turns a tenant's export into files that people and other programs can read: a folder of JSON and
// pictures for each subject, the tenant's settings and lists, and its audit logs.
//
// The export is foreign input. The package must never write outside the new folder, never write a key or a credential's
// secret, and never leave a folder that looks whole unless the whole export was verified.
package unpack

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"strconv"

	"gatehouse/store/blob"
	"gatehouse/store/keys"
	"gatehouse/store/state/table"
	"gatehouse/store/tenantfile"
)

// UnreadableFile lists what could not be decrypted, or is unknown to this release. It exists only if there is any.
const UnreadableFile = "unreadable.jsonl"

// omittedFile lists the tables that only an import needs.
const omittedFile = "omitted.jsonl"

// ErrNoSubject means that the export does not have the subject that was asked for.
var ErrNoSubject = errors.New("the export has no such subject")

// Result counts what was written.
type Result struct {
	Subjects   int `json:"subjects"`
	Sessions   int `json:"sessions"`
	Files      int `json:"files"`
	Events     int `json:"events"`
	Unreadable int `json:"unreadable"`
}

type unpacker struct {
	Result
	manifest *tenantfile.Manifest
	rules    map[string]table.ExportRule
	only     string // the one subject to write, if any
	tenant   *keys.Tenant
	out      *output
	index    *index
}

// Unpack writes the content of an export to the new folder dir, or only that of one subject if subject is not empty. It
// needs constant memory, and leaves nothing behind if it fails.
func Unpack(r *tenantfile.Reader, dir, subject string) (_ *Result, err error) {
	dir = filepath.Clean(dir)
	partial, err := os.MkdirTemp(filepath.Dir(dir), filepath.Base(dir)+".partial-*")
	if err != nil {
		return nil, fmt.Errorf("%s cannot be created: %w", dir, errors.Unwrap(err))
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, os.RemoveAll(partial))
		}
	}()
	u := &unpacker{manifest: &r.Manifest, rules: table.ExportRules(), only: subject}
	if err := u.run(r, partial); err != nil {
		return nil, err
	}
	if subject != "" && u.Subjects == 0 {
		return nil, fmt.Errorf("%w: %s", ErrNoSubject, subject)
	}
	return &u.Result, os.Rename(partial, dir)
}

func (u *unpacker) run(r *tenantfile.Reader, dir string) (err error) {
	var wipe func()
	if u.tenant, wipe, err = keys.OpenExported(u.manifest.Tenant, r.Secrets); err != nil {
		return err
	}
	defer wipe()
	if u.index, err = newIndex(dir); err != nil {
		return err
	}
	defer u.index.close()
	if u.out, err = newOutput(dir); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, u.out.close()) }()

	if err := u.reportTables(); err != nil {
		return err
	}
	for {
		item, err := r.Next()
		switch item := item.(type) {
		case tenantfile.Row:
			err = u.addRow(item)
		case *tenantfile.Blob:
			err = u.addBlob(item)
		case tenantfile.DeletedBlob:
			err = u.addDeletedBlob(item.Name)
		case tenantfile.Leaf:
			err = u.addLeaf(item)
		default:
			if err == io.EOF {
				return errors.Join(u.out.writeJSON("manifest.json", u.manifest), u.out.sync())
			}
		}
		if err != nil {
			return err
		}
	}
}

// subjectKey returns the key of a subject, or nil if the subject is erased or is not to be written.
func (u *unpacker) subjectKey(subject string) (*keys.Subject, error) {
	wrapped := u.index.get(subjectKeys, subject)
	if wrapped == "" {
		return nil, nil
	}
	return u.tenant.Subject(subject, []byte(wrapped))
}

// expectBlob notes where a blob belongs, and whose key decrypts it.
func (u *unpacker) expectBlob(name, subject, file string) error {
	if err := u.index.put(blobSubjects, name, subject); err != nil {
		return err
	}
	return u.index.put(blobFiles, name, file)
}

func (u *unpacker) addBlob(b *tenantfile.Blob) error {
	file := u.index.get(blobFiles, b.Name)
	if file == "" && u.only != "" {
		return nil
	}
	if file == "" {
		return u.reportUnreadable(path.Join("blobs", b.Name), errors.New("no record says what it is"))
	}
	key, err := u.subjectKey(u.index.get(blobSubjects, b.Name))
	if err != nil || key == nil { // an erasure had not reached it yet
		return err
	}
	decrypt := func(w io.Writer) error { return blob.Decrypt(w, key, b, b.Size) }
	at, notPart := strconv.ParseInt(u.index.get(blobOffsets, b.Name), 10, 64)
	if notPart == nil {
		err = u.out.writeAt(file, at, decrypt)
	} else {
		err = u.out.writeFile(file, decrypt)
	}
	if errors.Is(err, blob.ErrDamaged) || errors.Is(err, blob.ErrVersion) {
		return u.reportUnreadable(file, err)
	}
	if at == 0 {
		u.Files++
	}
	return err
}

func (u *unpacker) addDeletedBlob(name string) error {
	if file := u.index.get(blobFiles, name); file != "" {
		return u.out.appendJSON("deleted.jsonl", map[string]string{"file": file})
	}
	return nil
}

// reportUnreadable notes a value or file that is left out, so that one damaged record does not withhold all others.
func (u *unpacker) reportUnreadable(where string, cause error) error {
	u.Unreadable++
	return u.out.appendJSON(UnreadableFile, map[string]string{"in": where, "error": cause.Error()})
}
