package batch

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"gatehouse/appliance/kyc/customerfile"
	"gatehouse/appliance/kyc/party"
	"gatehouse/appliance/kyc/screening/match"
)

const (
	// maxParts limits the parts of one name that are screened beside it.
	maxParts = 8
	// maxIdentities and maxIdentityBytes limit what a record keeps, so that it fits into a log entry.
	maxIdentities    = 20
	maxIdentityBytes = 64 << 10
)

var (
	remark = regexp.MustCompile(`[(\[][^()\[\]]*[)\]]?`)
	// between separates two parties of any kind, and conjunction two persons.
	between     = regexp.MustCompile(`(?i) (c/o|t/a|d/b/a|dba|a/k/a|aka|and/or|trading as|on behalf of|-|–) |[/;|]`)
	conjunction = regexp.MustCompile(`(?i) (and|or|und|oder|u\.|et|ou|y) |[&+]`)
	// status matches what is said about a person before or after the name.
	status = regexp.MustCompile(`(?i)^((mr|mrs|ms|herr|frau|for|aka|the|late|estate of)(\.? |\.?$))+|,? (deceased|dec'?d|verstorben|minor|closed|dormant)\.?$`)
)

// rowQueries returns what a row is screened as: the row itself, the parts of its name, and the other parties.
func rowQueries(c *customerfile.Customer) []match.Query {
	whole := queryOf(c)
	all := []match.Query{whole}
	if slices.Contains(c.Births, party.Date{Year: 1970, Month: 1, Day: 1}) { // a birthday, or a Unix time of 0
		whole.Births = nil
		all = append(all, whole)
	}
	parts := splitName(c.Names[0], c.Kind)
	for _, part := range parts {
		q := match.Query{Names: []string{part}}
		if len(parts) == 1 { // else the row does not say whose data it has
			q.Kind, q.Births, q.Nationalities = c.Kind, whole.Births, c.Nationalities
		}
		all = addQueries(all, q)
	}
	for _, party := range c.Parties {
		for _, name := range append([]string{party}, splitName(party, "")...) {
			all = addQueries(all, match.Query{Names: []string{name}})
		}
	}
	return all
}

// splitName returns the names within a cell such as "Anna and Otto Berg (deceased)", or none if it is one plain
// name. A single word is no part, because it would match too many entries.
func splitName(name string, k party.Kind) (parts []string) {
	for _, text := range append([]string{remark.ReplaceAllString(name, " ")}, remark.FindAllString(name, maxParts)...) {
		for _, side := range between.Split(strings.Trim(text, "()[]"), -1) {
			holders := []string{side}
			if k != party.Organisation {
				holders = conjunction.Split(side, -1)
			}
			last := strings.Fields(holders[len(holders)-1])
			for i, holder := range holders {
				words := strings.Fields(status.ReplaceAllString(strings.TrimSpace(holder), ""))
				if len(words) == 1 && i < len(holders)-1 && len(last) > 1 { // they share the surname
					words = append(words, last[len(last)-1])
				}
				if part := strings.Join(words, " "); len(words) > 1 && part != name && len(parts) < maxParts {
					parts = append(parts, part)
				}
			}
		}
	}
	return parts
}

// addQueries appends the queries that all does not have yet.
func addQueries(all []match.Query, more ...match.Query) []match.Query {
	for _, q := range more {
		if !slices.ContainsFunc(all, func(o match.Query) bool { return sameQuery(o, q) }) {
			all = append(all, q)
		}
	}
	return all
}

// keepEarlier returns a row's queries followed by those on file, the latest first. If there are too many, it drops
// those whose names another one has, and then the oldest but one. lost reports whether that has cost a name.
func keepEarlier(current, kept []match.Query) (all []match.Query, lost bool) {
	all = addQueries(slices.Clone(current), kept...)
	for len(all) > len(current) && (len(all) > maxIdentities || textSize(all) > maxIdentityBytes) {
		drop := len(all) - 1
		for drop >= len(current) && !slices.ContainsFunc(all[:drop], func(q match.Query) bool { return slices.Equal(q.Names, all[drop].Names) }) {
			drop--
		}
		if drop < len(current) {
			drop, lost = max(len(current), len(all)-2), true
		}
		all = slices.Delete(all, drop, drop+1)
	}
	return all, lost
}

func textSize(all []match.Query) (n int) {
	for _, q := range all {
		for _, text := range slices.Concat(q.Names, q.Documents) {
			n += len(text)
		}
	}
	return n
}

// areUnrelated reports whether there are names on file, and none shares a word with the names of a row.
func areUnrelated(names, onFile []string) bool {
	if len(onFile) == 0 || slices.Contains(onFile, names[0]) {
		return false
	}
	known := nameWords(onFile)
	return !slices.ContainsFunc(nameWords(names), func(word string) bool { return slices.Contains(known, word) })
}

// nameWords returns the distinctive words of names, so that a passport's MUELLER equals Müller.
func nameWords(names []string) []string {
	text := strings.Map(func(r rune) rune {
		if unicode.Is(unicode.Mn, r) {
			return -1
		}
		return unicode.ToLower(r)
	}, norm.NFD.String(strings.Join(names, " ")))
	text = strings.NewReplacer("ae", "a", "oe", "o", "ue", "u", "ß", "ss", "ø", "o").Replace(text)
	return slices.DeleteFunc(strings.FieldsFunc(text, func(r rune) bool { return !unicode.IsLetter(r) }), func(word string) bool {
		return len(word) < 2 || slices.Contains(strings.Fields("mr mrs ms dr and of the de al el bin van von ltd limited llc inc co gmbh ag sa"), word)
	})
}

// checkUnread screens the cells of ignored columns that look like names, so that no row is clear although one of them
// is listed. It raises no alert, because the column may name anybody, such as a bank or a member of staff.
func (in *intake) checkUnread(ctx context.Context, c *Row) error {
	for _, cell := range c.Unread {
		var queries []match.Query
		for _, name := range append([]string{cell.Text}, splitName(cell.Text, "")...) {
			queries = append(queries, match.Query{Names: []string{name}})
		}
		found, err := in.s.screening.Search(ctx, in.caller.Tenant, "", queries...)
		if err != nil || found == nil {
			return err
		}
		if found.Alerts() > 0 {
			c.listedIn = cmp.Or(fmt.Sprintf("%.*s", maxHeader, cell.Header), "without a header")
			return nil
		}
	}
	return nil
}
