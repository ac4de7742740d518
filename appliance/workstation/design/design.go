// Package design learns a layout from a bank's own pictures of one design of card, and measures it on holders that it did not learn from.
//
// The layout must hold nobody's data. The report and the drawings do, and stay in the bank.
package design

import (
	"context"
	"errors"
	"fmt"
	"image"
	"slices"
	"time"

	"gatehouse/appliance/kyc/customerfile"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/engine"
	"gatehouse/engine/document"
	"gatehouse/engine/document/layout"
	"gatehouse/engine/picture"
)

const (
	// FewestHolders leaves four to learn from while the fifth is tested.
	FewestHolders = 5
	// MostPictures bounds time and memory. More examples do not make the boxes better.
	MostPictures = 30
	// mostFolds is the number of groups of holders that are left out in turn.
	mostFolds = 10
)

// Config is what Learn needs.
type Config struct {
	Engine *engine.Engine
	File   *customerfile.File // read with History and Pilot
	Read   func(path string) ([]byte, error)
	About  layout.About
	Now    func() time.Time
}

// Report is a layout with its test.
type Report struct {
	File   []byte         `json:"-"`
	Layout *layout.Layout `json:"-"`
	// Pictures are those of the design, and Skipped the other rows.
	Pictures []*Picture `json:"pictures"`
	Skipped  []Skipped  `json:"skipped"`
	Holders  int        `json:"holders"`
	// HeldOut is the result of layouts that were learned without the picture's holder, and General that without any.
	HeldOut Rate `json:"held_out"`
	General Rate `json:"without_layout"`
	// LeftToGeneral holds the fields that have no box, because the general reader has read them better.
	LeftToGeneral []string `json:"left_to_general_reader"`
	// Gains is false if the general reader has read all pictures too, so that they cannot show what the layout is good for.
	Gains bool `json:"gains"`
	// Disputed counts for each field the pictures whose captions give another value than the boxes. If most do, a column may be mislabelled.
	Disputed map[string]int `json:"disputed"`
}

// Rate counts the pictures on which all known values were read, and those on which another value was.
type Rate struct {
	Right   int `json:"right"`
	Differs int `json:"differs"`
}

func (r *Rate) add(c document.Comparison) {
	switch {
	case len(c.Differing) > 0:
		r.Differs++
	case len(c.Missing) == 0:
		r.Right++
	}
}

// Picture is one row of the file, with what a layout that has not seen its holder reads.
type Picture struct {
	Line int `json:"line"`
	document.Comparison
	// Drawing shows the boxes of the final layout. It is nil if that does not recognise the picture.
	Drawing *image.RGBA `json:"-"`

	example layout.Example
	known   layout.Known
	page    *picture.Picture
	scan    *document.Scan

	heldOut         *layout.Layout // learned without its holder; nil if that has failed
	tested, general *document.Document
}

// Skipped is a row that was not learned from.
type Skipped struct {
	Line int    `json:"line"`
	Why  string `json:"why"`
}

// Learn returns the layout of the design that most rows show, unless it gains nothing. With an error that wraps layout.ErrUnlearned, the
// report says which rows were skipped.
func Learn(ctx context.Context, c Config) (*Report, error) {
	r := &Report{Pictures: []*Picture{}, Skipped: []Skipped{}, LeftToGeneral: []string{}, Disputed: map[string]int{}}
	defer func() { slices.SortFunc(r.Skipped, func(a, b Skipped) int { return a.Line - b.Line }) }()
	if err := r.study(ctx, c); err != nil {
		return nil, err
	}
	if err := r.checkHolders(); err != nil {
		return r, err
	}

	_, strangers, _ := c.learn(r.Pictures) // An error leaves no strangers, so the second call below returns it.
	for _, i := range slices.Backward(strangers) {
		r.skip(r.Pictures[i].Line, "its print is not that of the other pictures: it is another design, or too poor")
		r.Pictures = slices.Delete(r.Pictures, i, i+1)
	}
	err := r.checkHolders()
	if err != nil {
		return r, err
	}
	if r.File, _, err = c.learn(r.Pictures); err != nil {
		return r, err
	}
	if r.Layout, err = layout.Parse(r.File); err != nil {
		return nil, err
	}
	return r, r.test(ctx, c)
}

func (r *Report) skip(line int, why string) { r.Skipped = append(r.Skipped, Skipped{line, why}) }

func (r *Report) holders() (all []string) {
	for _, p := range r.Pictures {
		if !slices.Contains(all, p.example.Holder) {
			all = append(all, p.example.Holder)
		}
	}
	return all
}

func (r *Report) checkHolders() error {
	if r.Holders = len(r.holders()); r.Holders < FewestHolders {
		return fmt.Errorf("%w: it takes the cards of %d different people, and has %d; correct the lines that were left out, or add more",
			layout.ErrUnlearned, FewestHolders, r.Holders)
	}
	return nil
}

func (c Config) learn(pictures []*Picture) (file []byte, strangers []int, err error) {
	var examples []layout.Example
	for _, p := range pictures {
		examples = append(examples, p.example)
	}
	return c.Engine.Documents.Learn(examples, c.About, c.Now())
}

// study reads the rows until it has enough pictures.
func (r *Report) study(ctx context.Context, c Config) error {
	for _, bad := range c.File.Bad {
		r.skip(bad.Line, bad.Problem)
	}
	for _, row := range c.File.Customers {
		if len(r.Pictures) == MostPictures || len(r.Skipped) > len(c.File.Bad)+MostPictures {
			r.skip(row.Line, "this row and the later ones were not looked at")
			break
		}
		p, why, err := c.studyRow(ctx, row)
		switch {
		case err != nil:
			return err
		case why != "":
			r.skip(row.Line, why)
		default:
			r.Pictures = append(r.Pictures, p)
		}
	}
	return nil
}

// studyRow returns the page of a row that shows its values, or why none serves.
func (c Config) studyRow(ctx context.Context, row customerfile.Customer) (_ *Picture, why string, err error) {
	known := knownOf(row)
	switch {
	case row.History.Front == "":
		return nil, "it has no document_front", nil
	case known.Birth == "" && len(known.Numbers) == 0:
		return nil, "it has neither a whole date of birth nor a document's number", nil
	}
	content, err := c.Read(row.History.Front)
	if err != nil {
		return nil, err.Error(), nil
	}
	pages, err := measurement.New(c.Engine, nil, c.Now).FiledPages(ctx, content)
	if errors.As(err, new(*measurement.InputError)) {
		return nil, err.Error(), nil
	} else if err != nil {
		return nil, "", err
	}

	why = "the picture does not show the row's name with its date of birth or number: check the row"
	for _, page := range pages {
		p := &Picture{Line: row.Line, known: known, page: page, scan: document.NewScan(page)}
		p.example, err = c.Engine.Documents.Study(ctx, p.scan, known, c.Now())
		switch {
		case errors.Is(err, document.ErrHasMRZ):
			why = err.Error()
		case err != nil && !errors.Is(err, document.ErrNotShown):
			return nil, "", err
		case err == nil:
			return p, "", nil
		}
	}
	return nil, why, nil
}

func knownOf(row customerfile.Customer) layout.Known {
	k := layout.Known{Name: row.Names[0], Surname: row.Surname, Numbers: row.Documents}
	if len(row.Births) == 1 && row.Births[0].Day > 0 {
		k.Birth = row.Births[0].String()
	}
	if expiry := row.History.Expiry; !expiry.IsZero() {
		k.Expiry = expiry.Format(time.DateOnly)
	}
	return k
}
