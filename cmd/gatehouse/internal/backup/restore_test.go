package backup

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/offline"
)

func TestOnlyARollbackWarnsOfUndoneFindings(t *testing.T) {
	const warning = "findings are undone"
	var r offline.RestoreResult
	r.Erased = time.Date(2026, time.March, 1, 12, 0, 0, 0, time.UTC)
	assert.Contains(t, describeRestoreResult(&r, r.Erased.Add(-time.Hour), ""), warning, "an earlier time")
	assert.NotContains(t, describeRestoreResult(&r, r.Erased.Add(time.Hour), ""), warning, "a time after the backup's end")
	assert.NotContains(t, describeRestoreResult(&r, time.Time{}, ""), warning, "no time")
}
