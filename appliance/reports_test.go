package appliance_test

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/ops/reporting"
	"gatehouse/store/audit"
)

// assertReports checks that a node restored from the backup of 0.3.0 finds a person's events in the closed epoch, and
// has the restore among the evidence.
func (b *releasedBackup) assertReports(t *testing.T, n *appliancetest.Node) {
	t.Helper()
	officer := n.As(n.As(b.Admin).Do(t, "POST", "/v1/clients", appliancetest.JSON(`{"name":"x","roles":["compliance"]}`)).Want(t, 201).Text(t, "key"))
	officer.Do(t, "GET", "/v1/subjects/"+b.People["erased"].Subject+"/report", nil, "Purpose: audit").Want(t, 410)
	var r reporting.KYC
	a := officer.Do(t, "GET", "/v1/subjects/"+b.People["held"].Subject+"/report", nil, "Purpose: audit").Want(t, 200)
	a.JSON(t, &r)
	require.Len(t, r.AuditLog, 2, "AuditLog: %s", a.Body)
	assert.NotEqual(t, r.AuditLog[1].Origin, r.AuditLog[0].Origin, "AuditLog[0].Origin")
	require.Len(t, r.Holds, 1, "Holds")
	assert.NotEmpty(t, r.Holds[0].Reason, "Holds[0].Reason")
	var evidence reporting.ISO
	a = officer.Do(t, "GET", "/v1/reports/iso27001", nil).Want(t, 200)
	a.JSON(t, &evidence)
	assert.Len(t, evidence.Backups.Enabled, 1, "evidence.Backups.Enabled: %s", a.Body)
	assert.True(t, slices.ContainsFunc(evidence.Backups.Drills, func(d reporting.Drill) bool { return d.Action == string(audit.BackupRestore) }),
		"want a match in evidence.Backups.Drills")
}
