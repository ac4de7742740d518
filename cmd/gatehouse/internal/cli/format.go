package cli

import (
	"fmt"
	"strings"

	"gatehouse/appliance/api"
	"gatehouse/appliance/kyc/policy/ruleset"
	"gatehouse/appliance/kyc/verification/measurement"
	"gatehouse/engine"
)

// Indent indents and sanitises each line of text that was read from a file.
func Indent(text string) string {
	var w strings.Builder
	for one := range strings.Lines(text) {
		fmt.Fprintf(&w, "  %s\n", OneLine(strings.TrimSuffix(one, "\n")))
	}
	return w.String()
}

func NodeName(m *api.Member) string {
	if m.Name != "" {
		return OneLine(m.Name)
	}
	return m.Node
}

func Plural(n int, what string) string {
	if n == 1 {
		return "1 " + what
	}
	return fmt.Sprintf("%d %ss", n, what)
}

func JoinCommas[T ~string](all []T) string {
	var s []string
	for _, v := range all {
		s = append(s, string(v))
	}
	return strings.Join(s, ", ")
}

// FormatLogHead formats an audit log's origin and size.
func FormatLogHead(l *api.LogHead) string {
	return fmt.Sprintf("%s, %s", l.Origin, Plural(int(l.Size), "event"))
}

func GiB(bytes int64) string { return fmt.Sprintf("%.2f GiB", float64(bytes)/(1<<30)) }

// DescribePrintedFields prints how each field of the MRZ compares with the printed text.
func DescribePrintedFields(w *strings.Builder, fields []measurement.PrintedField) {
	if len(fields) > 0 {
		w.WriteString("\nPrinted text:\n")
	}
	for _, f := range fields {
		text := strings.ReplaceAll(f.Status, "_", " ")
		if f.Status == measurement.Conflicting {
			text += fmt.Sprintf(": %q in the MRZ, %q in the printed text", f.MRZ, f.Printed)
		} else if f.AccentsUnconfirmed {
			text = fmt.Sprintf("the letters agree, but the accents of %q are unconfirmed", f.Printed)
		}
		WriteField(w, OneLine(f.Field), text)
	}
}

func FormatSignalValue(s engine.Signal) string {
	switch {
	case s.Value == nil:
		return "–"
	case s.Unit == ruleset.Fact:
		return map[bool]string{true: "yes", false: "no"}[*s.Value != 0]
	}
	v := fmt.Sprintf("%.4g %s", *s.Value, s.Unit)
	if s.Threshold != nil {
		v = fmt.Sprintf("%.4f (%.4g)", *s.Value, *s.Threshold)
	}
	return v
}

func FormatSignalNotes(s engine.Signal) string {
	out := ""
	if s.FMR != nil {
		out += fmt.Sprintf(", FMR ≤ %.1e", *s.FMR)
	}
	if s.Note != "" {
		out += "; " + s.Note
	}
	return out
}
