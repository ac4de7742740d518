package local

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/engine/document"
	"gatehouse/engine/document/layout"
	"gatehouse/engine/document/mrz"
	"gatehouse/store/textfile"
)

func DocumentCommand() cli.Command {
	var o documentOptions
	return cli.Command{
		Name: "document read", Args: "FILE…", Summary: "read identity documents: MRZ and printed text",
		Manual: `
Finds and reads the MRZ (machine-readable zone: TD1, TD2, TD3, MRV-A, MRV-B, French
identity cards issued until 2021, Russian internal passports, and the single line of a
driving licence). Prints its lines, fields and check digits, and every
repaired character with the reason. A character that cannot be seen is shown as ? and is
never guessed. "valid" means that all check digits are correct. "trusted" means that the
recogniser was also certain of the characters that no check digit covers, or that the
printed text confirms them.

An invalid MRZ is shown as it was read, with what is wrong with it.

The printed text is read as a node, 'gatehouse verify' and 'gatehouse pilot' read it.
The surname, given names, date of birth, document number
and expiry date are compared with the MRZ. Each field is reported as confirmed, similar
(equal except for a likely OCR error), conflicting or not found. A document with a
conflict is not trusted.

--no-text skips the printed text, which is faster. However,
the MRZ alone does not give the century of birth. With --no-text, the MRZ is therefore
not trusted if the holder could be either under 23 or over 100.

A PDF may contain two pages, the front and the back of a document. The command reports
the page with the more reliable MRZ, and prints its page number. Blank pages are ignored
and not counted.

A document without an MRZ, such as a driving licence, is read from its print and its
barcode. Each field names its sources and says whether they agree. Such a document is
never trusted. A value that is only probable is marked as uncertain. --layout tries a
layout file of your own, such as one from 'gatehouse document learn', before the built-in
layouts; put it into the tenant's settings to use it in verifications.
If the layout file cannot be read, or is too large, the command exits with 1.

A picture without a document gives an empty result.`,
		Flags: func(fs *flag.FlagSet) {
			fs.BoolVar(&o.noText, "no-text", false, "read only the MRZ")
			o.trusted.define(fs)
			cli.ListVar(fs, &o.layouts, "layout", "`FILE` with the layout of a document without an MRZ; may be repeated")
		},
		OwnArgs: true, Run: o.run,
	}
}

type documentOptions struct {
	noText  bool
	trusted trustFlags
	layouts []string
}

func (o *documentOptions) run(ctx context.Context, c *cli.Call, args []string) error {
	own, err := readLayouts(ctx, o.layouts)
	if err != nil {
		return err
	}
	anchors, err := o.trusted.load(ctx)
	if err != nil {
		return err
	}
	e, err := c.OpenEngine(ctx)
	if err != nil {
		return err
	}
	defer e.Close()

	verifier := measurement.New(e, nil, time.Now).WithLayouts(own).WithTrust(anchors)
	readSides := verifier.Read
	if o.noText {
		readSides = verifier.ReadMRZ
	}
	return cli.RunBatch(ctx, c, args, e.Workers(), func(ctx context.Context, file string) (documentResult, error) {
		start := time.Now()
		sides, err := cli.DecodeFile(ctx, file, e.DecodePages)
		if err != nil {
			return documentResult{}, err
		}
		decoded := time.Now()
		read, side, err := readSides(ctx, sides...)
		if err != nil {
			return documentResult{}, err
		}
		page := 0
		if len(sides) > 1 {
			page = side + 1
		}
		ms := func(d time.Duration) float64 { return math.Round(10*d.Seconds()*1000) / 10 }
		return documentResult{file, page, read, map[string]float64{"decode": ms(decoded.Sub(start)), "read": ms(time.Since(decoded))}}, nil
	}, func(r documentResult) { fmt.Fprint(c.Out, r.describe()) })
}

type documentResult struct {
	File string `json:"file"`
	Page int    `json:"page,omitempty"` // 1 or 2, if a scan has two non-blank pages
	*document.Document
	TimingsMS map[string]float64 `json:"timings_ms"`
}

func readLayouts(ctx context.Context, files []string) (all []*layout.Layout, err error) {
	for _, file := range files {
		data, err := cli.ReadFile(ctx, file)
		if err != nil {
			return nil, err
		}
		l, err := layout.Parse(textfile.Decode(data))
		if err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
		all = append(all, l)
	}
	return all, nil
}

func (r documentResult) describe() string {
	var w cli.Text
	w.Printf("%s: %s", r.File, strings.ReplaceAll(r.Type, "_", " "))
	m := r.MRZ
	if m == nil {
		w.Printf(", %s\n", describeMissingMRZ(r.Document))
		describeWithoutMRZ(&w, r.Document)
	} else {
		w.Printf(", %s, valid: %t, trusted: %t\n", m.Format, m.Valid, r.Trusted)
		for _, l := range m.Lines {
			w.Printf("  %s\n", l)
		}
		describeMRZFields(&w, &m.Fields)
		if len(m.Hidden) > 0 {
			w.Printf("  characters that cannot be seen, each shown as ?: %d\n", len(m.Hidden))
		}
		if m.MayBeCutOff() {
			w.WriteString("  the MRZ may be cut off on the right, so its format and the names may be wrong\n")
		}
		if r.OtherZones > 0 {
			w.WriteString("  the picture also shows another document\n")
		}
		writeLines(&w, m.Faults())
		addInvalidReading(&w, r.InvalidMRZ)
		for _, p := range m.Repairs {
			w.Printf("  repaired line %d position %d: %s → %s (%s)\n", p.Line+1, p.Pos+1, p.From, p.To, p.Why)
		}
	}
	for _, name := range slices.Sorted(slices.Values(document.PrintedFields())) {
		if f, ok := r.Fields[name]; m != nil && f.AccentsUnconfirmed {
			w.Printf("  %-14s accents unconfirmed: the printed text was read as %q\n", name, f.Visual)
		} else if m != nil && f.Agreement != "" {
			w.Printf("  %-14s %s: the printed text says %q\n", name, f.Agreement, f.Visual)
		} else if ok && m != nil && r.Print != nil {
			w.Printf("  %-14s not found in the printed text\n", name)
		}
	}
	for _, h := range r.AlsoPrinted {
		w.Printf("  %-14s %s\n", "also printed", cli.OneLine(strings.TrimSpace(h.GivenNames+" "+h.Surname+" "+h.Birth)))
	}
	if mark := r.SpecimenMark(); mark != "" {
		w.Printf("  a specimen: %s\n", mark)
	}
	if len(r.Text) > 0 {
		w.Printf("  text:\n")
		for _, t := range r.Text {
			w.Printf("    %.2f  %s\n", t.Score, t.Text)
		}
	}
	return w.String()
}

func describeMRZFields(w *cli.Text, f *mrz.Fields) {
	w.NonEmpty("surname", f.Surname)
	w.NonEmpty("given names", f.GivenNames)
	w.NonEmpty("number", f.Number)
	w.NonEmpty("issuer", f.Issuer)
	w.NonEmpty("nationality", f.Nationality)
	w.NonEmpty("birth", f.Birth.String())
	w.NonEmpty("sex", f.Sex)
	w.NonEmpty("issued", f.Issued)
	w.NonEmpty("expiry", f.Expiry.String())
	w.NonEmpty("optional", f.Optional)
	w.NonEmpty("optional 2", f.Optional2)
}

func describeMissingMRZ(d *document.Document) string {
	if d.InvalidMRZ != nil {
		return "invalid machine-readable zone"
	}
	return "no machine-readable zone"
}

// addInvalidReading adds an invalid MRZ, if there is one, below another account of the same lines.
func addInvalidReading(w *cli.Text, invalid *mrz.Invalid) {
	if invalid != nil {
		w.WriteString("  the lines may be invalid instead; without assuming a format, they are:\n")
		describeInvalidMRZ(w, invalid)
	}
}

func describeInvalidMRZ(w *cli.Text, invalid *mrz.Invalid) {
	writeLines(w, invalid.Lines)
	if f := invalid.Fields; f != nil {
		w.Printf("  reads as %s\n", describeHolder(f))
		w.Printf("  number %s, issuer %s\n", cmp.Or(f.Number, "not read"), cmp.Or(f.Issuer, "not read"))
	}
	writeLines(w, invalid.Faults)
}

func describeHolder(f *mrz.Fields) string {
	name := strings.Trim(f.Surname+", "+f.GivenNames, ", ")
	return cmp.Or(name, "name not read") + "; " + describeDatesAndSex(f)
}

func describeDatesAndSex(f *mrz.Fields) string {
	return fmt.Sprintf("born %s, %s; expires %s", f.Birth, cmp.Or(f.Sex, "sex not given"), f.Expiry)
}

func writeLines(w *cli.Text, lines []string) {
	for _, line := range lines {
		w.Printf("  %s\n", line)
	}
}

// describeWithoutMRZ prints the fields of a document without an MRZ with their sources, or why it has none.
func describeWithoutMRZ(w *cli.Text, d *document.Document) {
	for _, name := range slices.Sorted(maps.Keys(d.Fields)) {
		f := d.Fields[name]
		var sources []string
		for _, s := range f.Sources {
			text := string(s)
			if slices.Contains(d.Signed, s) {
				text = "signed " + text
			}
			if other, differs := f.Differing[s]; differs {
				text += fmt.Sprintf(" DISAGREES: %q", other)
			}
			sources = append(sources, text)
		}
		if len(sources) == 1 {
			sources[0] += " only"
		}
		if f.AccentsUnconfirmed {
			sources = append(sources, "accents unconfirmed")
		}
		if f.Value == document.NoExpiry {
			f.Value = "never"
		}
		w.Printf("  %-14s %s (%s)\n", strings.ReplaceAll(name, "_", " "), cli.OneLine(f.Value), strings.Join(sources, ", "))
	}
	for _, name := range slices.Sorted(maps.Keys(d.Uncertain)) {
		w.Printf("  %-14s uncertain, perhaps %s\n", strings.ReplaceAll(name, "_", " "), cli.OneLine(d.Uncertain[name]))
	}
	if b := d.Barcode; b != nil {
		w.Printf("  %s\n", cmp.Or(b.Problem, fmt.Sprintf("%s barcode with %s data, signature: %s", b.Format, b.Standard, b.Signature)))
	}
	switch {
	case d.InvalidMRZ != nil:
		describeInvalidMRZ(w, d.InvalidMRZ)
	case d.ShouldHaveMRZ():
		w.WriteString("  this document has an MRZ, which is cut off, covered or illegible\n")
	case d.Outcome == layout.Found:
		w.Printf("  read by the layout %s\n", d.Layout)
	case d.Identity() != nil:
	case d.Outcome == layout.UnsupportedScript:
		w.Printf("  unsupported script: %s\n", cmp.Or(d.Script, "not Latin"))
	case d.Outcome == layout.UnknownLayout:
		w.WriteString("  unknown layout: the holder's data was not found\n")
	case d.Outcome == layout.Illegible:
		w.WriteString("  the text is blurred, too small or cut off\n")
	}
}
