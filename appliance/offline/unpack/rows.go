package unpack

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"io"
	"path"
	"strings"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/tenantfile"
)

// record is a decoded row on its way to a file.
type record struct {
	message proto.Message
	file    string
	subject string         // whose key decrypts its values
	object  string         // the session or blocklist entry that they are bound to
	extra   map[string]any // what only the row's key says
}

// newMessage returns the message that a table holds. It returns nil for indexes, queues, counters and sign-ins, which
// follow from other rows or mean nothing outside a cluster.
func newMessage(table string) proto.Message {
	switch table {
	case "tenants":
		return &command.Tenant{}
	case "subjects":
		return &command.Subject{}
	case "sessions":
		return &command.Session{}
	case "results":
		return &command.Result{}
	case "templates":
		return &command.Template{}
	case "cases":
		return &command.Case{}
	case "identities":
		return &command.Identity{}
	case "raised":
		return &command.Raised{}
	case "judgements":
		return &command.Judgement{}
	case "screening_history":
		return &command.ScreeningRecord{}
	case "holds":
		return &command.Hold{}
	case "blocked":
		return &command.Blocked{}
	case "lists":
		return &command.List{}
	case "clients":
		return &command.Client{}
	case "users":
		return &command.User{}
	case "providers":
		return &command.Provider{}
	case "webhooks":
		return &command.Webhook{}
	case "policies":
		return &command.Policy{}
	case "standings":
		return &command.Standing{}
	case "retention":
		return &command.Retention{}
	case "quotas":
		return &command.Quota{}
	}
	return nil
}

// keyParts splits a row's key into n parts after the tenant, of which the last may hold any bytes.
func keyParts(key []byte, n int) []string {
	parts := make([]string, n+1)
	copy(parts, strings.SplitN(string(key), "\x00", n+1))
	return parts[1:]
}

func (u *unpacker) addRow(row tenantfile.Row) error {
	defer clear(row.SubjectKey)
	if row.Table == "openings" {
		return u.index.put(openings, keyParts(row.Key, 2)[1], string(row.Value))
	}
	m := newMessage(row.Table)
	if m == nil {
		return nil
	}
	if proto.Unmarshal(row.Value, m) != nil {
		return fmt.Errorf("%w: a row of table %s cannot be decoded", tenantfile.ErrDamaged, row.Table)
	}
	r := u.locate(row, m)
	if u.only != "" && r.subject != u.only {
		return nil
	}
	if err := u.remember(row, r); err != nil {
		return err
	}
	fields, err := u.render(r)
	if err != nil {
		return err
	}
	if path.Ext(r.file) == ".jsonl" {
		return u.out.appendJSON(r.file, fields)
	}
	return u.out.writeJSON(r.file, fields)
}

func subjectDir(subject string) string { return path.Join("subjects", safeName(subject)) }

// locate decides whose a row is, and which file takes it.
func (u *unpacker) locate(row tenantfile.Row, m proto.Message) *record {
	r, at := &record{message: m}, keyParts(row.Key, 2)
	ofSubject := func(subject, file string) { r.subject, r.file = subject, path.Join(subjectDir(subject), file) }
	ofSession := func(file string) {
		r.object = at[0]
		ofSubject(u.index.get(owners, r.object), path.Join(safeName(r.object), file))
	}
	switch m := m.(type) {
	case *command.Tenant:
		r.file = "tenant.json"
	case *command.Subject:
		ofSubject(at[0], "subject.json")
	case *command.Session:
		r.object = at[0]
		ofSubject(m.Subject, path.Join(safeName(r.object), "session.json"))
	case *command.Result:
		if ofSession("result.json"); len(at[1]) == 8 {
			ofSession(fmt.Sprintf("result-before-%d.json", binary.BigEndian.Uint64([]byte(at[1]))))
		}
	case *command.Template:
		ofSession("template.json")
	case *command.Case:
		ofSession("case.json")
	case *command.Identity:
		ofSession("identity.json")
	case *command.Raised:
		ofSession("later-hits.jsonl")
	case *command.Judgement:
		ofSubject(at[0], "judgements.jsonl")
		hit := keyParts(row.Key, 3)
		r.extra = map[string]any{"list": hit[1], "entry": hit[2]}
	case *command.ScreeningRecord:
		ofSubject(at[0], "screening-history.jsonl")
		r.subject, r.object = cmp.Or(m.Subject, at[0]), m.Session
	case *command.Hold:
		ofSubject(m.Subject, "holds.jsonl")
	case *command.Blocked:
		ofSubject(m.Subject, "blocklist-entry.json")
	case *command.List:
		r.file = path.Join("lists", safeName(at[0]), "list.json")
	default:
		r.file = path.Join("settings", row.Table+".jsonl")
	}
	return r
}

// remember indexes what later rows and the blobs need of a row.
func (u *unpacker) remember(row tenantfile.Row, r *record) error {
	switch m := r.message.(type) {
	case *command.Subject:
		if m.List == "" { // a version of a list has a subject only for the sake of its key
			u.Subjects++
		} else {
			r.file = "lists/subjects.jsonl"
		}
		return u.rememberSubject(m, r.subject, row.SubjectKey)
	case *command.Session:
		u.Sessions++
		if err := u.index.put(owners, r.object, m.Subject); err != nil {
			return err
		}
		return u.expectEvidence(r, m.Evidence, false)
	case *command.Case:
		return u.expectEvidence(r, m.Earlier, true)
	case *command.Blocked:
		return u.expectEvidence(r, state.BlockedEvidence(m), false)
	case *command.List:
		return u.expectListFiles(path.Dir(r.file), m)
	case *command.Tenant:
		for _, v := range []*command.TrustVersion{m.Trust, m.TrustWaiting} {
			if v == nil {
				continue
			}
			if err := u.expectBlob(v.Blob, v.Subject, path.Join("trust", safeName(v.Id))); err != nil {
				return err
			}
		}
	}
	return nil
}

func (u *unpacker) rememberSubject(row *command.Subject, subject string, secret []byte) error {
	if len(secret) == 0 {
		return nil
	}
	_, wrapped, err := u.tenant.ImportSubject(subject, secret)
	if err != nil {
		return fmt.Errorf("%w: %w", tenantfile.ErrDamaged, err)
	}
	if row.Blocked != "" { // its template comes before the entry
		if err := u.index.put(owners, row.Blocked, subject); err != nil {
			return err
		}
	}
	return u.index.put(subjectKeys, subject, string(wrapped))
}

func (u *unpacker) expectEvidence(r *record, all []*command.Evidence, replaced bool) error {
	for _, e := range all {
		_, kind, _ := strings.Cut(e.Class, "/")
		name := e.Slot
		if replaced {
			name += "-" + e.Id
		}
		if err := u.expectBlob(e.Blob, r.subject, path.Join(path.Dir(r.file), safeName(name+"."+cmp.Or(kind, "bin")))); err != nil {
			return err
		}
	}
	return nil
}

func (u *unpacker) expectListFiles(dir string, l *command.List) error {
	for _, v := range []*command.ListVersion{l.Before, l.Waiting, l.Active} {
		for i, f := range v.GetFiles() {
			if err := u.expectBlob(f.Blob, v.Subject, path.Join(dir, safeName(v.Id), safeName(fmt.Sprintf("%d-%s", i+1, f.Name)))); err != nil {
				return err
			}
		}
	}
	return nil
}

// CountSubjects verifies the rest of an export, and counts its subjects as Unpack does. The manifest counts more rows,
// because each version of a screening list has a subject for the sake of its key.
func CountSubjects(r *tenantfile.Reader) (n int, err error) {
	for {
		item, err := r.Next()
		if err == io.EOF {
			return n, nil
		} else if err != nil {
			return 0, err
		}
		if row, ok := item.(tenantfile.Row); ok && row.Table == tenantfile.SubjectsTable {
			clear(row.SubjectKey)
			var u command.Subject
			if proto.Unmarshal(row.Value, &u) != nil {
				return 0, fmt.Errorf("%w: a subject's row cannot be decoded", tenantfile.ErrDamaged)
			}
			if u.List == "" {
				n++
			}
		}
	}
}
