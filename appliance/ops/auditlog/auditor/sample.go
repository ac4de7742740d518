package auditor

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"gatehouse/store/audit/bundle"
	"gatehouse/store/audit/sample"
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
	if s.Population == 0 {
		all = append(all, "nobody fits your request, so no file was checked: look at its days and its outcome")
	}
	if n := v.Sample.Open; n > 0 {
		all = append(all, fmt.Sprintf("%s of the period stood in review at your checkpoint, and only the outcome review or any draws those",
			plural(int64(n), "verification")))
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
	case "video/x-matroska":
		return fileKind{"mkv", "video"}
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
