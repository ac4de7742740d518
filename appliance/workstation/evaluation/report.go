package evaluation

import (
	"bytes"
	"cmp"
	_ "embed"
	"fmt"
	"html/template"
	"io"
	"math"
	"strconv"
	"strings"

	"gatehouse/ui/printable"
)

//go:embed report.html
var layout string

//go:embed parts.html
var parts string

// Render writes a page, whose layout may use the templates "head", "table" and "chart".
func Render(w io.Writer, layout string, data any) error {
	style := func() template.CSS { return template.CSS(printable.Style()) }
	t, err := template.New("report").Funcs(template.FuncMap{"style": style}).Parse(layout + parts)
	if err != nil {
		return err
	}
	return t.Execute(w, data)
}

// Table is a table of the report, for the page and for a terminal.
type Table struct {
	Caption string
	Class   string // the CSS class of all columns but the first
	Head    []string
	Rows    [][]string
}

// HTML returns the report: one file without scripts or links.
func (r *Result) HTML() ([]byte, error) {
	type section struct {
		*Measurement
		Charts []*Chart
	}
	page := struct {
		*Result
		Sections []section
	}{Result: r}
	for i := range r.Packs {
		page.Sections = append(page.Sections, section{&r.Packs[i], r.Packs[i].charts()})
	}
	var out bytes.Buffer
	err := Render(&out, layout, page)
	return bytes.ToValidUTF8(out.Bytes(), []byte("\ufffd")), err // file names may have any encoding
}

// Summary says which pictures were used for what.
func (r *Result) Summary() string {
	s := fmt.Sprintf("%d pictures of %d people were used, %d of them as aligned faces. Unusable files: %d. Duplicates: %d.",
		r.Pictures, r.People, r.Aligned, len(r.Unusable), len(r.Duplicates))
	if r.ThresholdPeople == 0 {
		return s + " Nothing was fitted to them."
	}
	s += fmt.Sprintf(" The thresholds were fitted to %d people", r.ThresholdPeople)
	if r.NormalisationPeople > 0 {
		s += fmt.Sprintf(", and the normalisation to %d others", r.NormalisationPeople)
	}
	return s + fmt.Sprintf(". All rates were measured on the remaining %d.", r.MeasuredPeople)
}

// Comparison sets the packs side by side. It has no rows if there is only one.
func (r *Result) Comparison() Table {
	t := Table{Caption: "The packs on the same people: at their own match thresholds, and equally strict", Class: "number",
		Head: []string{"pack", "false matches per 1,000 (95 %)", "misses (95 %)", "misses at 1 false match per 1,000"}}
	for i := 0; i < len(r.Packs) && len(r.Packs) > 1; i++ {
		m := &r.Packs[i]
		all, misses, comparable := m.FalseMatches[len(m.FalseMatches)-1], "not measured", "not measured"
		if n := len(m.Misses); n > 0 {
			misses = withInterval(percent, m.Misses[n-1].Rate, m.Misses[n-1].Low, m.Misses[n-1].High)
			comparable = outOf(m.ComparableMisses, m.Misses[n-1].Pairs)
		}
		t.Rows = append(t.Rows, []string{m.Pack, withInterval(perThousand, all.Rate, all.Low, all.High), misses, comparable})
	}
	return t
}

// Tables returns the pack's thresholds and its rates by group.
func (m *Measurement) Tables() []Table {
	thresholds := Table{Caption: "Default thresholds", Class: "number",
		Head: []string{"threshold", "similarity", "published per 1,000", "false matches", "measured per 1,000", "misses"}}
	for _, t := range m.Thresholds {
		measured, misses := string(TooFew), "not measured"
		if t.FalseMatches >= minExpected || t.PublishedFMR*float64(t.ImpostorPairs) >= minExpected {
			measured = perThousand(float64(t.FalseMatches) / float64(t.ImpostorPairs))
		}
		if t.MatedPairs > 0 {
			misses = outOf(t.Misses, t.MatedPairs)
		}
		thresholds.Rows = append(thresholds.Rows, []string{t.Name, fmt.Sprintf("%.4f", t.Similarity), perThousand(t.PublishedFMR),
			outOf(t.FalseMatches, t.ImpostorPairs), measured, misses})
	}
	falseMatches := Table{Caption: "False matches between people of the same group and sex, at the match threshold", Class: "number",
		Head: []string{"group", "people", "false matches", "per 1,000 (95 %)", "against the published " + perThousand(m.match().PublishedFMR)}}
	for _, g := range m.FalseMatches {
		falseMatches.Rows = append(falseMatches.Rows, []string{groupName(g.Group, g.Sex), strconv.Itoa(g.People), outOf(g.FalseMatches, g.Pairs),
			withInterval(perThousand, g.Rate, g.Low, g.High), string(g.Verdict)})
	}
	misses := Table{Caption: "Missed pairs of one person, at the match threshold", Class: "number", Head: []string{"group", "people", "misses", "rate (95 %)"}}
	for _, g := range m.Misses {
		misses.Rows = append(misses.Rows,
			[]string{groupName(g.Group, ""), strconv.Itoa(g.People), outOf(g.Misses, g.Pairs), withInterval(percent, g.Rate, g.Low, g.High)})
	}
	return []Table{thresholds, falseMatches, misses}
}

// Headline states everybody's false match rate at the match threshold.
func (m *Measurement) Headline() string {
	all := m.FalseMatches[len(m.FalseMatches)-1]
	return fmt.Sprintf("Among %d people, the default threshold gives %s false matches per 1,000 pairs. The published rate is %s.",
		all.People, withInterval(perThousand, all.Rate, all.Low, all.High), perThousand(m.match().PublishedFMR))
}

// FileTables returns the files that need attention.
func (r *Result) FileTables() []Table {
	unusable := Table{Caption: "Unusable files", Class: "words", Head: []string{"file", "reason"}}
	for _, s := range r.Unusable {
		unusable.Rows = append(unusable.Rows, []string{s.File, s.Reason})
	}
	duplicates := Table{Caption: "Identical files", Class: "words", Head: []string{"file", "copy", "used"}}
	for _, p := range r.Duplicates {
		used := "the copy is not"
		if p.People[0] != p.People[1] {
			used = "neither: filed under two people"
		}
		duplicates.Rows = append(duplicates.Rows, []string{p.Files[0], p.Files[1], used})
	}
	return []Table{
		unusable, duplicates,
		suspectTable("Probably one person, filed as two", r.Alike), suspectTable("Probably two people, filed as one", r.Unlike),
	}
}

func suspectTable(caption string, pairs []Pair) Table {
	t := Table{Caption: caption, Class: "words", Head: []string{"file", "other file", "similarity"}}
	for _, p := range pairs {
		t.Rows = append(t.Rows, []string{p.Files[0], p.Files[1], fmt.Sprintf("%.3f", p.Similarity)})
	}
	return t
}

func groupName(group, sex string) string {
	if group != "" && sex != "" {
		return group + ", " + sex
	}
	return cmp.Or(group, sex, "everybody")
}

func outOf(count, total int) string { return fmt.Sprintf("%d of %d", count, total) }

func withInterval(format func(float64) string, rate, low, high float64) string {
	return fmt.Sprintf("%s (%s to %s)", format(rate), strings.TrimSuffix(format(low), " %"), strings.TrimSuffix(format(high), " %"))
}

func perThousand(rate float64) string { return twoDigits(1000 * rate) }

func percent(rate float64) string { return twoDigits(100*rate) + " %" }

// twoDigits formats a number with two significant digits, or as a whole number, and without an exponent.
func twoDigits(v float64) string {
	if v < 1e-9 {
		return "0"
	}
	return strconv.FormatFloat(v, 'f', max(0, 1-int(math.Floor(math.Log10(v*1.005)))), 64)
}
