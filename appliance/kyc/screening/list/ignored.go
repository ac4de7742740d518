package list

import (
	"bytes"
	"context"
	"encoding/xml"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"gatehouse/appliance/kyc/party"
	"gatehouse/appliance/kyc/table"
)

// maxIgnored limits the kinds of ignored data that are named, so that they fit into a warning.
const maxIgnored = 20

// These match the party.WordKey of a field. A field that matches neither is reported, because a publisher may add one at any time.
var (
	identifyingField = regexp.MustCompile(`(name|alias|aliase|number|(tax|national)id)s?$|wallet|crypto|currencyaddress`)
	descriptiveField = regexp.MustCompile(`address|street|city|town|region|province|postal|zip|place|location|countr|nationalit|citizen|jurisdiction|` +
		`website|url|email|date|year|month|day|birth|dob|listed|(creat|modifi|retriev)edat|seen|change|gender|title|suffix|type|categor|class|status|` +
		`quality|strength|script|language|source|publi|regulation|program|sanction|designat|notice|order|requirement|policy|remark|note|comment|summary|` +
		`information|details|reason|justification|keyword|owner|operator|parent|subsidiar|flag|tonnage|registrationport|length|model|manufacturer|` +
		`legalform|sector|capital|currency|amount|education|profession|religion|political|ethnicity|color|height|weight|appearance|version|sortkey|` +
		`authority|related|reliability|submitted|individualentityship|` +
		`^(is|identification(diplomatic|known|reported|revoked|issued|valid))|^value$|^grt$|id$`)
	// neutralField matches the exceptions to identifyingField, and codes that many parties share.
	neutralField = regexp.MustCompile(`phone|fax|referencenumber|^entitynumber$|^(kpp|okved|okopf|oksm|coato|caem|fns)code$`)
)

// ignoredData counts what a published list has, and screening does not use.
type ignoredData struct {
	counts   map[string]int
	relevant map[string]bool // the results of mayIdentify
}

func (d *ignoredData) add(what string, n int) {
	if d.counts[what] == 0 && len(d.counts) >= maxIgnored {
		what = "others"
	}
	d.counts[what] += n
}

// mayIdentify reports whether a field may hold a party's name or number.
func (d *ignoredData) mayIdentify(field string) bool {
	if may, known := d.relevant[field]; known {
		return may
	}
	key := party.WordKey(field)
	return intern(d.relevant, field, !neutralField.MatchString(key) && (identifyingField.MatchString(key) || !descriptiveField.MatchString(key)))
}

// addField counts n values of a field that is not read, if it may hold a name or number.
func (d *ignoredData) addField(field string, n int) {
	if n > 0 && d.mayIdentify(field) {
		d.add(fmt.Sprintf("the field %.40q", field), n)
	}
}

// addElements counts the values in an entry's XML that have a word which the entry lacks.
func (d *ignoredData) addElements(e *Entry, raw []byte) {
	kept := map[string]bool{}
	for word := range strings.FieldsFuncSeq(fmt.Sprint(e.Names, e.Documents, e.Programs, " ", e.Remarks), isSeparator) {
		kept[word] = true
	}
	check := func(field, value string) {
		if value == "true" || value == "false" {
			return
		}
		if slices.ContainsFunc(strings.FieldsFunc(value, isSeparator), func(word string) bool { return len(word) > 1 && !kept[word] }) {
			d.addField(field, 1)
		}
	}
	var element string
	for decoder := xml.NewDecoder(bytes.NewReader(raw)); ; {
		token, err := decoder.RawToken()
		if err != nil { // the end, because raw has been decoded before
			return
		}
		switch t := token.(type) {
		case xml.StartElement:
			element = t.Name.Local
			for _, a := range t.Attr {
				if identifyingField.MatchString(strings.ToLower(a.Name.Local)) {
					check(a.Name.Local, a.Value)
				}
			}
		case xml.CharData:
			check(element, string(t))
		}
	}
}

// describe returns each kind of ignored data with its count.
func (d *ignoredData) describe() (all []string) {
	for _, what := range slices.Sorted(maps.Keys(d.counts)) {
		all = append(all, fmt.Sprintf("%s (%d)", what, d.counts[what]))
	}
	return all
}

// addCountry adds a nationality as the publisher writes it, or counts it as unknown.
func (b *builder) addCountry(e *Entry, text string) {
	code := b.countries.Alpha2(text)
	if code == "" && strings.ContainsFunc(text, unicode.IsLetter) {
		b.ignored.add("nationalities that are no known country", 1)
	}
	e.addNationality(code)
}

// readRows is eachRow for a table with a header. It counts the values of the columns that do never reads.
func (b *builder) readRows(ctx context.Context, f *detectedFile, do func(*table.Reader) error, needed ...string) error {
	var header []string
	var filled []int
	used := map[int]bool{}
	err := eachRow(ctx, f, func(t *table.Reader) error {
		if header == nil {
			header = t.Header
			filled = make([]int, t.Width)
			t.Used = used
		}
		for i, cell := range t.Row {
			if strings.TrimSpace(cell) != "" {
				filled[i]++
			}
		}
		return do(t)
	}, needed...)
	for i, n := range filled {
		if !used[i] {
			b.ignored.addField(header[i], n)
		}
	}
	return err
}
