package pilot

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"gatehouse/appliance/base/usertext"
	"gatehouse/appliance/kyc/customerfile"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
)

// ExampleFile is the example's file of customers.
const ExampleFile = "customers.csv"

// exampleRows leaves two branches with more than minGroup judged rows each.
const exampleRows = 24

// These are the example's customers that stand out, by index.
const (
	withCard       = 2
	withOtherName  = 5
	withPoorSelfie = 8
	expiredThen    = 11
	refusedByBank  = 14
	onlyPhotograph = 22
	onlyScan       = 23
)

// Example draws invented customers. They all have one face, because the program holds photographs of only one person.
type Example struct {
	Portrait, Selfie *picture.Picture
	Font             []byte // OCR-B
}

// Write writes ExampleFile and its pictures into a folder.
func (e Example) Write(ctx context.Context, dir string) error {
	if err := os.MkdirAll(filepath.Join(dir, "pictures"), 0o755); err != nil {
		return err
	}
	rows := [][]string{{"reference", "name", "birth_date", "branch", "onboarded", "outcome", "risk", "last_review", "document_expiry",
		"document_front", "document_back", "selfie"}}
	for i := range exampleRows {
		cells, pictures, err := e.draw(i)
		if err := cmp.Or(err, ctx.Err()); err != nil {
			return err
		}
		for k, part := range []string{"front", "back", "selfie"} {
			if pictures[k] == nil {
				cells = append(cells, "")
				continue
			}
			name := fmt.Sprintf("pictures/%s-%s.jpg", cells[0], part)
			cells = append(cells, name)
			var b bytes.Buffer
			if err := specimen.WriteJPEG(&b, pictures[k], specimen.PhoneQuality); err != nil {
				return err
			}
			if err := os.WriteFile(filepath.Join(dir, name), b.Bytes(), 0o644); err != nil {
				return err
			}
		}
		rows = append(rows, cells)
	}
	total := make([]string, len(rows[0]))
	total[0], total[1] = "Total", fmt.Sprint(exampleRows)
	var b bytes.Buffer
	if err := usertext.NewCSVWriter(&b, ',').WriteAll(append(rows, total)); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, ExampleFile), b.Bytes(), 0o644)
}

// draw returns a customer's cells, and the front, back and selfie. The days are fixed, so that the guide's output stays true.
func (e Example) draw(i int) (cells []string, pictures [3]*picture.Picture, err error) {
	day := time.Date(2019, 1, 14+91*i, 0, 0, 0, 0, time.UTC)
	o := specimen.Options{Format: mrz.TD3, Seed: uint64(101 + i), Portrait: e.Portrait, Today: day, Font: e.Font}
	o.Fields = specimen.RandomHolder(o.Seed, day)
	switch i {
	case withCard:
		o.Format, o.Fields.DocumentCode = mrz.TD1, "I"
	case expiredThen:
		o.Fields.Expiry = mrz.Date{Raw: "210630", ISO: "2021-06-30", Possible: true}
	}
	d, err := specimen.Draw(o)
	if err != nil {
		return nil, pictures, err
	}
	pictures = [3]*picture.Picture{d.Image, nil, e.Selfie}
	name, outcome := d.Fields.GivenNames+" "+d.Fields.Surname, customerfile.Approved
	switch i {
	case withCard:
		pictures[0], pictures[1] = d.Sides()
	case withOtherName:
		name = "Erika Mustermann"
	case withPoorSelfie:
		pictures[2] = e.Selfie.FitWithin(60).Resize(e.Selfie.Width, e.Selfie.Height)
	case refusedByBank:
		outcome = customerfile.Rejected
	case onlyPhotograph:
		pictures[0] = nil
	case onlyScan:
		pictures[2] = nil
	}
	branch := []string{"Central", "Harbour"}[i%2]
	risk := []string{"low", "low", "medium", "low", "high"}[i%5]
	return []string{fmt.Sprintf("K-%d", o.Seed), name, d.Fields.Birth.ISO, branch, day.Format(time.DateOnly), outcome, risk,
		day.AddDate(1, 0, 0).Format(time.DateOnly), d.Fields.Expiry.ISO}, pictures, nil
}
