package state

import (
	"bytes"
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// sinceScreeningHistory is the version from which alerts and judgements are kept on the person's history, and
// the state machine itself guards approvals with them.
const sinceScreeningHistory = 5

// sinceKeptAlerts is the version from which a withdrawal leaves the alert of a verification, although rescreening found
// the same entry for that session.
const sinceKeptAlerts = 6

// Kinds of records in a screening history.
const (
	RecordAlert            = "alert"            // found by a verification, or for a typed name
	RecordMonitoringAlert  = "monitoring_alert" // found by rescreening
	RecordWithdrawn        = "withdrawn"        // the entry of a monitoring alert was removed or changed
	RecordFalsePositive    = "false_positive"
	RecordTrueMatch        = "true_match"
	RecordReversalProposed = "reversal_proposed"
	RecordReversed         = "reversed"
	RecordDiligence        = "due_diligence" // the first approver's vote to accept a true match
	RecordAccepted         = "accepted"      // the second approver's
	RecordRevoked          = "acceptance_revoked"
)

// MaxHitsPerCommand limits the alerts or judged hits of one command. A result has 20 hits; a case can collect
// those of several results.
const MaxHitsPerCommand = 100

// appendRecord adds r to the history of r.Subject. Unless r has a time, it gets the command's actor and time.
func (a *applier) appendRecord(r *command.ScreeningRecord) error {
	if rule.IsLegacy(a, sinceScreeningHistory) {
		return nil
	}
	if live, err := a.IsLiveSubject(r.Subject); err != nil || !live { // an incremental erasure has yet to reach the session
		return err
	}
	if r.Index = a.serial(a.Tenant); r.AtNs == 0 {
		r.By, r.AtNs = a.Actor, a.ProposedAtNs
	}
	a.revise(a.Tenant, r.Subject)
	for n := uint64(0); ; n++ {
		if k := table.Key(a.Tenant, r.Subject, table.Uint64Key(r.Index)+table.Uint64Key(n)); a.Get(table.ScreeningRecords, k) == nil {
			return a.Store(table.ScreeningRecords, k, r)
		}
	}
}

// newRecord returns a record with only those fields of hit that a proposer may set.
func newRecord(kind, subject, session string, hit *command.ScreeningRecord) *command.ScreeningRecord {
	return &command.ScreeningRecord{Kind: kind, Subject: subject, Session: session, List: hit.List, Entry: hit.Entry, Sum: hit.Sum, Hit: hit.Hit,
		Category: hit.Category, Pep: hit.Pep, Beyond: hit.Beyond}
}

func areValidHits(hits []*command.ScreeningRecord) bool {
	return len(hits) <= MaxHitsPerCommand && !slices.ContainsFunc(hits, func(h *command.ScreeningRecord) bool {
		return !isValidListName(h.GetList()) || !rule.IsValidName(h.Entry) || len(h.Sum) == 0 || !rule.IsHashOrEmpty(h.Sum)
	})
}

// recordAlerts adds the alerts of a session to its subject's history, except those that it already has from
// earlier pictures or another name.
func (a *applier) recordAlerts(subject, session string, alerts []*command.ScreeningRecord) error {
	if len(alerts) == 0 || rule.IsLegacy(a, sinceScreeningHistory) {
		return nil
	}
	if !areValidHits(alerts) {
		return rule.Refuse(Malformed)
	}
	history, err := loadScreeningHistory(a, a.Tenant, []string{subject})
	if err != nil {
		return err
	}
	known := currentAlerts(a, history)
	for _, h := range alerts {
		k := known[alertKey{session, h.List, h.Entry}]
		if bytes.Equal(k.GetSum(), h.Sum) && !h.Beyond && (k.Kind == RecordAlert || rule.IsLegacy(a, sinceKeptAlerts)) {
			continue
		}
		if err := a.appendRecord(newRecord(RecordAlert, subject, session, h)); err != nil {
			return err
		}
	}
	return nil
}

// recordRaisedHit adds a hit of rescreening, or its withdrawal, to the history of the session's subject.
func (a *applier) recordRaisedHit(s *command.Session, kind string, h *command.Raised) error {
	return a.appendRecord(&command.ScreeningRecord{Kind: kind, Subject: s.Subject, Session: s.Id, List: h.List, Entry: h.Entry, Sum: h.Sum, Hit: h.Sealed,
		Beyond: h.Beyond})
}

func (a *applier) recordWithdrawal(h *command.Raised) error {
	if rule.IsLegacy(a, sinceScreeningHistory) {
		return nil
	}
	s, err := db.Load[command.Session](a, table.Sessions, table.Key(a.Tenant, h.Session))
	if err != nil {
		return db.CorruptRowError(table.Sessions, table.Key(a.Tenant, h.Session), err)
	}
	return a.recordRaisedHit(s, RecordWithdrawn, h)
}

type alertKey struct{ session, list, entry string }

// currentAlerts returns the latest alert for each session and entry, unless it was withdrawn. A verification's alert
// outlasts the withdrawal of a later one, because its case still shows it.
func currentAlerts(from db.Reader, history []*command.ScreeningRecord) map[alertKey]*command.ScreeningRecord {
	all, verified := map[alertKey]*command.ScreeningRecord{}, map[alertKey]*command.ScreeningRecord{}
	for _, r := range history {
		switch k := (alertKey{r.Session, r.List, r.Entry}); r.Kind {
		case RecordAlert:
			all[k], verified[k] = r, r
		case RecordMonitoringAlert:
			all[k] = r
		case RecordWithdrawn:
			delete(all, k)
			if verified[k] != nil && !rule.IsLegacy(from, sinceKeptAlerts) {
				all[k] = verified[k]
			}
		}
	}
	return all
}

// loadScreeningHistory returns the records of the given subjects in the order of the log.
func loadScreeningHistory(r db.Scanner, tenant string, of []string) (all []*command.ScreeningRecord, err error) {
	for _, subject := range of {
		r.Scan(table.ScreeningRecords, append(table.Key(tenant, subject), 0), nil, func(k, v []byte) bool {
			one := &command.ScreeningRecord{}
			if err = proto.Unmarshal(v, one); err != nil {
				err = db.CorruptRowError(table.ScreeningRecords, k, err)
			}
			all = append(all, one)
			return err == nil
		})
		if err != nil {
			return nil, err
		}
	}
	slices.SortStableFunc(all, func(a, b *command.ScreeningRecord) int { return cmp.Compare(a.Index, b.Index) })
	return all, nil
}

// ScreeningHistory returns the records of a person under all of their subjects. It includes the judgements that
// were stored without a record, before version 5.
func (v *View) ScreeningHistory(tenant, subject string) ([]*command.ScreeningRecord, error) {
	person := LinkedSubjects(v, tenant, subject)
	stored, err := loadJudgements(v, tenant, person)
	if err != nil {
		return nil, err
	}
	var unrecorded []*command.ScreeningRecord
	for _, j := range stored {
		if j.Index == 0 {
			unrecorded = append(unrecorded, j.record())
		}
	}
	all, err := loadScreeningHistory(v, tenant, person)
	return append(unrecorded, all...), err
}

// SupportsScreeningHistory reports whether the cluster keeps screening histories and accepts JUDGE_HITS.
func (v *View) SupportsScreeningHistory() bool { return v.Version() >= sinceScreeningHistory }

// deleteJudgements deletes a subject's judgements, screening history and revisions.
func (a *applier) deleteJudgements(tenant, subject string) {
	for _, t := range []table.Table{table.Judgements, table.ScreeningRecords} {
		var all [][]byte
		a.Scan(t, append(table.Key(tenant, subject), 0), nil, func(k, _ []byte) bool {
			all = append(all, bytes.Clone(k))
			return true
		})
		for _, k := range all {
			if t == table.Judgements {
				a.deleteJudgement(k)
			} else {
				a.Del(t, k)
			}
		}
	}
	a.delIfStored(table.Revisions, table.Key(tenant, subject))
	a.delIfStored(table.FollowUps, table.Key(tenant, subject))
}

func (c *checker) checkScreeningHistory(tenant string) error {
	return c.EachRow(table.ScreeningRecords, table.TenantPrefix(tenant), func(k, v []byte) error {
		r := &command.ScreeningRecord{}
		if ok, err := c.Decode(table.ScreeningRecords, k, v, r); !ok {
			return err
		}
		u := rule.LoadOrNil[command.Subject](c, table.Subjects, tenant, table.SplitKey(k, 3)[1])
		return c.Expect(u != nil && u.ErasedNs == 0 && u.Id == r.Subject, "subject", table.DescribeRow(table.ScreeningRecords, k),
			"the screening record's subject is missing, erased or another")
	})
}
