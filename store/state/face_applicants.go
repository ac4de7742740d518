package state

import (
	"cmp"
	"fmt"
	"time"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state/eventlog"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// sinceApplicants is the version from which the subjects list holds only the faces of approved customers.
// Everyone else is an applicant, whose face is kept for a while to detect one person trying several
// documents.
const sinceApplicants = 4

// ApplicantRetention is how long an applicant's face is kept unless the command specifies otherwise. It is a
// product requirement.
const ApplicantRetention = 30 * 24 * time.Hour

const (
	// firstApplicant is the lowest enrolment number for applicants, of whom one entry may enrol many.
	// Enrolments in other lists are numbered by their entry's index.
	firstApplicant     = 1 << 63
	applicantsPerEntry = 4096 // numbers reserved per entry, which moves at most maxPerTick faces
)

// applicantNumber returns the enrolment number of an entry's n-th applicant.
func applicantNumber(index uint64, n int) uint64 {
	return firstApplicant + index*applicantsPerEntry + uint64(n)
}

// enrolmentTable returns the table that holds the enrolment with this number.
func enrolmentTable(number uint64) table.Table {
	if number >= firstApplicant {
		return table.Applicants
	}
	return table.Enrolments
}

// enrolApplicant enrols a face in the applicants list until the given time. Under version 4 the caller
// numbers the face within the entry, and two faces can get the same number. The corrected rules use a counter
// instead.
func (a *applier) enrolApplicant(tenant, subject string, t *command.Template, until int64, n int) error {
	if !a.LegacyDefects {
		for a.isApplicantNumberUsed(tenant, a.applicants) {
			a.applicants++
		}
		if n = a.applicants; n >= applicantsPerEntry {
			return fmt.Errorf("cannot enrol more than %d applicants in one log entry", applicantsPerEntry)
		}
		a.applicants++
	}
	t.Enrolled, t.UntilNs = applicantNumber(a.serial(tenant), n), until
	if err := a.storeTemplate(tenant, FaceListApplicants, t); err != nil {
		return err
	}
	a.Put(table.Deadlines, faceDeadlineKey(tenant, t), nil)
	return a.Store(table.Applicants, table.Key(tenant, table.Uint64Key(t.Enrolled)), newEnrolment(FaceListApplicants, subject, t))
}

// sinceEnrolledAttempts is the version from which a session that is returned for a retake has its face among the applicants.
const sinceEnrolledAttempts = 9

// enrolAttempt keeps the face of an undecided session, which may be nil, as long as the pictures of an abandoned one. Otherwise
// nobody would notice that it returns under another name and reference.
func (a *applier) enrolAttempt(s *command.Session, t *command.Template) error {
	if t == nil || rule.IsLegacy(a, sinceEnrolledAttempts) {
		return nil
	}
	if !isValidTemplate(t, s.Id) || s.Outcome != "" {
		return rule.Refuse(Malformed)
	}
	if err := cmp.Or(a.CheckTemplateModels(t), a.forgetAttempt(s)); err != nil {
		return err
	}
	return a.enrolApplicant(s.Tenant, s.Subject, t, s.ExpiresNs+int64(EvidenceAfterExpiry), 0)
}

// hasAttemptsFace reports whether enrolAttempt may have kept the face of an undecided session.
func hasAttemptsFace(r db.Reader, s *command.Session) bool {
	return !rule.IsLegacy(r, sinceEnrolledAttempts) && s.Attempt > 0 && s.State != Erased
}

// forgetAttempt deletes the face that enrolAttempt has kept, because newer pictures have come.
func (a *applier) forgetAttempt(s *command.Session) error {
	if s.Outcome != "" || rule.IsLegacy(a, sinceEnrolledAttempts) || a.Get(table.Templates, table.Key(s.Tenant, s.Id)) == nil {
		return nil
	}
	return a.unenrolFace(s.Tenant, s.Id)
}

// isApplicantNumberUsed reports whether this entry has, or has removed, an n-th applicant. Only a restore meets a number that its
// counter has not reached, because it makes many changes under one index.
func (a *applier) isApplicantNumberUsed(tenant string, n int) bool {
	serial := a.serial(tenant)
	number := table.Uint64Key(applicantNumber(serial, n))
	return a.Get(table.Applicants, table.Key(tenant, number)) != nil || a.Get(table.Removals, table.Key(tenant, table.Uint64Key(serial)+number)) != nil
}

func faceDeadlineKey(tenant string, t *command.Template) []byte {
	return rule.DeadlineKey(t.UntilNs, deadlineFace, &command.Session{Tenant: tenant, Id: t.Session})
}

// hasCustomerFace reports whether a session's face belongs among the customers rather than the applicants.
func hasCustomerFace(s *command.Session) bool {
	return s.State == Approved || (s.Imported != nil && !IsApplication(s) && (s.State == Monitored || s.State == Unmonitored))
}

// HasUndecidedCase reports whether a reviewer may still approve a session. Its face is kept until the
// decision, however long that takes, or an approved customer would have no face on file.
func HasUndecidedCase(s *command.Session) bool { return s.State == InReview || AwaitsRetake(s) }

// IsHeldCustomer reports whether a session is on file, but has an undecided case, so that its face is among the applicants.
func IsHeldCustomer(s *command.Session) bool { return IsOnFile(s) && HasUndecidedCase(s) }

// expireApplicantFace deletes an applicant's face at the end of its retention period.
func (a *applier) expireApplicantFace(s *command.Session, e *command.Event) error {
	if needed, err := a.needsFace(s); err != nil || needed {
		return cmp.Or(err, a.keepApplicantFace(s))
	}
	if err := a.unenrolFace(s.Tenant, s.Id); err != nil {
		return err
	}
	e.Action, e.Reason, e.Facts = string(audit.RetentionDelete), "applicant", map[string]string{"templates": "1"}
	_, err := eventlog.Append(&a.Context, s.Tenant, e)
	return err
}
