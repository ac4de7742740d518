package accuracy

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/internal/assets"
	"gatehouse/engine/barcode/aadhaar"
	"gatehouse/engine/document"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
)

// drawnHolders is the number of holders for whom each design of card is drawn and photographed.
const drawnHolders = 2

func printFigures() []figure.Figure {
	return []figure.Figure{
		figure.Goal("print_specimens_right", "ratio", 3, ">=", 0.75), figure.Info("print_specimens_held_out_right", "ratio", 3),
		figure.Info("print_specimens_wrong_fields", "fields", 0),
		figure.Info("print_drawn_right", "ratio", 3), figure.Info("print_drawn_wrong_fields", "fields", 0),
	}
}

// printTally counts documents that were read from their print, and their fields.
type printTally struct{ documents, right, fields, missing, wrong int }

// add compares a document with its truth, which is in the order of document.PrintedFields and may have gaps.
func (t *printTally) add(d *document.Document, truth []string) (faults []string) {
	for i, name := range document.PrintedFields() {
		got, want := d.Fields[name].Value, truth[i]
		if want == "" {
			continue
		}
		if t.fields++; isSamePrint(got, want) {
			continue
		}
		if got == "" {
			t.missing++
		} else {
			t.wrong++
		}
		faults = append(faults, fmt.Sprintf("%s is %q, not %q", name, got, want))
	}
	if t.documents++; len(faults) == 0 {
		t.right++
	}
	return faults
}

// isSamePrint reports whether two values are equal except for case, diacritics, spaces and punctuation.
func isSamePrint(got, want string) bool {
	spellings := func(s string) []string {
		if strings.ContainsAny(s, "0123456789") {
			return []string{strings.NewReplacer("-", "", " ", "").Replace(s)}
		}
		all := mrz.TransliterateAll(s)
		for i := range all {
			all[i] = strings.ReplaceAll(all[i], " ", "")
		}
		return all
	}
	return got != "" && slices.ContainsFunc(spellings(got), func(s string) bool { return slices.Contains(spellings(want), s) })
}

func (t *printTally) share() float64 { return float64(t.right) / float64(max(t.documents, 1)) }

// printSpecimens reads the public specimens that have no MRZ, and drawn cards.
func (e *evaluation) printSpecimens(ctx context.Context) error {
	rows, err := readCSV(e.path(path.Join(mrzSpecimensDir, "truth.csv")), 12)
	if err != nil {
		return err
	}
	var all, tuned, heldOut, drawn printTally
	for _, r := range rows {
		if kind, _, _ := strings.Cut(r[0], "_"); !slices.Contains([]string{"id-front", "licence-eu", "licence-us", "national"}, kind) {
			continue
		}
		p, err := e.open(ctx, path.Join(mrzSpecimensDir, r[0]))
		if err != nil {
			return err
		}
		d, err := e.readPrint(ctx, p)
		if err != nil {
			return err
		}
		all.add(d, r[3:8])
		if name := strings.TrimSuffix(r[0], path.Ext(r[0])); strings.ContainsAny(name[len(name)-1:], "13579") {
			heldOut.add(d, r[3:8])
		} else {
			e.printFaults(r[0], tuned.add(d, r[3:8]))
		}
	}
	if err := e.readDrawnCards(ctx, &drawn); err != nil {
		return err
	}
	t := figure.Table{Title: "Documents without an MRZ", Head: []string{"documents", "all fields right", "fields", "missing", "wrong"},
		Note: "Fronts of identity cards, driving licences and national cards, one of them in Persian script, which is not supported. The fields are the\n" +
			"names, the date of birth, the number and the expiry (model-labelled); diacritics and punctuation are not compared. The drawn cards are\n" +
			"simulated photographs of the designs of `gatehouse specimen --type`, which were made together with the layouts."}
	for _, row := range []struct {
		name string
		printTally
	}{{"public specimens", all}, {"those used for tuning", tuned}, {"those held out", heldOut}, {"drawn cards", drawn}} {
		t.Add(row.name, fmt.Sprintf("%d of %d", row.right, row.documents), fmt.Sprint(row.fields), fmt.Sprint(row.missing), fmt.Sprint(row.wrong))
	}
	e.Table(t)
	e.Measure("print_specimens_right", all.share())
	e.Measure("print_specimens_held_out_right", heldOut.share())
	e.Measure("print_specimens_wrong_fields", float64(all.wrong))
	e.Measure("print_drawn_right", drawn.share())
	e.Measure("print_drawn_wrong_fields", float64(drawn.wrong))
	return nil
}

func (e *evaluation) readPrint(ctx context.Context, p *picture.Picture) (*document.Document, error) {
	return e.engine.Documents.Read(ctx, p, document.Options{Today: time.Now(), Text: document.TextCompared})
}

func (e *evaluation) printFaults(name string, faults []string) {
	if e.verbose && len(faults) > 0 {
		fmt.Fprintf(e.Out, "%s: %s\n", name, problem(faults))
	}
}

func (e *evaluation) readDrawnCards(ctx context.Context, t *printTally) error {
	font, err := assets.OCRB.Open()
	if err != nil {
		return err
	}
	// No face is looked at, so the portrait is one grey pixel.
	o := specimen.Options{Portrait: &picture.Picture{Width: 1, Height: 1, Pix: []byte{160, 160, 160}}, Today: time.Now(), Font: font}
	for _, card := range slices.Repeat(specimen.Cards(), drawnHolders) {
		o.Seed++
		s, err := specimen.DrawCard(card, o)
		if err != nil {
			return err
		}
		p, err := specimen.Photograph(s.Image, o.Seed)
		if err != nil {
			return err
		}
		d, err := e.readPrint(ctx, p)
		if err != nil {
			return err
		}
		f := s.Fields
		if card == specimen.Aadhaar {
			f.Number = aadhaar.MaskNumber(f.Number)
		}
		truth := []string{f.Surname, f.GivenNames, f.Birth.ISO, f.Number, cmp.Or(f.Expiry.ISO, document.NoExpiry)}
		e.printFaults(fmt.Sprint(card, " ", o.Seed), t.add(d, truth))
	}
	return nil
}
