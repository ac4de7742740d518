package state

import (
	"slices"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/table"
)

// This file says who re-authenticates, and against which face: a clear customer, against the face on file.

// Values of Policy.pep_alerts.
const (
	PEPAlertsStop     = "stop"
	PEPAlertsContinue = "continue"
)

// StopsForPEPAlertsByDefault reports whether an unjudged PEP alert stops re-authentication if the settings do not say. It does
// for a tenant from before the setting.
func StopsForPEPAlertsByDefault(t *command.Tenant) bool { return t.CreatedVersion == 0 }

// stopsForPEPAlerts reports whether the tenant asks for more than the status does. That is no part of the status, or changing the
// setting would have to change every customer's row.
func stopsForPEPAlerts(r db.Reader, tenant string) (bool, error) {
	status, err := db.LoadOptional[command.Standing](r, table.PolicyStatuses, table.Key(tenant, Settings))
	if err != nil {
		return true, err
	}
	settings, err := db.LoadOptional[command.Policy](r, table.Policies, policyKey(tenant, Settings, status.GetNumber()))
	if err != nil {
		return true, err
	}
	if choice := settings.GetPepAlerts(); choice != "" {
		return choice != PEPAlertsContinue, nil
	}

	t, err := db.Load[command.Tenant](r, table.Tenants, table.Key(tenant))
	return err != nil || StopsForPEPAlertsByDefault(t), err
}

// requireClear returns ErrNotFound unless a person may re-authenticate.
func requireClear(r db.Scanner, tenant, subject string) error {
	status, err := LoadCustomerStatus(r, tenant, subject)
	if err != nil {
		return err
	}
	if status != StatusClear {
		return ErrNotFound
	}

	alerts, err := loadAlerts(r, tenant, subject)
	isUnjudged := func(alert *Alert) bool { return !alert.OfStranger && len(alert.OpenIn) > 0 }
	if err != nil || !slices.ContainsFunc(alerts.Standing, isUnjudged) {
		return err
	}
	stops, err := stopsForPEPAlerts(r, tenant)
	if stops && err == nil {
		return ErrNotFound
	}
	return err
}

// findFaceOnFile returns the newest session that has the template of the face on file, and whose approval is in force. If only is
// not empty, no other session counts. Error: ErrNotFound, also if the customer is not clear.
func findFaceOnFile(r db.Scanner, tenant, subject, only string) (*command.Session, error) {
	if err := requireClear(r, tenant, subject); err != nil {
		return nil, err
	}
	record, err := LoadRecord(r, tenant, subject)
	if err != nil {
		return nil, err
	}

	for _, e := range record.Faces() {
		if (only != "" && e.Session != only) || r.Get(table.Templates, table.Key(tenant, e.Session)) == nil {
			continue
		}
		one, err := loadApproval(r, tenant, e.Session)
		if err != nil {
			return nil, err
		}
		if one.isInForce(e) && one.MonitoringEndedNs == 0 {
			return one.Session, nil
		}
	}
	return nil, ErrNotFound
}
