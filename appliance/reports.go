package appliance

import (
	"fmt"
	"strings"

	"gatehouse/appliance/ops/reporting"
)

func (n *Node) newReports() *reporting.Service {
	return reporting.New(reporting.Config{Store: n.records, Reviews: n.kyc.Reviews, Screening: n.screening, AuditLog: n.auditLog,
		Pictures: n.kyc.Sessions, BlockReasons: n.kyc.Faces, Names: n.staff, Fonts: n.fonts, Version: n.Version,
		Installation: reporting.Installation{Policies: n.policies, Staff: n.staff, Backup: n.archive, Keys: n.keyRotator,
			NodeSettings: n.auditedSettings, SBOM: n.SBOM}})
}

// auditedSettings returns the node's settings that an auditor asks about. Unlike supportSettings, it has no paths
// and no addresses of hosts.
func (n *Node) auditedSettings() map[string]string {
	certificate := "the organisation's own"
	if n.Certificate == "" {
		certificate = "self-signed"
	}
	seal := n.seal.Status()
	var slots []string
	for _, s := range seal.Slots {
		slots = append(slots, string(s.Kind))
	}
	return map[string]string{
		"tls_certificate": certificate, "console_on_own_address": fmt.Sprint(n.Console != ""),
		"seal_slots": strings.Join(slots, ", "), "keys_locked_in_memory": fmt.Sprint(seal.MemoryLocked),
		"key_rotation_days": fmt.Sprintf("%.0f", n.keyRotator.Age.Hours()/24), "audit_forwarding_targets": fmt.Sprint(len(n.Forward)),
		"accept_specimens": fmt.Sprint(n.AcceptSpecimens), "demo": fmt.Sprint(n.Demo),
	}
}
