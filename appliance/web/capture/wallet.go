package capture

import (
	"errors"
	"net/http"
	"net/url"

	"gatehouse/appliance/base/problem"
	tickets "gatehouse/appliance/kyc/capture"
	"gatehouse/engine/wallet"
	ui "gatehouse/ui/capture"
)

// walletBase returns the configured address of the page, to which wallets and their customers return.
func (v *visit) walletBase() string { return v.Base.String() + rootPath }

// offerWallet makes the step of the document's front begin with the wallet, if the customer can use one. earlier is the step that
// they have asked for.
func (v *visit) offerWallet(page *ui.View, p progress, earlier string) {
	if p.Step != tickets.StepFront || v.isFramed() { // the wallet would return to a tab, which lacks a frame's cookie
		return
	}
	offer, err := v.Tickets.OfferWallet(v.r.Context(), v.caller, v.walletBase())
	switch {
	case err != nil:
		v.Log.Warn("no wallet is offered", "session", p.Session, "error", err)
	case offer == nil:
	case !v.Tickets.HasBaseURL() && v.r.Host != v.Base.Host: // likewise, to another host
		v.Log.Warn("no wallet is offered, because customers use another address than this node's", "next", "set --capture-url")
	case p.HasLeftWallet && earlier != string(ui.Wallet):
		page.Links.Previous = page.Links.Page + "?step=" + string(ui.Wallet)
		if p.WalletFailed {
			page.Problem = ui.WalletFailed
		}
	default:
		page.State = ui.Wallet
		page.Links.Wallet = offer.Link
		page.Links.Skip = page.Links.Page + "/skip/wallet"
		if offer.HasSpecimen {
			page.Links.TestWallet = page.Links.Page + "/wallet/specimen"
		}
	}
}

func (v *visit) skipWallet() error {
	return v.nextUnless(v.Tickets.DeclineWallet(v.r.Context(), v.caller))
}

func (v *visit) presentSpecimen() error {
	return v.nextUnless(v.Tickets.PresentSpecimen(v.r.Context(), v.caller, v.walletBase()))
}

// isWallet reports whether the request is from a wallet, which reads errors as OAuth writes them.
func (v *visit) isWallet() bool { return v.r.PathValue("secret") != "" }

func (v *visit) authenticateWallet() (*tickets.WalletCall, error) {
	call, err := v.Tickets.AuthenticateWallet(v.r.Context(), v.r.PathValue("number"), v.r.PathValue("secret"), v.walletBase())
	if err != nil {
		return nil, err
	}
	if !v.acquire(v.uploads, "wallet "+call.Session) {
		return nil, errTooMany
	}
	call.Request, call.Route = v.id, v.route
	return call, nil
}

func (v *visit) sendWalletRequest() error {
	call, err := v.authenticateWallet()
	if err != nil {
		return err
	}
	request, err := v.Tickets.SignRequest(call)
	if err == nil {
		v.send(http.StatusOK, wallet.RequestMediaType, []byte(request))
	}
	return err
}

// takeWalletResponse tells the wallet where to send its customer.
func (v *visit) takeWalletResponse() error {
	call, err := v.authenticateWallet()
	if err != nil {
		return err
	}
	body, err := v.claim.readAll(v.body, "the response", wallet.MaxResponse)
	if err != nil {
		return err
	}
	form, err := url.ParseQuery(string(body))
	if err != nil {
		return problem.New(problem.Malformed, "the response is not a form")
	}
	code, err := v.Tickets.Respond(v.r.Context(), call, form)
	if err != nil {
		return err
	}

	next := v.walletBase() + "/session/" + call.Session
	if code != "" {
		next += "/wallet/" + code
	}
	return v.sendJSON(http.StatusOK, map[string]string{"redirect_uri": next})
}

// returnFromWallet lets the response count, if this is the browser that has asked for it.
func (v *visit) returnFromWallet() error {
	code, err := v.r.PathValue("code"), v.authenticate()
	if denial, ok := errors.AsType[*tickets.Denial](err); errors.Is(err, errNoToken) || (ok && denial.Reason == tickets.Unknown) {
		return v.Tickets.RefuseOtherBrowser(v.r.Context(), v.r.PathValue("session"), code, v.id, v.route)
	}
	if err != nil {
		return err
	}
	return v.nextUnless(v.Tickets.ReturnFromWallet(v.r.Context(), v.caller, code))
}
