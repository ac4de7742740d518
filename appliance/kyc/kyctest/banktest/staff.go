package banktest

import (
	"archive/zip"
	"bytes"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"time"

	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/policy"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/review"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/audit"
	"gatehouse/store/state"
)

// List is the name of the bank's screening list.
const List = "watch"

// Entry returns the row of a list that names a person. The category may be empty.
func Entry(id string, p Person, category string) string {
	return strings.Join([]string{id, "person", p.Name(), p.Birth, category}, ",")
}

// ActivateList replaces the bank's list a second from now, and rescreens the customers. A row has the columns id,
// type, name, birth_date and category.
func (b *Bank) ActivateList(rows ...string) {
	b.t.Helper()
	b.ActivateFile(List, "watch.csv", "id,type,name,birth_date,category\n"+strings.Join(rows, "\n")+"\n")
}

// ActivateFile is like ActivateList, for any list and a file of any format.
func (b *Bank) ActivateFile(list, name, file string) {
	b.t.Helper()
	b.PutInForce(list, name, file)
	require.NoError(b.t, b.Screening.Walks.Finish(b.t.Context(), b.Screening.RescreeningJobs), "rescreening")
}

// PutInForce is like ActivateFile, but rescreens nobody yet.
func (b *Bank) PutInForce(list, name, file string) {
	b.t.Helper()
	ctx := b.t.Context()
	b.Cluster.Advance(time.Second)
	upload, err := b.Screening.NewUpload(b.Officer)
	require.NoError(b.t, err, "starting the upload of the list")
	defer upload.Drop()
	require.NoError(b.t, upload.Add(ctx, name, strings.NewReader(file)), "uploading the list")
	imported, err := upload.Import(ctx, list, nil, nil)
	require.NoError(b.t, err, "importing the list")
	_, err = b.Screening.Activate(ctx, b.SecondOfficer, list, imported.Waiting.GetId(), nil)
	require.NoError(b.t, err, "activating the list")
}

// SetSettings publishes settings, or proposes them if they need four eyes. It adds the line with the format.
func (b *Bank) SetSettings(yaml string) *policy.Document {
	b.t.Helper()
	return b.publish(state.Settings, "format: 1\n"+yaml)
}

// AgreeSettings replaces the settings, and lets the second officer approve them if they need four eyes.
func (b *Bank) AgreeSettings(yaml string) {
	b.t.Helper()
	d := b.SetSettings(yaml)
	if d.Standing.Waiting == nil {
		return
	}
	isInForce := d.Text == "format: 1\n"+yaml // so the proposal is an earlier one
	_, err := b.Policies.ResolveChange(b.t.Context(), b.SecondOfficer, state.Settings, d.Standing.Waiting.Change, !isInForce, nil)
	require.NoError(b.t, err, "settling the proposal")
}

// SetRules is like SetSettings, for a rule set that extends the default.
func (b *Bank) SetRules(version int, yaml string) *policy.Document {
	b.t.Helper()
	return b.publish(state.Rules, fmt.Sprintf("format: 1\nname: bank\nversion: %d\nextends: default\n%s", version, yaml))
}

func (b *Bank) publish(kind, text string) *policy.Document {
	b.t.Helper()
	d, err := b.Policies.Change(b.t.Context(), b.Officer, kind, []byte(text), nil, nil)
	require.NoError(b.t, err, "publishing the %s", kind)
	return d
}

// Block puts a face on the blocklist for the reason "fraud", and returns the ID of the entry.
func (b *Bank) Block(sample faces.Sample) string {
	b.t.Helper()
	entry, err := b.Faces.Block(b.t.Context(), b.Officer, sample, "fraud", nil)
	require.NoError(b.t, err, "blocking a face")
	return entry.Id
}

// Erase erases the subject of a session.
func (b *Bank) Erase(s *session.Session) error {
	_, _, err := b.Subjects.Erase(b.t.Context(), b.Officer, s.Subject, "subject_request")
	return err
}

// Case returns the case that decides a session.
func (b *Bank) Case(s *session.Session) *review.Case {
	b.t.Helper()
	c, err := b.Reviews.Get(b.t.Context(), b.Officer, b.Get(b.Officer, s).Case)
	require.NoError(b.t, err, "reading the case")
	return c
}

// Claim claims the case that decides a session, and returns its ID.
func (b *Bank) Claim(by access.Caller, s *session.Session) string {
	b.t.Helper()
	c, err := b.Reviews.Claim(b.t.Context(), by, b.Get(b.Officer, s).Case, nil)
	require.NoError(b.t, err, "claiming the case")
	return c.ID
}

// Vote claims a session's case and votes on it.
func (b *Bank) Vote(by access.Caller, s *session.Session, outcome, reason string) error {
	b.t.Helper()
	_, err := b.Reviews.Decide(b.t.Context(), by, b.Claim(by, s), review.Decision{Outcome: outcome, Reason: reason}, nil)
	return err
}

// Approve votes for the approval of a session.
func (b *Bank) Approve(by access.Caller, s *session.Session, reason string) {
	b.t.Helper()
	require.NoError(b.t, b.Vote(by, s, state.Approved, reason), "approving as %s", reason)
}

// Reject votes for the rejection of a session.
func (b *Bank) Reject(by access.Caller, s *session.Session, reason string) {
	b.t.Helper()
	require.NoError(b.t, b.Vote(by, s, state.Rejected, reason), "rejecting as %s", reason)
}

// Reopen returns a decided session to review.
func (b *Bank) Reopen(s *session.Session) {
	b.t.Helper()
	_, err := b.Reviews.Reopen(b.t.Context(), b.Officer, state.CaseID(s.Id), "a second look", nil)
	require.NoError(b.t, err, "reopening the case")
}

// Judge claims a session's case and judges its hit on an entry. The rationale is "because " and the judgement.
func (b *Bank) Judge(by access.Caller, s *session.Session, entry, judgement string) *screening.Result {
	b.t.Helper()
	j := review.Judgement{List: List, Entry: entry, Judgement: judgement, Rationale: "because " + judgement}
	result, err := b.Reviews.Judge(b.t.Context(), by, b.Claim(by, s), j, nil)
	require.NoError(b.t, err, "judging %s as %s", entry, judgement)
	return result
}

// EnterIdentity claims a session's case and types an identity.
func (b *Bank) EnterIdentity(by access.Caller, s *session.Session, name, birth string) {
	b.t.Helper()
	_, err := b.Reviews.EnterIdentity(b.t.Context(), by, b.Claim(by, s), records.Identity{Name: name, Birth: birth, Number: "X1"}, nil)
	require.NoError(b.t, err, "entering the identity of %s", name)
}

// DataCopy returns the files of the data copy of a session's subject, by name.
func (b *Bank) DataCopy(s *session.Session) map[string]string {
	b.t.Helper()
	by := b.Officer
	by.Purpose = "subject_request"
	write, err := b.Subjects.Export(b.t.Context(), by, s.Subject)
	require.NoError(b.t, err, "preparing the data copy")
	var out bytes.Buffer
	require.NoError(b.t, write(&out), "writing the data copy")
	archive, err := zip.NewReader(bytes.NewReader(out.Bytes()), int64(out.Len()))
	require.NoError(b.t, err, "opening the data copy")
	files := map[string]string{}
	for _, f := range archive.File {
		content, err := fs.ReadFile(archive, f.Name)
		require.NoError(b.t, err, "reading %s", f.Name)
		files[f.Name] = string(content)
	}
	return files
}

// AuditLog returns the bank's audit log, with one leaf on each line.
func (b *Bank) AuditLog() string {
	b.t.Helper()
	log := b.Cluster.Store.State.Log(kyctest.Bank)
	head, err := log.Head()
	require.NoError(b.t, err, "reading the head of the audit log")
	var text strings.Builder
	err = log.Scan(b.t.Context(), 0, head.Size, func(_ int64, leaf []byte) error {
		text.Write(leaf)
		return text.WriteByte('\n')
	})
	require.NoError(b.t, err, "reading the audit log")
	return text.String()
}

// Events returns the audit events that have one of the actions, oldest first.
func (b *Bank) Events(actions ...audit.Action) (events []*audit.Leaf) {
	b.t.Helper()
	for line := range strings.Lines(b.AuditLog()) {
		leaf, err := audit.DecodeLeaf([]byte(strings.TrimSpace(line)))
		require.NoError(b.t, err, "decoding an audit event")
		if slices.Contains(actions, leaf.Action) {
			events = append(events, leaf)
		}
	}
	return events
}
