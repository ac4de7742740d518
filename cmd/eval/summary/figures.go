package summary

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// figure is a line of figures.txt.
type figure struct {
	command, day string // of the run that measured it
	name, text   string
	value        float64
}

type figures []figure

func parseFigures(data string) (all figures, err error) {
	var command, day string
	for line := range strings.Lines(data) {
		if title, ok := strings.CutPrefix(line, "# "); ok {
			command, title, _ = strings.Cut(title, ", ")
			day, _, _ = strings.Cut(title, ", ")
			continue
		}
		w := strings.Fields(line)
		if len(w) == 0 {
			continue
		}
		if len(w) != 8 || w[0] != "figure" {
			return nil, fmt.Errorf("figures.txt: %q is not a figure", strings.TrimSpace(line))
		}
		f := figure{command: command, day: day, name: w[1], text: w[2]}
		if f.value, err = strconv.ParseFloat(f.text, 64); err != nil {
			return nil, fmt.Errorf("figures.txt: %s: %w", f.name, err)
		}
		all = append(all, f)
	}
	return all, nil
}

// find returns the figure with a key such as "speed/start_ms". The command is part of it, because names repeat.
func (all figures) find(key string) (figure, bool) {
	if i := slices.IndexFunc(all, func(f figure) bool { return f.command+"/"+f.name == key }); i >= 0 {
		return all[i], true
	}
	return figure{}, false
}

// notMeasured stands for a figure that the last run has skipped.
const notMeasured = "(not measured)"

// text returns a figure's value as it was printed.
func (all figures) text(key string) string {
	f, _ := all.find(key)
	return cmp.Or(f.text, notMeasured)
}

// rounded returns a figure's value with one decimal.
func (all figures) rounded(key string) string {
	if f, ok := all.find(key); ok {
		return strconv.FormatFloat(f.value, 'f', 1, 64)
	}
	return notMeasured
}
