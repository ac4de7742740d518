package list

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"gatehouse/appliance/kyc/party"
	"gatehouse/appliance/kyc/table"
	"gatehouse/store/textfile"
)

// Reading says how a bank's own list was understood, so that the importer can check it.
type Reading struct {
	party.Reading
	First []Entry // the first rows, in the file's order

	rows [][]string // for ReadTable
}

// Check returns a *table.Error that names the damaged or ambiguous rows of a bank's own list, or nil. Only an import
// calls it, because a stored list must load whatever it holds.
func (l *List) Check(now time.Time) error {
	if l.Reading == nil {
		return nil
	}
	if l.Reading.Encoding == textfile.Windows1252 { // a valid file is taken for that if its header has U+FFFD
		return markOwn(&table.Error{File: l.Reading.File, Err: table.Errorf("the header has lost letters, or the file is not UTF-8: correct it")})
	}
	return markOwn(l.Reading.Check(now))
}

// ownReader turns the parties of a bank's own list into entries.
type ownReader struct {
	*builder
	party.Reader
	likely []string   // the row of a workbook that looks most like a header
	rows   [][]string // for ReadTable
}

// firstRows is the number of rows that a Reading shows.
const firstRows = 5

// readOwn parses a bank's own list. It is strict, because the bank can correct the file. It starts again if
// a later row shows that the encoding or the order of day and month is not the assumed one.
func readOwn(ctx context.Context, g *builder, f *detectedFile) error {
	encoding, order := f.own.encoding, ""
	for {
		g.list, g.at = List{Format: Own, Mapped: f.own.mapped}, map[string]int{}
		r := &ownReader{builder: g}
		r.Reader = party.Reader{
			Reading:   party.Reading{Encoding: encoding, File: f.file.Name},
			Mapping:   g.mapping.columns(),
			Countries: g.countries,
			IsList:    true,
			Verbatim:  g.verbatim,
			Dates:     party.DateReader{Order: order},
		}
		var err error
		if f.own.workbook {
			err = r.readWorkbook(ctx, f.file)
		} else {
			err = r.readText(ctx, f)
		}
		switch {
		case wasStoredAsWindows1252(encoding, err):
			encoding = textfile.Windows1252
		case err != nil:
			return r.WithFindings(err)
		case r.Dates.Guessed != "" && r.Dates.Order == party.MonthFirst:
			order = party.MonthFirst
		default:
			if err := r.CheckDateOrder(); err != nil {
				return &table.Error{File: f.file.Name, Line: r.Line, Err: err}
			}
			g.list.Mapped = g.list.Mapped || r.Mapped
			g.list.Tidied = r.Tidied

			reading := Reading{Reading: r.Reading, rows: r.rows}
			reading.DateOrder = r.Dates.Order
			reading.First = slices.Clone(g.list.Entries[:min(firstRows, len(g.list.Entries))])
			g.list.Reading = &reading
			return nil
		}
	}
}

func (r *ownReader) readText(ctx context.Context, f *detectedFile) error {
	f.layout.Strict = true
	t, err := f.layout.Open(ctx, decoded(f.file, r.Encoding))
	if err != nil {
		return err
	}
	defer t.Close()
	// The header was put into lower case, which replaces invalid bytes.
	if r.Encoding == textfile.UTF8 && strings.ContainsRune(strings.Join(t.Header, ""), utf8.RuneError) {
		return t.WithLine(table.ErrEncoding)
	}
	if err := r.SetHeader(t.Header[:t.Width]); err != nil {
		return t.WithLine(err)
	}
	if r.mapping != nil {
		t.BadRow = r.ReportAt
	}
	for {
		more, err := t.Next()
		if err != nil || !more {
			return err
		}
		if err := r.addRow(t.Line, t.Row); err != nil {
			return t.WithLine(err)
		}
	}
}

// addRow adds the entry of one row. Cells that the row lacks are empty.
func (r *ownReader) addRow(line int, cells []string) error {
	p, err := r.Read(line, cells)
	if p == nil {
		return err
	}

	t := &r.Record
	e := &Entry{Kind: p.Kind, Untyped: p.Untyped, Births: p.Births, Nationalities: p.Nationalities, Until: p.Until}
	for _, name := range p.Names {
		e.Names = append(e.Names, Name{Text: name})
	}
	for _, number := range p.Documents {
		e.Documents = append(e.Documents, Document{Number: number})
	}
	if t.Get("id") == "" && r.mapping != nil && !r.deriveID(e) {
		return nil
	}

	place, fresh, err := r.getOrAddEntry(t.Get("id"))
	if err != nil {
		return err
	}
	if !fresh && party.IsRounded(place.ID) {
		return r.Refuse(table.Errorf("the id %.40q %s", place.ID, r.NumberDamage(place.ID)))
	}
	if !fresh {
		return r.Refuse(table.Errorf("duplicate id %s", place.ID))
	}
	e.ID = place.ID
	e.Own = true
	e.addProgram(t.Get("category"))
	if reason := t.Get("reason"); reason != "" {
		e.addRemark(labelled("Reason", strings.Join(party.SplitField(reason), "; ")))
		r.Mapped = true
	}
	e.addRemark(t.Get("position"))
	e.addRemark(t.Get("source"))
	e.Sum = t.HashRow(e.Sum, "")
	r.Inspect(p)
	*place = *e
	if r.keepRows {
		r.keepRow()
	}
	return nil
}

// deriveID gives the current row an id that depends only on the words of its name and its dates of birth, so that
// judgements outlast other changes to the file. A namesake's depends on its whole row. The result is false if the row
// repeats an earlier one.
func (r *ownReader) deriveID(e *Entry) bool {
	digest := func(b []byte) string {
		h := hmac.New(sha256.New, r.mapping.Salt)
		h.Write(b)
		return hex.EncodeToString(h.Sum(nil)[:6])
	}
	parts := strings.Fields(party.WordsOf(norm.NFC.String(e.Names[0].Text)))
	for _, d := range e.Births {
		parts = append(parts, d.String())
	}
	slices.Sort(parts)
	id := "e-" + digest([]byte(strings.Join(parts, " ")))
	r.Mapped = true
	r.Rewrite("id", id)
	first, taken := r.at[id]
	if !taken {
		return true
	}
	sum := r.Record.HashRow(e.Sum, "")
	id += "-" + digest(sum[:])
	r.Rewrite("id", id)
	_, taken = r.at[id]
	return !taken && sum != r.list.Entries[first].Sum
}
