package local

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"image/png"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/kyc/customerfile"
	"gatehouse/appliance/kyc/table"
	"gatehouse/appliance/workstation/design"
	"gatehouse/appliance/workstation/folder"
	"gatehouse/cmd/gatehouse/internal/archive"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/engine/document/layout"
)

// layoutFile is the name of a learned layout in its folder.
const layoutFile = "layout.yaml"

// LearnCommand returns the command that learns a layout from a bank's own pictures.
func LearnCommand() cli.Command {
	var o learnOptions
	return cli.Command{
		Name:    "document learn",
		Args:    "FILE",
		Summary: "learn where a card without an MRZ has its fields",
		Manual: `
Learns a layout from pictures of one design of card, whose values you know. It needs no
node and no network, and writes only into the --out folder:

  layout.yaml  for 'gatehouse document read --layout' and the setting layouts; it holds
               only print that the cards share
  line-N.png   the picture of line N with the boxes, for you to check; keep it in the bank

FILE is a file of customers (CSV or xlsx), as for 'gatehouse pilot'. It needs the cards of
five different people, and ten are better; it takes up to 30 pictures. The columns are
document_front, surname and given_name (or name), birth_date and document_number, and if
you have it, document_expiry. Write names in the script that the card prints.

The command tests itself: it learns without each holder in turn, reads that holder's
card, and compares it with the file. A field that the general reader reads better gets no
box. If some cards are not read and the layout does not help, it is refused.

Example:
  gatehouse document learn cards/known.csv --name voter-card --issuer UTO --out voter`,
		Flags: func(fs *flag.FlagSet) {
			fs.StringVar(&o.out, "out", "layout", "write the results into this `DIR`")
			fs.StringVar(&o.about.Name, "name", "own-card", "`NAME` of the layout, which results show")
			fs.StringVar(&o.about.Type, "type", "", "`TYPE` of the card: identity_card, driving_licence or residence_permit (default: as its title says)")
			fs.StringVar(&o.about.Issuer, "issuer", "", "three-letter `CODE` of its country (default: as its heading says)")
			o.archive.Define(fs)
		},
		Run: o.run,
	}
}

type learnOptions struct {
	archive archive.Flags
	about   layout.About
	out     string
}

func (o *learnOptions) run(ctx context.Context, c *cli.Call, args []string) error {
	o.about.Issuer = strings.ToUpper(o.about.Issuer)
	if wrong, ok := errors.AsType[*layout.KeyError](o.about.Check()); ok {
		return cli.Usagef("--%s: %s", wrong.Key, wrong.Text)
	}
	if _, err := os.Lstat(filepath.Join(o.out, layoutFile)); err == nil {
		return cli.Refusef(o.out, "the folder already holds %s, which you may have edited; choose another with --out", layoutFile)
	}
	if archive.IsFolder(args[0]) {
		return cli.Refusef(args[0], "it is a folder; give a CSV or xlsx file with each picture's name, birth_date and document_number")
	}
	file, err := o.archive.Read(ctx, archive.Request{Name: args[0], Out: o.out, Draft: archive.IfNeeded, Pilot: true, Check: checkKnownColumns})
	if err != nil {
		return cmp.Or(ctx.Err(), err)
	}
	warnOfFile(c, file)
	pictures, err := folder.Open(file.Pictures)
	if err != nil {
		return &cli.InputError{File: file.Pictures, Err: err}
	}
	defer pictures.Close()
	e, err := c.OpenEngine(ctx)
	if err != nil {
		return err
	}
	defer e.Close()

	r, err := design.Learn(ctx, design.Config{Engine: e, File: file.File, Read: pictures.Read, About: o.about, Now: time.Now})
	if r != nil {
		for _, s := range r.Skipped {
			c.Warn(fmt.Sprintf("line %d is left out: %s", s.Line, cli.OneLine(s.Why)))
		}
	}
	if errors.Is(err, layout.ErrUnlearned) {
		return &cli.InputError{File: args[0], Err: err}
	} else if err != nil {
		return err
	}
	if err := o.write(r); err != nil {
		return err
	}
	warnOfLayout(c, r)
	for _, field := range slices.Sorted(maps.Keys(r.Disputed)) {
		if n := r.Disputed[field]; 2*n > len(r.Pictures) {
			c.Warn(fmt.Sprintf("without the layout, %d cards give another %s than your file: look at its box, and at that column", n, field))
		}
	}
	cli.Show(c, r, o.describe)
	return nil
}

func checkKnownColumns(f *customerfile.File) error {
	for _, either := range [][]string{{"document_front"}, {"birth_date", "documents"}} {
		if !slices.ContainsFunc(f.Columns, func(c table.Column) bool { return slices.Contains(either, c.Field) }) {
			return &table.ColumnsError{Err: errors.New("no header is known to mean " + strings.Join(either, " or ")), Columns: f.Columns}
		}
	}
	return nil
}

// write writes the layout last, so that a folder with one is complete.
func (o *learnOptions) write(r *design.Report) error {
	if err := os.MkdirAll(o.out, 0o700); err != nil {
		return err
	}
	for _, p := range r.Pictures {
		if p.Drawing == nil {
			continue
		}
		var b bytes.Buffer
		if err := png.Encode(&b, p.Drawing); err != nil {
			return err
		}
		if err := os.WriteFile(filepath.Join(o.out, fmt.Sprintf("line-%d.png", p.Line)), b.Bytes(), 0o600); err != nil {
			return err
		}
	}
	return os.WriteFile(filepath.Join(o.out, layoutFile), r.File, 0o600)
}

// warnOfLayout says what would send every card to review, or make the layout needless.
func warnOfLayout(c *cli.Call, r *design.Report) {
	l := r.Layout
	lacks := func(field string) bool { return !l.HasBox(field) && !slices.Contains(r.LeftToGeneral, field) }
	for _, lack := range []struct {
		isLacking bool
		advice    string
	}{
		{l.Type == "", "the cards' title does not say their type, which a proof needs: give --type"},
		{l.Issuer == "", "the cards' heading does not name their country, which a proof needs: give --issuer"},
		{lacks(layout.Birth), "no date of birth was found: check the column birth_date"},
		{lacks(layout.Number), "no number was found: check the column document_number"},
		{lacks(layout.Expiry) && !l.IsLifelong(),
			"no expiry was found: add the column document_expiry, or if the card has none, set lifelong in the layout"},
		{!r.Gains, "the general reader reads all these cards too, so they show no gain: use the layout only if it helps with harder pictures"},
	} {
		if lack.isLacking {
			c.Warn(lack.advice)
		}
	}
}

func (o *learnOptions) describe(r *design.Report) string {
	var w cli.Text
	w.Printf("Learned %s from %s of %d holders: %s.\n\n", r.Layout.Name, cli.Plural(len(r.Pictures), "picture"), r.Holders,
		cli.JoinCommas(r.Layout.FieldNames()))
	rate := func(title string, n design.Rate) {
		w.Printf("%-34s %d of %d read as in the file, %d with another value\n", title, n.Right, len(r.Pictures), n.Differs)
	}
	rate("Holders that were left out:", r.HeldOut)
	rate("The same without a layout:", r.General)
	if len(r.LeftToGeneral) > 0 {
		w.Printf("Left to the general reader, which reads it better: %s.\n", cli.JoinCommas(r.LeftToGeneral))
	}
	for _, p := range r.Pictures {
		if len(p.Missing) > 0 {
			w.Printf("  line %d: not read: %s\n", p.Line, cli.JoinCommas(p.Missing))
		}
		for _, field := range slices.Sorted(maps.Keys(p.Differing)) {
			w.Printf("  line %d: %s was read as %q, which is not the file's\n", p.Line, field, p.Differing[field])
		}
		if p.Drawing == nil {
			w.Printf("  line %d: the layout does not recognise this picture\n", p.Line)
		}
	}
	w.Printf("\n%s: check that each box holds its field and nothing else\n", filepath.Join(o.out, "line-N.png"))
	w.Printf("%s: the layout; set one_sided in it if the card's back has no MRZ\n", filepath.Join(o.out, layoutFile))
	return w.String()
}
