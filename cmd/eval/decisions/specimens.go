package decisions

import (
	"context"
	"encoding/csv"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/ruleset"
)

const worldDir = "documents/world/"

// A published document is a public specimen: one picture, or both sides of a card.
type published struct {
	front, back string // files in worldDir; back may be ""
	differs     bool   // it was printed with an MRZ that contradicts its visual zone
}

// readTruth returns the public specimens that can have both a portrait and an MRZ.
func readTruth(path string) ([]published, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	rows, err := csv.NewReader(f).ReadAll()
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	const file, kind, country, number, note = 0, 1, 2, 6, 8
	if len(rows) == 0 || len(rows[0]) <= note || rows[0][note] != "note" {
		return nil, fmt.Errorf("%s: want the columns file, kind, country, surname, given, birth, number, expiry, note", path)
	}
	var all []published
	for _, row := range rows[1:] {
		p := published{front: row[file], differs: strings.Contains(row[note], "differs from the print")}
		switch row[kind] {
		case "passport", "residence permit", "visa", "identity card, portrait and zone in one picture":
			all = append(all, p)
		case "identity card, back":
			front := slices.IndexFunc(rows, func(other []string) bool {
				return other[kind] == "identity card, front" && other[country] == row[country]
			})
			if front >= 0 {
				p.front, p.back = rows[front][file], row[file]
				p.differs = p.differs || rows[front][number] != row[number]
				all = append(all, p)
			}
		}
	}
	return all, nil
}

// specimens counts the false alarms on genuine public specimens.
func (e *evaluation) specimens(ctx context.Context, people cast) error {
	all, err := readTruth(e.path(worldDir + "truth.csv"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	conflict, unconfirmed, illegible := stoppedBy(ruleset.Print), stoppedBy(ruleset.PrintConfirmed), stoppedBy(ruleset.PrintLegible)
	alarm := stoppedBy(ruleset.Ghost, ruleset.NotPhotocopy, ruleset.NotScreen, ruleset.Validity)
	suspected := func(r *measurement.Result) bool { return conflict(r) || alarm(r) }

	consistent := slices.DeleteFunc(slices.Clone(all), func(p published) bool { return p.differs })
	rs, err := e.verifyPublished(ctx, "specimen", consistent, people, func(r *measurement.Result) bool {
		return suspected(r) || unconfirmed(r) || illegible(r)
	})
	if err != nil {
		return err
	}
	e.addFinding("genuine public specimens", len(rs), fmt.Sprintf("false conflict: %d, authenticity alarm: %d", rs.count(conflict), rs.count(alarm)))
	e.addFinding("the same", len(rs), fmt.Sprintf("too little confirmed: %d, illegible: %d", rs.count(unconfirmed), rs.count(illegible)))
	e.share("specimens_false_alarm", rs.count(suspected), len(rs))
	e.share("specimens_unconfirmed", rs.count(unconfirmed), len(rs))

	inconsistent := slices.DeleteFunc(all, func(p published) bool { return !p.differs })
	if rs, err = e.verifyPublished(ctx, "inconsistent-specimen", inconsistent, people, not(conflict)); err != nil {
		return err
	}
	e.addFinding("specimens whose MRZ differs from the printed data", len(rs), fmt.Sprintf("conflict: %d", rs.count(conflict)))
	return nil
}

// verifyPublished returns the results of the documents on which a portrait and a
// valid MRZ were found. The others never reach the checks that are measured here.
func (e *evaluation) verifyPublished(ctx context.Context, name string, documents []published, people cast,
	wrong func(*measurement.Result) bool) (results, error) {
	load := func(_ context.Context, number uint64) (s sample, err error) {
		p := documents[number%uint64(len(documents))]
		s.about = p.front
		if s.Document, err = os.ReadFile(e.path(worldDir + p.front)); err != nil {
			return s, err
		}
		if p.back != "" {
			if s.DocumentBack, err = os.ReadFile(e.path(worldDir + p.back)); err != nil {
				return s, err
			}
		}
		s.Selfie, err = people[0].selfie()
		return s, err
	}
	readable := func(r *measurement.Result) bool {
		return r.Face.Portrait != nil && r.Document.MRZ != nil && r.Document.MRZ.Valid
	}
	rs, err := e.run(ctx, trial{name, e.atMost(len(documents)), load, func(r *measurement.Result) bool { return readable(r) && wrong(r) }})
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(rs, not(readable)), nil
}
