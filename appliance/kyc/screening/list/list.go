package list

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"

	"gatehouse/appliance/kyc/country"
	"gatehouse/appliance/kyc/table"
)

// File is a list file as published.
type File = table.File

// Format is a list's file format.
type Format string

// These are the supported formats.
const (
	OFAC         Format = "ofac"          // US Treasury: four CSV files
	OFACAdvanced Format = "ofac-advanced" // its XML
	UN           Format = "un"
	EU           Format = "eu"
	UK           Format = "uk"
	UKOld        Format = "uk-ofsi" // closed on 28 January 2026
	Own          Format = "own"

	OFACShort     Format = "ofac-xml" // sdn.xml
	OFACEnhanced  Format = "ofac-enhanced"
	SECO          Format = "seco"   // Switzerland
	CSL           Format = "us-csl" // the US Consolidated Screening List
	OpenSanctions Format = "opensanctions"
)

// List is a parsed list.
type List struct {
	Format    Format
	Published time.Time // zero if the files have no date
	Entries   []Entry
	Unread    int      // dates that could not be read, and are left out
	UnreadAt  []string // positions of the first few of them
	// Ignored describes the data of a published list that may identify a party, and is in no entry.
	Ignored []string
	// Provisional reports that some entry would have a milder category without Mapping.Provisional.
	Provisional bool
	// Tidied reports that ReadVerbatim would not return these entries.
	Tidied bool
	// Mapped reports that only ReadMapped returns these entries.
	Mapped  bool
	Series  string   // SDN or Consolidated, if the content of an OFAC list tells
	Reading *Reading // nil unless it is a bank's own list
}

const (
	// maxEntries exceeds every published list. OpenSanctions has about four million records, not all of them parties.
	maxEntries = 10_000_000
	// maxEarlierEntries applies without Mapping.Extras, because nodes of release 0.5.0 read no more.
	maxEarlierEntries = 3_000_000
	// maxParts limits an entry's names, dates and documents, because deduplicating them takes quadratic time.
	maxParts  = 10_000
	maxUnread = 20
)

// Read parses one list, detecting the format from the files' content. Errors: *Error, ctx's, and those of
// opening a file.
func Read(ctx context.Context, files ...File) (*List, error) { return ReadUpdate(ctx, nil, files...) }

// ReadUpdate returns what Read does, but the entries share the memory of their unchanged values with earlier,
// which must be sorted by ID.
func ReadUpdate(ctx context.Context, earlier []Entry, files ...File) (*List, error) {
	return readList(ctx, &builder{compactor: newCompactor(earlier)}, files)
}

// ReadVerbatim is ReadUpdate for a stored version that was not Tidied at its import. Release 0.3.0 took
// placeholders and line breaks in a bank's own list for data, and a version's entries must never change.
func ReadVerbatim(ctx context.Context, earlier []Entry, files ...File) (*List, error) {
	return readList(ctx, &builder{compactor: newCompactor(earlier), verbatim: true}, files)
}

// ReadMapped is ReadUpdate for a file as a bank has it. A bad row of a bank's own list does not stop it, so call Check
// unless the list is a stored one.
func ReadMapped(ctx context.Context, earlier []Entry, m *Mapping, files ...File) (*List, error) {
	l, err := readList(ctx, &builder{compactor: newCompactor(earlier), mapping: m}, files)
	if err == nil && l.Format != Own && len(m.Columns) > 0 {
		return nil, &table.Error{File: files[0].Name, Err: table.Errorf("the file is a published list, whose columns cannot be mapped")}
	}
	return l, err
}

func readList(ctx context.Context, g *builder, files []File) (_ *List, err error) {
	all := map[fileKind]*detectedFile{}
	for _, f := range files {
		one, err := detectFile(ctx, f)
		if g.mapping != nil && len(files) == 1 {
			one, err = detectMapped(ctx, f, g.mapping, one, err)
		}
		if errors.Is(err, table.ErrEmpty) && MayBeEmpty(f.Name) && len(files) > 1 {
			continue
		}
		if err != nil {
			return nil, err
		}
		if before := all[one.kind]; before != nil {
			return nil, &table.Error{File: f.Name, Err: table.Errorf("the file is the same part of a list as %s", before.file.Name)}
		}
		all[one.kind] = one
	}
	g.countries, g.at = country.NewNames(), map[string]int{}
	g.ignored = ignoredData{counts: map[string]int{}, relevant: map[string]bool{}}
	read, err := selectReader(all)
	if err != nil {
		return nil, err
	}
	if all[own] != nil {
		defer func() { err = markOwn(err) }()
	}
	if err := read(ctx, g); err != nil {
		return nil, err
	}
	if len(g.list.Entries) == 0 && (g.list.Reading == nil || g.list.Reading.Found == 0) {
		return nil, &table.Error{File: files[0].Name, Err: table.Errorf("the file has no entries")}
	}
	for i := range g.list.Entries {
		e := &g.list.Entries[i]
		if len(e.Names) == 0 {
			return nil, &table.Error{File: files[0].Name, Err: table.Errorf("the entry %s has no name", e.ID)}
		}
		g.compact(e)
	}
	g.list.Series = g.ofacSeries()
	if g.readsExtras() && g.list.Format != Own {
		g.list.Mapped, g.list.Ignored = true, g.ignored.describe()
	}
	l := g.list // a pointer into g would keep its tables in memory
	if cap(l.Entries) > 2*len(l.Entries) {
		l.Entries = slices.Clone(l.Entries)
	}
	return &l, nil
}

// selectReader returns the parser for a set of files.
func selectReader(all map[fileKind]*detectedFile) (func(context.Context, *builder) error, error) {
	if all[sdn] != nil {
		for k, f := range all {
			if !slices.Contains([]fileKind{sdn, comments, alt, add}, k) {
				return nil, &table.Error{File: f.file.Name, Err: table.Errorf("the file does not belong to the same list as %s", all[sdn].file.Name)}
			}
		}
		return func(ctx context.Context, g *builder) error { return readOFAC(ctx, g, all) }, nil
	}
	var one *detectedFile
	for _, f := range all {
		if one != nil {
			return nil, &table.Error{File: f.file.Name, Err: table.Errorf("the file does not belong to the same list as %s", one.file.Name)}
		}
		one = f
	}
	switch {
	case one == nil:
		return nil, errors.New("a list needs a file")
	case slices.Contains([]fileKind{comments, alt, add}, one.kind):
		return nil, &table.Error{File: one.file.Name, Err: table.Errorf("the main file with the entries' names is missing: add sdn.csv or cons_prim.csv")}
	}
	return func(ctx context.Context, g *builder) error { return readers[one.kind](ctx, g, one) }, nil
}

// readers holds the parsers of the single-file formats.
var readers = map[fileKind]func(context.Context, *builder, *detectedFile) error{
	advanced: readAdvanced, un: readUN, eu: readEU, uk: readUK, ukOld: readOldUK, own: readOwn,
	ofacShort: readShortOFAC, ofacEnhanced: readEnhancedOFAC, euXML: readEUXML, ukXML: readUKXML, ukEarly: readEarlyOFSI, seco: readSECO,
	cslTable: readCSLTable, cslJSON: readCSLJSON, ftm: readFTM, ftmSimple: readSimpleTargets,
}

// builder collects entries whose parts may be spread over several rows and files.
type builder struct {
	list      List
	at        map[string]int // index into list.Entries, keyed by entry ID
	countries country.Names
	verbatim  bool           // see ReadVerbatim
	mapping   *Mapping       // nil unless ReadMapped reads
	keepRows  bool           // see ReadTable
	listed    map[string]int // entries of each of OFAC's lists, if the file names them
	ignored   ignoredData
	*compactor
}

// getOrAddEntry returns the entry with that ID, creating it if needed. The pointer is valid until the next
// call.
func (b *builder) getOrAddEntry(id string) (e *Entry, fresh bool, err error) {
	id = CleanID(id)
	i, there := b.at[id]
	if !there {
		if id == "" {
			return nil, false, table.Errorf("an entry has no id")
		}
		if n := len(b.list.Entries); n == maxEntries || n == maxEarlierEntries && (!b.readsExtras() || b.list.Format == Own) {
			return nil, false, fmt.Errorf("%w: more than %d entries", table.ErrTooLarge, n)
		}
		i = len(b.list.Entries)
		id = strings.Clone(id)
		b.at[id] = i
		b.list.Entries = append(b.list.Entries, Entry{ID: id})
	}
	e = &b.list.Entries[i]
	if len(e.Names) > maxParts || len(e.Births) > maxParts || len(e.Documents) > maxParts {
		return nil, false, table.Errorf("the entry %s has more than %d names, dates or documents", id, maxParts)
	}
	return e, !there, nil
}

// skipDate records a date that could not be parsed.
func (b *builder) skipDate(at string, text string) {
	if b.list.Unread++; len(b.list.UnreadAt) < maxUnread {
		b.list.UnreadAt = append(b.list.UnreadAt, fmt.Sprintf("%s: %.100q", at, text))
	}
}

// addFormerIDs adds IDs in the form that they had as an Entry.ID.
func (e *Entry) addFormerIDs(ids []string) {
	for _, id := range ids {
		if id = CleanID(table.Clean(id)); id != "" && id != e.ID && len(e.FormerIDs) < maxParts {
			e.FormerIDs = append(e.FormerIDs, id)
		}
	}
	slices.Sort(e.FormerIDs)
	e.FormerIDs = slices.Compact(e.FormerIDs)
}

// addName adds a name unless it is present. A name listed as both weak and strong is strong.
func (e *Entry) addName(text string, weak bool) {
	if text = table.Clean(text); text == "" {
		return
	}
	for i := range e.Names {
		if e.Names[i].Text == text {
			e.Names[i].Weak = e.Names[i].Weak && weak
			return
		}
	}
	e.Names = append(e.Names, Name{strings.Clone(text), weak})
}

// setPrimary makes the first matching name the primary one.
func (e *Entry) setPrimary(such func(Name) bool) {
	if i := slices.IndexFunc(e.Names, such); i > 0 {
		n := e.Names[i]
		copy(e.Names[1:], e.Names[:i])
		e.Names[0] = n
	}
}

// preferLatinName makes a name in Latin script, as in passports, the primary name.
func (e *Entry) preferLatinName() {
	e.setPrimary(func(n Name) bool {
		return !strings.ContainsFunc(n.Text, func(r rune) bool { return unicode.IsLetter(r) && !unicode.Is(unicode.Latin, r) })
	})
}

func (e *Entry) addBirth(d Date) {
	for i := range e.Births {
		same := d
		same.About = e.Births[i].About
		if e.Births[i] == same {
			e.Births[i].About = same.About && d.About
			return
		}
	}
	e.Births = append(e.Births, d)
}

func (e *Entry) addNationality(code string) {
	if code != "" && !slices.Contains(e.Nationalities, code) {
		e.Nationalities = append(e.Nationalities, code)
	}
}

func (e *Entry) addDocument(kind, number, country string) {
	d := Document{Kind: strings.Clone(table.Clean(kind)), Number: strings.Clone(table.Clean(number)), Country: country}
	if d.Number != "" && !slices.Contains(e.Documents, d) {
		e.Documents = append(e.Documents, d)
	}
}

func (e *Entry) addProgram(code string) {
	if code = table.Clean(code); code != "" && !slices.Contains(e.Programs, code) {
		e.Programs = append(e.Programs, strings.Clone(code))
	}
}

// maxRemarks is the number of bytes of an entry's remarks that are kept for reviewers.
const maxRemarks = 4 << 10

func (e *Entry) addRemark(text string) {
	text = table.Clean(text)
	if text == "" || strings.Contains(e.Remarks, text) {
		return
	}
	if e.Remarks != "" {
		text = e.Remarks + "; " + text
	}
	if len(text) > maxRemarks {
		text = strings.ToValidUTF8(text[:maxRemarks], "") + "…"
	}
	e.Remarks = strings.Clone(text)
}
