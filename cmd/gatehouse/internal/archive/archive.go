// Package archive reads a bank's export of its customers for the pilot and the import, and keeps the mapping that explains it.
//
// It must never guess a status, or overwrite what a person has written into a mapping.
package archive

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"flag"
	"fmt"
	"maps"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/kyc/customerfile"
	"gatehouse/appliance/kyc/imports/batch"
	"gatehouse/appliance/kyc/table"
	"gatehouse/appliance/workstation/folder"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/store/textfile/charset"
)

// Flags holds the flags that say how a file of customers is read.
type Flags struct {
	Pictures, Mapping string
	Encoding          string
	Columns           []table.Column
}

// Define adds the flags to a command.
func (f *Flags) Define(fs *flag.FlagSet) {
	fs.StringVar(&f.Pictures, "pictures", "", "`DIR` at which the paths of pictures start (default: the file's folder)")
	fs.StringVar(&f.Mapping, "mapping", "", "read columns, values, dates and paths as this `FILE` says")
	cli.EncodingVar(fs, &f.Encoding)
	fs.Func("column", "`HEADER=FIELD` reads a column as that field, and HEADER= ignores it; may be repeated", func(text string) error {
		i := strings.LastIndex(text, "=")
		if i < 0 {
			return errors.New("expected a header and a field, such as CUST_NAME=name")
		}
		columns, err := table.ParseColumns(url.QueryEscape(text[:i])+text[i:], fields())
		f.Columns = append(f.Columns, columns...)
		return err
	})
}

// IsSet reports whether a flag was given that only a file of customers can use. A folder's labels have an encoding too.
func (f *Flags) IsSet() bool { return f.Pictures != "" || f.Mapping != "" || len(f.Columns) > 0 }

func fields() []string { return append(customerfile.Fields(), customerfile.HistoryFields()...) }

// Drafting says when a reading writes the mapping, or adds to the one that it was given.
type Drafting int

// A mapping is needed if the file is refused, or leaves a question open.
const (
	Never Drafting = iota
	IfNeeded
	Always
)

// Request says what a command wants of a file.
type Request struct {
	Name    string
	Out     string // the folder for a new mapping
	Draft   Drafting
	Pilot   bool
	GroupBy []string
	// Check refuses a file that lacks a column which the command needs.
	Check func(*customerfile.File) error
}

// File is a file of customers as it was read.
type File struct {
	*customerfile.File
	Pictures string   // the folder at which the paths start
	Header   []string // as the file has it
	// IsWorkbook means that a row may lack its last cells.
	IsWorkbook bool
	SHA256     [sha256.Size]byte
	Mapping    string   // the mapping that was written or added to, if any
	Warnings   []string // what a person should settle in the mapping

	name    string
	options customerfile.Options
	stdin   []byte // the content, if it cannot be read again
}

// Read reads a file of customers. An error names the mapping if that can resolve it.
func (f *Flags) Read(ctx context.Context, r Request) (*File, error) {
	given, err := readMapping(f.Mapping)
	if err != nil {
		return nil, err
	}
	content, err := cli.ReadSmall(r.Name, batch.MaxFile)
	if err != nil {
		return nil, err
	}
	file := &File{Pictures: folder.Beside(r.Name, f.Pictures), SHA256: sha256.Sum256(content), name: r.Name}
	if r.Name == "-" {
		file.stdin = content
	}
	file.options = f.options(given, file.Pictures)
	o, survey := file.options, &customerfile.Survey{}
	o.Survey = survey
	o.Pilot, o.GroupBy = r.Pilot, r.GroupBy
	file.File, err = customerfile.Read(ctx, r.Name, content, o, time.Now())
	if err == nil {
		err = r.Check(file.File)
	}
	if err := cmp.Or(ctx.Err(), given.checkAgainst(survey.Columns, err)); err != nil {
		return nil, err
	}
	file.Header, file.IsWorkbook = survey.Header, survey.Encoding == ""
	if len(survey.Columns) == 0 && err != nil {
		return nil, refusal(r.Name, err, "")
	}

	isSetAside := func(c table.Column) bool { return given.isIrrelevant(c.Header) || slices.Contains(f.Columns, c) }
	if err == nil && r.Draft == Never && !r.Pilot {
		err = checkIgnored(survey, isSetAside)
	}

	d := newDraft(survey, given, isSetAside, o.Encoding, file.Pictures)
	file.Warnings = d.questions
	var writeErr error
	isNeeded := err != nil || len(d.questions) > 0
	if r.Draft == Always || (r.Draft == IfNeeded && isNeeded) {
		file.Mapping, writeErr = d.write(r.Out)
	}
	if edited := filepath.Join(r.Out, MappingFile); f.Mapping == "" && isEdited(edited) {
		file.Warnings = append(file.Warnings, fmt.Sprintf("%s has edits, but was neither read nor changed: give --mapping %[1]s", edited))
	}
	if writeErr != nil {
		file.Warnings = append(file.Warnings, writeErr.Error())
	}
	if err != nil {
		return nil, refusal(r.Name, err, f.advice(r, file, len(d.questions)))
	}
	file.Warnings = append(file.Warnings, file.File.Warnings...)
	return file, nil
}

// checkIgnored refuses to import a file whose status may be in a column that nobody has looked at. A warning would come only after
// its rejected applicants had become customers.
func checkIgnored(s *customerfile.Survey, isSetAside func(table.Column) bool) error {
	var doubtful []string
	for _, c := range s.Columns {
		if field := s.SeemsToHold(c); (field == "status" || field == "fraud") && !isSetAside(c) {
			doubtful = append(doubtful, c.Header)
		}
	}
	if len(doubtful) == 0 {
		return nil
	}
	return fmt.Errorf("an ignored column may say who is no customer: read it with --column HEADER=status, =outcome or =fraud, "+
		"or set it aside with %s or as %s in a mapping", customerfile.SetAsideFlags(doubtful), irrelevant)
}

// options joins the mapping and the flags, which prevail.
func (f *Flags) options(m *mapping, pictures string) customerfile.Options {
	o := customerfile.Options{History: true, Meanings: m.meanings(), Mapping: table.Mapping{Columns: slices.Clone(f.Columns)}}
	o.Encoding = cmp.Or(f.Encoding, m.Encoding)
	for _, header := range slices.Sorted(maps.Keys(m.Columns)) {
		c := table.Column{Header: table.HeaderKey(header), Field: m.field(header)}
		if !slices.ContainsFunc(f.Columns, func(o table.Column) bool { return o.Header == c.Header }) {
			o.Mapping.Columns = append(o.Mapping.Columns, c)
		}
	}
	if absolute, err := filepath.Abs(pictures); err == nil {
		resolved, _ := filepath.EvalSymlinks(absolute) // a missing folder is reported when it is opened
		for _, own := range []string{absolute, cmp.Or(resolved, absolute)} {
			o.Meanings.Paths[own] = cmp.Or(o.Meanings.Paths[own], ".")
		}
	}
	return o
}

// advice says where a refused file can be explained. Of the file's warnings, the first are open questions.
func (f *Flags) advice(r Request, file *File, questions int) string {
	switch {
	case len(file.Warnings) > questions:
		return strings.Join(file.Warnings[questions:], "; ")
	case f.Mapping != "":
		return "edit " + f.Mapping + ", and repeat the command"
	case file.Mapping != "":
		return fmt.Sprintf("edit %s, and repeat the command with --mapping %[1]s", file.Mapping)
	case r.Pilot:
		return "'gatehouse pilot' writes a mapping in which you can explain the file"
	}
	return "--dry-run writes a mapping in which you can explain the file"
}

func refusal(name string, err error, advice string) error {
	if placed, ok := errors.AsType[*table.Error](err); ok {
		err = placed.Err
		if placed.Line > 0 {
			err = fmt.Errorf("line %d: %w", placed.Line, err)
		}
	}
	if errors.As(err, new(*table.ColumnsError)) {
		err = fmt.Errorf("%w; --column HEADER=FIELD says what a column holds", err)
	}
	if undecodable, ok := errors.AsType[*charset.Error](err); ok {
		err = fmt.Errorf("%w; %s", err, undecodable.Advice())
	}
	if advice != "" {
		err = fmt.Errorf("%w; or %s", err, advice)
	}
	return &cli.InputError{File: name, Err: err}
}

// EachRow calls do with the cells of every row. It reads the file again, so that they need not be kept meanwhile.
func (f *File) EachRow(ctx context.Context, do func(line int, cells []string)) (err error) {
	content := f.stdin
	if content == nil {
		if content, err = cli.ReadSmall(f.name, batch.MaxFile); err != nil {
			return err
		}
	}
	if sha256.Sum256(content) != f.SHA256 {
		return cli.Refusef(f.name, "the file has changed since it was read; repeat the command")
	}
	o := f.options
	o.Cells = do
	_, err = customerfile.Read(ctx, f.name, content, o, time.Now())
	return err
}
