package layout

import (
	"cmp"
	"embed"
	"fmt"
	"io/fs"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"

	"gatehouse/engine/document/issuer"
)

//go:embed builtin/*.yaml
var builtinFiles embed.FS

// Catalogue holds the built-in layouts. It is safe for concurrent use.
type Catalogue struct {
	layouts   []*Layout // in the order in which they are tried, which is that of their files' names
	countries countries
}

// NewCatalogue returns the built-in layouts. They are parsed once, because a catalogue never changes.
func NewCatalogue() (*Catalogue, error) { return builtinCatalogue() }

var builtinCatalogue = sync.OnceValues(parseBuiltin)

func parseBuiltin() (*Catalogue, error) {
	names, err := fs.Glob(builtinFiles, "builtin/*.yaml")
	if err != nil {
		return nil, err
	}
	c := &Catalogue{countries: newCountries()}
	for _, name := range names {
		data, err := builtinFiles.ReadFile(name)
		if err != nil {
			return nil, err
		}
		l, err := parse(data)
		if err != nil {
			return nil, fmt.Errorf("layout %s: %w", name, err)
		}
		c.layouts = append(c.layouts, l)
	}

	for _, l := range c.layouts {
		// A built-in layout is of the edition that the issuer's facts describe.
		if form := numberFormOf(l.Issuer, c.rulesOf(l).kind); form != nil && l.patterns[Number] == nil {
			l.patterns[Number], l.anywhere[Number] = form, form
		}
	}
	return c, nil
}

// numberFormOf returns the form of the numbers that an issuer prints on a kind of document, or nil. An unknown kind counts as a card.
func numberFormOf(state, kind string) *regexp.Regexp {
	facts := issuer.Of(state)
	form := map[string]string{"": facts.CardNumber, identityCard: facts.CardNumber, drivingLicence: facts.LicenceNumber}[kind]
	if form == "" {
		return nil
	}
	return regexp.MustCompile(wholeWords(form))
}

// applies reports whether the lines have one of the layout's titles, and the text that it shows.
func (l *Layout) applies(lines []Line) bool {
	if l.IsLearned() {
		return false
	}
	titles := foldAll(l.file.Titles)
	titled, shown := len(titles) == 0, l.shows == nil
	for _, line := range lines {
		titled = titled || fold(line.Text).has(titles)
		shown = shown || l.shows.MatchString(strings.ToUpper(line.Text))
	}
	for i, a := range lines { // A title may take two lines.
		for _, b := range lines[i+1 : min(len(lines), i+4)] {
			titled = titled || b.Y < a.Y+2*a.H && b.X < a.X+a.W && a.X < b.X+b.W && fold(a.Text+" "+b.Text).has(titles)
		}
	}
	return titled && shown
}

// caption is a folded phrase that announces a field.
type caption struct{ key, field string }

// rules are a layout together with its bases. Its own captions, labels and patterns come first.
type rules struct {
	kind, issuer, dates, names, above   string
	lifelong, oneSided, mask, isLearned bool

	captions           []caption
	labels             map[string]string   // field by label
	words              map[string][]string // folded
	patterns, anywhere map[string]*regexp.Regexp
}

func (c *Catalogue) rulesOf(l *Layout) *rules {
	r := &rules{labels: map[string]string{}, words: map[string][]string{}, patterns: map[string]*regexp.Regexp{}, anywhere: map[string]*regexp.Regexp{}}
	r.isLearned = l.IsLearned()
	for {
		f := &l.file
		r.kind, r.issuer, r.dates, r.names = cmp.Or(r.kind, f.Type), cmp.Or(r.issuer, f.Issuer), cmp.Or(r.dates, f.Dates), cmp.Or(r.names, f.Names)
		r.lifelong, r.oneSided = r.lifelong || f.Lifelong, r.oneSided || f.OneSided
		for _, field := range slices.Sorted(maps.Keys(f.Fields)) {
			rule := f.Fields[field]
			r.above, r.mask = cmp.Or(r.above, rule.Above), r.mask || rule.Mask
			r.patterns[field], r.anywhere[field] = cmp.Or(r.patterns[field], l.patterns[field]), cmp.Or(r.anywhere[field], l.anywhere[field])
			for _, label := range rule.Labels {
				r.labels[label] = cmp.Or(r.labels[label], field)
			}
		}
		r.captions = append(r.captions, l.captions...)
		for key, words := range l.words {
			r.words[key] = append(r.words[key], words...)
		}
		i := slices.IndexFunc(c.layouts, func(base *Layout) bool { return base.Name == f.Base })
		if i < 0 {
			return r
		}
		l = c.layouts[i]
	}
}
