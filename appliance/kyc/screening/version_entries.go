package screening

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/appliance/kyc/table"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// Entries returns up to limit entries of a list's active version, in the order of their IDs, and how many there are. It
// skips the first offset. If text is not empty, only entries count whose ID and names have all its words.
func (s *Service) Entries(ctx context.Context, c access.Caller, name, text string, offset, limit int) (page []*list.Entry, total int, err error) {
	if _, err := s.List(ctx, c, name); err != nil {
		return nil, 0, err
	}
	v, err := s.activeVersion(ctx, c.Tenant, name)
	if err != nil {
		return nil, 0, err
	}
	all, words := v.allEntries(), strings.Fields(foldWords(text))
	for i := range all {
		if len(words) > 0 && !hasWords(&all[i], words) {
			continue
		}
		if total++; total > offset && len(page) < limit {
			page = append(page, &all[i])
		}
	}
	return page, total, nil
}

func hasWords(e *list.Entry, words []string) bool {
	text := e.ID
	for _, n := range e.Names {
		text += " " + n.Text
	}
	text = foldWords(text)
	return !slices.ContainsFunc(words, func(word string) bool { return !strings.Contains(text, word) })
}

// latestVersion returns the version that a change of one entry starts from. Changes thus add up until they are activated.
func latestVersion(l *command.List) *command.ListVersion { return cmp.Or(l.Waiting, l.Active) }

// IsEditable reports whether single entries of l can be changed.
func IsEditable(l *command.List) bool { return latestVersion(l).GetFormat() == string(list.Own) }

// table returns the rows of the latest version of l.
func (s *Service) table(ctx context.Context, l *command.List) (list.Table, error) {
	if !IsEditable(l) {
		return nil, problem.New(problem.BadValue, "only the entries of a list of your own can be changed").WithAdvice("import a file of your own first")
	}
	files, err := s.storedFiles(l.Tenant, latestVersion(l))
	if err != nil {
		return nil, err
	}
	m, err := readMapping(ctx, files)
	if err != nil {
		return nil, err
	}
	if m == nil {
		return list.ReadTable(ctx, nil, files[0])
	}
	return list.ReadTable(ctx, &m.Mapping, files[0])
}

// EntryCells returns the list.EntryFields of an entry in the latest version of l, or nil if that has no such entry.
func (s *Service) EntryCells(ctx context.Context, l *command.List, entry string) ([]string, error) {
	t, err := s.table(ctx, l)
	if i := t.Find(entry); i >= 0 {
		return t[i], nil
	}
	return nil, err
}

// EntryChange adds, changes or removes one entry of a bank's own list.
type EntryChange struct {
	Entry  string            // empty to add one
	Cells  map[string]string // by list.EntryFields; the others stay as they are, and so does an entry's id
	Remove bool
}

// ChangeEntry imports a list with one change as its pending version, to which all guards of an import apply.
func (s *Service) ChangeEntry(ctx context.Context, c access.Caller, name string, change EntryChange, idem *proposal.Idempotency) (*command.List, error) {
	l, err := s.List(ctx, c, name)
	if err != nil {
		return nil, err
	}
	if done, err := proposal.LookupReplay(s.State, c.Client, idem); err != nil || done != nil {
		return l, err
	}
	// The caller would become its importer, so that the first importer could approve their own change.
	if l.Waiting.GetSecond() && l.Waiting.ImportedBy.GetId() != c.Client {
		return nil, problem.New(problem.SecondPerson, "another person's version of the list waits for four-eyes approval").
			WithAdvice("activate that version, or import a file in its place")
	}
	t, err := s.table(ctx, l)
	if err != nil {
		return nil, err
	}
	if t, err = change.apply(t); err != nil {
		return nil, err
	}
	u, err := s.NewUpload(c)
	if err != nil {
		return nil, err
	}
	defer u.Drop()
	u.edited = l
	if err := u.Add(ctx, "changed entries.csv", bytes.NewReader(t.CSV())); err != nil {
		return nil, err
	}
	l, err = u.Import(ctx, name, nil, idem)
	if bad := (*table.BadRows)(nil); errors.As(err, &bad) { // the caller has never seen the file's lines
		var texts []string
		for _, row := range bad.First[:min(len(bad.First), len(list.EntryFields()))] {
			texts = append(texts, row.Err.Error())
		}
		return nil, problem.New(problem.BadValue, "%s", strings.Join(texts, "; "))
	}
	return l, err
}

func (c EntryChange) apply(t list.Table) (list.Table, error) {
	i, fields := t.Find(c.Entry), list.EntryFields()
	switch {
	case c.Entry == "" && !c.Remove:
		i, t = len(t), append(t, make([]string, len(fields)))
	case i < 0:
		return nil, problem.New(problem.NotFound, "the list has no such entry")
	case c.Remove && len(t) == 1:
		return nil, problem.New(problem.LastOne, "a list needs an entry").WithAdvice("add another one first, or leave the list out in the settings")
	case c.Remove:
		return slices.Delete(t, i, i+1), nil
	}
	for j, field := range fields {
		if text, given := c.Cells[field]; given && (field != "id" || c.Entry == "") {
			t[i][j] = strings.ToValidUTF8(text, "\ufffd") // or the file would not be UTF-8
		}
	}
	if strings.TrimSpace(t[i][slices.Index(fields, "name")]) == "" { // an empty row would be skipped
		return nil, problem.New(problem.BadValue, "the name is empty").WithField("name")
	}
	return t, nil
}

// checkUnchanged refuses a change of an entry if the list has changed meanwhile, because it would undo that change.
func (u *Upload) checkUnchanged(ctx context.Context, p *command.ImportList) error {
	if u.edited == nil {
		return nil
	}
	l, err := u.s.List(ctx, u.caller, p.List)
	if err == nil && (p.Against != u.edited.Active.GetId() || l.Waiting.GetId() != u.edited.Waiting.GetId()) {
		return proposal.Refusal(state.ListChanged)
	}
	return err
}
