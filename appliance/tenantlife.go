package appliance

// forgetTenant removes what this node has decrypted for a deleted tenant, as for a locked one, and also what would load
// it again. It is cheap for a tenant that is already forgotten.
func (n *Node) forgetTenant(tenant string) error {
	n.dropPlaintext(tenant)
	n.kyc.Subjects.Directory.ForgetTenant(tenant)
	return n.faces.ForgetTenant(tenant)
}
