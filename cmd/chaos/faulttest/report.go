package faulttest

import (
	"fmt"
	"slices"
	"time"
)

// ViolationKind classifies a violation.
type ViolationKind string

const (
	Lost         ViolationKind = "lost"  // acknowledged, and gone or changed
	Twice        ViolationKind = "twice" // one idempotency key, more than one effect
	Order        ViolationKind = "not linearizable"
	Undecided    ViolationKind = "undecided"       // the linearizability check timed out
	Hash         ViolationKind = "state differs"   // at the same index
	Fork         ViolationKind = "fork"            // an audit log has forked or lacks an event
	Keys         ViolationKind = "keys"            // an audit log is signed by wrong or differing keys
	Picture      ViolationKind = "picture"         // a node cannot serve a picture
	NotRecovered ViolationKind = "not whole"       // the cluster did not recover by itself in time
	Unfinished   ViolationKind = "unfinished"      // a verification did not finish
	Refused      ViolationKind = "refused"         // a request was refused without a reason
	Ended        ViolationKind = "ended by itself" // a node exited without a reason
	Damage       ViolationKind = "damage"          // 'data check' found damage, or a gallery differs
	Plain        ViolationKind = "plain text"      // plain text on a disk
	Missed       ViolationKind = "missed"          // an enrolled face that a later decision did not find
	WrongValue   ViolationKind = "wrong value"     // a node served a false date, or damaged or outdated data
	Concealed    ViolationKind = "concealed"       // the status did not show a fault
	Outage       ViolationKind = "outage"          // one faulty node stopped writes for too long
	Trouble      ViolationKind = "trouble"         // a fault, a stop or a check that went wrong
)

// Violation describes a guarantee that did not hold.
type Violation struct {
	What   ViolationKind `json:"what"`
	Detail string        `json:"detail"`
}

func (v Violation) String() string { return fmt.Sprintf("%s: %s", v.What, v.Detail) }

// Violations lists violations in the order in which they were found.
type Violations []Violation

// Count returns the number of violations of the given kinds, or of all if none is given.
func (all Violations) Count(kinds ...ViolationKind) (n int) {
	for _, v := range all {
		if len(kinds) == 0 || slices.Contains(kinds, v.What) {
			n++
		}
	}
	return n
}

// Tally counts what the checker has compared.
type Tally struct {
	ReadBack    int // sessions, on each node
	Pictures    int // compared byte by byte
	Events      int // of both audit logs, read and hashed
	Checkpoints int // verified against the events
	Bundles     int // verified, each as the continuation of those before
	Duplicates  int // decisions that found the face under another name
}

// Result is the result of a round.
type Result struct {
	Round
	Began      time.Time       `json:"began"`
	Struck     []injectedFault `json:"struck"`
	Gap        time.Duration   `json:"gap"`    // the longest time without an acknowledged write
	Return     time.Duration   `json:"return"` // time from healing until all nodes had recovered
	Writes     int             `json:"writes"`
	Verified   int             `json:"verified"`
	Failed     int             `json:"failed"` // verifications without a decision
	Clean      int             `json:"clean"`  // samples of the status without a problem
	Exits      []Exit          `json:"exits,omitempty"`
	Violations Violations      `json:"violations,omitempty"`
}

// Skip names a nemesis that this machine cannot run.
type Skip struct {
	Nemesis string
	Why     error
}

// Report is the result of a run on three nodes.
type Report struct {
	Tally
	Seed    uint64
	Brief   bool
	Began   time.Time
	Took    time.Duration
	Rounds  []*Result
	Skipped []Skip
	Cases   int   // cases that a list opened and compliance decided
	Scanned int64 // bytes of disks searched for plain text
}

// Violations returns the violations of all rounds.
func (r *Report) Violations() (all Violations) {
	for _, one := range r.Rounds {
		all = append(all, one.Violations...)
	}
	return all
}

// Row summarises rounds.
type Row struct {
	Runs, Violations int
	Writes, Verified int
	Failed           int           // verifications without a decision
	Clean            int           // samples of the status without a problem
	Gap, Return      time.Duration // the longest
	Exits            map[int]int   // number of unrequested exits, by exit code
}

// Sum summarises the rounds of a nemesis, or all if its name is empty.
func (r *Report) Sum(nemesis string) Row {
	row := Row{Exits: map[int]int{}}
	for _, one := range r.Rounds {
		if nemesis != "" && one.Nemesis != nemesis {
			continue
		}
		row.Runs++
		row.Clean += one.Clean
		row.Violations += len(one.Violations)
		row.Writes, row.Verified, row.Failed = row.Writes+one.Writes, row.Verified+one.Verified, row.Failed+one.Failed
		row.Gap, row.Return = max(row.Gap, one.Gap), max(row.Return, one.Return)
		for _, e := range one.Exits {
			row.Exits[e.Code]++
		}
	}
	return row
}
