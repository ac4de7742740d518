package decisions

import (
	"bytes"
	"cmp"
	"context"
	_ "embed"
	"encoding/csv"
	"errors"
	"fmt"
	"os"
	"path"
	"slices"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/rig"
	"gatehouse/cmd/internal/assets"
	"gatehouse/engine"
	"gatehouse/engine/document"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
	"gatehouse/engine/specimen/namecard"
)

// scriptNames holds invented names that the reader must not be tuned on. Nearly each other name is only a letter or two away.
//
//go:embed scripts.csv
var scriptNames []byte

// Scripts measures the reading of names in Cyrillic and Vietnamese.
func Scripts(ctx context.Context, r *figure.Report, o rig.Options) error {
	declared := []figure.Figure{
		figure.Goal("cyrillic_lines_right", "%", 1, ">=", 95),
		figure.Goal("vietnamese_cards_accepted", "%", 1, ">=", 95),
		figure.Goal("kazakh_cards_accepted", "%", 1, ">=", 95),
		figure.Goal("other_printed_names_accepted", "cards", 0, "<=", 0),
		figure.Goal("names_stored_misspelled", "names", 0, "<=", 0),
	}
	return evaluate(ctx, r, o, declared, (*evaluation).scripts)
}

func (e *evaluation) scripts(ctx context.Context) error {
	e.table = figure.Table{
		Title: "Names in Cyrillic and Vietnamese",
		Head:  []string{"case", "n", "accepted", "asked again", "reviewed", "rejected", "finding"},
		Note:  "Whole verifications by the default rules. A card has two names; one that is not certain is stored as the MRZ spells it.",
	}
	if err := e.cyrillicLines(ctx); err != nil {
		return err
	}
	rows, err := csv.NewReader(bytes.NewReader(scriptNames)).ReadAll()
	if err != nil {
		return err
	}
	var forged, misspelled int
	for _, k := range []struct{ state, label, figure string }{{"VNM", "Vietnamese", "vietnamese_cards_accepted"}, {"KAZ", "Kazakh", "kazakh_cards_accepted"}} {
		const ownColumn, otherColumn = 1, 5
		holders := slices.DeleteFunc(slices.Clone(rows), func(row []string) bool { return row[0] != k.state })
		holders = holders[:min(cmp.Or(e.Rows, len(holders)), len(holders))]
		honest, err := e.verifyNameCards(ctx, k.label, holders, ownColumn, stopped)
		if err != nil {
			return err
		}
		others, err := e.verifyNameCards(ctx, k.label+"-other", holders, otherColumn, accepted)
		if err != nil {
			return err
		}
		own, wrong := countSpellings(honest, holders)
		e.addDecisions(k.label+" cards", honest, fmt.Sprintf("names stored as printed: %d; misspelled: %d", own, wrong))
		e.addDecisions("the same with another printed name", others, others.commonestReason())
		e.share(k.figure, honest.count(accepted), len(honest))
		forged, misspelled = forged+others.count(accepted), misspelled+wrong
	}
	e.report.Measure("other_printed_names_accepted", float64(forged))
	e.report.Measure("names_stored_misspelled", float64(misspelled))
	e.report.Table(e.table)
	return nil
}

// countSpellings counts the names that are stored as printed, and those that are neither that nor the MRZ's.
func countSpellings(rs results, holders [][]string) (own, wrong int) {
	for i, r := range rs {
		for k, field := range []string{document.FieldSurname, document.FieldGiven} {
			if stored := r.Document.SpellName(field); stored == holders[i][1+k] {
				own++
			} else if stored != r.Document.Fields[field].ValueIn(document.FromMRZ) {
				wrong++
			}
		}
	}
	return own, wrong
}

// verifyNameCards verifies a card for each holder, which prints the name that begins in the given column.
func (e *evaluation) verifyNameCards(ctx context.Context, name string, holders [][]string, column int, wrong func(*measurement.Result) bool) (results, error) {
	regular, regularErr := assets.Font("NotoSans-Regular.ttf")
	bold, boldErr := assets.Font("NotoSans-Bold.ttf")
	selfie, selfieErr := assets.Selfie.Open()
	holder, err := rig.Sample(ctx, "obama.jpg")
	if err := errors.Join(regularErr, boldErr, selfieErr, err); err != nil {
		return nil, err
	}
	portrait, err := rig.Portrait(ctx, e.engine, holder)
	if err != nil {
		return nil, err
	}
	return e.run(ctx, trial{name, len(holders), func(_ context.Context, number uint64) (s sample, err error) {
		row := holders[number-e.Seed]
		card := namecard.Card{
			State:   row[0],
			Printed: namecard.Name{Surname: row[column], Given: row[column+1]},
			InMRZ:   namecard.Name{Surname: row[3], Given: row[4]},
		}
		front, back, err := card.Draw(namecard.Fonts{Caption: regular, Value: [][]byte{bold, regular}[number/2%2], MRZ: e.font}, portrait)
		if err != nil {
			return s, err
		}
		s.about, s.Selfie = fmt.Sprint(card), selfie
		if s.Document, err = scanOrPhotograph(front, number); err != nil {
			return s, err
		}
		s.DocumentBack, err = scanOrPhotograph(back, number)
		return s, err
	}, wrong})
}

func scanOrPhotograph(p *picture.Picture, number uint64) (_ []byte, err error) {
	if number%2 == 1 {
		if p, err = specimen.Photograph(p, number); err != nil {
			return nil, err
		}
	}
	return encode(p)
}

// cyrillicLines reads real lines with one name each.
func (e *evaluation) cyrillicLines(ctx context.Context) error {
	const dir, textColumn = "documents/more", 5
	truth, err := os.ReadFile(e.path(path.Join(dir, "truth.csv")))
	if errors.Is(err, os.ErrNotExist) {
		e.report.SkipFigure("cyrillic_lines_right", "no-data")
		return nil
	}
	rows, parseErr := csv.NewReader(bytes.NewReader(truth)).ReadAll()
	if err := cmp.Or(err, parseErr); err != nil {
		return err
	}
	rows = slices.DeleteFunc(rows, func(row []string) bool { return path.Dir(row[0]) != "lines" || len(row) <= textColumn })
	right, certain := 0, map[bool]int{}
	for _, row := range rows {
		file, err := os.ReadFile(e.path(path.Join(dir, row[0])))
		if err != nil {
			return err
		}
		p, err := engine.Decode(ctx, file)
		if err != nil {
			return err
		}
		name, err := e.engine.Documents.ReadName(ctx, p, "RUS")
		if err != nil {
			return err
		}
		if name.Legible && name.Text == row[textColumn] {
			right++
		}
		if name.Certain {
			certain[name.Text == row[textColumn]]++
		}
	}
	e.addFinding("real Cyrillic lines", len(rows),
		fmt.Sprintf("legible and right: %d; of those certain: %d; certain and wrong: %d", right, certain[true], certain[false]))
	e.share("cyrillic_lines_right", right, len(rows))
	return nil
}
