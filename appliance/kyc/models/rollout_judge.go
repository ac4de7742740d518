package models

import "fmt"

// finding is a set of facts about one canary session. The values are stored in the state.
type finding uint32

const (
	tried    finding = 1 << iota // the canary was given the session
	failed                       // it failed, and the active pack then succeeded
	stuck                        // it hung, or its node crashed
	timed                        // its time is comparable with the budget
	slow                         // it took longer than the budget
	paired                       // both packs have verified the session
	lost                         // match or liveness passed only with the active pack
	gained                       // match or liveness passed only with the canary
	reversed                     // the canary passed what the active pack calls another person or an attack
	stranger                     // the selfie was also compared with another customer, whom the active pack tells apart
	confused                     // the canary matched that customer
)

// test is a cumulative sum (CUSUM) test. The sum rises by weight for a bad session, falls by 1 for any other,
// and never falls below 0. It therefore drifts upwards only while more than 1 in weight+1 sessions are bad, and a
// long healthy run does not delay the alarm. It counts sessions, not time, so a quiet branch is judged like a busy one.
type test struct {
	applies, bad finding
	weight       int
	// extra is added for a session with the finding other.
	other finding
	extra int
	// limit is the sum that raises the alarm. TestFalseAlarms measures what the limits cost.
	limit int
	text  string // takes the bad sessions and all sessions
}

func tests() []test {
	return []test{
		{applies: tried, bad: failed, weight: 99, other: stuck, extra: 50, limit: 200,
			text: "errors above 1 %%: the canary failed on %d of its last %d sessions, which the active pack then verified"},
		{applies: timed, bad: slow, weight: 19, limit: 95,
			text: "p95 over budget: %d of the canary's last %d sessions took too long"},
		{applies: paired, bad: lost, weight: 19, other: gained, extra: -19, limit: 95,
			text: "shifted scores: in %d of the last %d sessions the canary failed a match or liveness check that the active pack passed"},
		{applies: stranger, bad: confused, weight: 19, limit: 76,
			text: "shifted scores: in %d of the last %d sessions the canary matched the selfie with another customer"},
		{applies: paired, bad: reversed, weight: 1, limit: 8,
			text: "shifted scores: in %d of the last %d sessions the canary passed what the active pack calls another person or an attack"},
	}
}

// judge returns why a canary with these findings, oldest first, must be rolled back, or "" if it may go on.
func judge(findings []uint32) string {
	for _, t := range tests() {
		if reason := t.run(findings); reason != "" {
			return reason
		}
	}
	return ""
}

func (t test) run(findings []uint32) string {
	var sum, bad, all int
	for _, stored := range findings {
		f := finding(stored)
		if f&t.applies == 0 {
			continue
		}
		if all++; f&t.bad != 0 {
			sum, bad = sum+t.weight, bad+1
		} else {
			sum--
		}
		if f&t.other != 0 {
			sum += t.extra
		}
		if sum >= t.limit {
			return fmt.Sprintf(t.text, bad, all)
		}
		if sum <= 0 {
			sum, bad, all = 0, 0, 0
		}
	}
	return ""
}
