package decisions

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/rig"
	"gatehouse/engine/document"
	"gatehouse/engine/document/layout"
	"gatehouse/engine/picture"
)

// teachers is the number of holders that a layout is learned from.
const teachers = 5

// card is a real picture of a card's front, with what was read of it.
type card struct {
	*shot
	holder string // empty if its design has only one
	// own is a layout of its design that has not seen the holder.
	own              []*layout.Layout
	general, learned *document.Document
	isTaken          bool // by another design's layout
	changes          bool // a value becomes another one at another size
}

// Layouts measures layouts that are learned from real pictures, and the general reader on the same ones.
func Layouts(ctx context.Context, r *figure.Report, o rig.Options) error {
	return evaluate(ctx, r, o, []figure.Figure{
		figure.Goal("learned_right", "%", 1, ">=", 95),
		figure.Goal("learned_wrong", "%", 1, "<=", 1),
		figure.Goal("general_right", "%", 1, ">=", 80),
		figure.Goal("general_wrong", "%", 1, "<=", 1),
		figure.Goal("other_designs_taken", "%", 1, "<=", 0),
		figure.Goal("changed_by_rescaling", "%", 1, "<=", 0),
	}, (*evaluation).measureLayouts)
}

func (e *evaluation) measureLayouts(ctx context.Context) error {
	if !exists(e.path(cameraDir)) || !exists(e.path(moreDir)) {
		e.report.Skip("no-data")
		return nil
	}
	byDesign, err := e.readCards()
	if err != nil {
		return err
	}
	learned := map[string]*layout.Layout{} // one for each design
	for design, cards := range byDesign {
		if err := e.learnInTurn(ctx, design, cards); err != nil {
			return err
		}
		if own := cards[0].own; own != nil {
			learned[design] = own[0]
		}
	}

	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(e.engine.Workers())
	for design, cards := range byDesign {
		others := maps.Clone(learned)
		delete(others, design)
		for _, c := range cards[:e.atMost(len(cards))] {
			group.Go(func() error { return e.readCard(ctx, c, slices.Collect(maps.Values(others))) })
		}
	}
	if err := group.Wait(); err != nil {
		return err
	}
	e.reportLayouts(byDesign)
	return nil
}

// readCards returns the labelled fronts by design. Their files are relative to the data's folder.
func (e *evaluation) readCards() (map[string][]*card, error) {
	camera, err := readShots(e.path(cameraDir))
	even, evenErr := readMoreShots(e.path(moreDir), true)
	odd, oddErr := readMoreShots(e.path(moreDir), false)
	byDesign := map[string][]*card{}
	for dir, shots := range map[string][]*shot{cameraDir: camera, moreDir: slices.Concat(even, odd)} {
		for _, s := range shots {
			if s.passport || s.truth == nil {
				continue
			}
			c, design := &card{shot: s}, s.design
			if dir == moreDir {
				design = "svk_id"
			}
			if strings.HasSuffix(design, "_id") {
				c.holder = s.truth[document.FieldNumber]
			}
			s.file = dir + s.file
			byDesign[design] = append(byDesign[design], c)
		}
	}
	for _, cards := range byDesign {
		slices.SortFunc(cards, func(a, b *card) int { return strings.Compare(a.file, b.file) })
	}
	return byDesign, errors.Join(err, evenErr, oddErr)
}

// learnInTurn gives each card a layout from the first legible camera picture of five other holders.
func (e *evaluation) learnInTurn(ctx context.Context, design string, cards []*card) error {
	var examples []layout.Example
	for _, c := range cards {
		isKnown := slices.ContainsFunc(examples, func(x layout.Example) bool { return x.Holder == c.holder })
		if c.holder == "" || isKnown || !c.legible || path.Base(path.Dir(c.file)) == "flat" {
			continue
		}
		p, err := e.openPicture(ctx, c.file)
		if err != nil {
			return err
		}
		number, _, _ := strings.Cut(c.truth[document.FieldNumber], "|")
		known := layout.Known{Name: c.truth[document.FieldGiven] + " " + c.truth[document.FieldSurname], Birth: c.truth[document.FieldBirth]}
		known.Numbers = []string{number}
		x, err := e.engine.Documents.Study(ctx, document.NewScan(p), known, e.today)
		if errors.Is(err, document.ErrNotShown) {
			continue
		} else if err != nil {
			return fmt.Errorf("%s: %w", c.file, err)
		}
		x.Holder = c.holder
		examples = append(examples, x)
	}
	if len(examples) <= teachers {
		return nil
	}

	byStart := map[int][]*layout.Layout{}
	for _, c := range cards {
		start := 1 + slices.IndexFunc(examples, func(x layout.Example) bool { return x.Holder == c.holder })
		if byStart[start] == nil {
			file, _, err := e.engine.Documents.Learn(slices.Concat(examples, examples)[start:][:teachers], layout.About{Name: design}, e.today)
			if err != nil {
				return fmt.Errorf("%s: %w", design, err)
			}
			l, err := layout.Parse(file)
			if err != nil {
				return err
			}
			byStart[start] = []*layout.Layout{l}
		}
		c.own = byStart[start]
	}
	return nil
}

func (e *evaluation) openPicture(ctx context.Context, name string) (*picture.Picture, error) {
	data, err := os.ReadFile(e.path(name))
	if err != nil {
		return nil, err
	}
	return e.engine.Decode(ctx, data)
}

// readCard reads a card with and without its layout, with those of other designs, and at two other sizes.
func (e *evaluation) readCard(ctx context.Context, c *card, others []*layout.Layout) error {
	p, err := e.openPicture(ctx, c.file)
	if err != nil {
		return err
	}
	var seen []map[string]string
	for _, k := range []float64{1, 0.8, 1.25} {
		scan := document.NewScan(p.Resize(int(k*float64(p.Width)), int(k*float64(p.Height))))
		var read [3]*document.Document
		for i, own := range [][]*layout.Layout{nil, c.own, others} {
			options := document.Options{Today: e.today, Text: document.TextCompared, Layouts: own}
			all, _, err := e.engine.Documents.ReadScans(ctx, []*document.Scan{scan}, options)
			if err != nil {
				return err
			}
			read[i] = all[0]
		}
		if k == 1 {
			c.general, c.learned = read[0], read[1]
		}
		if read[2].Boxes() != nil {
			c.isTaken = true
			fmt.Fprintf(e.report.Progress, "%s: read by the boxes of %s\n", filepath.Base(c.file), read[2].Layout)
		}
		seen = append(seen, read[0].Values(), read[1].Values())
	}

	for field := range c.truth {
		values := map[string]bool{"": true}
		for _, one := range seen {
			values[plainValue(field, one[field])] = true
		}
		if len(values) > 2 {
			c.changes = true
			fmt.Fprintf(e.report.Progress, "%s: %s is read as %q\n", filepath.Base(c.file), field, slices.Sorted(maps.Keys(values))[1:])
		}
	}
	return nil
}

// cardCounts counts pictures. Only legible ones can be right.
type cardCounts struct{ all, legible, right, wrong int }

func (n *cardCounts) add(s *shot, d *document.Document) {
	right, wrong := compareValues(s, d)
	n.all++
	if s.legible {
		n.legible++
	}
	if s.legible && right == len(s.truth) {
		n.right++
	}
	if wrong > 0 {
		n.wrong++
	}
}

func (n cardCounts) cells() []string {
	if n.all == 0 {
		return []string{"–", "–"}
	}
	return []string{fmt.Sprintf("%d of %d", n.right, n.legible), fmt.Sprintf("%d of %d", n.wrong, n.all)}
}

func (e *evaluation) reportLayouts(byDesign map[string][]*card) {
	table := figure.Table{
		Title: "Card fronts with and without a learned layout",
		Head:  []string{"design", "right with its layout", "a wrong value", "right without", "a wrong value"},
		Note: `Right means the name, the date of birth and the number of a legible picture, without accents. Wrong values count on all pictures.
Values are model-labelled, except for the Slovak card's. The designs with a number have one holder, so nothing was learned from them.`,
	}
	var allLearned, allGeneral cardCounts
	taken, changed := 0, 0
	for _, design := range slices.Sorted(maps.Keys(byDesign)) {
		var learned, general cardCounts
		for _, c := range byDesign[design][:e.atMost(len(byDesign[design]))] {
			general.add(c.shot, c.general)
			allGeneral.add(c.shot, c.general)
			if c.own != nil {
				learned.add(c.shot, c.learned)
				allLearned.add(c.shot, c.learned)
			}
			if c.isTaken {
				taken++
			}
			if c.changes {
				changed++
			}
		}
		table.Add(slices.Concat([]string{design}, learned.cells(), general.cells())...)
	}
	table.Add(slices.Concat([]string{"all"}, allLearned.cells(), allGeneral.cells())...)
	e.report.Table(table)

	table = figure.Table{Title: "Other designs and other sizes", Head: []string{"", "pictures"}}
	table.Add("read by another design's boxes, at any of three sizes", fmt.Sprintf("%d of %d", taken, allGeneral.all))
	table.Add("a value becomes another at 0.8 or 1.25 times the size, or with the layout", fmt.Sprintf("%d of %d", changed, allGeneral.all))
	e.report.Table(table)

	e.share("learned_right", allLearned.right, allLearned.legible)
	e.share("learned_wrong", allLearned.wrong, allLearned.all)
	e.share("general_right", allGeneral.right, allGeneral.legible)
	e.share("general_wrong", allGeneral.wrong, allGeneral.all)
	e.share("other_designs_taken", taken, allGeneral.all)
	e.share("changed_by_rescaling", changed, allGeneral.all)
}
