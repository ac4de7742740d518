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
	command, day     string // of the run that measured it
	name, text, unit string
	value            float64
	op, goal         string
	missed           bool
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
		f := figure{command: command, day: day, name: w[1], text: w[2], unit: w[3], op: w[5], goal: w[6], missed: w[7] == "missed"}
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

// missedGoals returns a table of the goals that the given commands have missed.
func (all figures) missedGoals(commands ...string) string {
	var rows string
	for _, f := range all {
		if f.missed && slices.Contains(commands, f.command) {
			unit := " " + strings.ReplaceAll(f.unit, "_", " ")
			if f.unit == "ratio" {
				unit = ""
			}
			bound := map[string]string{">=": "at least", "<=": "at most", "<": "under"}[f.op]
			rows += fmt.Sprintf("\n| %s | %s %s%s | %s%s |", cmp.Or(goalNames()[f.name], "`"+f.name+"`"), bound, f.goal, unit, f.text, unit)
		}
	}
	if rows == "" {
		return "Every goal that was measured is met."
	}
	return "| missed goal | goal | measured |\n|---|---:|---:|" + rows
}

// goalNames puts the goals that are missed, or are close to it, in words. Any other is listed by the name of its figure.
func goalNames() map[string]string {
	return map[string]string{
		"openset_1m_default_fnir_pct": "returning faces missed among a million",
		"forgeries_accepted":          "altered documents approved",
		"screening_peps_1m_cpu_s":     "CPU time until a list of a million PEPs is searchable",
		"challenge_cpu_s":             "CPU time of a challenge with five steps",

		"verification_over_python":                "speed of a verification relative to the Python program",
		"scaling_2cores":                          "throughput on two cores relative to one",
		"api_over_engine":                         "throughput of the API relative to the engine alone, with its callers on the same cores",
		"saturation_not_kept":                     "promises that `gatehouse loadtest saturation` finds broken at twice the capacity",
		"neighbour_cost":                          "rise of a tenant's p95 when its neighbour has ten times the callers",
		"console_queue_100k_ms":                   "loading the console's queue page with 100,000 open cases",
		"gallery_bandwidth_1m_1core":              "share of the memory bandwidth that a search of a million faces uses on one core",
		"gallery_over_faiss_flat_1m_2core":        "speed relative to FAISS on two cores, among a million faces",
		"gallery_over_faiss_flat_128d_100k_2core": "speed relative to FAISS on two cores, among 100,000 faces of 128 dimensions",
		"gallery_rebuild_s":                       "loading a million faces without their snapshot, by decrypting each",
		"cluster_writes_1_vs_etcd":                "writes of one client relative to etcd",
		"catchup_share_of_disk":                   "speed at which a new node catches up, relative to the disk",
		"catchup_p99_ratio":                       "p99 of writes while a new node catches up, relative to before",
		"rotation_10m_s":                          "rotating the keys of 10 million people (extrapolated)",
	}
}
