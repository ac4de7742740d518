package screening

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"slices"
	"strings"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/keys"
)

// maxFactBytes is how much of a leaf its facts may take before content hashes are left out. The other members of a
// screening's leaf take less than 2 KiB. Only dozens of lists with very long names come near it.
const maxFactBytes = audit.MaxLeaf - 2<<10

// IdentifyLists records the version and the content hash of each list in an audit event.
func (s *Service) IdentifyLists(e *command.Event, lists []Source) {
	for _, l := range lists {
		e.Facts["list_"+l.List] = l.Version
	}
	for _, l := range lists {
		s.addContent(e, "content_"+l.List, l.Version)
	}
}

// addContent adds a version's content hash to an event. If this node has never read the version, it has compared
// nobody with it, and there is no hash.
func (s *Service) addContent(e *command.Event, fact, version string) {
	content, known := s.contents.Load(version)
	if !known {
		return
	}
	e.Facts[fact] = content.(string)
	size := 0
	for name, value := range e.Facts {
		size += len(name) + len(value) + len(`"":"",`)
	}
	if size > maxFactBytes { // a refused leaf would stop the decision
		delete(e.Facts, fact)
	}
}

// Content returns the content hash of a version, or "" if its files cannot be read. Such a version must still be
// shown and undone.
func (s *Service) Content(ctx context.Context, tenant string, v *command.ListVersion) string {
	if _, known := s.contents.Load(v.Id); !known {
		files, err := s.storedFiles(tenant, v)
		if err == nil {
			err = s.hashStored(ctx, tenant, v, files)
		}
		if err != nil {
			s.Log.Warn("cannot hash the files of a list", "version", v.Id, "error", err)
		}
	}
	content, _ := s.contents.Load(v.Id)
	text, _ := content.(string)
	return text
}

// changeEvent returns the event for the activation or undo of a version of l. It identifies the version that takes
// effect, which in an undo is not the one that the fact "version" names.
func (s *Service) changeEvent(ctx context.Context, c access.Caller, action audit.Action, l *command.List, version string) *command.Event {
	e := proposal.Event(c, action, "list", l.Name)
	e.Facts = map[string]string{"version": version}
	var next *command.ListVersion
	fact := "content"
	switch {
	case action == audit.ListActivate && l.Waiting.GetId() == version:
		next = l.Waiting
	case action == audit.ListRollback && l.Active.GetId() == version:
		next, fact = l.Before, "restored_content"
		e.Facts["restored_version"] = cmp.Or(next.GetId(), "none")
	}
	if next != nil {
		if content := s.Content(ctx, c.Tenant, next); content != "" {
			e.Facts[fact] = content
		}
	}
	return e
}

// hashStored computes a version's content hash from its stored files. The state does not hold the hash, so versions
// that an earlier release imported have one too.
func (s *Service) hashStored(ctx context.Context, tenant string, v *command.ListVersion, files []list.File) error {
	if _, known := s.contents.Load(v.Id); known {
		return nil
	}
	var sums [][sha256.Size]byte
	for _, f := range uploadedFiles(files) { // an auditor has no others
		r, err := f.Open(ctx)
		if err != nil {
			return err
		}
		hash := sha256.New()
		_, err = io.Copy(hash, r)
		r.Close()
		if err != nil {
			return err
		}
		sums = append(sums, [sha256.Size]byte(hash.Sum(nil)))
	}
	t, err := s.tenantKey(tenant)
	if err != nil {
		return err
	}
	return s.keepContent(t, v, sums)
}

// keepContent remembers a version's content hash, given the SHA-256 of its files.
func (s *Service) keepContent(t *keys.Tenant, v *command.ListVersion, sums [][sha256.Size]byte) (err error) {
	salt := ""
	if v.Format == string(list.Own) {
		if salt, err = deriveSalt(t); err != nil {
			return err
		}
	}
	s.contents.Store(v.Id, contentHash(salt, sums))
	return nil
}

// contentHash identifies a list's files in a way that sha256sum can repeat: docs/spec/audit-bundle.md specifies it.
func contentHash(salt string, sums [][sha256.Size]byte) string {
	var lines []string
	for _, sum := range sums {
		lines = append(lines, hex.EncodeToString(sum[:]))
	}
	slices.Sort(lines)
	prefix := "sha256:"
	if salt != "" {
		prefix, lines = "salted-sha256:", slices.Insert(lines, 0, salt)
	}
	if len(lines) == 1 {
		return prefix + lines[0]
	}
	sum := sha256.Sum256([]byte(strings.Join(lines, "\n") + "\n"))
	return prefix + hex.EncodeToString(sum[:])
}

// Salt returns the salt in the content hashes of l, or "" unless it is a bank's own list. Without a salt, any reader
// of the log could guess the names in a short list.
func (s *Service) Salt(l *command.List) (string, error) {
	if !slices.Contains([]string{l.Active.GetFormat(), l.Waiting.GetFormat(), l.Before.GetFormat()}, string(list.Own)) {
		return "", nil
	}
	t, err := s.tenantKey(l.Tenant)
	if err != nil {
		return "", err
	}
	return deriveSalt(t)
}

// deriveSalt returns one salt for all of a tenant's lists, so that it outlasts their deleted versions. The other
// values under this label are hashes, so none of them equals this one.
func deriveSalt(t *keys.Tenant) (string, error) {
	salt, err := t.BlindIndex("list", []byte("salt"))
	return hex.EncodeToString(salt), err
}
