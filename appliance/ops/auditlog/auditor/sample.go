package auditor

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	_ "embed"
	"encoding/base64"
	"fmt"
	"html/template"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"gatehouse/store/audit"
	"gatehouse/store/audit/bundle"
	"gatehouse/store/audit/sample"
	"gatehouse/ui/printable"
)

// SampleSummary is what a verdict says of a sample.
type SampleSummary struct {
	Population    int                   `json:"population"` // the customers from whom it was drawn
	Customers     []string              `json:"customers"`  // their subjects, in the order of the draw
	Verifications int                   `json:"verifications"`
	Items         map[sample.Status]int `json:"items"` // results and evidence, by what became of them
	Faults        []string              `json:"faults,omitempty"`
}

func summarise(s *sample.Sample) *SampleSummary {
	if s == nil {
		return nil
	}
	out := &SampleSummary{Population: s.Population, Customers: []string{}, Verifications: len(s.Files), Items: map[sample.Status]int{}}
	for _, f := range s.Files {
		out.Customers = slices.Compact(append(out.Customers, f.Subject))
		out.Items[f.Decision.Status]++
		for _, e := range f.Evidence {
			out.Items[e.Status]++
		}
		for _, fault := range f.Faults {
			out.Faults = append(out.Faults, "verification "+f.Session+": "+fault)
		}
	}
	return out
}

func (s *SampleSummary) facts() []Fact {
	if s == nil {
		return nil
	}
	var counts []string
	for _, status := range slices.Sorted(maps.Keys(s.Items)) {
		counts = append(counts, fmt.Sprintf("%d %s", s.Items[status], strings.ReplaceAll(string(status), "_", " ")))
	}
	all := []Fact{
		{"sample", fmt.Sprintf("%d of %s, with %s", len(s.Customers), plural(int64(s.Population), "customer"), plural(int64(s.Verifications), "verification"))},
		{"its contents", cmp.Or(strings.Join(counts, ", "), "none")},
	}
	for _, fault := range s.Faults[min(1, len(s.Faults)):] { // the first is the finding
		all = append(all, Fact{"also", fault})
	}
	return all
}

// sampleCaveats returns what a good sample does not prove.
func sampleCaveats(v *bundle.Verdict, s *SampleSummary) (all []string) {
	if v.Sample.IsEarly {
		all = append(all, "your checkpoint is from before the end of the period, so later decisions were not in the draw")
	}
	if n := s.Items[sample.NotCommitted]; n > 0 {
		all = append(all, fmt.Sprintf("%d results or files are marked as not committed: this log has no commitment that could show a change to them", n))
	}
	if v.Nonce == "" {
		all = append(all, "the log does not have your nonce, as when it is closed, so the files may lack later events")
	}
	return append(all, "the draw has only customers whom the rules have decided, and none who were imported")
}

// Folder takes the files of a sample.
type Folder interface {
	// Create returns a new file. Its name has only letters, digits and a dot. The media type is empty unless a browser may show it.
	Create(name, mediaType string) (io.WriteCloser, error)
}

// fileKind says how a file of some media type is saved and shown. The type is the bank's word, so any other is only bytes.
type fileKind struct{ ending, element string }

func kindOf(mediaType string) fileKind {
	switch _, ending, _ := strings.Cut(mediaType, "/"); mediaType {
	case "image/jpeg", "image/png", "image/webp", "image/avif", "image/bmp":
		return fileKind{ending, "img"}
	case "video/mp4", "video/webm":
		return fileKind{ending, "video"}
	case "video/quicktime":
		return fileKind{"mov", "video"}
	case "image/heic", "image/heif", "image/tiff", "image/jp2", "application/pdf", "application/json", "application/zip":
		return fileKind{ending: ending}
	}
	return fileKind{ending: "bin"}
}

// saveIn returns the callback for bundle.Options.Save.
func saveIn(f Folder) func(string) (string, io.WriteCloser, error) {
	n := 0
	return func(mediaType string) (string, io.WriteCloser, error) {
		n++
		kind := kindOf(mediaType)
		if kind.element == "" {
			mediaType = ""
		}
		name := fmt.Sprintf("%04d.%s", n, kind.ending)
		w, err := f.Create(name, mediaType)
		return name, w, err
	}
}

//go:embed sample.html
var sampleLayout string

// renderSample returns the page on which a sample's files are read. It names their content relative to itself.
func renderSample(v *bundle.Verdict) ([]byte, error) {
	t, err := template.New("sample").Funcs(template.FuncMap{
		"day":     func(t time.Time) string { return t.Format(time.DateOnly) },
		"time":    func(t audit.Time) string { return formatTime(time.Unix(0, int64(t))) },
		"words":   func(code string) string { return strings.ReplaceAll(code, "_", " ") },
		"element": func(e *sample.Item) string { return kindOf(e.MediaType).element },
		"actor":   func(l *audit.Leaf) string { return cmp.Or(v.Names[l.Actor.ID], l.Actor.ID, l.Actor.Type) },
		"number":  formatNumber,
		"status":  describeItem,
		"details": describeEvent,
		"staff": func(l *audit.Leaf) bool {
			return l.Action == audit.ReviewDecide || l.Action == audit.ReviewSettle || l.Reason == "identity_entered"
		},
	}).Parse(sampleLayout)
	if err != nil {
		return nil, err
	}
	sum := sha256.Sum256([]byte(printable.Style()))
	var page bytes.Buffer
	err = t.Execute(&page, map[string]any{
		"Style":  template.CSS(printable.Style()),
		"Policy": "default-src 'none'; img-src 'self' file:; media-src 'self' file:; style-src 'sha256-" + base64.StdEncoding.EncodeToString(sum[:]) + "'",
		"Sample": v.Sample,
		"Good":   v.Good,
	})
	return page.Bytes(), err
}

func formatNumber(x *float64) string {
	if x == nil {
		return ""
	}
	return strconv.FormatFloat(*x, 'g', 4, 64)
}

func describeItem(e sample.Item) string {
	event := func(l *audit.Leaf) string {
		return fmt.Sprintf("event %d (%s, %s)", l.Seq, l.Action, formatTime(time.Unix(0, int64(l.TS))))
	}
	switch e.Status {
	case sample.Verified:
		return "Verified against " + event(e.Logged)
	case sample.NotCommitted:
		return "Not committed: it is older than the log's commitments, so a change to it would not show"
	case sample.Erased:
		return "Erased by " + event(e.Proof)
	case sample.Deleted:
		return "Deleted by " + event(e.Proof)
	case sample.Replaced:
		return "Replaced: the decision does not rest on it"
	case sample.Withheld:
		return "Withheld: an internal attachment"
	case sample.Changed:
		return "CHANGED: it is not what " + event(e.Logged) + " has recorded"
	}
	return "MISSING: no event explains that"
}

// describeEvent returns the members of an event that a reader needs, with the values that the sample has opened.
func describeEvent(f *sample.File, l *audit.Leaf) string {
	var parts []string
	if l.Result != audit.OK {
		parts = append(parts, string(l.Result))
	}
	if l.Reason != "" {
		parts = append(parts, "reason "+l.Reason)
	}
	for _, name := range slices.Sorted(maps.Keys(l.Data)) {
		if name != "session" && !strings.Contains(name, ".") { // signals stand among the checks
			parts = append(parts, fmt.Sprint(name, " ", l.Data[name]))
		}
	}
	for _, v := range f.Values {
		if v.Seq == l.Seq && l.Log == f.Decision.Logged.Log {
			parts = append(parts, v.Field+" "+v.Value)
		}
	}
	return strings.Join(parts, "; ")
}
