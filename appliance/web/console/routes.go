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
	serve handler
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

// rc shortens the method expressions in the route tables.
type rc = *requestContext

func get(operation, path string, roles []access.Role, leaves audit.Action, traits access.Trait, serve handler) route {
	return route{access.Route{Operation: operation, Method: http.MethodGet, Path: path, Roles: roles, Audit: leaves, Traits: traits}, serve}
}

func post(operation, path string, roles []access.Role, leaves audit.Action, traits access.Trait, serve handler) route {
	return route{access.Route{Operation: operation, Method: http.MethodPost, Path: path, Roles: roles, Audit: leaves, Traits: traits}, serve}
}

// rolesOf returns the roles of an API operation. A page admits the same roles as the operation that does its work.
func rolesOf(operation string) []access.Role { return access.RolesFor(operation) }

func routeTable() []route {
	var open []access.Role // everybody or, with the trait Own, every signed-in user
	return append([]route{
		get("openRoot", "/", open, "", access.Sealed|access.Local, rc.redirectHome),
		get("openHome", "/console", open, "", access.Sealed|access.Local, rc.redirectHome),
		get("openAsset", ui.AssetPath+"{asset}", open, "", access.Sealed|access.Local, rc.serveAsset),
		post("reportViolation", reportsPath, open, "", access.Sealed|access.Local, rc.receiveCSPReport),

		get("openDoor", "/console/sign-in", open, "", 0, rc.showSignIn),
		post("signIn", "/console/sign-in", open, audit.AuthSignin, 0, withForm(rc.signIn)),
		post("signInByPasskey", "/console/sign-in/passkey", open, audit.AuthSignin, 0, withForm(rc.signInByPasskey)),
		get("goToProvider", "/console/sign-in/provider", open, "", 0, rc.redirectToProvider),
		get("signInByProvider", staffing.ProviderPath, open, audit.AuthSignin, 0, rc.providerCallback),
		post("relayProviderForm", staffing.ProviderPath, open, "", 0, withForm(rc.relayProviderForm)),
		post("signOutByProvider", staffing.LogoutPath, open, audit.AuthSignout, 0, rc.signOutByProvider),
		get("openDemo", staffing.DemoPath, open, "", 0, rc.showDemo),
		post("signInToDemo", staffing.DemoPath, open, audit.AuthSignin, 0, withForm(rc.signInToDemo)),
		get("openInvitation", staffing.LinkPath+"{link}", open, "", 0, rc.showInvitation),
		post("acceptInvitation", staffing.LinkPath+"{link}", open, audit.AuthSignin, 0, rc.acceptInvitation),
		post("signOut", "/console/sign-out", open, audit.AuthSignout, access.Own, rc.signOut),
		get("openAccount", "/console/account", open, "", access.Own, rc.showAccount),
		post("confirmAccount", "/console/account/confirm", open, audit.AuthConfirm, access.Own, rc.confirmByCode),
		post("confirmByPasskey", "/console/account/confirm/passkey", open, audit.AuthConfirm, access.Own, rc.confirmByPasskey),
		post("goOn", continuePath, open, audit.AuthConfirm, access.Own, requireStepUp(rc.continueAfterStepUp)),
		post("setPassword", "/console/account/password", open, audit.UserChange, access.Own, rc.setPassword),
		post("makeCodes", "/console/account/codes", open, audit.UserChange, access.Own, rc.regenerateCodes),
		post("addPasskey", "/console/account/passkeys", open, audit.UserChange, access.Own, rc.addPasskey),
		post("removePasskey", "/console/account/passkeys/remove", open, audit.UserChange, access.Own, rc.removePasskey),

		get("openOverview", overviewPath, rolesOf("getStatistics"), "", 0, rc.showOverview),
		get("openReports", reportsPage, rolesOf("getStatistics"), "", 0, rc.showReports),
		get("openFaceChanges", faceChangesPath, rolesOf("getFaceChanges"), audit.AccessReport, 0, rc.showFaceChanges),
		get("exportStatistics", reportsPage+"/export", rolesOf("getStatistics"), "", 0, rc.exportStatistics),
		get("openTariff", tariffPath, rolesOf("getTariff"), "", 0, rc.showTariff),
		post("setTariff", tariffPath, rolesOf("setTariff"), audit.ConfigTariff, 0, withForm(rc.setTariff)),

		get("openQueue", "/console/queue", rolesOf("listCases"), audit.AccessNames, 0, rc.showQueue),
		post("searchQueue", "/console/queue", rolesOf("listCases"), audit.AccessNames, 0, withForm(rc.searchQueue)),
		post("takeCase", "/console/cases/next", rolesOf("claimNextCase"), audit.ReviewClaim, 0, withKey(rc.claimNextCase)),
		get("openCase", "/console/cases/{case}", rolesOf("getCase"), audit.AccessCase, 0, rc.showCase),
		post("claimCase", "/console/cases/{case}/claim", rolesOf("claimCase"), audit.ReviewClaim, 0, withKey(rc.claimCase)),
		post("releaseCase", "/console/cases/{case}/release", rolesOf("releaseCase"), audit.ReviewRelease, 0, withKey(rc.releaseCase)),
		post("decideCase", "/console/cases/{case}/decide", rolesOf("decideCase"), audit.ReviewDecide, 0, withKey(rc.decideCase)),
		post("enterIdentity", "/console/cases/{case}/identity", rolesOf("enterIdentity"), audit.ReviewNote, 0, withKey(rc.enterIdentity)),
		post("reopenCase", "/console/cases/{case}/reopen", rolesOf("reopenCase"), audit.ReviewOpen, 0, withKey(rc.reopenCase)),
		post("assignCase", "/console/cases/{case}/assign", rolesOf("assignCase"), audit.ReviewAssign, 0, withKey(rc.assignCase)),
		post("noteCase", "/console/cases/{case}/notes", rolesOf("noteCase"), audit.ReviewNote, 0, withKey(rc.noteCase)),
		post("blockFace", "/console/cases/{case}/blocklist", rolesOf("addBlocked"), audit.BlocklistAdd, 0, withKey(rc.blockFace)),
		post("judgeHit", "/console/cases/{case}/hits", rolesOf("judgeHit"), audit.ScreeningJudge, 0, withKey(rc.judgeHit)),

		get("openSessions", "/console/sessions", rolesOf("listSessions"), audit.AccessNames, 0, rc.showSessions),
		post("find", "/console/find", rolesOf("listSessions"), audit.AccessNames, 0, withForm(rc.find)),
		get("openNewVerification", newVerificationPath, rolesOf("verify"), "", 0, rc.showNewVerification),
		post("startVerification", newVerificationPath, rolesOf("verify"), audit.SessionCreate, access.Bulk, rc.startVerification),
		get("openSendLink", sendLinkPath, rolesOf("createSession"), "", 0, rc.showSendLink),
		post("startWithLink", sendLinkPath, rolesOf("createSession"), audit.SessionCreate, access.Bulk, rc.startWithLink),
		post("issueLink", "/console/sessions/{session}/link", rolesOf("issueCaptureLink"), audit.SessionLinkIssue, 0, withForm(rc.issueLink)),
		get("openProgress", "/console/sessions/{session}/progress", rolesOf("getSession"), audit.AccessNames, 0, rc.showProgress),
		post("retakePictures", "/console/sessions/{session}/progress", rolesOf("putEvidence"), audit.SessionEvidenceAdd, access.Bulk, rc.retakePictures),
		post("cancelSession", "/console/sessions/{session}/cancel", rolesOf("cancelSession"), audit.SessionCancel, 0, rc.cancelSession),
		post("unlockCustomer", "/console/customers/{subject}/unlock", rolesOf("unlockSubject"), audit.SubjectUnlock, 0, rc.unlockCustomer),
		get("openExport", exportPath, rolesOf("exportSubject"), "", 0, rc.showExport),
		post("exportSessions", exportPath, rolesOf("exportSubject"), audit.SessionExport, 0, requireStepUp(rc.exportSessions)),
		get("openSession", "/console/sessions/{session}", rolesOf("getResult"), audit.AccessResult, 0, rc.showSession),
		get("openPicture", "/console/sessions/{session}/pictures/{picture}", rolesOf("getEvidence"), audit.AccessEvidence, 0, rc.servePicture),
		get("openCustomer", "/console/customers/{subject}", rolesOf("getSubject"), audit.AccessSubject, 0, rc.showCustomer),
		get("openCustomers", customersPath, rolesOf("listCustomers"), audit.AccessNames, 0, rc.showCustomers),
		post("exportCustomers", customersPath, rolesOf("exportCustomers"), audit.SubjectListExport, 0, requireStepUp(rc.exportCustomers)),
		get("openReview", "/console/customers/{subject}/review", rolesOf("reviewCustomer"), audit.AccessSubject, 0, rc.showReview),
		post("reviewCustomer", "/console/customers/{subject}/review", rolesOf("reviewCustomer"), audit.SubjectReview, 0,
			onPage(reviewTitle, rc.reviewPage, rc.reviewCustomer)),
		post("rateCustomer", "/console/customers/{subject}/rating", rolesOf("rateCustomer"), audit.SubjectRate, 0,
			onPage(reviewTitle, rc.reviewPage, rc.rateCustomer)),
		post("sendReviewLink", "/console/customers/{subject}/link", rolesOf("reviewCustomer"), audit.SessionCreate, 0,
			onPage(reviewTitle, rc.reviewPage, rc.sendReviewLink)),
		post("withdrawConsent", "/console/customers/{subject}/consent", rolesOf("setHold"), audit.ConsentWithdraw, 0, withKey(rc.withdrawConsent)),
		post("unlinkSubject", "/console/customers/{subject}/unlink", rolesOf("unlinkSubject"), audit.SubjectUnlink, 0,
			requireStepUp(withKey(rc.unlinkSubject))),
		get("openCorrection", "/console/sessions/{session}/correct", rolesOf("detachSession"), audit.AccessNames, 0, show(correctionTitle, rc.correctionPage)),
		post("detachSession", "/console/sessions/{session}/detach", rolesOf("detachSession"), audit.SessionDetach, 0,
			requireStepUp(onPage(correctionTitle, rc.correctionPage, rc.detachSession))),
		post("addAttachment", "/console/sessions/{session}/attachments", rolesOf("addAttachment"), audit.SessionAttach, access.Bulk, rc.addAttachment),
		get("downloadAttachment", "/console/sessions/{session}/attachments/{attachment}", rolesOf("getAttachment"), audit.AccessEvidence, 0,
			rc.downloadAttachment),
		post("removeAttachment", "/console/sessions/{session}/attachments/{attachment}", rolesOf("removeAttachment"), audit.SessionAttach, 0,
			withForm(rc.removeAttachment)),
		get("openDataCopy", "/console/customers/{subject}/export", rolesOf("exportSubject"), audit.AccessSubject, 0, rc.showDataCopy),
		post("exportCustomer", "/console/customers/{subject}/export", rolesOf("exportSubject"), audit.SubjectExport, 0, requireStepUp(rc.exportCustomer)),
		post("downloadSessionReport", "/console/sessions/{session}/report", rolesOf("getSessionReport"), audit.AccessReport, 0,
			requireStepUp(rc.downloadSessionReport)),
		post("downloadCustomerReport", "/console/customers/{subject}/report", rolesOf("getSubjectReport"), audit.AccessReport, 0,
			requireStepUp(rc.downloadCustomerReport)),
		get("openRelationship", "/console/customers/{subject}/relationship", rolesOf("setHold"), audit.AccessSubject, 0, rc.showRelationship),
		post("setRelationship", "/console/customers/{subject}/relationship", rolesOf("setHold"), audit.SubjectRelationship, 0,
			requireStepUp(rc.setRelationship)),
		get("openErasure", "/console/customers/{subject}/erase", rolesOf("eraseSubject"), audit.AccessSubject, 0, rc.showErasure),
		get("downloadCertificate", "/console/customers/{subject}/certificate", rolesOf("getErasureCertificate"), "", 0, rc.downloadCertificate),
		post("eraseCustomer", "/console/customers/{subject}/erase", rolesOf("eraseSubject"), audit.SubjectEraseRestrict, 0, requireStepUp(rc.eraseCustomer)),

		get("openLists", "/console/lists", rolesOf("getLists"), "", 0, show("Watchlists", rc.listsPage)),
		post("importList", "/console/lists", rolesOf("importList"), audit.ListImport, access.Bulk, rc.importList),
		get("openList", "/console/lists/{list}", rolesOf("getList"), "", 0, rc.showList),
		get("openEntries", "/console/lists/{list}/entries", rolesOf("getListEntries"), "", 0, show("Entries", rc.entriesPage)),
		post("searchEntries", "/console/lists/{list}/entries", rolesOf("getListEntries"), "", 0, withForm(show("Entries", rc.entriesPage))),
		get("openEntry", "/console/lists/{list}/entry", rolesOf("getListEntry"), "", 0, show("Entry", rc.entryPage)),
		post("changeEntry", "/console/lists/{list}/entry", rolesOf("changeListEntry"), audit.ListImport, access.Bulk,
			onPage("Entry", rc.entryPage, rc.changeEntry)),
		post("activateList", "/console/lists/{list}/activate", rolesOf("activateList"), audit.ListActivate, 0, withKey(rc.activateList)),
		post("undoList", "/console/lists/{list}/undo", rolesOf("undoList"), audit.ListRollback, 0, withKey(rc.undoList)),
		post("removeList", "/console/lists/{list}/remove", rolesOf("removeList"), audit.ListReject, 0, rc.removeList),
		get("openRescreening", "/console/rescreening", rolesOf("getRescreening"), "", 0, show(rescreeningTitle, rc.rescreeningPage)),
		post("controlRescreening", "/console/rescreening", rolesOf("controlRescreening"), audit.ScreeningRepeat, 0, withKey(rc.controlRescreening)),
		post("screenName", "/console/screening", rolesOf("screenName"), audit.ScreeningPerform, 0, withKey(rc.screenName)),
		get("openFileScreening", fileScreeningPath, rolesOf("screenFile"), "", 0, rc.showFileScreening),
		post("screenFile", fileScreeningPath, rolesOf("screenFile"), audit.ScreeningFile, access.Bulk, rc.screenFile),
		post("downloadScreening", fileScreeningPath+"/result", rolesOf("screenFile"), "", 0, rc.downloadScreening),
		post("endMonitoring", "/console/customers/{subject}/unmonitor", rolesOf("endMonitoring"), audit.MonitoringEnd, 0, rc.endMonitoring),

		get("openBlocklist", blocklistPath, rolesOf("listBlocked"), audit.AccessSubject, 0, rc.showBlocklist),
		get("openBlocking", blocklistPath+"/new", rolesOf("addBlocked"), "", 0, rc.showBlocking),
		post("addBlocked", blocklistPath+"/new", rolesOf("addBlocked"), audit.BlocklistAdd, 0, rc.addBlocked),
		get("openUnblocking", blocklistPath+"/{entry}/remove", rolesOf("removeBlocked"), audit.AccessSubject, 0, rc.showUnblocking),
		post("removeBlocked", blocklistPath+"/{entry}/remove", rolesOf("removeBlocked"), audit.BlocklistRemove, 0, requireStepUp(rc.removeBlocked)),

		get("openRetention", "/console/retention", rolesOf("previewRetention"), audit.AccessNames, 0, show("Retention", rc.retentionPage)),
		post("setRetention", "/console/retention", rolesOf("setRetention"), audit.ConfigPropose, 0, requireStepUp(rc.setRetention)),
		post("approveRetention", "/console/retention/approve", rolesOf("approveRetention"), audit.ConfigApprove, 0, requireStepUp(rc.approveRetention)),
		post("withdrawRetention", "/console/retention/withdraw", rolesOf("withdrawRetention"), audit.ConfigReject, 0, withForm(rc.withdrawRetention)),
		post("undoRetention", "/console/retention/undo", rolesOf("undoRetention"), audit.ConfigPropose, 0, requireStepUp(rc.undoRetention)),
		post("setHold", "/console/retention/hold", rolesOf("setHold"), audit.RetentionHoldSet, 0, requireStepUp(rc.setHold)),
		post("liftHold", "/console/retention/lift", rolesOf("clearHold"), audit.RetentionHoldClear, 0, requireStepUp(rc.liftHold)),

		get("openStaff", "/console/staff", rolesOf("listUsers"), "", 0, rc.showStaff),
		post("inviteUser", "/console/staff", rolesOf("inviteUser"), audit.UserCreate, 0, requireStepUp(withKey(rc.inviteUser))),
		post("changeUser", "/console/staff/{user}/roles", rolesOf("changeUser"), audit.UserChange, 0, requireStepUp(withKey(rc.changeRoles))),
		post("setUserBranch", "/console/staff/{user}/branch", rolesOf("setUserBranch"), audit.UserChange, 0, requireStepUp(withKey(rc.changeUserBranch))),
		post("resetUser", "/console/staff/{user}/reset", rolesOf("resetUser"), audit.UserReset, 0, requireStepUp(withKey(rc.resetUser))),
		post("signOutUser", "/console/staff/{user}/sign-out", rolesOf("signOutUser"), audit.AuthSignout, 0, withKey(rc.signOutUser)),
		post("deleteUser", "/console/staff/{user}/delete", rolesOf("deleteUser"), audit.UserDelete, 0, requireStepUp(withKey(rc.deleteUser))),
		post("disableUser", "/console/staff/{user}/disable", rolesOf("disableUser"), audit.UserDisable, 0, requireStepUp(withKey(rc.disableUser))),

		get("openApprovals", approvalsPath, approvalRoles(), audit.AccessNames, 0, rc.showApprovals),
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
		get("openTrust", trustPath, rolesOf("getTrust"), "", 0, rc.showTrust),
		post("changeTrust", trustPath, rolesOf("changeTrust"), audit.TrustPropose, access.Bulk, rc.importTrust),
		post("removeTrust", trustPath+"/removal", rolesOf("changeTrust"), audit.TrustPropose, 0, withForm(rc.removeTrust)),
		post("approveTrust", trustPath+"/approval", rolesOf("approveTrust"), audit.TrustApprove, 0, requireStepUp(withKey(rc.approveTrust))),

		get("openBackups", backupsPath, rolesOf("getBackup"), "", access.Local, show(backupsTitle, rc.backupsPage)),
		get("openRestorePoints", backupsPath+"/archives", rolesOf("listBackupArchives"), "", access.Local, rc.showRestorePoints),
		get("openBackupSetup", backupsPath+"/setup", rolesOf("enableBackup"), "", 0, rc.showBackupSetup),
		post("enableBackup", backupsPath+"/setup", rolesOf("enableBackup"), audit.BackupCreate, 0, requireStepUp(rc.enableBackup)),
		post("makeBackupSecret", backupsPath+"/new-secret", rolesOf("enableBackup"), "", 0, rc.makeBackupSecret),
		post("changeBackupSecret", backupsPath+"/secret", rolesOf("changeBackupSecret"), audit.KeyRotate, 0, requireStepUp(rc.changeBackupSecret)),
		post("runBackup", backupsPath+"/run", rolesOf("runBackup"), audit.BackupCreate, 0, rc.runBackup),
		post("disableBackup", backupsPath+"/disable", rolesOf("disableBackup"), audit.BackupDisable, 0, requireStepUp(rc.disableBackup)),
		get("openTier", tierPath, rolesOf("getTier"), "", 0, show(tierTitle, rc.tierPage)),
		post("enableTier", tierPath, rolesOf("enableTier"), audit.TierChange, 0, requireStepUp(rc.enableTier)),
		post("disableTier", tierPath+"/disable", rolesOf("disableTier"), audit.TierChange, 0, requireStepUp(rc.disableTier)),

		get("openGalleries", "/console/galleries", rolesOf("getGallery"), "", 0, rc.showGalleries),
		post("rebuildGalleries", "/console/galleries/rebuild", rolesOf("rebuildGallery"), audit.GalleryRebuild, 0, withKey(rc.rebuildGalleries)),
		post("verifyGalleries", "/console/galleries/verify", rolesOf("verifyGallery"), audit.GalleryVerify, 0, withKey(rc.verifyGalleries)),
		get("openModels", modelsPath, rolesOf("getModels"), "", 0, show("Models", rc.modelsPage)),
		post("uploadPack", modelsPath, rolesOf("importModels"), audit.ModelImport, access.Bulk, rc.uploadPack),
		post("importModels", modelsPath+"/import", rolesOf("importModels"), audit.ModelImport, access.Bulk, requireStepUp(rc.importBuiltinPack)),
		post("shadowModels", modelsPath+"/shadow", rolesOf("shadowModels"), audit.ModelShadow, 0, takeModelStep(state.StepShadow)),
		post("canaryModels", modelsPath+"/canary", rolesOf("canaryModels"), audit.ModelCanary, 0, takeModelStep(state.StepCanary)),
		get("openPromotion", modelsPath+"/promote", rolesOf("getModelDryRun"), "", 0, rc.showPromotion),
		post("promoteModels", modelsPath+"/promote", rolesOf("promoteModels"), audit.ModelActivate, 0, takeModelStep(state.StepPromote)),
		post("withdrawModels", modelsPath+"/withdraw", rolesOf("withdrawModels"), audit.ModelWithdraw, 0, takeModelStep(state.StepWithdraw)),
		post("rollBackModels", modelsPath+"/rollback", rolesOf("rollBackModels"), audit.ModelRollback, 0, takeModelStep(state.StepRollback)),
		post("retireModels", modelsPath+"/retire", rolesOf("retireModels"), audit.ModelRetire, 0, takeModelStep(state.StepRetire)),

		get("openGoLive", "/console/go-live", rolesOf("checkGoLive"), "", 0, show("Go-live check", rc.goLivePage)),
		get("openCluster", "/console/cluster", rolesOf("getCluster"), "", access.Local, rc.showCluster),
		post("unseal", "/console/unseal", rolesOf("unsealNode"), audit.SealUnseal, access.Sealed|access.Local, withForm(rc.unseal)),

		get("openAudit", "/console/audit", rolesOf("listAuditEvents"), audit.AccessAudit, 0, rc.showAudit),
		get("downloadTrustPolicy", "/console/audit/trust", rolesOf("getAuditPolicy"), "", 0, rc.downloadTrustPolicy),
		get("downloadCheckpoint", "/console/audit/checkpoint", rolesOf("getCheckpoint"), "", 0, rc.downloadCheckpoint),
		get("openProof", "/console/audit/proof/{seq}", rolesOf("getAuditProof"), audit.AccessAudit, 0, rc.downloadProof),
		post("downloadSecurityReport", "/console/reports/iso27001", rolesOf("getSecurityReport"), audit.AccessReport, 0,
			requireStepUp(rc.downloadSecurityReport)),
		post("exportLog", "/console/audit/export", rolesOf("exportAudit"), audit.AuditExport, 0, requireStepUp(withKey(rc.exportAudit))),
	}, append(tenantRoutes(), integrationRoutes()...)...)
}
