package screening

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/strictyaml"
	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/appliance/kyc/screening/match"
	"gatehouse/appliance/kyc/table"
	"gatehouse/store/command"
	"gatehouse/store/textfile/charset"
)

const (
	// mappingFile names the last file of a version that is list.List.Mapped, or has unfound entries: its storedMapping as
	// JSON. No uploaded file's name has a slash.
	mappingFile = "gatehouse/mapping.json"
	// maxMistakeBytes limits the mistakes in a problem as JSON, because clients read 64 KiB of a problem.
	maxMistakeBytes = 40 << 10
)

// storedMapping says how a version was read.
type storedMapping struct {
	list.Mapping
	// Ignored is list.List.Ignored, so that a node can warn without parsing the list.
	Ignored []string `json:"ignored,omitempty"`
	// Unfound holds the IDs of the entries that raised no alert under one of their own names at the import.
	Unfound []string `json:"unfound,omitempty"`
}

// FileNames returns the names of the files that were uploaded for a version.
func FileNames(v *command.ListVersion) []string {
	all := []string{}
	for _, f := range v.Files {
		if f.Name != mappingFile {
			all = append(all, f.Name)
		}
	}
	return all
}

// ParseColumns parses the parameter columns of an upload, which maps headers to some of fields.
func ParseColumns(query string, fields []string) ([]table.Column, error) {
	all, err := table.ParseColumns(query, fields)
	if err != nil {
		return nil, problem.New(problem.BadValue, "%v", err).WithField("columns")
	}
	return all, nil
}

// MapColumns says what the columns of a bank's own list hold. With strict, Import refuses any other that is unknown.
func (u *Upload) MapColumns(query string, strict bool) (err error) {
	u.mapping.Strict = strict
	u.mapping.Columns, err = ParseColumns(query, list.OwnFields())
	return err
}

// read parses and checks the uploaded files, and stores the mapping beside them if other nodes need it.
func (u *Upload) read(ctx context.Context) (l *list.List, err error) {
	if u.mapping.Salt, err = u.tenant.BlindIndex("list", []byte("entry ids")); err != nil {
		return nil, err
	}
	s := u.s
	corrected, err := s.isCorrected()
	if err != nil {
		return nil, err
	}
	u.mapping.Provisional = !corrected
	u.mapping.Extras = true
	u.mapping.Day = s.Now().UTC().Format(time.DateOnly)
	earlier, files := s.cache.longest(u.caller.Tenant), s.files(u.caller.Tenant, u.version, u.key)
	if l, err = list.ReadMapped(ctx, earlier, &u.mapping, files...); err == nil {
		err = l.Check(s.Now())
	}
	switch {
	case errors.Is(err, list.ErrOwn):
		return nil, FileProblem(err, problem.NotAList, "correct the file, and import it again")
	case err != nil:
		return nil, FileProblem(err, problem.NotAList, "")
	}

	unfound, err := match.FindUnfound(ctx, l.Entries)
	if err != nil || (!l.Mapped && len(unfound) == 0) {
		return l, err
	}
	b, err := json.Marshal(storedMapping{u.mapping, l.Ignored, unfound})
	if err != nil {
		return nil, err
	}
	return l, u.store(ctx, mappingFile, bytes.NewReader(b))
}

// uploadedFiles returns the files of a stored version without its mapping.
func uploadedFiles(files []list.File) []list.File {
	return slices.DeleteFunc(slices.Clone(files), func(f list.File) bool { return f.Name == mappingFile })
}

// readMapping returns the mapping among the files of a stored version, or nil.
func readMapping(ctx context.Context, files []list.File) (*storedMapping, error) {
	last := files[len(files)-1]
	if last.Name != mappingFile {
		return nil, nil
	}
	r, err := last.Open(ctx)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	var m storedMapping
	if err := json.NewDecoder(r).Decode(&m); err != nil {
		return nil, fmt.Errorf("read the mapping of a list's columns: %w", err)
	}
	return &m, nil
}

// FileProblem converts a *table.Error to a problem of the given kind, which lists the bad rows. It returns other errors
// unchanged.
func FileProblem(err error, k problem.Kind, advice string) error {
	var wrong *table.Error
	if !errors.As(err, &wrong) {
		return err
	}
	p := problem.New(k, "%v", wrong).WithField("file").WithAdvice(advice).WithCause(err)
	if errors.As(err, new(*table.ColumnsError)) {
		p.Next = "say what the columns hold, as in columns=cust_name=name or --column cust_name=name; if these are not headers, put a row above them"
	}
	if undecodable, ok := errors.AsType[*charset.Error](err); ok {
		p.Next = undecodable.Advice()
	}
	if bad := (*table.BadRows)(nil); errors.As(err, &bad) {
		size := 0
		for _, row := range bad.First {
			m := strictyaml.Mistake{Line: row.Line, Text: row.Err.Error()}
			b, _ := json.Marshal(m) // it has only numbers and texts
			if size += len(b) + 1; size > maxMistakeBytes {
				break
			}
			p.Mistakes = append(p.Mistakes, m)
		}
		if more := bad.Count - len(p.Mistakes); more > 0 {
			p.Mistakes = append(p.Mistakes, strictyaml.Mistake{Text: fmt.Sprintf("and %d more", more)})
		}
	}
	return p
}
