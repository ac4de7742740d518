package state

import (
	"slices"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/table"
)

// This file says which cases leave a customer's re-authentication alone under version 8. Every other case stops it. From version 9 the
// customer's status decides.

// findVouchedFace is findFaceOnFile under version 8.
func findVouchedFace(r db.Scanner, tenant, subject, only string) (*command.Session, error) {
	record, err := LoadRecord(r, tenant, subject)
	if err != nil {
		return nil, err
	}

	for _, e := range record.Faces() {
		k := table.Key(tenant, e.Session)
		if (only != "" && e.Session != only) || r.Get(table.Templates, k) == nil {
			continue
		}
		s, err := db.Load[command.Session](r, table.Sessions, k)
		if err != nil {
			return nil, db.CorruptRowError(table.Sessions, k, err)
		}
		if stands, err := vouchesForFace(r, s); stands || err != nil {
			return s, err
		}
	}
	return nil, ErrNotFound
}

func isSparingAlert(r db.Scanner, tenant, subject string, alert *Alert) (bool, error) {
	if alert.Match.GetSame() {
		return false, nil
	}
	if stops, err := stopsForPEPAlerts(r, tenant); stops {
		return false, err
	}

	history, err := loadScreeningHistory(r, tenant, LinkedSubjects(r, tenant, subject))
	if err != nil {
		return false, err
	}
	for _, h := range history {
		if !isAlertRecord(h) || h.List != alert.List || h.Entry != alert.Entry || !slices.Contains(alert.OpenIn, h.Session) {
			continue
		}
		if isPEP, err := isPEPAlert(r, tenant, h); !isPEP {
			return false, err
		}
	}
	return true, nil
}

// isPEPAlert reports whether the record of an alert is about a PEP. For one from rescreening, only the raised hit says so.
func isPEPAlert(r db.Reader, tenant string, h *command.ScreeningRecord) (bool, error) {
	if h.Kind != RecordMonitoringAlert {
		return h.Category == CategoryPEP, nil
	}

	raised, err := db.LoadOptional[command.Raised](r, table.RaisedHits, table.Key(tenant, h.Session, h.List, h.Entry))
	return raised.GetReason() == hitReason(CategoryPEP), err
}

// vouchesForFace reports whether the approval of a session on the record stands, so that its face re-authenticates. It does while
// the session is in review only for a correction or, if the tenant has chosen so, for PEP alerts that nobody has found true.
func vouchesForFace(r db.Scanner, s *command.Session) (bool, error) {
	if ImportedStatus(s) != "" { // only a customer re-authenticates
		return false, nil
	}
	if s.State != InReview || s.MonitoringEndedNs != 0 {
		return IsCleared(s), nil
	}
	c, err := db.LoadOptional[command.Case](r, table.Cases, table.Key(s.Tenant, s.Id))
	if c == nil {
		return false, err
	}

	stops, err := stopsForPEPAlerts(r, s.Tenant)
	if err != nil {
		return false, err
	}
	for _, reason := range c.Reasons {
		isSparing := reason == ReasonCorrection || (reason == hitReason(CategoryPEP) && !stops)
		if !isSparing {
			return false, nil
		}
	}
	if intact, err := isApprovalIntact(r, s, c, StepReasonCorrection, listChanged); !intact {
		return false, err
	}

	alerts, err := loadAlerts(r, s.Tenant, s.Subject)
	if err != nil {
		return false, err
	}
	for _, alert := range alerts.Standing {
		if alert.OfStranger {
			continue
		}
		if spares, err := isSparingAlert(r, s.Tenant, s.Subject, alert); !spares {
			return false, err
		}
	}
	return true, nil
}

// isApprovalIntact reports whether nobody has questioned the approval of a session in review, whose case c was opened for one of
// some reasons of a step.
func isApprovalIntact(r db.Reader, s *command.Session, c *command.Case, openedFor ...string) (bool, error) {
	if s.State != InReview || !IsOnFile(s) || s.Past.GetRejected() || c.Disputed {
		return false, nil
	}
	f, err := db.LoadOptional[command.Finding](r, table.Findings, FindingKey(s))
	if err != nil || Stands(f) {
		return false, err
	}

	for _, step := range StepsSinceApproval(s, c) {
		isOtherOpening := step.Action == StepReopen && !slices.Contains(openedFor, step.Reason)
		if isOtherOpening || step.Action == StepEscalate || step.Action == StepRetake || mayReject(step) {
			return false, nil
		}
	}
	if c.State != CaseJoined {
		return true, nil
	}

	leader, err := db.LoadOptional[command.Case](r, table.Cases, table.Key(c.Tenant, c.Follows))
	return leader.GetState() == CaseOpen && !slices.ContainsFunc(Votes(leader), mayReject), err
}
