package document

import (
	"time"

	"gatehouse/engine/document/mrz"
	"gatehouse/engine/document/printed"
)

// Synthesise returns the Document that a perfect picture of an MRZ with these fields would produce.
func Synthesise(f mrz.Format, fields *mrz.Fields, today time.Time) (*Document, error) {
	lines, err := mrz.Compose(f, *fields)
	if err != nil {
		return nil, err
	}
	certain := make([][]mrz.Probabilities, len(lines))
	for i, line := range lines {
		certain[i] = make([]mrz.Probabilities, len(line))
		for j := range line {
			certain[i][j][mrz.Index(line[j])] = 1
		}
	}
	reading := mrz.Evaluate(f, lines, certain, 0, nil)
	if reading.Fields, err = mrz.Parse(f, reading.Lines, today); err != nil {
		return nil, err
	}
	d := &Document{Type: typeOf(f, reading.Fields.DocumentCode), Country: reading.Fields.Issuer, MRZ: &reading, Text: []Text{},
		Fields: map[string]Field{}, Conflicts: []Conflict{},
		// Typical values for a 300 dpi scan.
		Quality: Quality{Sharpness: {500, "variance", true}, Brightness: {190, "grey", true}, Resolution: {30, "px/char", true}}}
	d.fillFields()
	d.Print = &PrintCheckResult{Sufficient: true, Legible: true}
	for _, name := range printed.Fields() {
		if f, ok := d.Fields[name]; ok {
			d.Fields[name] = f.withPrint(f.Value, Confirmed)
			d.Print.Compared++
			d.Print.Confirmed++
		}
	}
	d.Trusted = d.isTrusted()
	return d, nil
}
