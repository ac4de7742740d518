package unpack

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"io"
	"path"
	"strconv"
	"strings"

	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/kyc/records"
	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/state/table"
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

// reportTables names the tables whose rows are not written, so that nothing is missing without notice.
func (u *unpacker) reportTables() error {
	for _, listed := range u.manifest.Tables {
		var err error
		rule, known := u.rules[listed.Name]
		switch {
		case !known:
			cause := fmt.Errorf("this release does not know the table; unpack the export with release %s or later", u.manifest.Release)
			err = u.reportUnreadable("rows/"+listed.Name, cause)
		case rule.Form == table.ExportOmitted && u.only == "":
			err = u.out.appendJSON(omittedFile, map[string]any{"table": listed.Name, "rows": listed.Rows, "reason": rule.Reason})
		}
		if err != nil {
			return err
		}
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

	rule := u.rules[row.Table]
	if rule.Form == table.ExportOpenings {
		return u.index.put(openings, keyParts(row.Key, 2)[1], string(row.Value))
	}
	m := rule.NewMessage()
	if m == nil { // a blob follows, or reportTables has named the table
		return nil
	}
	if proto.Unmarshal(row.Value, m) != nil {
		return fmt.Errorf("%w: a row of table %s cannot be decoded", tenantfile.ErrDamaged, row.Table)
	}

	r := u.locate(rule, row.Key, m)
	if u.only != "" && r.subject != u.only {
		return nil
	}
	if err := u.remember(row, r); err != nil {
		return err
	}
	if u.awaitsErasure(r) {
		return nil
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

// awaitsErasure reports whether a record is of an erased person, and is in the export only because the erasure had not
// reached it yet. Subjects and sessions stay for good, as evidence of the erasure.
func (u *unpacker) awaitsErasure(r *record) bool {
	switch r.message.(type) {
	case *command.Subject, *command.Session:
		return false
	}
	return r.subject != "" && u.index.get(subjectKeys, r.subject) == ""
}

// locate decides whose a row is, and which file takes it.
func (u *unpacker) locate(rule table.ExportRule, key []byte, message proto.Message) *record {
	r := &record{message: message, extra: map[string]any{}}
	parts := keyParts(key, len(rule.Key)+1)
	for i, name := range rule.Key {
		switch name {
		case "subject":
			r.subject = parts[i]
		case "session":
			r.object = parts[i]
		default:
			r.extra[name] = parts[i]
		}
	}
	rest := parts[len(rule.Key)]

	var dir string
	switch rule.Form {
	case table.ExportPerSubject:
		r.subject = u.ownerOf(r)
		dir = path.Join("subjects", safeName(r.subject))
	case table.ExportPerSession:
		r.subject = u.ownerOf(r)
		dir = path.Join("subjects", safeName(r.subject), safeName(r.object))
	case table.ExportPerList:
		dir = path.Join("lists", safeName(rest))
	case table.ExportPerLog:
		log, _, _ := strings.Cut(string(key), "\x00")
		dir = u.logDir(log)
	}
	r.file = path.Join(dir, rule.File)

	switch m := message.(type) {
	case *command.Result:
		if len(rest) == 8 { // the entry that replaced it
			r.file = path.Join(dir, fmt.Sprintf("result-before-%d.json", binary.BigEndian.Uint64([]byte(rest))))
		}
	case *command.ScreeningRecord:
		r.subject = cmp.Or(m.Subject, r.subject)
		r.object = m.Session
	}
	return r
}

// ownerOf returns the subject that a record's key names, or else its session, or else the record itself.
func (u *unpacker) ownerOf(r *record) string {
	owner := cmp.Or(r.subject, u.index.get(owners, r.object))
	if m, ok := r.message.(interface{ GetSubject() string }); ok {
		return cmp.Or(owner, m.GetSubject())
	}
	return owner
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
		for _, v := range state.TrustVersions(m) {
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
	written := map[string]int64{} // of each recording
	for _, e := range all {
		name := e.Slot
		if state.IsRecording(e) {
			name = state.AttachmentSlot(state.FileID(e))
			if err := u.index.put(blobOffsets, e.Blob, strconv.FormatInt(written[name], 10)); err != nil {
				return err
			}
			written[name] += e.Size
		}
		if replaced {
			name += "-" + e.Id
		}
		if err := u.expectBlob(e.Blob, r.subject, path.Join(path.Dir(r.file), safeName(name+"."+records.FileEnding(e.Class)))); err != nil {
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
