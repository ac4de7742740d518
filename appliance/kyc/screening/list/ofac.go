package list

import (
	"context"
	"regexp"
	"strings"

	"gatehouse/appliance/kyc/table"
)

// Columns of the OFAC files, which have no header (Treasury: "SDN data format").
const (
	ofacID = 0

	sdnName     = 1
	sdnType     = 2
	sdnProgram  = 3
	sdnTitle    = 4
	sdnCallSign = 5
	sdnOwner    = 10
	sdnRemarks  = 11

	altName        = 3
	commentRemarks = 1
)

// bankCode is the kind of document that a bank's BIC is kept as.
const bankCode = "SWIFT/BIC"

// callSign is the kind of document that the call sign of a ship or aircraft is kept as.
const callSign = "Call Sign"

// MayBeEmpty reports whether a file of that name is published empty at times. That is true of OFAC's files of
// overflowing remarks. Any other empty file is a failed download.
func MayBeEmpty(name string) bool {
	name = strings.ToLower(name)
	return strings.Contains(name, "cons_comments") || strings.Contains(name, "sdn_comments")
}

// readOFAC reads the entries, then their details from the other files.
func readOFAC(ctx context.Context, g *builder, all map[fileKind]*detectedFile) error {
	g.list.Format = OFAC
	rest := map[string]string{} // overflow of remarks that were too long for their field
	if f := all[comments]; f != nil {
		err := eachRow(ctx, f, func(t *table.Reader) error {
			rest[strings.Clone(table.Clean(t.Row[ofacID]))] += strings.Clone(t.Row[commentRemarks])
			return nil
		})
		if err != nil {
			return err
		}
	}
	err := eachRow(ctx, all[sdn], func(t *table.Reader) error {
		id := table.Clean(t.Row[ofacID])
		e, fresh, err := g.getOrAddEntry(id)
		if err != nil {
			return err
		}
		if !fresh {
			return table.Errorf("duplicate entry %s", id)
		}
		e.Sum = t.HashRow(e.Sum, "")
		e.Kind = ofacKind(table.Clean(t.Row[sdnType]))
		e.addName(t.Row[sdnName], false)
		for p := range strings.SplitSeq(t.Row[sdnProgram], "] [") {
			e.addProgram(table.Clean(p))
		}
		e.addRemark(table.Clean(t.Row[sdnTitle]))
		e.addRemark(table.Clean(t.Row[sdnOwner]))
		if more, there := rest[id]; there {
			t.Row[sdnRemarks] += more
			e.Sum = t.HashRow(e.Sum, "")
		}
		g.parseRemarks(e, t, table.Clean(t.Row[sdnRemarks]))
		g.addExtraNumber(e, callSign, t.Row[sdnCallSign])
		return nil
	})
	if err != nil {
		return err
	}
	for _, k := range []fileKind{add, alt} {
		if all[k] == nil {
			continue
		}
		err := eachRow(ctx, all[k], func(t *table.Reader) error {
			e, fresh, err := g.getOrAddEntry(table.Clean(t.Row[ofacID]))
			if err != nil {
				return err
			}
			if fresh { // the files are from different days, or one is truncated
				return table.Errorf("the entry %s is not in %s: use files that were published on the same day", e.ID, all[sdn].file.Name)
			}
			e.Sum = t.HashRow(e.Sum, "")
			if k == alt {
				e.addName(t.Row[altName], false)
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// eachRow calls do for each row of a table.
func eachRow(ctx context.Context, f *detectedFile, do func(*table.Reader) error, needed ...string) error {
	t, err := f.layout.Open(ctx, f.file, needed...)
	if err != nil {
		return err
	}
	defer t.Close()
	for {
		more, err := t.Next()
		if err != nil || !more {
			return err
		}
		if err := do(t); err != nil {
			return t.WithLine(err)
		}
	}
}

func ofacKind(name string) Kind {
	switch strings.ToLower(name) {
	case "":
		return Organisation
	case "vessel":
		return Vessel
	case "aircraft":
		return Aircraft
	}
	return Person // including unknown types, so that customers are screened against them
}

// walletLabel begins the type of a wallet's address, which is matched like a document number.
const walletLabel = "Digital Currency Address"

var (
	// aliasRemark matches a weak alias. The Treasury lists strong aliases in a separate file.
	aliasRemark = regexp.MustCompile(`^(?:[afn]\.k\.a\.) '(.*)'$`)
	birthRemark = regexp.MustCompile(`^(?:alt\. )?DOB (.*)$`)
	// countryRemark matches a person's nationality. Ships and companies have "Nationality of Registration".
	countryRemark = regexp.MustCompile(`^(?:alt\. )?(?:nationality|citizen) (.*)$`)
	// bankRemark matches a bank's code, which need not have a digit as other numbers do.
	bankRemark = regexp.MustCompile(`^(?:alt\. )?SWIFT/BIC:? ([A-Z0-9][A-Z0-9 ]+[A-Z0-9])(?: \(([^)]*)\))?$`)
	// walletRemark matches the address of a digital currency, with its label.
	walletRemark = regexp.MustCompile(`^(?:alt\. )?(` + walletLabel + ` - \w+) ([\w:]{20,})$`)
	// documentRemark matches a document type, a number that may start with a series ("RL 1794375") and
	// contain brackets, and a country in brackets.
	documentRemark = regexp.MustCompile(
		`^(?:alt\. )?((?:.* )?(?:Passport|Booklet|Card|Document|ID|Identification|Identidad|electoral|No\.?|Number|#|SSN|RFC|(?:[A-Z]\.){3,}|IMO|MMSI)):? ` +
			`((?:[A-Z][A-Z.:-]{0,4} )?[^ ()]*[0-9](?:[^()]|[^ ()]\(\w\))*?(?:\(\w\))?)(?: \(([^)]*)\))?(?: (?:issued|expires) .*)?$`)
)

// parseRemarks extracts dates, nationalities, documents and weak aliases from OFAC remarks.
func (b *builder) parseRemarks(e *Entry, t *table.Reader, text string) {
	for part := range strings.SplitSeq(strings.TrimSuffix(text, "."), "; ") {
		if m := aliasRemark.FindStringSubmatch(part); m != nil {
			e.addName(m[1], true)
		} else if m := birthRemark.FindStringSubmatch(part); m != nil {
			if d, ok := parseTextDate(m[1]); ok {
				e.addBirth(d)
			} else {
				b.skipDate(t.WithLine(errBirth).Error(), m[1])
			}
		} else if m := countryRemark.FindStringSubmatch(part); m != nil {
			b.addCountry(e, m[1])
		} else if m := walletRemark.FindStringSubmatch(part); m != nil {
			e.addDocument(m[1], m[2], "")
		} else if m := bankRemark.FindStringSubmatch(part); m != nil {
			e.addDocument(bankCode, m[1], b.countries.Alpha2(m[2]))
		} else if m := documentRemark.FindStringSubmatch(part); m != nil && !strings.Contains(m[1], "Phone") && !strings.HasPrefix(m[1], "Linked To") {
			e.addDocument(m[1], m[2], b.countries.Alpha2(m[3]))
		} else if !strings.HasPrefix(part, "Linked To") {
			b.addNumbersIn(e, part)
		}
	}
	e.addRemark(text)
}
