package reporting

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"gatehouse/appliance/kyc/review/wording"
	"gatehouse/store/audit"
	"gatehouse/ui/document"
)

// newDocument starts the layout of a report.
func (h *Head) newDocument(title, subtitle, reference, footer string) *document.Document {
	d := &document.Document{Title: title, Subtitle: subtitle, Issuer: h.Organisation, Reference: reference, Created: h.CreatedAt,
		Footer: fmt.Sprintf("%s Produced by %s, %s.", footer, h.CreatedBy, formatTime(h.CreatedAt))}
	if h.Test {
		kind := "Test tenant"
		if h.Trial {
			kind = "Trial"
		}
		d.Summary = append(d.Summary, document.Notice{Tone: document.Warning, Title: kind, Text: "This report is not about real customers."})
	}
	return d
}

func (h *Head) facts() document.Facts {
	return facts(fact("Organisation", h.Organisation), fact("Produced", formatTime(h.CreatedAt)), fact("Produced by", h.CreatedBy.String()),
		fact("Purpose", wording.Purpose(h.Purpose)), fact("Software", "Gatehouse "+h.Version))
}

// String returns the actor's name or, failing that, its ID.
func (a Actor) String() string { return cmp.Or(a.Name, a.ID) }

// trailBlocks lays out the events that show accepts, and the checkpoints.
func trailBlocks(all []Epoch, show func(Event) bool) []document.Block {
	blocks := []document.Block{finePrint(1, "The numbers are positions in the organisation's audit log. An auditor verifies an export of "+
		"the log with 'gatehouse audit verify', and finds the same events under the same numbers. The signed checkpoint fixes the log up to this "+
		"report, whose own event is included. The report itself is not signed.")}
	for _, epoch := range all {
		if len(all) > 1 {
			blocks = append(blocks, document.Heading(epochHeading(epoch, all[len(all)-1])))
		}
		var numbers []int64
		var lines []string // one for each second
		for _, e := range epoch.Events {
			if numbers = append(numbers, e.Seq); !show(e) {
				continue
			}
			what := fmt.Sprintf("[%d] %s (%s)", e.Seq, cmp.Or(e.Action.Description(), "event of a later release"), e.Action)
			if e.Result != audit.OK {
				what += ", result: " + string(e.Result)
			}
			if at, last := formatTime(e.At), len(lines)-1; last >= 0 && strings.HasPrefix(lines[last], at) {
				lines[last] += "; " + what
			} else {
				lines = append(lines, at+": "+what)
			}
		}
		blocks = append(blocks, finePrint(1, append([]string{"Event numbers: " + formatRanges(numbers)}, lines...)...),
			document.Grid{Columns: 1, Fine: true, Facts: facts(code("Signed checkpoint", strings.TrimSpace(epoch.Checkpoint)))})
	}
	return blocks
}

// formatRanges writes ascending numbers as "3–7, 12".
func formatRanges(numbers []int64) string {
	var all []string
	for i := 0; i < len(numbers); i++ {
		text, first := strconv.FormatInt(numbers[i], 10), i
		for i+1 < len(numbers) && numbers[i+1] == numbers[i]+1 {
			i++
		}
		if i > first {
			text += "–" + strconv.FormatInt(numbers[i], 10)
		}
		all = append(all, text)
	}
	return strings.Join(all, ", ")
}

// formatTime returns "" for the zero time.
func formatTime(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format("2006-01-02 15:04:05 UTC")
}

func formatDay(t time.Time) string {
	day, _, _ := strings.Cut(formatTime(t), " ")
	return day
}

// words turns a code such as "identity_card" into a heading.
func words(code string) string { return wording.Capitalise(strings.ReplaceAll(code, "_", " ")) }

// join joins the parts that are not empty.
func join(separator string, parts ...string) string {
	return strings.Join(slices.DeleteFunc(parts, func(s string) bool { return s == "" }), separator)
}

// prefixed returns "" if value is empty.
func prefixed(prefix, value string) string {
	if value == "" {
		return ""
	}
	return prefix + value
}

func fact(label, value string) document.Fact {
	return document.Fact{Label: label, Text: document.Plain(value)}
}

func code(label, value string) document.Fact {
	return document.Fact{Label: label, Text: document.Code(value)}
}

// facts leaves out the facts without a value.
func facts(all ...document.Fact) document.Facts {
	return slices.DeleteFunc(all, func(f document.Fact) bool { return f.Text.Value == "" })
}

// grid leaves out the facts without a value.
func grid(columns int, all ...document.Fact) document.Grid {
	return document.Grid{Columns: columns, Facts: facts(all...)}
}

// finePrint leaves out the empty texts.
func finePrint(columns int, texts ...string) document.Grid {
	g := document.Grid{Columns: columns, Fine: true}
	for _, text := range texts {
		g.Facts = append(g.Facts, facts(fact("", text))...)
	}
	return g
}

func plain(values ...string) (row []document.Text) {
	for _, v := range values {
		row = append(row, document.Plain(v))
	}
	return row
}

func table(empty string, columns ...string) document.Table {
	t := document.Table{Empty: empty}
	for _, title := range columns {
		t.Columns = append(t.Columns, document.Column{Title: title})
	}
	return t
}
