package state

import (
	"bytes"
	"crypto/sha256"
	"math"
	"slices"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// sharerKey returns the key which says that a subject has presented a document, or is a true match of an entry.
func sharerKey(tenant string, index []byte, subject string) []byte {
	return table.Key(tenant, string(index)+subject)
}

func entryIndex(list, entry string) []byte {
	sum := sha256.Sum256(table.Key(list, entry))
	return sum[:]
}

// Sharers returns the subjects that have presented a document.
func (v *View) Sharers(tenant string, document []byte) []string {
	return loadSharers(v, tenant, document)
}

func loadSharers(r db.Scanner, tenant string, index []byte) (subjects []string) {
	prefix := sharerKey(tenant, index, "")
	r.Scan(table.Sharers, prefix, nil, func(k, _ []byte) bool {
		subjects = append(subjects, string(k[len(prefix):]))
		return true
	})
	return subjects
}

// HasDocument reports whether a document was presented in a session.
func HasDocument(s *command.Session, document []byte) bool {
	return slices.ContainsFunc(s.Marks.GetDocuments(), func(d []byte) bool { return bytes.Equal(d, document) })
}

// mark sets a session's marks, and indexes its documents. New pictures do not make an earlier document forgotten.
func (a *applier) mark(s *command.Session, m *command.Marks) error {
	documents := slices.Concat(s.Marks.GetDocuments(), m.Documents)
	importedFaces := slices.Compact(slices.Sorted(slices.Values(slices.Concat(s.Marks.GetImportedFaces(), m.ImportedFaces))))
	s.Marks = proto.CloneOf(m)
	s.Marks.Documents, s.Marks.ImportedFaces = nil, importedFaces
	for _, record := range importedFaces {
		a.Put(table.Sharers, sharerKey(s.Tenant, importedFaceIndex(record), s.Subject), nil)
	}
	for _, d := range documents {
		if len(d) != sha256.Size {
			return rule.Refuse(Malformed)
		}
		if !HasDocument(s, d) {
			s.Marks.Documents = append(s.Marks.Documents, d)
			a.Put(table.Sharers, sharerKey(s.Tenant, d, s.Subject), nil)
		}
	}
	return nil
}

// indexesOfMarks returns what a session's marks are found by among the sharers.
func indexesOfMarks(m *command.Marks) [][]byte {
	all := slices.Clone(m.GetDocuments())
	for _, record := range m.GetImportedFaces() {
		all = append(all, importedFaceIndex(record))
	}
	return all
}

// unmark deletes a session's marks, past and finding. It removes the subject from the sharers of those documents.
func (a *applier) unmark(s *command.Session) {
	for _, d := range indexesOfMarks(s.Marks) {
		a.Del(table.Sharers, sharerKey(s.Tenant, d, s.Subject))
	}
	a.delIfStored(table.Findings, FindingKey(s))
	s.Marks, s.Past = nil, nil
}

// indexDocuments makes a subject a sharer of the documents in all its sessions.
func (a *applier) indexDocuments(tenant, subject string) error {
	ids, _ := a.keySuffixes(table.SessionsBySubject, append(table.Key(tenant, subject), 0), "", math.MaxInt)
	for _, id := range ids {
		s, err := db.LoadOptional[command.Session](a, table.Sessions, table.Key(tenant, id))
		if err != nil {
			return err
		}
		for _, d := range indexesOfMarks(s.GetMarks()) {
			a.Put(table.Sharers, sharerKey(tenant, d, subject), nil)
		}
	}
	return nil
}

// delIfStored deletes a row that only newer versions write, without changing the hash of older ones.
func (a *applier) delIfStored(t table.Table, k []byte) {
	if a.Get(t, k) != nil {
		a.Del(t, k)
	}
}

// storeJudgement stores a new judgement, and indexes it if it is a true match.
func (a *applier) storeJudgement(j Judged) error {
	if a.revise(a.Tenant, j.Subject); j.Same && !rule.IsLegacy(a, sinceFindings) {
		a.Put(table.Sharers, sharerKey(a.Tenant, entryIndex(j.List, j.Entry), j.Subject), nil)
		a.requestFollowUp(a.Tenant, j.Subject)
	}
	return a.Store(table.Judgements, j.key(a.Tenant), j.Judgement)
}

// deleteJudgement deletes the judgement with the key k.
func (a *applier) deleteJudgement(k []byte) {
	parts := table.SplitKey(k, 4)
	a.Del(table.Judgements, k)
	a.delIfStored(table.Sharers, sharerKey(parts[0], entryIndex(parts[2], parts[3]), parts[1]))
}

// matchesOfOthers returns the true matches on the given entries of all subjects but those of person.
func matchesOfOthers(r db.Scanner, tenant string, person []string, entries map[entryKey]bool) (found []EarlierMatch, err error) {
	if !isBackfillDone(r, table.FilingKey(tenant)) {
		return scanMatchesOfOthers(r, tenant, person, entries)
	}
	for e := range entries {
		for _, subject := range loadSharers(r, tenant, entryIndex(e.list, e.entry)) {
			j, err := db.LoadOptional[command.Judgement](r, table.Judgements, table.Key(tenant, subject, e.list, e.entry))
			if err != nil {
				return nil, err
			}
			if j.GetSame() && !slices.Contains(person, subject) {
				found = append(found, EarlierMatch{Judged: Judged{j, subject, e.list, e.entry}, OfOther: true})
			}
		}
	}
	slices.SortFunc(found, func(a, b EarlierMatch) int { return bytes.Compare(a.key(tenant), b.key(tenant)) })
	return found, nil
}

// Accused is a session that a confirmed finding or a blocklist entry is about.
type Accused struct {
	Subject string // that has the finding or the entry
	Source  string // the session of a finding, or the entry
	Session string
	SinceNs int64
}

// AllAccused returns those of a tenant.
func (v *View) AllAccused(tenant string) (all []Accused, err error) {
	v.Scan(table.Findings, append(table.Key(tenant), 0), nil, func(k, row []byte) bool {
		if !bytes.Contains(row, []byte(FindingConfirmed)) { // most are not, and need not be decoded
			return true
		}
		f := &command.Finding{}
		if err = proto.Unmarshal(row, f); err != nil {
			err = db.CorruptRowError(table.Findings, k, err)
		} else if f.State == FindingConfirmed {
			all = append(all, Accused{table.SplitKey(k, 3)[1], f.Session, f.Session, f.SinceNs})
		}
		return err == nil
	})
	if err != nil {
		return nil, err
	}

	entries, err := v.Blocklist(tenant, "", math.MaxInt)
	for _, b := range entries {
		if b.Session != "" {
			all = append(all, Accused{b.Subject, b.Id, b.Session, b.CreatedNs})
		}
	}
	return all, err
}
