package state

import (
	"slices"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

const (
	// SinceAcknowledgements is the version from which an alarm can be acknowledged.
	SinceAcknowledgements = 7
	// maxAcknowledgements is far more than the events of a week. If one is pushed out early, its alarm returns.
	maxAcknowledgements = 1024
)

// acknowledgeAlarm records that an administrator knows of some past events.
func (a *applier) acknowledgeAlarm(p *command.AcknowledgeAlarm) error {
	if len(p.Occurrences) == 0 {
		return rule.Refuse(Malformed)
	}
	if err := a.refuseEmergencyActor(p.Home); err != nil {
		return err
	}
	row, err := db.LoadOptional[command.Acknowledgements](a, table.Meta, table.MetaAcknowledged)
	if err != nil {
		return err
	}
	if err := a.logTenantEvent(p.Home, audit.AlarmAcknowledge); err != nil {
		return err
	}
	all := slices.Concat(row.GetOccurrences(), p.Occurrences)
	a.Answer.Id = string(table.MetaAcknowledged)
	return a.Store(table.Meta, table.MetaAcknowledged, &command.Acknowledgements{Occurrences: all[max(0, len(all)-maxAcknowledgements):]})
}

// refuseEmergencyActor keeps the holder of an emergency credential from hiding its use. The credentials that it has created
// or reset count as the same person for as long as its alarm lasts, but no longer: after a real loss, there are no others.
func (a *applier) refuseEmergencyActor(home string) error {
	a.Tenant = home
	defer func() { a.Tenant = "" }()
	if _, err := a.LoadTenant(); err != nil {
		return err
	}
	persons, _, err := a.personsBehind(a.Actor.GetId(), a.MonotonicTime()-int64(emergencyAlarmPeriod))
	if slices.Contains(persons, emergencyPerson) {
		return rule.Refuse(EmergencyActor)
	}
	return err
}

// Acknowledged returns the fingerprints of the events whose alarms were acknowledged.
func (v *View) Acknowledged() ([]string, error) {
	row, err := db.LoadOptional[command.Acknowledgements](v, table.Meta, table.MetaAcknowledged)
	return row.GetOccurrences(), err
}
