package state

import (
	"bytes"
	"fmt"
	"strings"
	"time"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

const (
	// emergencyPerson stands for all emergency credentials in the four-eyes check, because whoever can issue one can
	// issue any number.
	emergencyPerson = "emergency"
	// emergencyAlarmPeriod outlasts any weekend.
	emergencyAlarmPeriod = 7 * 24 * time.Hour
)

// noteEmergency records an emergency credential in its tenant's row, for the alarm.
func (a *applier) noteEmergency() error {
	t, err := a.LoadTenant()
	if err != nil {
		return err
	}
	t.EmergencyNs = a.MonotonicTime()
	return a.Store(table.Tenants, table.Key(a.Tenant), t)
}

func (a *applier) isEmergencyActor() bool {
	c, _ := db.LoadOptional[command.Client](a, table.Clients, table.Key(a.Tenant, a.Actor.GetId())) // the next use of the row reports damage
	return c.GetEmergencySecretNs() != 0
}

// personsBehind returns a credential's holder, and then its issuers after a time. unproven is set if one of them is an
// emergency credential whose secret was made after that time: its holder may be the administrator who made the secret.
func (a *applier) personsBehind(id string, ns int64) (persons []string, unproven bool, err error) {
	issuers, err := a.issuersSince(id, ns)
	if err != nil {
		return nil, false, err
	}
	persons = append([]string{id}, issuers...)
	for i, one := range persons {
		c, err := db.LoadOptional[command.Client](a, table.Clients, table.Key(a.Tenant, one))
		if err != nil {
			return nil, false, err
		}
		if since := c.GetEmergencySecretNs(); since != 0 {
			persons[i], unproven = emergencyPerson, unproven || since > ns
		}
	}
	return persons, unproven, nil
}

// RecoverySecretSince returns since when the cluster has a backup's recovery secret, or 0 if the backup was disabled.
func RecoverySecretSince(b *command.Backup) int64 {
	if b.GetSecretNs() != 0 || b.GetEnabledNs() == 0 {
		return b.GetSecretNs()
	}
	return max(b.EnabledNs, b.SecretChangedNs) // a row from before version 6
}

// dateRecoverySecret keeps the age of a secret through a move or a restore of its backup.
func (a *applier) dateRecoverySecret(next *command.Backup, before Backups) {
	if rule.IsLegacy(a, sinceClusterTrust) {
		return
	}
	next.SecretNs = a.MonotonicTime()
	for _, b := range before {
		if since := RecoverySecretSince(b); since != 0 && bytes.Equal(b.Receiver, next.Receiver) {
			next.SecretNs = min(next.SecretNs, since)
		}
	}
}

// CoolingOff returns how long a tenant's credentials stay tied to their issuers.
func (v *View) CoolingOff(tenant string) (time.Duration, error) {
	p, err := fourEyesSettings(v, tenant)
	return coolingOffPeriod(p), err
}

// DescribeEmergencies lists the tenants that got an emergency credential in the last week, or returns "". Unless only is
// empty, it leaves out the other tenants.
func (v *View) DescribeEmergencies(only string) (string, error) {
	all, err := v.Tenants()
	var found []string
	for _, t := range all {
		if (only == "" || only == t.Id) && t.EmergencyNs != 0 && v.Time()-t.EmergencyNs < int64(emergencyAlarmPeriod) {
			found = append(found, fmt.Sprintf("tenant %s at %s", t.Id, time.Unix(0, t.EmergencyNs).UTC().Format(time.RFC3339)))
		}
	}
	return strings.Join(found, "; "), err
}
