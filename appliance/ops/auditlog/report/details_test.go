package report_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/ops/auditlog/report"
	"gatehouse/store/audit"
)

func says(t *testing.T, d *dom, all ...string) {
	t.Helper()
	for _, want := range all {
		if !strings.Contains(d.text, want) {
			t.Errorf("the report does not say %q", want)
		}
	}
}

func TestEveryReleaseOfPersonalDataIsCounted(t *testing.T) {
	t.Parallel()
	d := read(t, rendered(t, made(t, meta(7), leaves(
		audit.Leaf{Action: audit.AuditExport, Data: map[string]any{"disclosures": "false"}},
		audit.Leaf{Action: audit.AuditExport, Reason: "audit", Data: map[string]any{"disclosures": "true"}},
		audit.Leaf{Action: audit.SessionExport}, audit.Leaf{Action: audit.SubjectExport}, audit.Leaf{Action: audit.TenantExport},
		audit.Leaf{Action: audit.ConnectorQuery}, audit.Leaf{Action: audit.AccessAudit},
	))))
	has(t, d, "accesses", "client cli_1", "a bundle with personal data was exported for an auditor", "audit", "1", "2025-11-25 13:00:00", "2025-11-25 13:00:00")
	require.Len(t, d.tables["accesses"], 5, "tables[accesses]")
	assert.Len(t, d.tables["releases"], 4, "tables[releases]")
}

func TestDetailsAreWhole(t *testing.T) {
	t.Parallel()
	hash := func(digit string) string { return strings.Repeat(digit, 64) }
	linked := strings.TrimSpace(strings.Repeat("sub_06hbfdqa65qend51j1bmvoqe9g ", 32))
	d := read(t, rendered(t, made(t, meta(4), leaves(
		audit.Leaf{Action: audit.RulesActivate, Data: map[string]any{"default_rules_sha256": hash("a"), "mandatory_rules_sha256": hash("b"),
			"rules_sha256": hash("c"), "sha256": hash("d")}},
		audit.Leaf{Action: audit.ListRollback, Data: map[string]any{"version": "lst_b", "restored_version": "lst_a"}},
		audit.Leaf{Action: audit.SubjectEraseRestrict, Data: map[string]any{"linked": "32", "linked_subjects": linked}},
		audit.Leaf{Action: audit.DecisionMake, Data: map[string]any{"settings": "settings/1", "settings_sha256": hash("e")}},
	))))
	says(t, d, hash("a"), hash("b"), hash("c"), hash("d"), "restored_version: lst_a; undone version: lst_b", linked, "32 linked subjects were erased")
	has(t, d, "settings-files", "settings/1", hash("e"), "1", "2025-11-25 15:00:00", "2025-11-25 15:00:00")
}

func TestLimitsOfTheVerdict(t *testing.T) {
	t.Parallel()
	r := report.New(meta(0))
	r.SetVerified(meta(0), report.Limits{Notes: []string{"no witness <b>has</b> cosigned"}, Lost: 12, Unverified: 44})
	says(t, read(t, rendered(t, r)), "12 events are lost", "44 earlier events were never verified", "no witness <b>has</b> cosigned", "within this range")
}
