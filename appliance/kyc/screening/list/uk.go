package list

import (
	"context"
	"regexp"
	"strings"
	"time"

	"gatehouse/appliance/kyc/table"
)

// ukColumns holds the column names of one of the two UK formats.
type ukColumns struct {
	id, kind, birth, nationality, program          string
	role, strength, original                       string // columns that describe a name
	passport, passportMore, identity, identityMore string
	remarks                                        []string
}

// readUK reads the UK Sanctions List.
func readUK(ctx context.Context, g *builder, f *detectedFile) error {
	g.list.Format = UK
	return g.readUKTable(ctx, f, &ukColumns{id: "unique id", kind: "designation type", birth: "d.o.b", nationality: "nationality(/ies)",
		role: "name type", strength: "alias strength",
		original: "name non-latin script", program: "regime name", passport: "passport number", passportMore: "passport additional information",
		identity: "national identifier number", identityMore: "national identifier additional information",
		remarks: []string{"position", "other information", "uk statement of reasons"}})
}

// readOldUK reads the consolidated list of OFSI.
func readOldUK(ctx context.Context, g *builder, f *detectedFile) error {
	g.list.Format = UKOld
	return g.readUKTable(ctx, f, &ukColumns{id: "group id", kind: "group type", birth: "dob", nationality: "nationality",
		role: "alias type", strength: "alias quality",
		original: "name non-latin script", program: "regime", passport: "passport number", passportMore: "passport details",
		identity: "national identification number", identityMore: "national identification details",
		remarks: []string{"position", "other information"}})
}

func (b *builder) readUKTable(ctx context.Context, f *detectedFile, columns *ukColumns) error {
	var err error
	if b.list.Published, err = readReportDate(ctx, f.file); err != nil {
		return err
	}
	return b.readRows(ctx, f, func(t *table.Reader) error {
		e, fresh, err := b.getOrAddEntry(t.Get(columns.id))
		if err != nil {
			return err
		}
		if fresh {
			e.Kind = ukKind(t.Get(columns.kind))
		}
		e.Sum = t.HashRow(e.Sum, "")
		name, weak := ukName(t), isWeakUKAlias(t.Get(columns.strength))
		e.addName(name, weak)
		e.addName(t.Get(columns.original), weak)
		if strings.EqualFold(t.Get(columns.role), "primary name") { // the rows are in alphabetical order
			e.setPrimary(func(n Name) bool { return n.Text == name })
		}
		for _, text := range splitItems(t.Get(columns.birth)) {
			if d, ok := parseUKDate(text); ok {
				e.addBirth(d)
			} else {
				b.skipDate(t.WithLine(errBirth).Error(), text)
			}
		}
		for _, n := range splitItems(t.Get(columns.nationality)) {
			b.addCountry(e, n)
		}
		for _, d := range []struct{ kind, number, more string }{{"Passport", columns.passport, columns.passportMore},
			{"National ID", columns.identity, columns.identityMore}, {"IMO", "imo number", ""}} {
			for _, number := range splitItems(t.Get(d.number)) {
				e.addDocument(d.kind+" "+t.Get(d.more), number, "")
			}
		}
		b.addRegistrations(e, t.Get("business registration number (s)"))
		for _, number := range splitItems(t.Get("hull identification number (hin)")) {
			b.addExtraNumber(e, "HIN", number)
		}
		b.addNumbersIn(e, t.Get(columns.passportMore)+"; "+t.Get(columns.identityMore))
		e.addProgram(t.Get(columns.program))
		for _, r := range columns.remarks {
			b.addProse(e, t.Get(r))
		}
		return nil
	}, columns.id, columns.kind, columns.birth, columns.nationality, columns.passport, columns.original,
		"Name 1", "Name 2", "Name 3", "Name 4", "Name 5", "Name 6")
}

// ukName joins the parts of a row's name. The sixth is the surname.
func ukName(t *table.Reader) string {
	var names []string
	for _, part := range []string{"name 1", "name 2", "name 3", "name 4", "name 5", "name 6"} {
		names = append(names, t.Get(part))
	}
	return table.Clean(strings.Join(names, " "))
}

func isWeakUKAlias(strength string) bool {
	strength = strings.ToLower(strength)
	return strings.Contains(strength, "low") || strings.Contains(strength, "weak")
}

// readReportDate parses the date above the header: "Report Date: 13-Feb-2026" or "Last Updated,03/06/2026".
func readReportDate(ctx context.Context, f File) (time.Time, error) {
	s, err := table.Open(ctx, f)
	if err != nil {
		return time.Time{}, err
	}
	defer s.Close()
	head, err := s.Peek(80)
	if err != nil && len(head) == 0 {
		return time.Time{}, err
	}
	line, _, _ := strings.Cut(string(head), "\n")
	_, text, _ := strings.Cut(strings.ReplaceAll(line, ":", ","), ",")
	for _, layout := range []string{"2-Jan-2006", "02/01/2006"} {
		if t, err := time.Parse(layout, strings.Trim(text, " ,;\r\"")); err == nil {
			return t, nil
		}
	}
	return time.Time{}, nil
}

func ukKind(name string) Kind {
	switch strings.ToLower(name) {
	case "entity":
		return Organisation
	case "ship":
		return Vessel
	}
	return Person // including unknown types, so that customers are screened against them
}

// itemNumber matches the numbers that separate values in one field: "(1) ... (2) ...".
var itemNumber = regexp.MustCompile(`\(\d{1,2}\)`)

func splitItems(text string) (all []string) {
	for _, one := range itemNumber.Split(text, -1) {
		if one = strings.Trim(one, " .,;"); one != "" {
			all = append(all, one)
		}
	}
	return all
}
