package access

import "slices"

// OperationsWhileSuspended returns the operations of the API and the console that the staff of a suspended tenant can
// still use. A suspension may last for years, in which the law still requires the tenant to find and disclose its
// records, to erase and retain them, and to be audited.
func OperationsWhileSuspended() []string {
	return []string{
		"getDescription", "getDocumentation", "getUsage",
		// Finding and reading records.
		"listSessions", "getSession", "streamSession", "getResult", "getEvidence", "getChip", "getSessionReport",
		"searchSubjects", "getSubject", "getScreeningHistory", "getSubjectReport", "exportSubject",
		"openSessions", "find", "openSession", "openPicture", "openCustomer", "exportCustomer", "downloadSessionReport", "downloadCustomerReport",
		// Erasure.
		"eraseSubject", "getErasureCertificate", "openErasure", "eraseCustomer", "downloadCertificate",
		"listBlocked", "getBlocked", "removeBlocked", "openBlocklist", "openUnblocking",
		// Holds and retention.
		"listHolds", "getHold", "setHold", "clearHold", "liftHold", "setRelationship", "openRelationship", "endMonitoring",
		"getRetention", "setRetention", "approveRetention", "withdrawRetention", "undoRetention", "previewRetention", "openRetention",
		// The audit log.
		"getCheckpoint", "getAuditKey", "listAuditEvents", "getAuditProof", "getConsistencyProof", "searchAudit", "exportAudit", "cosignAudit",
		"getAuditPolicy", "openAudit", "downloadTrustPolicy", "downloadCheckpoint", "openProof", "exportLog",
		// Who may do all that.
		"listUsers", "inviteUser", "changeUser", "disableUser", "resetUser", "signOutUser", "openStaff",
		"listClients", "createClient", "rotateClientKey", "endClientOverlap", "revokeClient", "openClients", "openClient", "downloadProfile",
		"openIntegrations", "openConnectors", "listConnectors", // the menu's way to the clients, whose first page for compliance is Connectors
		"getProvider", "checkProvider", "setProvider", "removeProvider", "openProvider", "getTokenIssuer", "setTokenIssuer", "removeTokenIssuer",
		// Deliveries go on, so the tenant must be able to stop them and to replace a secret that has leaked.
		"listWebhooks", "webhookDeliveries", "removeWebhook", "addWebhookSecret", "dropWebhookSecret", "openWebhooks", "openWebhook",
	}
}

// IsSuspendedFrom reports whether the suspension of the caller's tenant closes a route. Routes without roles, such as
// signing in, and those that watch a node stay open.
func (c Caller) IsSuspendedFrom(r Route) bool {
	return c.Suspended && len(r.Roles) > 0 && !r.HasTrait(Local) && !slices.Contains(OperationsWhileSuspended(), r.Operation)
}
