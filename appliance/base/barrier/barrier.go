// Package barrier keeps the data of releases before 0.7.0 from the use cases until it is migrated, so that no use case has to know
// of a command version before command.OldestServed.
//
// There are two barriers. The cluster serves nobody until an administrator finalises it, which ends the way back. Each tenant then
// stays closed until the leader has given it findings and records. That happens again after an old export is imported.
package barrier

import (
	"errors"

	"gatehouse/appliance/base/problem"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// ErrClosed is the cause of the problems that this package returns. The cluster's status reports it, so it needs no line in the log.
var ErrClosed = errors.New("the data is not migrated yet")

// CheckCluster returns a problem while the cluster's data waits to be finalised.
func CheckCluster(v *state.View) error {
	if v.Version() >= command.OldestServed {
		return nil
	}
	return problem.New(problem.Unavailable, "the cluster's data is of a release before 0.7.0, and is not served until it is migrated").
		WithAdvice("a platform administrator must start this release on every node, and run 'gatehouse cluster finalise'").
		WithCause(ErrClosed)
}

// CheckTenant returns a problem while a tenant's data is not migrated. The version does not tell that: the migration starts after
// finalising, and waits for a tenant that is locked.
func CheckTenant(v *state.View, tenant string) error {
	if err := CheckCluster(v); err != nil {
		return err
	}
	if IsMigrated(v, tenant) {
		return nil
	}
	return problem.New(problem.Unavailable, "the tenant's data of an earlier release is being migrated").
		WithAdvice("try again later; 'gatehouse cluster status' shows how far that is").
		WithCause(ErrClosed)
}

// IsMigrated reports whether a tenant has its findings and its records.
func IsMigrated(v *state.View, tenant string) bool {
	_, hasRecords := v.Recording(tenant)
	return hasRecords && v.KeepsRecords(tenant)
}

// IsUpkeep reports whether a command may be proposed before the cluster is finalised. None of these has gained a field that a node
// would set then, so a member that still runs the earlier release can apply them, and the directory can go back to that release.
// Only a cluster that has no tenant yet gives that up, by its setup.
func IsUpkeep(c *command.Command) bool {
	switch c.Type {
	case command.Type_FOUND, command.Type_RENEW_CODE, command.Type_SETUP, command.Type_SET_RING, command.Type_FINALISE,
		command.Type_CHANGE_MEMBER, command.Type_REMOVE_MEMBER, command.Type_REASSIGN,
		command.Type_RECORD, command.Type_COSIGN, command.Type_SEAL_SEGMENT,
		command.Type_RESERVE_LOGIN, command.Type_SETTLE_LOGIN, command.Type_NOTE_LOGINS, command.Type_RESET_LOGINS,
		command.Type_NOTE_STANDBY, command.Type_FENCE, command.Type_NOTE_ROLLBACK:
		return true
	case command.Type_CREATE_CLIENT:
		return c.Actor.GetType() == "node" // an emergency credential
	}
	return false
}
