package list

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"gatehouse/appliance/kyc/party"
	"gatehouse/appliance/kyc/table"
)

// record is a party as a file describes it in one place, before its values are cleaned and deduplicated.
type record struct {
	id        string
	formerIDs []string
	kind      Kind
	untyped   bool // kind is a guess
	names     []Name
	births    []Date
	countries []string // nationalities, as names or codes
	documents []Document
	programs  []string
	remarks   []string

	extraNames   []string
	extraNumbers []Document
}

func (r *record) addNames(weak bool, texts ...string) {
	for _, text := range texts {
		r.names = append(r.names, Name{text, weak})
	}
}

func (r *record) addNumbers(kind string, numbers []string) {
	for _, number := range numbers {
		r.documents = append(r.documents, Document{Kind: kind, Number: number})
	}
}

func (r *record) addExtraNumbers(kind string, numbers ...string) {
	for _, number := range numbers {
		r.extraNumbers = append(r.extraNumbers, Document{Kind: kind, Number: number})
	}
}

// position adds the file and line that a reader has reached to an error.
type position interface{ WithLine(error) error }

// parseBirths returns the dates that parse accepts, and records the others as unread.
func (b *builder) parseBirths(at position, parse func(string) (Date, bool), texts ...string) (all []Date) {
	for _, text := range texts {
		if text = table.Clean(text); text == "" {
			continue
		}
		switch d, ok := parse(text); {
		case ok:
			all = append(all, d)
		case len(b.list.UnreadAt) < maxUnread:
			b.skipDate(at.WithLine(errBirth).Error(), text)
		default: // finding the line may be costly
			b.list.Unread++
		}
	}
	return all
}

// mergeRecord adds a record to the entry with its ID. The pointer is valid until the next entry is added.
func (b *builder) mergeRecord(r *record) (*Entry, error) {
	e, fresh, err := b.getOrAddEntry(table.Clean(r.id))
	if err != nil {
		return nil, err
	}
	if max(len(r.names), len(r.births), len(r.documents), len(e.Programs)+len(r.programs), len(r.remarks)) > maxParts {
		return nil, table.Errorf("the entry %s has more than %d names, dates, documents, programs or remarks", e.ID, maxParts)
	}
	if fresh {
		e.Kind, e.Untyped = r.kind, r.untyped && b.readsExtras()
	}
	e.addFormerIDs(r.formerIDs)
	for _, n := range r.names {
		e.addName(n.Text, n.Weak)
	}
	if len(e.Names) == 0 {
		return nil, table.Errorf("the entry %s has no name", e.ID)
	}
	for _, d := range r.births {
		e.addBirth(d)
	}
	for _, c := range r.countries {
		b.addCountry(e, c)
	}
	for _, d := range r.documents {
		e.addDocument(d.Kind, d.Number, b.countries.Alpha2(d.Country))
	}
	for _, text := range r.extraNames {
		b.addExtraName(e, text, false)
	}
	for _, d := range r.extraNumbers {
		b.addExtraNumber(e, d.Kind, d.Number)
	}
	for _, p := range r.programs {
		e.addProgram(p)
	}
	for _, text := range r.remarks {
		b.addProse(e, text)
	}
	return e, nil
}

// addCompacted adds a record of a long list, and compacts its entry at once to keep the peak of memory low.
func (b *builder) addCompacted(r *record) error {
	e, err := b.mergeRecord(r)
	if err == nil {
		b.compact(e)
	}
	return err
}

// addXMLRecord adds a record whose ID must be new, and hashes the XML that it was read from.
func (b *builder) addXMLRecord(r *record, raw []byte) (*Entry, error) {
	if _, there := b.at[CleanID(table.Clean(r.id))]; there {
		return nil, table.Errorf("duplicate entry %s", CleanID(table.Clean(r.id)))
	}
	e, err := b.mergeRecord(r)
	if err == nil {
		e.Sum = sumXML(e.Sum, raw)
		b.ignored.addElements(e, raw)
	}
	return e, err
}

// sumContents hashes each entry by what was read of it, in any order. Aggregators reorder values and add time
// stamps with each export, which must not reopen the hits that were judged.
func (b *builder) sumContents() {
	var parts []string
	for i := range b.list.Entries {
		e := &b.list.Entries[i]
		parts = append(parts[:0], "k"+string(e.Kind), "r"+e.Remarks)
		if e.Untyped {
			parts = append(parts, "u")
		}
		for _, n := range e.Names {
			parts = append(parts, fmt.Sprint("n", n.Weak, n.Text))
		}
		for _, d := range e.Births {
			parts = append(parts, fmt.Sprint("b", d.Year, d.Month, d.Day, d.Until, d.About))
		}
		for _, c := range e.Nationalities {
			parts = append(parts, "c"+c)
		}
		for _, d := range e.Documents {
			parts = append(parts, "d"+d.Kind+"\t"+d.Number+"\t"+d.Country)
		}
		for _, p := range e.Programs {
			parts = append(parts, "p"+p)
		}
		slices.Sort(parts)
		e.Sum = sha256.Sum256([]byte(strings.Join(parts, "\n")))
	}
}

// labelled returns "label: text", or "" if there is no text.
func labelled(label, text string) string {
	if table.Clean(text) == "" {
		return ""
	}
	return strings.TrimRight(label, " :-") + ": " + text
}

const (
	// maxID is the most bytes that the state machine accepts in the key of a hit or judgement.
	maxID = 256
	// idPrefix is how many characters of an unusable id are kept for people to recognise it.
	idPrefix = 48
)

// CleanID returns an entry id that the audit log and the state machine accept. A usable id is
// returned unchanged, so that stored judgements keep applying. Any other id is stripped of its
// control characters, shortened, and given a hash of the original, so that different ids stay
// different in every version of a list.
func CleanID(id string) string {
	if len(id) <= maxID && utf8.ValidString(id) && !strings.ContainsFunc(id, party.IsUnloggable) {
		return id
	}
	var prefix []rune
	for _, r := range id {
		if len(prefix) < idPrefix && !party.IsUnloggable(r) && r != utf8.RuneError {
			prefix = append(prefix, r)
		}
	}
	sum := sha256.Sum256([]byte(id))
	return fmt.Sprintf("%s~%x", strings.TrimSpace(string(prefix)), sum[:8])
}
