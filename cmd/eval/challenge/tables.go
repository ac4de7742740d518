package challenge

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"

	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/machine"
	"gatehouse/engine/challenge"
	"gatehouse/engine/specimen/head"
)

// attack names a row of the table of attacks.
type attack string

const (
	paperWithColours        attack = "photograph on paper, with colours"
	paperWithoutColours     attack = "photograph on paper, without colours"
	display                 attack = "photograph on a display"
	recordingWithColours    attack = "recording of another challenge, with colours"
	recordingWithoutColours attack = "recording of another challenge, without colours"
	shuffled                attack = "one step's frames shuffled"
	reversed                attack = "one step played backwards"
	arrivedLate             attack = "one step arrives 45 to 120 s late"
	statedLate              attack = "one step's frames taken 2 to 6 s late"
	repeated                attack = "one frame repeated"
	otherForStep            attack = "another person performs the second step"
	otherInStep             attack = "another person takes over within a step"
	otherSelfie             attack = "another person's selfie"
)

// tally counts verdicts.
type tally struct {
	tries, passed int
	findings      map[challenge.Finding]int
}

func (t *tally) add(v challenge.Verdict) {
	if t.findings == nil {
		t.findings = map[challenge.Finding]int{}
	}
	t.tries++
	if v.Passed {
		t.passed++
	}
	for _, f := range v.Findings {
		if f != challenge.Incomplete {
			t.findings[f]++
		}
	}
}

func (t tally) percent() float64 { return 100 * float64(t.passed) / float64(t.tries) }

// cells returns a row: the name, the counts, and the three most frequent findings.
func (t tally) cells(name string, digits int) []string {
	var frequent []string
	for _, f := range slices.SortedFunc(maps.Keys(t.findings), func(a, b challenge.Finding) int {
		return cmp.Or(t.findings[b]-t.findings[a], cmp.Compare(a, b))
	}) {
		frequent = append(frequent, fmt.Sprintf("%s %d", f, t.findings[f]))
	}
	return []string{name, strconv.Itoa(t.tries), strconv.Itoa(t.passed), fmt.Sprintf("%.*f", digits, t.percent()),
		strings.Join(frequent[:min(3, len(frequent))], ", ")}
}

// counts holds a tally for each attack.
type counts struct {
	sync.Mutex
	rows map[attack]tally
}

func (e *evaluation) count(row attack, victim *try, v challenge.Verdict) {
	e.counts.Lock()
	defer e.counts.Unlock()
	if e.counts.rows == nil {
		e.counts.rows = map[attack]tally{}
	}
	t := e.counts.rows[row]
	t.add(v)
	e.counts.rows[row] = t
	if v.Passed {
		e.trace("passed: %s: %v", row, victim)
	}
}

func (e *evaluation) reportCustomers(tries []*try) {
	table := figure.Table{Title: "Simulated customers, first try", Head: []string{"customers", "n", "passed", "%", "findings", "mean steps"},
		Note: fmt.Sprintf("%d people, each once with colours and once without, in different light. Groups are the data set's own labels.", len(e.people))}
	row := func(name string, belongs func(*try) bool) (count tally) {
		steps := 0
		for _, t := range tries {
			if belongs(t) {
				count.add(t.verdict)
				steps += len(t.done)
			}
		}
		if count.tries > 0 {
			table.Add(append(count.cells(name, 1), fmt.Sprintf("%.1f", float64(steps)/float64(count.tries)))...)
		}
		return count
	}
	e.report.Measure("challenge_simulated_customers_passed", row("all", func(*try) bool { return true }).percent())
	for _, flash := range []bool{true, false} {
		row(pathName(flash), func(t *try) bool { return t.flash == flash })
	}
	for _, l := range head.Lightings() {
		row("light: "+l.Name, func(t *try) bool { return t.lighting == l.Name })
	}
	groups := map[string]bool{}
	for _, p := range e.people {
		groups[p.group] = true
	}
	for _, group := range slices.Sorted(maps.Keys(groups)) {
		row("group: "+group, func(t *try) bool { return t.person.group == group })
	}
	e.report.Table(table)
}

func (e *evaluation) reportAttacks() {
	table := figure.Table{Title: "Simulated attacks", Head: []string{"attack", "n", "passed", "%", "most frequent findings"},
		Note: `A photograph or a recording is stopped at the first step that is sure to fail, so later findings are not counted.
The other rows change one thing in a try that passed. The other person is always of the same group.`}
	// worst adds rows to the table, and measures a figure by the one that passes most often.
	worst := func(name string, rows ...attack) {
		var shares []float64
		for _, row := range rows {
			if t := e.counts.rows[row]; t.tries > 0 {
				table.Add(t.cells(string(row), 2)...)
				shares = append(shares, t.percent())
			}
		}
		if len(shares) == 0 {
			e.report.SkipFigure(name, "no-trials")
			return
		}
		e.report.Measure(name, slices.Max(shares))
	}
	flat := 0
	for _, row := range []attack{paperWithColours, paperWithoutColours, display} {
		table.Add(e.counts.rows[row].cells(string(row), 2)...)
		flat += e.counts.rows[row].passed
	}
	e.report.Measure("challenge_simulated_flat_passed", float64(flat))
	worst("challenge_simulated_recording_passed", recordingWithColours, recordingWithoutColours)
	worst("challenge_simulated_reordered_passed", shuffled)
	if t := e.counts.rows[reversed]; t.tries > 0 {
		table.Add(t.cells(string(reversed), 2)...)
	}
	worst("challenge_simulated_late_passed", arrivedLate, statedLate)
	worst("challenge_simulated_repeated_passed", repeated)
	worst("challenge_simulated_other_person_passed", otherForStep, otherInStep, otherSelfie)
	e.report.Table(table)
}

// reportCPU measures and judges the recordings again, one at a time, because CPU time is the whole process's.
func (e *evaluation) reportCPU(ctx context.Context, recordings []*try) error {
	seconds := map[int][]float64{} // by the number of steps
	for _, t := range recordings {
		ms, err := machine.Cost(func() error {
			for n, o := range t.done {
				if _, err := challenge.Measure(ctx, e.engine, o.Step, t.frames[n]); err != nil {
					return err
				}
			}
			_, err := e.judge(t.done, t.selfie)
			return err
		})
		if err != nil {
			return err
		}
		seconds[len(t.done)] = append(seconds[len(t.done)], ms/1000)
	}
	if len(seconds) == 0 {
		e.report.SkipFigure("challenge_cpu_s", "none-passed")
		return nil
	}
	table := figure.Table{Title: "Server CPU time of a challenge", Head: []string{"steps", "n", "mean, s", "most, s"},
		Note: "Decoding, measuring and judging frames of 640 × 480 pixels, without HTTP, encryption and the commit."}
	var largest float64
	for _, steps := range slices.Sorted(maps.Keys(seconds)) {
		mean, _ := figure.MeanAndDeviation(seconds[steps])
		largest = max(largest, mean)
		table.Add(strconv.Itoa(steps), strconv.Itoa(len(seconds[steps])), fmt.Sprintf("%.2f", mean), fmt.Sprintf("%.2f", slices.Max(seconds[steps])))
	}
	e.report.Measure("challenge_cpu_s", largest)
	e.report.Table(table)
	return nil
}
