package kyc

import (
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
)

// TenantCertificateCommand returns the command that shows the progress of a tenant's deletion, as that of an erasure.
func TenantCertificateCommand() cli.Command {
	return cli.Command{
		Name: "tenant certificate", Args: "TENANT", Online: true, Summary: "show the certificate of a tenant's deletion",
		Manual: `
Prints when the tenant was deleted, when its keys were destroyed, and which nodes have
not wiped its data yet. It also lists former disks, former backups and exports that may
still hold the keys. You must wipe or delete these yourself.

--out writes the certificate as a text that is signed with the keys of the system log.
The former tenant can check it with 'audit certificate' and its own policy.

Example:
  gatehouse tenant certificate ten_06c2t0e6o1qk5f3b2a1s9d8f7g --out deleted.txt`,
		Flags: certificateFlags("TENANT", (*client.Client).TenantCertificate),
	}
}
