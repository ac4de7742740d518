package decisions

import (
	"context"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"strings"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/cmd/eval/figure"
)

// moreDir has pictures with true values, but without outlines and MRZs.
const moreDir = "documents/more/"

// A moreRow is a question that is asked of the pictures in one folder of moreDir.
type moreRow struct {
	label, name, folder string
	holds               func(*shot, *measurement.Result) bool
}

func moreRows() []moreRow {
	return []moreRow{
		{"photographed copies of a card with name, birth date and number right", "more_camera_right", "camera", isReadRight},
		{"the same with a wrong value", "more_camera_wrong", "camera", hasWrongValue},
		{"flat originals of that card with all three right", "more_flat_right", "flat", isReadRight},
		{"the same with a wrong value", "more_flat_wrong", "flat", hasWrongValue},
		{"small scans of passports that pass at once", "more_passports_passed", "passports", passes},
		{"the same with a wrong value", "more_passports_wrong", "passports", hasWrongValue},
	}
}

func moreFigures() (all []figure.Figure) {
	for _, row := range moreRows() {
		all = append(all, figure.Info(row.name, "%", 1))
	}
	return all
}

// readMoreShots returns the passports that a folder's truth.csv lists, and the cards of the even holders for tuning, or else of the odd ones.
func readMoreShots(dir string, tuning bool) (all []*shot, err error) {
	name := filepath.Join(dir, "truth.csv")
	data, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}
	rows, err := readTable(name, data, "file,surname,given_names,birth,number,text,labelled_by")
	for _, row := range rows {
		s := &shot{file: row[0], passport: path.Dir(row[0]) == "passports", legible: true}
		s.setTruth(row[1:])
		holder, _, _ := strings.Cut(s.file, ".")
		isEven := strings.TrimRight(holder, "02468") != holder
		if s.truth != nil && (s.passport || isEven == tuning) {
			all = append(all, s)
		}
	}
	return all, err
}

func (e *evaluation) measureMore(ctx context.Context, tuning bool) error {
	if !exists(e.path(moreDir)) {
		e.report.Skip("no-data")
		return nil
	}
	shots, err := readMoreShots(e.path(moreDir), tuning)
	if err != nil {
		return err
	}
	shots = shots[:e.atMost(len(shots))]
	rs, err := e.verifyShots(ctx, moreDir, shots)
	if err != nil {
		return err
	}
	table := figure.Table{Title: "Further documents", Head: []string{"", "pictures"},
		Note: `Real data: a mock Slovak card (DLC-2021 and MIDV-2020) with the values that the data sets' authors give, and specimen passports with
model-labelled values. The card's holders with even numbers are for tuning, so its design is not unseen. The passports are not held out.`}
	for _, row := range moreRows() {
		count, of := 0, 0
		for i, s := range shots {
			if path.Dir(s.file) != row.folder {
				continue
			}
			of++
			if row.holds(s, rs[i]) {
				count++
			}
		}
		table.Add(row.label, fmt.Sprintf("%d of %d", count, of))
		e.share(row.name, count, of)
	}
	e.report.Table(table)
	return nil
}
