package cluster

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/member"
)

// quantity is a measured property of the writes.
type quantity struct {
	name, unit string
	digits     int
	of         func(roundResult) float64
}

func quantities() []quantity {
	return []quantity{
		{"writes", "per_s", 0, rateOf},
		{"p99", "ms", 2, func(w roundResult) float64 { return w.p99 }},
		{"cpu", "s_per_1000_writes", 3, func(w roundResult) float64 { return w.cpu }},
		{"bytes", "per_write", 0, func(w roundResult) float64 { return w.written }},
	}
}

// name returns a figure's name, such as cluster_writes_16_etcd or cluster_writes_16_vs_etcd.
func (s *comparison) name(m quantity, clients int, of string) string {
	return s.sized(fmt.Sprintf("%s_%d_%s", m.name, clients, of))
}

// sized returns a figure's name for this cluster size.
func (s *comparison) sized(name string) string {
	if s.nodes == 1 {
		return "alone_" + name
	}
	return "cluster_" + name
}

// figures returns each store's figures, and the ratios of ours to the others'.
func (s *comparison) figures() (all []figure.Figure) {
	for _, m := range quantities() {
		for _, n := range member.Clients() {
			for _, v := range s.rivals {
				all = append(all, figure.Info(s.name(m, n, v.name), m.unit, m.digits))
			}
			for _, v := range s.rivals[1:] {
				name := s.name(m, n, "vs_"+v.name)
				f := figure.Info(name, "ratio", 2)
				if v.name == etcdName && s.nodes == Nodes {
					switch {
					case m.name == "writes" && n == 1:
						f = figure.Goal(name, "ratio", 2, ">=", 0.9)
					case m.name == "writes":
						f = figure.Goal(name, "ratio", 2, ">=", 1.1)
					case m.name == "p99" && n == 64:
						f = figure.Goal(name, "ratio", 2, "<=", 1)
					}
				}
				all = append(all, f)
			}
		}
	}
	return append(all, figure.Info(s.sized("others_busy"), "%", 1))
}

// best returns a store's setting with the highest write rate.
func (s *comparison) best(rival string, clients int) setting {
	return slices.MaxFunc(settingsOf(rival, clients), func(a, b setting) int {
		return int(s.median(a, rateOf) - s.median(b, rateOf))
	})
}

func settingsOf(rival string, clients int) (all []setting) {
	for _, procs := range procsTried() {
		all = append(all, setting{rival, procs, clients})
	}
	return all
}

func rateOf(w roundResult) float64 { return w.rate }

func (s *comparison) median(at setting, of func(roundResult) float64) float64 {
	var all []float64
	for _, w := range s.wrote[at] {
		all = append(all, of(w))
	}
	return figure.Median(all)
}

// ratio returns the median over the rounds of ours divided by the other. Within a round both ran under
// similar conditions.
func (s *comparison) ratio(ours, other setting, of func(roundResult) float64) float64 {
	var all []float64
	for i, w := range s.wrote[ours] {
		all = append(all, of(w)/of(s.wrote[other][i]))
	}
	return figure.Median(all)
}

// report records all figures and prints the tables.
func (s *comparison) report(share float64) {
	s.settle()
	s.Table(s.rates())
	if t := s.ratios(); len(t.Rows) > 0 {
		s.Table(t)
	}
	s.Measure(s.sized("others_busy"), 100*share)
	if share > 0.05 {
		fmt.Fprintf(s.Out,
			"Other programs used %.0f %% of the cores meanwhile: run it again when they are idle before you believe a rate; ratios suffer less.\n\n", 100*share)
	}
}

func (s *comparison) settle() {
	ours := s.rivals[0]
	for _, m := range quantities() {
		for _, n := range member.Clients() {
			for i, v := range s.rivals {
				alone, versus := s.name(m, n, v.name), s.name(m, n, "vs_"+v.name)
				if v.because != "" {
					s.SkipFigure(alone, v.because)
				} else {
					s.Measure(alone, s.median(s.best(v.name, n), m.of))
				}
				switch {
				case i == 0:
				case v.because != "":
					s.SkipFigure(versus, v.because)
				default:
					r := s.ratio(s.best(ours.name, n), s.best(v.name, n), m.of)
					if math.IsNaN(r) || math.IsInf(r, 0) { // an in-memory file system has no disk writes
						s.SkipFigure(versus, "nothing-to-compare-with")
						continue
					}
					s.Measure(versus, r)
				}
			}
		}
	}
}

// rates returns the table of all measurements.
func (s *comparison) rates() figure.Table {
	t := figure.Table{Title: "Committed writes of 1 KiB",
		Head: []string{"program", "clients", "GOMAXPROCS", "writes/s", "p50 ms", "p99 ms", "CPU s/1000", "KiB a write", ""},
		Note: fmt.Sprintf("%d node(s) of each, a process each, on one machine and one disk; new and empty for each row and round. Each client "+
			"writes to the leader\nand waits. Medians of %d rounds of %s after %s, in random order. CPU time and what is written to the disk are "+
			"those of all nodes\ntogether, not of the clients, which connect without TLS. best: the setting with the higher throughput.",
			s.nodes, s.rounds, s.window, s.warm)}
	for _, n := range member.Clients() {
		for _, v := range s.rivals {
			if v.because != "" {
				continue
			}
			for _, at := range settingsOf(v.name, n) {
				mark := ""
				if at == s.best(v.name, n) {
					mark = "best"
				}
				row := []string{v.name, fmt.Sprint(n), fmt.Sprint(at.procs)}
				for _, c := range []struct {
					digits int
					of     func(roundResult) float64
				}{
					{0, rateOf},
					{2, func(w roundResult) float64 { return w.p50 }},
					{2, func(w roundResult) float64 { return w.p99 }},
					{3, func(w roundResult) float64 { return w.cpu }},
					{1, func(w roundResult) float64 { return w.written / 1024 }},
				} {
					row = append(row, fmt.Sprintf("%.*f", c.digits, s.median(at, c.of)))
				}
				t.Add(append(row, mark)...)
				if why := s.failed[at]; why != "" {
					t.Note += fmt.Sprintf("\n%s, %d clients, GOMAXPROCS %d: %s", v.name, n, at.procs, why)
				}
			}
		}
	}
	for _, v := range s.rivals {
		if v.because == "" {
			t.Note += fmt.Sprintf("\n%s: %s.", strings.TrimSpace(v.name+" "+v.version), v.write)
		}
	}
	return t
}

// ratios returns the table of our ratios to the others, each at its best setting.
func (s *comparison) ratios() figure.Table {
	t := figure.Table{TerminalOnly: true,
		Title: "Gatehouse relative to the others, each at its best setting", Head: []string{"than", "clients", "writes/s", "p99", "CPU", "bytes"},
		Note: "Medians of the ratios of each round."}
	for _, v := range s.rivals[1:] {
		for _, n := range member.Clients() {
			if v.because != "" {
				continue
			}
			row := []string{v.name, fmt.Sprint(n)}
			for _, m := range quantities() {
				cell := "-"
				if r, ok := s.Value(s.name(m, n, "vs_"+v.name)); ok {
					cell = fmt.Sprintf("%.2f", r)
				}
				row = append(row, cell)
			}
			t.Add(row...)
		}
	}
	return t
}
