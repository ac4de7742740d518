package console

import (
	"cmp"
	"errors"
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

// requireStepUp wraps a form handler so that it requires recent authentication, not just a login cookie.
// Otherwise it asks the user to confirm their identity, and then resubmits the original form.
func requireStepUp(serve handler) handler {
	return func(v *requestContext) error {
		if err := v.parseForm(); err != nil {
			return err
		}
		l, err := v.currentLogin()
		if err != nil {
			return err
		}
		in := v.r.PostForm
		code, answer := in.Get(confirmCode), staff.ChallengeResponse{Ticket: in.Get(confirmTicket), Response: []byte(in.Get(confirmResponse))}
		for _, name := range []string{confirmCode, confirmTicket, confirmResponse} {
			in.Del(name)
		}
		switch {
		case l.HasRecentStepUp(v.Now()):
		case code != "":
			err = v.Staff.Confirm(v.ctx(), v.who, l, code)
		case len(answer.Response) > 0:
			err = v.Staff.ConfirmPasskey(v.ctx(), v.visitor(), l, answer)
		default:
			err = stepUpError()
		}
		if err == nil {
			return serve(v)
		}
		p, failed := v.stepUpPage(in)
		if failed != nil {
			return err
		}
		p.First = errors.Is(err, problem.New(problem.ConfirmFirst, ""))
		return &formError{"Confirm", p, err}
	}
}

// requireRecentAuth protects personal data outside the user's claimed cases from somebody who finds the
// browser signed in. If the last authentication is too old, it asks for a confirmation that leads back to the
// page.
func (v *requestContext) requireRecentAuth() error {
	l, err := v.currentLogin()
	if err != nil || l.HasRecentStepUp(v.Now()) {
		return err
	}
	// That form asks on behalf of the change that it sends.
	isReading := v.r.Method == http.MethodGet && v.operation != "openBackupSetup"
	if isReading && v.Staff.MayRead(l, cookieValue(v.r, activityCookie)) {
		return nil
	}
	p, err := v.stepUpPage(url.Values{"next": {v.r.URL.RequestURI()}})
	if err != nil {
		return err
	}
	p.Action, p.First = continuePath, true
	return &formError{"Confirm", p, stepUpError()}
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

func stepUpError() error {
	return problem.New(problem.ConfirmFirst, "this action needs a confirmation that is less than %.0f minutes old", staff.StepUpTTL.Minutes())
}

const continuePath = "/console/account/go-on"

// continueAfterStepUp redirects to the page that asked for a confirmation.
func (v *requestContext) continueAfterStepUp() error {
	return v.redirect(cmp.Or(safeRedirect(v.r.PostForm.Get("next")), "/console"))
}

// stepUpPage builds the confirmation page, which carries the fields of the original form.
func (v *requestContext) stepUpPage(in url.Values) (*ui.StepUpPage, error) {
	a, err := v.Staff.Account(v.who)
	if err != nil {
		return nil, err
	}
	p := &ui.StepUpPage{Action: v.r.URL.Path, Code: a.Password}
	for name, values := range in {
		for _, value := range values {
			p.Fields = append(p.Fields, ui.Pair{Name: name, Value: value})
		}
	}
	if a.Provider {
		p.Provider = "/console/sign-in/provider?" + url.Values{"organisation": {v.who.Tenant}, "again": {"yes"}}.Encode()
	}
	if len(a.Passkeys) > 0 {
		if asked, err := v.Staff.BeginPasskeyLogin(v.who.Tenant, v.visitor().Origin); err == nil { // fails if the console was opened by IP address
			p.Passkey = passkeyView(asked)
		}
	}
	return p, nil
}
