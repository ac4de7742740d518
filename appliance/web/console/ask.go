package console

import (
	"net/url"
	"strings"

	"gatehouse/ui"
)

// warning is what the console asks before a form takes something back.
type warning struct {
	title, text, button string
	when                string // "field=value", if only that button of the form takes something back
}

// questions returns the questions by operation. A form that has the field confirm=yes has answered its own.
func questions() map[string]warning {
	const final = " This cannot be undone."
	drop := warning{"Drop this request?", "What it would have changed stays as it is. It can be proposed again.", "Drop the request", ""}
	rollBack := warning{"Roll back?", "The earlier version takes the place of the active one. A second person may have to approve that.", "Roll back", ""}
	retire := warning{"Stop using this secret?", "A receiver that knows no other can no longer check the requests." + final, "Stop using it", ""}
	when := func(q warning, pressed string) warning {
		q.when = pressed
		return q
	}
	return map[string]warning{
		"reopenCase":       {"Reopen this decision?", "It is in doubt until the case is decided again. Your systems learn of that.", "Reopen", ""},
		"withdrawVote":     {"Withdraw your vote?", "You can then vote again. Other votes stand.", "Withdraw my vote", ""},
		"cancelSession":    {"Cancel this verification?", "The customer’s link stops working." + final, "Cancel the verification", ""},
		"detachSession":    {"Detach this verification?", "Its pictures and data are deleted." + final, "Detach permanently", "step=approve"},
		"withdrawConsent":  {"Record the withdrawal?", "Unfinished verifications are cancelled, and re-authentication ends.", "Record it", ""},
		"unlinkSubject":    {"Separate these records?", "They count as two people again.", "Separate the records", ""},
		"removeAttachment": {"Remove this file?", "It is deleted from every node." + final, "Remove for good", ""},
		"endMonitoring":    {"End the monitoring?", "The customer is no longer screened when a list changes.", "End monitoring", ""},
		"liftHold":         {"Lift this hold?", "The record can then be erased, and is deleted when its retention period is over.", "Lift the hold", ""},

		"undoList":      {"Undo this version?", "Customers are no longer compared with the entries that it has added.", "Undo the version", ""},
		"discardList":   {"Discard this version?", "Its files and changes are deleted. The active version stays." + final, "Discard the version", ""},
		"removeList":    {"Remove this list?", "Its imported files are deleted." + final, "Remove the list", ""},
		"changeEntry":   {"Remove this entry?", "It leaves the list once the pending version is activated.", "Remove the entry", "remove=yes"},
		"endListWaiver": {"End the waiver?", "No new customer is approved until the sanctions list is current.", "End the waiver", ""},
		"removeTrust":   {"Propose to remove this?", "Once that is approved, what it has signed is no longer trusted.", "Propose the removal", ""},

		"resetUser":     {"Reset this user’s sign-in?", "Their password, authenticator and passkeys stop working. You get a new link for them.", "Reset", ""},
		"signOutUser":   {"Sign this user out?", "They must sign in again in every browser.", "Sign out everywhere", ""},
		"disableUser":   {"Disable this user?", "They are signed out, and cannot sign in until they get a new link.", "Disable", ""},
		"deleteUser":    {"Delete this user’s personal data?", "The audit log keeps only the ID." + final, "Delete for good", "step=approve"},
		"removePasskey": {"Remove this passkey?", "You can no longer sign in with it.", "Remove the passkey", ""},
		"unpairReader":  {"Unpair your reader?", "Its program can no longer read chips for you.", "Unpair", ""},
		"makeCodes":     {"Create new recovery codes?", "The ones that you have stop working.", "Create new codes", ""},

		"rotateClientKey":  {"Rotate this key?", "The old key stops working when the overlap ends.", "Rotate key", ""},
		"endClientOverlap": {"End the overlap?", "Every request with an old key is refused from now on.", "End the overlap", ""},
		"revokeClient":     {"Revoke this client?", "Its requests are refused from now on." + final, "Revoke client", ""},
		"setClientBranch":  {"Take away the right to vouch?", "Granting it again takes two administrators.", "Take it away", "may_vouch=no"},
		"removeWebhook":    {"Delete this webhook?", "Its waiting and undelivered events are deleted too.", "Delete webhook", ""},
		"removeProvider":   {"Remove the provider?", "Everybody who came through it is signed out, and cannot sign in again.", "Remove it", ""},

		"suspendTenant":       {"Suspend this tenant?", "It takes no new verifications until it is resumed.", "Suspend", ""},
		"requestTenantAction": {"Request this tenant’s deletion?", "Once that is approved, its data and keys are destroyed.", "Request deletion", ""},
		"disableBackup":       {"Stop backing up?", "New data is no longer written to this backup.", "Stop", ""},
		"disableTier":         {"Stop using this destination?", "Its pictures come back to every node, which needs room for them.", "Stop using it", ""},
		"retireModels":        {"Retire this pack?", "Its face templates are deleted." + final, "Retire the pack", ""},

		"dropWebhookSecret":   retire,
		"dropConnectorSecret": retire,
		"undoRules":           rollBack,
		"undoSettings":        rollBack,
		"undoRetention":       rollBack,
		"rollBackModels":      {"Roll back?", "The pack that decided before decides every verification again.", "Roll back", ""},
		"rejectProposal":      drop,
		"withdrawRetention":   drop,
		"withdrawModels":      drop,
		"approveRules":        when(drop, "approve=no"),
		"approveSettings":     when(drop, "approve=no"),
		"approveTrust":        when(drop, "approve=no"),
		"approveTenantAction": when(drop, "approve=no"),
	}
}

// openQuestion returns the question that the user must answer before the form is carried out, or nil.
func (v *requestContext) openQuestion() *warning {
	q, asks := questions()[v.operation]
	field, value, _ := strings.Cut(q.when, "=")
	if !asks || v.typed("confirm") == "yes" || v.typed(field) != value {
		return nil
	}
	return &q
}

// ask shows a question. The form's field "about" names what it is about.
func (v *requestContext) ask(q *warning) error {
	p := &ui.Confirmation{
		Title:  q.title,
		Text:   q.text,
		Button: q.button,
		About:  v.typed("about"),
	}
	if v.operation == "reopenCase" {
		p.Reason = &ui.Pair{Name: "note", Value: v.typed("note")}
		v.form.Values.Del("note")
	}
	p.Carried = v.carry()
	v.inputs = nil
	return v.render(q.title, p)
}

// carry returns the submitted form as hidden fields, for a page that stands between the form and its effect.
func (v *requestContext) carry() *ui.Carried {
	v.address = v.formPage()
	c := &ui.Carried{
		Action:   (&url.URL{Path: v.r.URL.Path, RawQuery: v.r.URL.RawQuery}).String(),
		Back:     v.address,
		HasFiles: len(v.form.Files) > 0,
	}
	for _, f := range v.form.Carry(v.sealFile) {
		c.Fields = append(c.Fields, ui.Pair(f))
	}
	return c
}
