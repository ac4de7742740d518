package state

import (
	"encoding/binary"

	"google.golang.org/protobuf/encoding/protowire"

	"gatehouse/store/state/table"
)

// The labels of CountOtherDecisions say whether a case met its deadline. Earlier releases give none.
const (
	DecidedInTime = "in_time"
	DecidedLate   = "late"
)

// The numbers of Case.opened_ns and Session.branch in command.proto.
const (
	caseOpenedField    = 8
	sessionBranchField = 87
)

// EachQueued calls do for up to limit open cases that follow a position in a queue. It returns the position to go on from,
// or "" at the end. It reads single fields, because decoding the rows of a long queue takes seconds. branch costs another
// read, and returns the label of the case's session, if any.
func (v *View) EachQueued(tenant, queueName, after string, limit int, do func(openedNs, dueNs int64, branch func() string)) (next string) {
	prefix := append(table.Key(tenant, queueName), 0)
	from := append(prefix[:len(prefix):len(prefix)], after...)
	if after != "" {
		from = append(from, 0)
	}
	getCase, getSession := v.GetNearby(table.Cases), v.GetNearby(table.Sessions)
	var row []byte
	branch := func() string {
		label, _ := protowire.ConsumeString(rawField(getSession(row), sessionBranchField))
		return label
	}
	v.Scan(table.Queue, prefix, from, func(k, _ []byte) bool {
		position := k[len(prefix):]
		if session := sessionAtPosition(position); session != "" { // Check reports a malformed key
			row = table.Key(tenant, session)
			opened, _ := protowire.ConsumeVarint(rawField(getCase(row), caseOpenedField))
			do(int64(opened), int64(binary.BigEndian.Uint64(position[1:])), branch)
		}
		if limit--; limit == 0 {
			next = string(position)
		}
		return limit > 0
	})
	return next
}

// rawField returns an encoded message from the value of a field on, or nil if it lacks the field.
func rawField(row []byte, want protowire.Number) []byte {
	for {
		number, kind, n := protowire.ConsumeTag(row)
		if n < 0 {
			return nil
		}
		if row = row[n:]; number == want {
			return row
		}
		if n = protowire.ConsumeFieldValue(number, kind, row); n < 0 {
			return nil
		}
		row = row[n:]
	}
}
