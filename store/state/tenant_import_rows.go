package state

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"golang.org/x/mod/sumdb/tlog"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"gatehouse/store/command"
)

const (
	// maxImportedKey is the length of the longest key: four names with their separators.
	maxImportedKey = 4 * (maxName + 1)
	// maxImportedSerial leaves room to count on within the numbers of applicants, and within the integers of JSON.
	maxImportedSerial = 1 << 48
)

// rowShape describes the rows of a table that an import accepts.
type rowShape struct {
	parts int           // of the key
	value proto.Message // nil if the value is not a message
}

// importedShape returns the shape of a table's rows, and false if an import accepts none.
func importedShape(t table) (rowShape, bool) {
	switch t {
	case blobs, deadlines:
		return rowShape{parts: 1}, true
	case meta, credentials, references, metadata, jobs, simulatedReviews, userNames, leaves, hashes, sharers, revisions, followUps, erasedReferences:
		return rowShape{parts: 2}, true
	case sessionsBySubject, links, queue, claims, statistics:
		return rowShape{parts: 3}, true
	case openings:
		return rowShape{parts: 4}, true
	}
	s, ok := importedMessages[t]
	return s, ok
}

var importedMessages = map[table]rowShape{
	clients: {2, &command.Client{}}, quotas: {1, &command.Quota{}}, usages: {1, &command.Usage{}},
	subjects: {2, &command.Subject{}}, sessions: {2, &command.Session{}}, results: {2, &command.Result{}},
	templates: {2, &command.Template{}}, enrolments: {2, &command.Enrolment{}}, applicants: {2, &command.Enrolment{}}, blocked: {2, &command.Blocked{}},
	heads: {1, &command.Head{}}, cosignatures: {2, &command.Cosignature{}},
	webhooks: {2, &command.Webhook{}}, outbox: {3, &command.Notice{}}, abandonedEvents: {3, &command.Notice{}}, backlogs: {2, &command.Backlog{}},
	cases: {2, &command.Case{}}, queueCounts: {2, &command.Desk{}},
	users: {2, &command.User{}}, providers: {1, &command.Provider{}},
	retentions: {1, &command.Retention{}}, holds: {3, &command.Hold{}}, policies: {3, &command.Policy{}}, policyStatuses: {2, &command.Standing{}},
	lists: {2, &command.List{}}, judgements: {4, &command.Judgement{}}, identities: {2, &command.Identity{}}, raisedHits: {4, &command.Raised{}},
	screeningRecords: {3, &command.ScreeningRecord{}}, findings: {3, &command.Finding{}}, customerImports: {2, &command.CustomerImport{}},
	persons: {2, &command.Person{}},
}

// staysBehind reports whether a row describes the source cluster rather than the tenant: the epochs and the
// destruction of its keys, what its galleries have to catch up on, its model migrations, and who is signed in there.
func staysBehind(t table, k []byte) bool {
	switch t {
	case shards, erasures, removals, logins, signinBackoffs, replays, replaysByTime:
		return true
	case deadlines:
		kind := firstPart(k[min(8, len(k)):])
		return kind == deadlineLogin || kind == deadlineBackoff
	case meta:
		moving := [][]byte{key(metaDecided, ""), fullRescreeningKey(""), filingKey(""), recordingKey("")}
		return !slices.ContainsFunc(moving, func(prefix []byte) bool { return bytes.HasPrefix(k, prefix) })
	}
	return false
}

// checkImportedRow checks a foreign row on its own, and returns the highest serial in it. Check compares the rows with
// each other.
func checkImportedRow(tenant string, t table, k, v []byte) (serial uint64, err error) {
	m, err := decodeImportedRow(tenant, t, k, v)
	if err != nil {
		return 0, err
	}
	if t.ownership() == ownedByLog && !isImportedLog(firstPart(k)) || t == openings && !isImportedLog(splitKey(k, 4)[2]) {
		return 0, errors.New("it names an audit log of this cluster")
	}
	if m != nil {
		if err := checkImportedMessage(tenant, m.ProtoReflect()); err != nil {
			return 0, err
		}
	}
	if serial = highestSerial(k, m); serial > maxImportedSerial {
		return 0, fmt.Errorf("it refers to entry %d, which no cluster has reached", serial)
	}
	return serial, nil
}

// decodeImportedRow checks the owner and the form of a foreign row. It returns nil if the value is not a message.
func decodeImportedRow(tenant string, t table, k, v []byte) (proto.Message, error) {
	shape, ok := importedShape(t)
	switch {
	case !ok || staysBehind(t, k):
		return nil, errors.New("such rows cannot be imported")
	case len(k) > maxImportedKey || len(v) > maxValue:
		return nil, errors.New("it is too long")
	case rowTenant(t, k, v) != tenant:
		return nil, errors.New("it belongs to another tenant")
	case !isWellFormedRow(t, shape.parts, k, v):
		return nil, errors.New("it is malformed")
	case t == meta && bytes.HasPrefix(k, fullRescreeningKey("")):
		shape.value = &command.FullRescreening{}
	case shape.value == nil:
		return nil, nil
	}
	m := shape.value.ProtoReflect().New().Interface()
	if proto.Unmarshal(v, m) != nil {
		return nil, errors.New("it cannot be decoded")
	}
	return m, nil
}

func isWellFormedRow(t table, parts int, k, v []byte) bool {
	all := bytes.SplitN(k, []byte{0}, parts)
	last := all[len(all)-1]
	switch t {
	case deadlines:
		return len(k) > 8 && bytes.Count(k[8:], []byte{0}) >= 2
	case credentials:
		return (firstPart(k) == byKey || firstPart(k) == byCertificate) && len(all) == 2 && len(last) == sha256.Size
	case hashes:
		return len(all) == 2 && len(last) == 8 && len(v) == tlog.HashSize
	case sharers:
		return len(all) == 2 && len(last) > sha256.Size
	case revisions, followUps:
		return len(all) == 2 && len(v) == 8
	case clients, users: // the id is a principal, as the holder of the setup code is
		return len(all) == 2 && isValidName(string(last)) && string(last) != "setup"
	}
	return len(all) == parts && len(last) > 0 && (parts > 1 || isValidName(string(k)))
}

// checkImportedMessage checks a message and those within it. It goes by the names of the fields, so that it also covers
// the fields that later releases add.
func checkImportedMessage(tenant string, m protoreflect.Message) (err error) {
	if len(m.GetUnknown()) > 0 {
		return errors.New("it has a field of a newer release")
	}
	fields := m.Descriptor().Fields()
	for i := 0; i < fields.Len() && err == nil; i++ {
		f := fields.Get(i)
		if !m.Has(f) || f.IsMap() {
			continue
		}
		if !f.IsList() {
			err = checkImportedValue(tenant, f, m.Get(f))
			continue
		}
		for j, list := 0, m.Get(f).List(); j < list.Len() && err == nil; j++ {
			err = checkImportedValue(tenant, f, list.Get(j))
		}
	}
	return err
}

func checkImportedValue(tenant string, f protoreflect.FieldDescriptor, v protoreflect.Value) error {
	switch {
	case f.Message() != nil:
		return checkImportedMessage(tenant, v.Message())
	case f.Name() == "tenant" && v.String() != tenant:
		return errors.New("it names another tenant")
	case (f.Name() == "role" || f.Name() == "roles") && v.String() == PlatformAdmin:
		return errors.New("it grants the role " + PlatformAdmin)
	}
	return nil
}

// highestSerial returns the newest entry of the source that a row refers to, or 0. See applier.serial.
func highestSerial(k []byte, m proto.Message) (n uint64) {
	switch m := m.(type) {
	case *command.Session:
		return m.Revision
	case *command.User:
		return m.Revision
	case *command.Standing:
		return max(m.Revision, m.Waiting.GetChange())
	case *command.Judgement:
		return m.Index
	case *command.ScreeningRecord:
		return m.Index
	case *command.Template:
		if enrolmentTable(m.Enrolled) == applicants {
			return (m.Enrolled - firstApplicant) / applicantsPerEntry
		}
		return m.Enrolled
	case *command.Result:
		if replaced := splitKey(k, 3); replaced[1] != "" && len(replaced[2]) == 8 {
			return binary.BigEndian.Uint64([]byte(replaced[2]))
		}
	case *command.Case:
		for _, s := range m.Steps {
			n = max(n, s.Index)
		}
	}
	return n
}
