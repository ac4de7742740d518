package decisions

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/cmd/eval/figure"
	"gatehouse/engine"
	"gatehouse/engine/picture/format"
)

// A sample is the input of one verification.
type sample struct {
	measurement.Evidence
	about string // for whoever looks at a wrong decision
	// ask, if set, returns the answers of the connectors.
	ask func(*measurement.Measurements) []engine.Signal
}

// A trial is a series of verifications of one kind.
type trial struct {
	name   string // for progress and for the files of failures
	cases  int
	sample func(ctx context.Context, number uint64) (sample, error)
	wrong  func(*measurement.Result) bool
}

// results are those of a trial, in the order of its cases.
type results []*measurement.Result

// run verifies the cases of a trial on all cores.
func (e *evaluation) run(ctx context.Context, t trial) (results, error) {
	all := make(results, t.cases)
	err := figure.Each(ctx, e.report.Progress, t.name, t.cases, e.engine.Workers(), func(ctx context.Context, i int) error {
		number := e.Seed + uint64(i)
		s, err := t.sample(ctx, number)
		if err == nil {
			all[i], err = e.verify(ctx, s)
		}
		if err == nil && e.Failures != "" && t.wrong(all[i]) {
			err = save(filepath.Join(e.Failures, fmt.Sprintf("%s-%d", t.name, number)), s, all[i])
		}
		if err != nil {
			return fmt.Errorf("%s, case %d: %w", t.name, number, err)
		}
		return nil
	})
	return all, err
}

func (e *evaluation) verify(ctx context.Context, s sample) (*measurement.Result, error) {
	m, err := e.verifier.Measure(ctx, s.Evidence)
	if err != nil {
		return nil, err
	}
	if s.ask != nil {
		m = m.WithConnectorAnswers(s.ask(m))
	}
	return m.Decide(ctx, nil)
}

// save writes the pictures and the result of a case to files whose names begin with prefix.
func save(prefix string, s sample, r *measurement.Result) error {
	result, err := json.MarshalIndent(struct {
		About string `json:"about"`
		*measurement.Result
	}{s.about, r}, "", "  ")
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(prefix), 0o755); err != nil {
		return err
	}
	for name, data := range map[string][]byte{"document": s.Document, "back": s.DocumentBack, "selfie": s.Selfie} {
		if f, ok := format.Detect(data); ok {
			if err := os.WriteFile(prefix+"-"+name+"."+strings.TrimPrefix(f.MediaType(), "image/"), data, 0o644); err != nil {
				return err
			}
		}
	}
	return os.WriteFile(prefix+".json", result, 0o644)
}

func (rs results) count(is func(*measurement.Result) bool) int {
	n := 0
	for _, r := range rs {
		if is(r) {
			n++
		}
	}
	return n
}

func accepted(r *measurement.Result) bool { return r.Decision == ruleset.Accepted }
func stopped(r *measurement.Result) bool  { return !accepted(r) }
func rejected(r *measurement.Result) bool { return r.Decision == ruleset.Rejected }

// askedAgain reports whether a session would ask for another picture before a
// person looks at it.
func askedAgain(r *measurement.Result) bool {
	return r.Decision == ruleset.Review && !r.Triage.Escalate && slices.ContainsFunc(r.Reasons, func(reason ruleset.Reason) bool {
		return reason.Class == ruleset.Retake && len(r.Pictures(reason.Signal)) > 0
	})
}

func reviewed(r *measurement.Result) bool { return r.Decision == ruleset.Review && !askedAgain(r) }

// stoppedBy returns a test for whether one of the signals gave a reason.
func stoppedBy(signals ...string) func(*measurement.Result) bool {
	return func(r *measurement.Result) bool {
		return slices.ContainsFunc(r.Reasons, func(reason ruleset.Reason) bool { return slices.Contains(signals, reason.Signal) })
	}
}

// commonestReason names the code that most results begin their reasons with; "" if all were accepted.
func (rs results) commonestReason() string {
	counts := map[string]int{}
	most := ""
	for _, r := range rs {
		if len(r.Reasons) > 0 {
			code := r.Reasons[0].Code
			if counts[code]++; counts[code] > counts[most] {
				most = code
			}
		}
	}
	if most == "" {
		return ""
	}
	return fmt.Sprintf("commonest reason: %s (%d)", most, counts[most])
}

// addDecisions adds a row that counts each outcome.
func (e *evaluation) addDecisions(label string, rs results, finding string) {
	row := []string{label, strconv.Itoa(len(rs))}
	for _, outcome := range []func(*measurement.Result) bool{accepted, askedAgain, reviewed, rejected} {
		row = append(row, strconv.Itoa(rs.count(outcome)))
	}
	e.table.Add(append(row, finding)...)
}

// addFinding adds a row for cases whose outcomes say nothing.
func (e *evaluation) addFinding(label string, n int, finding string) {
	e.table.Add(label, strconv.Itoa(n), "–", "–", "–", "–", finding)
}
