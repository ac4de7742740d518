package console

import (
	"net/http"

	staffing "gatehouse/appliance/account/staff"
	"gatehouse/appliance/base/access"
	"gatehouse/store/audit"
	"gatehouse/store/state"
	"gatehouse/ui"
)

// route is a console route with its handler.
type route struct {
	access.Route
	serve func(*requestContext) error
}

// Routes returns the console's route table, the counterpart of access.Routes. It lists who may open each page
// and which audit event that records.
func Routes() []access.Route {
	var all []access.Route
	for _, p := range routeTable() {
		all = append(all, p.Route)
	}
	return all
}

func routeTable() []route {
	var open []access.Role     // everybody or, with the trait Own, every signed-in user
	rolesOf := access.RolesFor // a page admits the same roles as the API operation that does its work
	get := func(operation, path string, roles []access.Role, leaves audit.Action, traits access.Trait, serve func(*requestContext) error) route {
		return route{access.Route{Operation: operation, Method: http.MethodGet, Path: path, Roles: roles, Audit: leaves, Traits: traits}, serve}
	}
	post := func(operation, path string, roles []access.Role, leaves audit.Action, traits access.Trait, serve func(*requestContext) error) route {
		return route{access.Route{Operation: operation, Method: http.MethodPost, Path: path, Roles: roles, Audit: leaves, Traits: traits}, serve}
	}
	return append([]route{
		get("openRoot", "/", open, "", access.Sealed|access.Local, (*requestContext).redirectHome),
		get("openHome", "/console", open, "", access.Sealed|access.Local, (*requestContext).redirectHome),
		get("openAsset", ui.AssetPath+"{asset}", open, "", access.Sealed|access.Local, (*requestContext).serveAsset),
		post("reportViolation", reportsPath, open, "", access.Sealed|access.Local, (*requestContext).receiveCSPReport),

		get("openDoor", "/console/sign-in", open, "", 0, (*requestContext).showSignIn),
		post("signIn", "/console/sign-in", open, audit.AuthSignin, 0, (*requestContext).signIn),
		post("signInByPasskey", "/console/sign-in/passkey", open, audit.AuthSignin, 0, (*requestContext).signInByPasskey),
		get("goToProvider", "/console/sign-in/provider", open, "", 0, (*requestContext).redirectToProvider),
		get("signInByProvider", staffing.ProviderPath, open, audit.AuthSignin, 0, (*requestContext).providerCallback),
		post("relayProviderForm", staffing.ProviderPath, open, "", 0, (*requestContext).relayProviderForm),
		post("signOutByProvider", staffing.LogoutPath, open, audit.AuthSignout, 0, (*requestContext).signOutByProvider),
		get("openDemo", staffing.DemoPath, open, "", 0, (*requestContext).showDemo),
		post("signInToDemo", staffing.DemoPath, open, audit.AuthSignin, 0, (*requestContext).signInToDemo),
		get("openInvitation", staffing.LinkPath+"{link}", open, "", 0, (*requestContext).showInvitation),
		post("acceptInvitation", staffing.LinkPath+"{link}", open, audit.AuthSignin, 0, (*requestContext).acceptInvitation),
		post("signOut", "/console/sign-out", open, audit.AuthSignout, access.Own, (*requestContext).signOut),
		get("openAccount", "/console/account", open, "", access.Own, (*requestContext).showAccount),
		post("confirmAccount", "/console/account/confirm", open, audit.AuthConfirm, access.Own, (*requestContext).confirmByCode),
		post("confirmByPasskey", "/console/account/confirm/passkey", open, audit.AuthConfirm, access.Own, (*requestContext).confirmByPasskey),
		post("goOn", continuePath, open, audit.AuthConfirm, access.Own, requireStepUp((*requestContext).continueAfterStepUp)),
		post("setPassword", "/console/account/password", open, audit.UserChange, access.Own, (*requestContext).setPassword),
		post("makeCodes", "/console/account/codes", open, audit.UserChange, access.Own, (*requestContext).regenerateCodes),
		post("addPasskey", "/console/account/passkeys", open, audit.UserChange, access.Own, (*requestContext).addPasskey),
		post("removePasskey", "/console/account/passkeys/remove", open, audit.UserChange, access.Own, (*requestContext).removePasskey),

		get("openOverview", overviewPath, rolesOf("getStatistics"), "", 0, (*requestContext).showOverview),
		get("openReports", reportsPage, rolesOf("getStatistics"), "", 0, (*requestContext).showReports),
		get("openFaceChanges", faceChangesPath, rolesOf("getFaceChanges"), audit.AccessReport, 0, (*requestContext).showFaceChanges),
		get("exportStatistics", reportsPage+"/export", rolesOf("getStatistics"), "", 0, (*requestContext).exportStatistics),
		get("openTariff", tariffPath, rolesOf("getTariff"), "", 0, (*requestContext).showTariff),
		post("setTariff", tariffPath, rolesOf("setTariff"), audit.ConfigTariff, 0, (*requestContext).setTariff),

		get("openQueue", "/console/queue", rolesOf("listCases"), audit.AccessNames, 0, (*requestContext).showQueue),
		post("searchQueue", "/console/queue", rolesOf("listCases"), audit.AccessNames, 0, (*requestContext).searchQueue),
		post("takeCase", "/console/cases/next", rolesOf("claimNextCase"), audit.ReviewClaim, 0, (*requestContext).claimNextCase),
		get("openCase", "/console/cases/{case}", rolesOf("getCase"), audit.AccessCase, 0, (*requestContext).showCase),
		post("claimCase", "/console/cases/{case}/claim", rolesOf("claimCase"), audit.ReviewClaim, 0, (*requestContext).claimCase),
		post("releaseCase", "/console/cases/{case}/release", rolesOf("releaseCase"), audit.ReviewRelease, 0, (*requestContext).releaseCase),
		post("decideCase", "/console/cases/{case}/decide", rolesOf("decideCase"), audit.ReviewDecide, 0, (*requestContext).decideCase),
		post("enterIdentity", "/console/cases/{case}/identity", rolesOf("enterIdentity"), audit.ReviewNote, 0, (*requestContext).enterIdentity),
		post("reopenCase", "/console/cases/{case}/reopen", rolesOf("reopenCase"), audit.ReviewOpen, 0, (*requestContext).reopenCase),
		post("assignCase", "/console/cases/{case}/assign", rolesOf("assignCase"), audit.ReviewAssign, 0, (*requestContext).assignCase),
		post("noteCase", "/console/cases/{case}/notes", rolesOf("noteCase"), audit.ReviewNote, 0, (*requestContext).noteCase),
		post("blockFace", "/console/cases/{case}/blocklist", rolesOf("addBlocked"), audit.BlocklistAdd, 0, (*requestContext).blockFace),
		post("judgeHit", "/console/cases/{case}/hits", rolesOf("judgeHit"), audit.ScreeningJudge, 0, (*requestContext).judgeHit),

		get("openSessions", "/console/sessions", rolesOf("listSessions"), audit.AccessNames, 0, (*requestContext).showSessions),
		post("find", "/console/find", rolesOf("listSessions"), audit.AccessNames, 0, (*requestContext).find),
		get("openNewVerification", newVerificationPath, rolesOf("verify"), "", 0, (*requestContext).showNewVerification),
		post("startVerification", newVerificationPath, rolesOf("verify"), audit.SessionCreate, access.Bulk, (*requestContext).startVerification),
		get("openSendLink", sendLinkPath, rolesOf("createSession"), "", 0, (*requestContext).showSendLink),
		post("startWithLink", sendLinkPath, rolesOf("createSession"), audit.SessionCreate, access.Bulk, (*requestContext).startWithLink),
		post("issueLink", "/console/sessions/{session}/link", rolesOf("issueCaptureLink"), audit.SessionLinkIssue, 0, (*requestContext).issueLink),
		get("openProgress", "/console/sessions/{session}/progress", rolesOf("getSession"), "", 0, (*requestContext).showProgress),
		post("retakePictures", "/console/sessions/{session}/progress", rolesOf("putEvidence"), audit.SessionEvidenceAdd, access.Bulk,
			(*requestContext).retakePictures),
		post("cancelSession", "/console/sessions/{session}/cancel", rolesOf("cancelSession"), audit.SessionCancel, 0, (*requestContext).cancelSession),
		post("unlockCustomer", "/console/customers/{subject}/unlock", rolesOf("unlockSubject"), audit.SubjectUnlock, 0, (*requestContext).unlockCustomer),
		get("openExport", exportPath, rolesOf("exportSubject"), "", 0, (*requestContext).showExport),
		post("exportSessions", exportPath, rolesOf("exportSubject"), audit.SessionExport, 0, requireStepUp((*requestContext).exportSessions)),
		get("openSession", "/console/sessions/{session}", rolesOf("getResult"), audit.AccessResult, 0, (*requestContext).showSession),
		get("openPicture", "/console/sessions/{session}/pictures/{picture}", rolesOf("getEvidence"), audit.AccessEvidence, 0, (*requestContext).servePicture),
		get("openCustomer", "/console/customers/{subject}", rolesOf("getSubject"), audit.AccessSubject, 0, (*requestContext).showCustomer),
		post("exportCustomer", "/console/customers/{subject}/export", rolesOf("exportSubject"), audit.SubjectExport, 0,
			requireStepUp((*requestContext).exportCustomer)),
		post("downloadSessionReport", "/console/sessions/{session}/report", rolesOf("getSessionReport"), audit.AccessReport, 0,
			requireStepUp((*requestContext).downloadSessionReport)),
		post("downloadCustomerReport", "/console/customers/{subject}/report", rolesOf("getSubjectReport"), audit.AccessReport, 0,
			requireStepUp((*requestContext).downloadCustomerReport)),
		get("openRelationship", "/console/customers/{subject}/relationship", rolesOf("setHold"), audit.AccessSubject, 0, (*requestContext).showRelationship),
		post("setRelationship", "/console/customers/{subject}/relationship", rolesOf("setHold"), audit.SubjectRelationship, 0,
			requireStepUp((*requestContext).setRelationship)),
		get("openErasure", "/console/customers/{subject}/erase", rolesOf("eraseSubject"), audit.AccessSubject, 0, (*requestContext).showErasure),
		get("downloadCertificate", "/console/customers/{subject}/certificate", rolesOf("getErasureCertificate"), "", 0, (*requestContext).downloadCertificate),
		post("eraseCustomer", "/console/customers/{subject}/erase", rolesOf("eraseSubject"), audit.SubjectEraseRestrict,
			0, requireStepUp((*requestContext).eraseCustomer)),

		get("openLists", "/console/lists", rolesOf("getLists"), "", 0, (*requestContext).showLists),
		post("importList", "/console/lists", rolesOf("importList"), audit.ListImport, access.Bulk, (*requestContext).importList),
		get("openList", "/console/lists/{list}", rolesOf("getList"), "", 0, (*requestContext).showList),
		post("activateList", "/console/lists/{list}/activate", rolesOf("activateList"), audit.ListActivate, 0, (*requestContext).activateList),
		post("undoList", "/console/lists/{list}/undo", rolesOf("undoList"), audit.ListRollback, 0, (*requestContext).undoList),
		post("removeList", "/console/lists/{list}/remove", rolesOf("removeList"), audit.ListReject, 0, (*requestContext).removeList),
		get("openRescreening", "/console/rescreening", rolesOf("getRescreening"), "", 0, (*requestContext).showRescreening),
		post("controlRescreening", "/console/rescreening", rolesOf("controlRescreening"), audit.ScreeningRepeat, 0, (*requestContext).controlRescreening),
		post("screenName", "/console/screening", rolesOf("screenName"), audit.ScreeningPerform, 0, (*requestContext).screenName),
		get("openFileScreening", "/console/screening/file", rolesOf("screenFile"), "", 0, (*requestContext).showFileScreening),
		post("screenFile", "/console/screening/file", rolesOf("screenFile"), audit.ScreeningFile, access.Bulk, (*requestContext).screenFile),
		post("endMonitoring", "/console/customers/{subject}/unmonitor", rolesOf("endMonitoring"), audit.MonitoringEnd, 0, (*requestContext).endMonitoring),

		get("openBlocklist", blocklistPath, rolesOf("listBlocked"), audit.AccessSubject, 0, (*requestContext).showBlocklist),
		get("openBlocking", blocklistPath+"/new", rolesOf("addBlocked"), "", 0, (*requestContext).showBlocking),
		post("addBlocked", blocklistPath+"/new", rolesOf("addBlocked"), audit.BlocklistAdd, 0, (*requestContext).addBlocked),
		get("openUnblocking", blocklistPath+"/{entry}/remove", rolesOf("removeBlocked"), audit.AccessSubject, 0, (*requestContext).showUnblocking),
		post("removeBlocked", blocklistPath+"/{entry}/remove", rolesOf("removeBlocked"), audit.BlocklistRemove, 0,
			requireStepUp((*requestContext).removeBlocked)),

		get("openRetention", "/console/retention", rolesOf("previewRetention"), audit.AccessNames, 0, (*requestContext).showRetention),
		post("setRetention", "/console/retention", rolesOf("setRetention"), audit.ConfigPropose, 0, requireStepUp((*requestContext).setRetention)),
		post("approveRetention", "/console/retention/approve", rolesOf("approveRetention"), audit.ConfigApprove, 0,
			requireStepUp((*requestContext).approveRetention)),
		post("withdrawRetention", "/console/retention/withdraw", rolesOf("withdrawRetention"), audit.ConfigReject, 0, (*requestContext).withdrawRetention),
		post("setHold", "/console/retention/hold", rolesOf("setHold"), audit.RetentionHoldSet, 0, requireStepUp((*requestContext).setHold)),
		post("liftHold", "/console/retention/lift", rolesOf("clearHold"), audit.RetentionHoldClear, 0, requireStepUp((*requestContext).liftHold)),

		get("openStaff", "/console/staff", rolesOf("listUsers"), "", 0, (*requestContext).showStaff),
		post("inviteUser", "/console/staff", rolesOf("inviteUser"), audit.UserCreate, 0, requireStepUp((*requestContext).inviteUser)),
		post("changeUser", "/console/staff/{user}/roles", rolesOf("changeUser"), audit.UserChange, 0, requireStepUp((*requestContext).changeRoles)),
		post("setUserBranch", "/console/staff/{user}/branch", rolesOf("setUserBranch"), audit.UserChange, 0, requireStepUp((*requestContext).changeUserBranch)),
		post("resetUser", "/console/staff/{user}/reset", rolesOf("resetUser"), audit.UserReset, 0, requireStepUp((*requestContext).resetUser)),
		post("signOutUser", "/console/staff/{user}/sign-out", rolesOf("signOutUser"), audit.AuthSignout, 0, (*requestContext).signOutUser),
		post("disableUser", "/console/staff/{user}/disable", rolesOf("disableUser"), audit.UserDisable, 0, requireStepUp((*requestContext).disableUser)),

		get("openApprovals", approvalsPath, approvalRoles(), audit.AccessNames, 0, (*requestContext).showApprovals),
		get("openRules", "/console/rules", rolesOf("getRules"), "", 0, showPolicy(state.Rules)),
		post("tryRules", "/console/rules/trial", rolesOf("tryRules"), audit.RulesTest, 0, dryRunPolicy(state.Rules)),
		post("changeRules", "/console/rules", rolesOf("changeRules"), audit.RulesActivate, 0, requireStepUp(changePolicy(state.Rules))),
		post("undoRules", "/console/rules/undo", rolesOf("undoRules"), audit.RulesRollback, 0, requireStepUp(undoPolicy(state.Rules))),
		post("approveRules", "/console/rules/approval", rolesOf("approveRules"), audit.RulesApprove, 0, requireStepUp(approvePolicy(state.Rules))),
		get("openSettings", "/console/settings", rolesOf("getSettings"), "", 0, showPolicy(state.Settings)),
		post("trySettings", "/console/settings/trial", rolesOf("trySettings"), audit.RulesTest, 0, dryRunPolicy(state.Settings)),
		post("changeSettings", "/console/settings", rolesOf("changeSettings"), audit.ConfigActivate, 0, requireStepUp(changePolicy(state.Settings))),
		post("undoSettings", "/console/settings/undo", rolesOf("undoSettings"), audit.ConfigRollback, 0, requireStepUp(undoPolicy(state.Settings))),
		post("approveSettings", "/console/settings/approval", rolesOf("approveSettings"), audit.ConfigApprove, 0, requireStepUp(approvePolicy(state.Settings))),
		get("openTrust", trustPath, rolesOf("getTrust"), "", 0, (*requestContext).showTrust),
		post("changeTrust", trustPath, rolesOf("changeTrust"), audit.TrustPropose, access.Bulk, (*requestContext).importTrust),
		post("removeTrust", trustPath+"/removal", rolesOf("changeTrust"), audit.TrustPropose, 0, (*requestContext).removeTrust),
		post("approveTrust", trustPath+"/approval", rolesOf("approveTrust"), audit.TrustApprove, 0, requireStepUp((*requestContext).approveTrust)),

		get("openBackups", backupsPath, rolesOf("getBackup"), "", access.Local, (*requestContext).showBackups),
		get("openRestorePoints", backupsPath+"/archives", rolesOf("listBackupArchives"), "", access.Local, (*requestContext).showRestorePoints),
		get("openBackupSetup", backupsPath+"/setup", rolesOf("enableBackup"), "", 0, (*requestContext).showBackupSetup),
		post("enableBackup", backupsPath+"/setup", rolesOf("enableBackup"), audit.BackupCreate, 0, requireStepUp((*requestContext).enableBackup)),
		post("makeBackupSecret", backupsPath+"/new-secret", rolesOf("enableBackup"), "", 0, (*requestContext).makeBackupSecret),
		post("changeBackupSecret", backupsPath+"/secret", rolesOf("changeBackupSecret"), audit.KeyRotate, 0,
			requireStepUp((*requestContext).changeBackupSecret)),
		post("runBackup", backupsPath+"/run", rolesOf("runBackup"), audit.BackupCreate, 0, (*requestContext).runBackup),
		post("disableBackup", backupsPath+"/disable", rolesOf("disableBackup"), audit.BackupDisable, 0, requireStepUp((*requestContext).disableBackup)),
		get("openTier", tierPath, rolesOf("getTier"), "", 0, (*requestContext).showTier),
		post("enableTier", tierPath, rolesOf("enableTier"), audit.TierChange, 0, requireStepUp((*requestContext).enableTier)),
		post("disableTier", tierPath+"/disable", rolesOf("disableTier"), audit.TierChange, 0, requireStepUp((*requestContext).disableTier)),

		get("openGalleries", "/console/galleries", rolesOf("getGallery"), "", 0, (*requestContext).showGalleries),
		post("rebuildGalleries", "/console/galleries/rebuild", rolesOf("rebuildGallery"), audit.GalleryRebuild, 0, (*requestContext).rebuildGalleries),
		post("verifyGalleries", "/console/galleries/verify", rolesOf("verifyGallery"), audit.GalleryVerify, 0, (*requestContext).verifyGalleries),
		get("openModels", modelsPath, rolesOf("getModels"), "", 0, (*requestContext).showModels),
		post("uploadPack", modelsPath, rolesOf("importModels"), audit.ModelImport, access.Bulk, (*requestContext).uploadPack),
		post("importModels", modelsPath+"/import", rolesOf("importModels"), audit.ModelImport, access.Bulk, requireStepUp((*requestContext).importBuiltinPack)),
		post("shadowModels", modelsPath+"/shadow", rolesOf("shadowModels"), audit.ModelShadow, 0, takeModelStep(state.StepShadow)),
		post("canaryModels", modelsPath+"/canary", rolesOf("canaryModels"), audit.ModelCanary, 0, takeModelStep(state.StepCanary)),
		get("openPromotion", modelsPath+"/promote", rolesOf("getModelDryRun"), "", 0, (*requestContext).showPromotion),
		post("promoteModels", modelsPath+"/promote", rolesOf("promoteModels"), audit.ModelActivate, 0, takeModelStep(state.StepPromote)),
		post("withdrawModels", modelsPath+"/withdraw", rolesOf("withdrawModels"), audit.ModelWithdraw, 0, takeModelStep(state.StepWithdraw)),
		post("rollBackModels", modelsPath+"/rollback", rolesOf("rollBackModels"), audit.ModelRollback, 0, takeModelStep(state.StepRollback)),
		post("retireModels", modelsPath+"/retire", rolesOf("retireModels"), audit.ModelRetire, 0, takeModelStep(state.StepRetire)),

		get("openCluster", "/console/cluster", rolesOf("getCluster"), "", access.Local, (*requestContext).showCluster),
		post("unseal", "/console/unseal", rolesOf("unsealNode"), audit.SealUnseal, access.Sealed|access.Local, (*requestContext).unseal),

		get("openAudit", "/console/audit", rolesOf("listAuditEvents"), audit.AccessAudit, 0, (*requestContext).showAudit),
		get("downloadTrustPolicy", "/console/audit/trust", rolesOf("getAuditPolicy"), "", 0, (*requestContext).downloadTrustPolicy),
		get("downloadCheckpoint", "/console/audit/checkpoint", rolesOf("getCheckpoint"), "", 0, (*requestContext).downloadCheckpoint),
		get("openProof", "/console/audit/proof/{seq}", rolesOf("getAuditProof"), audit.AccessAudit, 0, (*requestContext).downloadProof),
		post("downloadSecurityReport", "/console/reports/iso27001", rolesOf("getSecurityReport"), audit.AccessReport, 0,
			requireStepUp((*requestContext).downloadSecurityReport)),
		post("exportLog", "/console/audit/export", rolesOf("exportAudit"), audit.AuditExport, 0, requireStepUp((*requestContext).exportAudit)),
	}, append(tenantRoutes(), integrationRoutes()...)...)
}
