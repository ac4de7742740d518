// Package layout finds the holder's data among the printed lines of a document without a machine-readable
// zone. What to look for is data: a Layout, built in or written by a bank (docs/reference/layouts.md).
//
// It must leave a field out rather than guess it, and it never sees a picture.
package layout

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"gatehouse/engine/document/mrz"
)

// Names of the fields in a Reading. They are those of a document with an MRZ.
const (
	Surname    = "surname"
	GivenNames = "given_names"
	Birth      = "birth"
	Number     = "number"
	Expiry     = "expiry"
	Issued     = "issued"
	Sex        = "sex"
)

// Fields that only a layout has.
const (
	fullName       = "name"            // surname and given names in one field
	personalNumber = "personal_number" // is the number if the document has no other
	other          = "other"           // captions whose values must not be taken for the holder's data
)

// Kinds of document.
const (
	identityCard    = "identity_card"
	drivingLicence  = "driving_licence"
	residencePermit = "residence_permit"
)

// Limits of a layout file. The largest built-in layout has a quarter of the size.
const (
	MaxSize    = 64 << 10
	maxPhrases = 1000 // in one list
	maxPhrase  = 100  // bytes
	maxPattern = 200  // bytes
)

// Orders of the parts of a date, and of a name in one field.
const (
	dayFirst     = "day_first"
	monthFirst   = "month_first"
	givenFirst   = "given_first"
	surnameFirst = "surname_first"
	whole        = "whole"
)

// ErrInvalid is wrapped by every error of Parse.
var ErrInvalid = errors.New("invalid layout")

// Layout describes where one kind of document prints its fields. It is immutable once parsed.
type Layout struct {
	// Name identifies the layout in results.
	Name string
	// Type and Issuer are empty if the file does not give them.
	Type, Issuer string

	file     file
	patterns map[string]*regexp.Regexp // by field
	anywhere map[string]*regexp.Regexp // by field
	shows    *regexp.Regexp
	captions []caption
	words    map[string][]string // folded
}

// file is a layout as it is written.
type file struct {
	Name     string              `yaml:"name"`
	Type     string              `yaml:"type"`
	Issuer   string              `yaml:"issuer"`
	Base     string              `yaml:"base"`
	Titles   []string            `yaml:"titles"`
	Shows    string              `yaml:"shows"`
	Dates    string              `yaml:"dates"`
	Names    string              `yaml:"names"`
	Lifelong bool                `yaml:"lifelong"`
	OneSided bool                `yaml:"one_sided"`
	Fields   map[string]rule     `yaml:"fields"`
	Words    map[string][]string `yaml:"words"`
	Marks    []mark              `yaml:"marks"`
}

// rule says how one field is found.
type rule struct {
	Labels   []string `yaml:"labels"`
	Captions []string `yaml:"captions"`
	Above    string   `yaml:"above"`
	Anywhere string   `yaml:"anywhere"`
	Pattern  string   `yaml:"pattern"`
	Mask     bool     `yaml:"mask"`
	// The rest is of a layout with marks. Size is the height of a line, and the first one stands at the top of each box.
	Boxes  []Box   `yaml:"boxes"`
	Size   float64 `yaml:"size"`
	Script string  `yaml:"script"`
	Start  float64 `yaml:"start"` // the x of the first character's middle, if it is always the same
}

// Parse reads a layout file. An error about one key wraps a KeyError.
func Parse(data []byte) (*Layout, error) {
	l, err := ParseStored(data)
	if err != nil {
		return nil, err
	}
	if err := l.file.checkCaptions(); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrInvalid, err)
	}
	return l, nil
}

// ParseStored reads a layout that is already in use. Unlike Parse it accepts a caption under two fields, so that
// stored settings keep opening.
func ParseStored(data []byte) (*Layout, error) {
	l, err := parse(data)
	if err == nil && len(l.file.Titles) == 0 && l.shows == nil && !l.IsLearned() {
		err = keyErrorf("titles", "give a phrase that is printed on this kind of document and on no other")
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrInvalid, err)
	}
	return l, nil
}

func parse(data []byte) (*Layout, error) {
	if len(data) > MaxSize {
		return nil, fmt.Errorf("the file has %d bytes, and the limit is %d", len(data), MaxSize)
	}
	d := yaml.NewDecoder(bytes.NewReader(data))
	d.KnownFields(true)
	var f file
	if err := d.Decode(&f); errors.Is(err, io.EOF) {
		return nil, errors.New("the file is empty")
	} else if err != nil {
		return nil, explainDecodeError(data, err)
	}
	if err := d.Decode(new(yaml.Node)); !errors.Is(err, io.EOF) {
		return nil, errors.New("the file has more than one YAML document: write one file for each layout")
	}
	if err := f.check(); err != nil {
		return nil, err
	}
	l := &Layout{Name: f.Name, Type: f.Type, Issuer: f.Issuer, file: f, patterns: map[string]*regexp.Regexp{}, anywhere: map[string]*regexp.Regexp{}}
	var err error
	if l.shows, err = compilePattern("shows", f.Shows); err != nil {
		return nil, err
	}
	for _, name := range slices.Sorted(maps.Keys(f.Fields)) {
		if err := f.Fields[name].check(name); err != nil {
			return nil, err
		}
		if l.patterns[name], err = compilePattern("fields."+name+".pattern", f.Fields[name].Pattern); err != nil {
			return nil, err
		}
		if l.anywhere[name], err = compilePattern("fields."+name+".anywhere", f.Fields[name].Anywhere); err != nil {
			return nil, err
		}
		for _, phrase := range f.Fields[name].Captions {
			l.captions = append(l.captions, caption{fold(phrase).key, name})
			if blurred := strings.ReplaceAll(phrase, "rn", "m"); blurred != phrase && isName(name) { // A name must never be "Sumame".
				l.captions = append(l.captions, caption{fold(blurred).key, name})
			}
		}
	}
	l.words = map[string][]string{}
	for key, words := range f.Words {
		l.words[key] = foldAll(words)
	}
	return l, nil
}

var (
	namePattern  = regexp.MustCompile(`^[a-z0-9][a-z0-9_-]{0,63}$`)
	labelPattern = regexp.MustCompile(`^([1-9][0-9]?[a-e]?|1,2)$`)
	wordsPattern = regexp.MustCompile(
		`^(month_(0[1-9]|1[0-2])|lifelong|male|female|honorifics|headings|nationalities|identity_card|residence_permit|[A-Z]{3})$`)
)

func (f *file) check() error {
	switch {
	case !namePattern.MatchString(f.Name):
		return keyErrorf("name", "%q must have 1 to 64 lower-case letters, digits, hyphens or underscores", f.Name)
	case f.Issuer != "" && !mrz.IsKnownCountry(f.Issuer):
		return keyErrorf("issuer", "%q is not a three-letter country code of ICAO Doc 9303", f.Issuer)
	case len(f.Fields) == 0 && f.Base == "":
		return keyErrorf("fields", "describe at least one field, or name a base")
	}
	for _, key := range slices.Sorted(maps.Keys(f.Words)) {
		if !wordsPattern.MatchString(key) {
			return keyErrorf("words."+key, "%q must be month_01 to month_12, lifelong, male, female, honorifics, headings, "+
				"nationalities, identity_card, residence_permit or a country code", key)
		}
		if err := checkPhrases("words."+key, f.Words[key]); err != nil {
			return err
		}
	}
	return cmp.Or(
		checkChoice("type", f.Type, "identity_card", "driving_licence", "residence_permit"),
		checkChoice("base", f.Base, "captions", "iso-18013", "aamva"),
		checkChoice("dates", f.Dates, dayFirst, monthFirst),
		checkChoice("names", f.Names, whole, givenFirst, surnameFirst),
		checkPhrases("titles", f.Titles),
		f.checkDesign())
}

// checkCaptions refuses a caption under two fields, of which only one could get the value.
func (f *file) checkCaptions() error {
	fields := map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(f.Fields)) {
		for _, phrase := range f.Fields[name].Captions {
			key := fold(phrase).key
			if first, ok := fields[key]; ok && first != name {
				return keyErrorf("fields."+name+".captions", "%q is also a caption of %s: keep it under one field", phrase, first)
			}
			fields[key] = name
		}
	}
	return nil
}

func (r rule) check(name string) error {
	key := "fields." + name
	for _, label := range r.Labels {
		if !labelPattern.MatchString(label) {
			return keyErrorf(key+".labels", "%q must be a field number such as 1 or 4b", label)
		}
	}
	switch {
	case name == "":
		return keyErrorf("fields", "a field has no name")
	case len(r.Labels)+len(r.Captions)+len(r.Boxes) == 0 && r.Above+r.Anywhere+r.Pattern == "":
		return keyErrorf(key, "give labels, captions, above, anywhere or pattern")
	case r.Mask && (r.Pattern == "" || name != Number):
		return keyErrorf(key+".mask", "only a number with a pattern can be masked")
	case r.Above != "" && name != fullName:
		return keyErrorf(key+".above", "only the field name can be found by its position")
	case r.Pattern+r.Anywhere != "" && name != Number && name != personalNumber:
		return keyErrorf(key, "only number and personal_number take pattern and anywhere")
	}
	return cmp.Or(
		checkChoice(key, name, Surname, GivenNames, fullName, Birth, Number, personalNumber, Expiry, Issued, Sex, other),
		checkChoice(key+".above", r.Above, "address", Birth),
		checkPhrases(key+".captions", r.Captions))
}

func checkChoice(key, value string, choices ...string) error {
	if value == "" || slices.Contains(choices, value) {
		return nil
	}
	return keyErrorf(key, "%q must be one of %s", value, strings.Join(choices, ", "))
}

func checkPhrases(key string, phrases []string) error {
	if len(phrases) > maxPhrases {
		return keyErrorf(key, "the list has %d phrases, and the limit is %d", len(phrases), maxPhrases)
	}
	for i, p := range phrases {
		if len(p) > maxPhrase || fold(p).key == "" {
			return keyErrorf(key, "phrase %d must have Latin letters or digits, and at most %d bytes", i+1, maxPhrase)
		}
	}
	return nil
}

// compilePattern returns nil for an empty pattern. A pattern matches whole words only, and group 1 is the match.
func compilePattern(key, pattern string) (*regexp.Regexp, error) {
	if pattern == "" {
		return nil, nil
	}
	if len(pattern) > maxPattern {
		return nil, keyErrorf(key, "the pattern has %d bytes, and the limit is %d", len(pattern), maxPattern)
	}
	alone, err := regexp.Compile(pattern)
	if err != nil {
		return nil, keyErrorf(key, "%v", err)
	}
	if alone.MatchString("") {
		return nil, keyErrorf(key, "the pattern matches an empty text")
	}
	re, err := regexp.Compile(wholeWords(pattern))
	if err != nil {
		return nil, keyErrorf(key, "%v", err)
	}
	return re, nil
}

func wholeWords(pattern string) string { return `(?:^|[^0-9A-Z])(` + pattern + `)(?:$|[^0-9A-Z])` }
