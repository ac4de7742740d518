package list

import (
	"context"
	"regexp"
	"slices"
	"strings"

	"gatehouse/appliance/kyc/table"
)

// targets.simple.csv has no topics, so a PEP is recognised by the titles of the sources that name it. Stored versions depend on these
// words, so classifySource has the further ones.
var (
	pepSource = regexp.MustCompile(`(?i)\bpeps?\b|politic|wikidata|leaders|parliament|legislat|congress|senat|assembly|deputies|representatives|` +
		`bundestag|duma|knesset|cabinet|minister|governor|mayor|council|committee of the regions|judges|judicia|ambassador|officials|declaration`)
	adverseSource = regexp.MustCompile(`(?i)sanction|designat|\bsdn\b|freez|frozen|terror|wanted|notices|debar|exclu|disqualif|denied|screening list|` +
		`consolidated|restrict|enforcement|crim|corrupt|\bban(?:s|ned)?\b`)
)

// sourceClass says what the sources of an entry are.
type sourceClass struct {
	pep, adverse bool
	says         statement
}

// readSimpleTargets reads OpenSanctions' targets.simple.csv.
func readSimpleTargets(ctx context.Context, g *builder, f *detectedFile) error {
	g.list.Format = OpenSanctions
	if err := g.reserve(ctx, f.file, string(f.layout.Comma)); err != nil {
		return err
	}
	classes := map[string]sourceClass{} // a million rows share a few hundred sources
	var meanings []meaning              // indexed like the entries
	err := g.readRows(ctx, f, func(t *table.Reader) error {
		values := func(column string) []string { return slices.Sorted(slices.Values(splitValues(t.Get(column)))) }
		r := record{id: t.Get("id"), kind: ftmKind(t.Get("schema")), untyped: t.Get("schema") == "LegalEntity"}
		if t.Get("schema") == "" {
			return table.Errorf("the schema is empty")
		}
		if r.kind == "" {
			g.ignored.add(ofSchema(t.Get("schema")), 1)
			return nil
		}
		if r.addNames(false, append([]string{t.Get("name")}, values("aliases")...)...); len(r.names) == 1 && r.names[0].Text == "" {
			g.ignored.add(nameless, 1)
			return nil // some parties are known only by a number
		}
		r.births = g.parseBirths(t, parseAnyDate, values("birth_date")...)
		r.addNumbers("", slices.DeleteFunc(values("identifiers"), func(number string) bool { return number == r.id }))
		sources, sanctions := values("dataset"), values("sanctions")
		// The countries include those of addresses and offices, so they are no nationalities.
		r.remarks = slices.Concat(sources, []string{labelled("Countries", strings.ToUpper(strings.Join(values("countries"), ", ")))}, sanctions)
		r.programs = slices.DeleteFunc(values("program_ids"), func(code string) bool { return code == pepProgram })
		pep, adverse := false, len(sanctions)+len(r.programs) > 0
		var says statements
		for _, title := range sources {
			c, known := classes[title]
			if !known {
				c = sourceClass{pepSource.MatchString(title), adverseSource.MatchString(title), classifySource(title)}
				if len(classes) < maxParts {
					classes[title] = c
				}
			}
			pep, adverse = pep || c.pep, adverse || c.adverse
			says[c.says] = true
		}
		// A sanction without a programme or a date is an empty value in quotes.
		m, isSanctioned := asListed, t.Get("sanctions") != "" || len(r.programs) > 0
		holdsOnlyOffice := says[holdsOffice] && !says[forbids] && !says[penalised]
		isOnlyExposed := holdsOnlyOffice || (pep && !adverse)
		if isOnlyExposed && !isSanctioned {
			m = exposed
		} else if says[penalised] && !says[forbids] && !slices.ContainsFunc(sanctions, freezeWords.MatchString) {
			m = penalty
		}
		if g.readsMeanings() {
			meanings = append(meanings, m)
		}
		if pep && !adverse {
			r.programs = []string{pepProgram}
		}
		if _, there := g.at[CleanID(r.id)]; there {
			return table.Errorf("duplicate entry %s", CleanID(r.id))
		}
		return g.addCompacted(&r)
	}, "id", "schema", "name", "aliases", "birth_date", "sanctions", "dataset")
	if err == nil {
		g.sumMeanings(meanings)
	}
	return err
}

// splitValues splits a field at semicolons. A value that contains one may be in quotes.
func splitValues(text string) (all []string) {
	for text != "" {
		var value string
		end := -1
		if text[0] == '"' {
			end = strings.Index(text[1:min(len(text), maxRemarks)]+";", `";`)
		}
		if end >= 0 {
			value, text = strings.ReplaceAll(text[1:1+end], `""`, `"`), strings.TrimPrefix(text[2+end:], ";")
		} else {
			value, text, _ = strings.Cut(text, ";")
		}
		if value = strings.TrimSpace(value); value != "" {
			all = append(all, value)
		}
	}
	return all
}
