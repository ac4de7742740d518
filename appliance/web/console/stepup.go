package console

import (
	"cmp"
	"net/http"
	"net/url"
	"slices"

	"gatehouse/appliance/account/staff"
	"gatehouse/appliance/base/problem"
	"gatehouse/ui"
)

// Form fields for step-up authentication.
const (
	confirmCode     = "confirm.code"
	confirmTicket   = "confirm.ticket"
	confirmResponse = "confirm.response"
)

// takeConfirmation checks the code or the passkey that has come with a form, and takes it out of the form.
func (v *requestContext) takeConfirmation() error {
	code := v.typed(confirmCode)
	answer := staff.ChallengeResponse{Ticket: v.typed(confirmTicket), Response: []byte(v.typed(confirmResponse))}
	v.form.Drop(confirmCode, confirmTicket, confirmResponse)
	if code == "" && len(answer.Response) == 0 {
		return nil
	}

	l, err := v.currentLogin()
	switch {
	case err != nil:
		return err
	case l.HasRecentStepUp(v.Now()):
	case code != "":
		err = v.Staff.Confirm(v.ctx(), v.who, l, code)
	default:
		err = v.Staff.ConfirmPasskey(v.ctx(), v.visitor(), l, answer)
	}
	v.isConfirmed = err == nil
	v.isCodeWrong = err != nil
	return err
}

// requireStepUp wraps a handler so that it requires recent authentication, not just a login cookie.
func requireStepUp(serve handler) handler {
	return func(v *requestContext) error {
		if err := v.requireRecentAuth(); err != nil {
			return err
		}
		return serve(v)
	}
}

// download is like requireStepUp for a form that responds with a file. A file leaves the browser on the page that it was on, so
// after a confirmation the form's page comes back first, and sends the form again.
func download(serve handler) handler {
	return requireStepUp(func(v *requestContext) error {
		if !v.isConfirmed {
			return serve(v)
		}
		v.download = v.carry()
		v.keepInput()
		return v.showPage(v.formPage())
	})
}

// requireRecentAuth protects personal data outside the user's claimed cases from somebody who finds the
// browser signed in. Its error leads to askForCode.
func (v *requestContext) requireRecentAuth() error {
	l, err := v.currentLogin()
	if err != nil || v.isConfirmed || l.HasRecentStepUp(v.Now()) {
		return err
	}
	// That form asks on behalf of the change that it sends.
	isReading := v.r.Method == http.MethodGet && v.operation != "openBackupSetup"
	if isReading && v.Staff.MayRead(l, cookieValue(v.r, activityCookie)) {
		return nil
	}
	return problem.New(problem.ConfirmFirst, "this action needs a confirmation that is less than %.0f minutes old", staff.StepUpTTL.Minutes())
}

// noteActivity prolongs the user's reading, unless the browser may have sent the request by itself.
func (v *requestContext) noteActivity() {
	isAutomatic := slices.Contains([]string{"openAsset", "reportViolation", "openPicture", "openProgress"}, v.operation)
	if isAutomatic || v.r.Header.Get(refreshHeader) != "" {
		return
	}
	if l, err := v.currentLogin(); err == nil {
		v.setCookie(activityCookie, v.Staff.NoteActivity(l, cookieValue(v.r, activityCookie)), 0, http.SameSiteStrictMode)
	}
}

const continuePath = "/console/account/go-on"

// continueAfterStepUp redirects to the page that asked for a confirmation.
func (v *requestContext) continueAfterStepUp() error {
	return v.redirect(cmp.Or(safeRedirect(v.r.PostForm.Get("next")), "/console"))
}

// askForCode shows the page that asks for a confirmation, and then repeats the request.
func (v *requestContext) askForCode() error {
	a, err := v.Staff.Account(v.who)
	if err != nil {
		return err
	}
	p := &ui.StepUpPage{Carried: v.carry(), Code: a.Password}
	if v.r.Method != http.MethodPost {
		p.Carried = &ui.Carried{Action: continuePath, Fields: []ui.Pair{{Name: "next", Value: v.r.URL.RequestURI()}}}
	}
	if !v.isCodeWrong {
		v.trouble = nil
	}
	v.inputs = nil

	if a.Provider {
		p.Provider = "/console/sign-in/provider?" + url.Values{"organisation": {v.who.Tenant}, "again": {"yes"}}.Encode()
	}
	if len(a.Passkeys) > 0 {
		if asked, err := v.Staff.BeginPasskeyLogin(v.who.Tenant, v.visitor().Origin); err == nil { // fails if the console was opened by IP address
			p.Passkey = passkeyView(asked)
		}
	}
	return v.render("Confirm", p)
}
