package console

import (
	"cmp"
	"encoding/json"
	"errors"
	"net/http"

	"gatehouse/appliance/account/staff"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/ui"
)

func (v *requestContext) showSignIn() error {
	in := v.r.URL.Query()
	e, err := v.Staff.SignInOptions(in.Get("organisation"), v.visitor().Origin)
	if err != nil {
		return err
	}
	p := &ui.SignIn{Organisation: e.Organisation, Tenant: e.Tenant, Next: safeRedirect(in.Get("next")), Provider: e.Provider}
	if e.Passkeys {
		asked, err := v.Staff.BeginPasskeyLogin(e.Tenant, v.visitor().Origin)
		if err != nil {
			return err
		}
		p.Passkey = passkeyView(asked)
	}
	return v.render("Sign in", p)
}

func passkeyView(c *staff.Challenge) *ui.Passkey {
	return &ui.Passkey{Options: string(c.Options), Ticket: c.Ticket}
}

func (v *requestContext) signIn() error {
	in := v.r.PostForm
	done, err := v.Staff.SignIn(v.ctx(), v.visitor(),
		staff.SignInForm{Tenant: in.Get("tenant"), Login: in.Get("login"), Password: in.Get("password"), Code: in.Get("code")})
	return v.finishSignIn(done, err)
}

func (v *requestContext) signInByPasskey() error {
	return v.finishSignIn(v.Staff.SignInPasskey(v.ctx(), v.visitor(), v.passkeyAnswer()))
}

func (v *requestContext) passkeyAnswer() staff.ChallengeResponse {
	return staff.ChallengeResponse{Ticket: v.r.PostForm.Get("ticket"), Response: []byte(v.r.PostForm.Get("response"))}
}

// finishSignIn redirects a signed-in user to the requested page.
func (v *requestContext) finishSignIn(done *staff.SignInResult, err error) error {
	if err != nil {
		return err
	}
	v.setLoginCookies(done)
	if done.Unset {
		return v.redirect("/console/account")
	}
	if done.Recovered {
		return v.redirect("/console/account", "done", "recovered")
	}
	return v.redirect(cmp.Or(safeRedirect(v.typed("next")), "/console"))
}

// redirectToProvider sends the browser to the tenant's identity provider.
func (v *requestContext) redirectToProvider() error {
	in, prompt := v.r.URL.Query(), staff.PromptIfNeeded
	if _, err := v.r.Cookie(signedOutCookie); in.Get("again") != "" {
		prompt = staff.PromptStepUp
	} else if err == nil {
		prompt = staff.PromptAfterSignOut
	}
	return v.beginProviderSignIn(in.Get("organisation"), prompt)
}

func (v *requestContext) beginProviderSignIn(tenant string, prompt staff.Prompt) error {
	d, err := v.Staff.BeginProviderSignIn(v.ctx(), tenant, v.visitor().Origin, prompt)
	if err != nil {
		return err
	}
	v.setCookie(providerCookie, d.Cookie, providerCookieAge, http.SameSiteLaxMode)
	return v.redirect(d.Location)
}

// relayProviderForm turns the provider's form_post response into a GET of the callback. The browser withholds
// the SameSite=Lax cookie from a cross-site POST but sends it with that GET, so the cookie stays Lax and the
// callback's check of state still prevents login CSRF. The gate admits this one form from other sites, so it
// must change nothing. The code is useless to whoever sees the address, because of PKCE.
func (v *requestContext) relayProviderForm() error {
	var query []string
	for _, name := range []string{"code", "state", "error"} {
		value := v.r.PostForm.Get(name)
		if len(value) > maxProviderField {
			return problem.New(problem.Malformed, "the identity provider's %s is longer than %d bytes", name, maxProviderField)
		}
		if value != "" {
			query = append(query, name, value)
		}
	}
	return v.redirect(staff.ProviderPath, query...)
}

// maxProviderField keeps the callback's address within the 8 KiB that proxies commonly accept.
const maxProviderField = 6 << 10

// providerCallback signs in a user who returns from the identity provider. It responds with a page that
// refreshes, because the browser would not send the new SameSite cookie in a redirect that began on another
// site.
func (v *requestContext) providerCallback() error {
	v.setCookie(providerCookie, "", 0, http.SameSiteLaxMode)
	in, err := v.Staff.FinishProviderSignIn(v.ctx(), v.visitor(), cookieValue(v.r, providerCookie), v.r.URL.Query())
	if out := (staff.SignedOutError{}); errors.As(err, &out) {
		return v.beginProviderSignIn(out.Tenant, staff.PromptAfterSignOut)
	}
	if err != nil {
		return err
	}
	v.setCookie(signedOutCookie, "", 0, http.SameSiteLaxMode)
	v.setLoginCookies(in)
	v.w.Header().Set("Refresh", "0; url=/console")
	return v.render("Signed in", &ui.MessagePage{Trouble: ui.Trouble{Title: "You are signed in"}, Link: "/console", LinkText: "Continue"})
}

// signOutByProvider accepts a back-channel logout. The sender is a server, so the answers are those of the
// specification, not pages.
func (v *requestContext) signOutByProvider() error {
	err := v.Staff.EndProviderLogins(v.ctx(), v.who, v.r.URL.Query().Get("organisation"), v.r.PostForm.Get("logout_token"))
	var refused *problem.Problem
	if !errors.As(err, &refused) || refused.Kind.Status() >= http.StatusTooManyRequests {
		return err
	}
	v.w.Header().Set("Content-Type", "application/json")
	v.w.WriteHeader(http.StatusBadRequest)
	_ = json.NewEncoder(v.w).Encode(map[string]string{"error": "invalid_request", "error_description": refused.Detail}) // fails only if the sender is gone
	return nil
}

func (v *requestContext) signOut() error {
	l, err := v.currentLogin()
	if err != nil {
		return err
	}
	if err := v.Staff.SignOut(v.ctx(), v.who, l); err != nil {
		return err
	}
	v.setCookie(loginCookie, "", 0, http.SameSiteStrictMode)
	if v.who.Authn == access.ByProvider {
		v.setCookie(signedOutCookie, "1", signedOutCookieAge, http.SameSiteLaxMode)
	}
	v.w.Header().Set("Clear-Site-Data", `"cache"`)
	if v.who.Authn == access.ByDemo {
		return v.redirect(staff.DemoPath, "secret", v.Staff.DemoSecret, "done", "signed-out")
	}
	return v.redirect("/console/sign-in", "organisation", v.who.Tenant, "done", "signed-out")
}

func (v *requestContext) showInvitation() error {
	link := v.r.PathValue("link")
	i, err := v.Staff.LookupInvitation(link)
	if err != nil {
		return err
	}
	return v.render("Welcome", &ui.Invitation{
		Organisation: i.Organisation,
		Name:         i.Name,
		Roles:        roleNames(i.Roles),
		Until:        i.Until,
		Link:         link,
	})
}

func (v *requestContext) acceptInvitation() error {
	in, err := v.Staff.AcceptInvitation(v.ctx(), v.visitor(), v.r.PathValue("link"))
	if err != nil {
		return err
	}
	v.setLoginCookies(in)
	return v.redirect("/console/account")
}

// isDemo reports whether the node runs as a demo. The page of a node that is still starting has no services.
func (c *Console) isDemo() bool { return c.Staff != nil && c.Staff.DemoSecret != "" }

func (v *requestContext) showDemo() error {
	secret := v.r.URL.Query().Get("secret")
	if err := v.Staff.CheckDemoSecret(secret); err != nil {
		return err
	}
	return v.render("Demo", &ui.DemoSignIn{Secret: secret})
}

func (v *requestContext) signInToDemo() error {
	in, err := v.Staff.SignInToDemo(v.ctx(), v.visitor(), v.r.PostForm.Get("secret"), v.r.PostForm.Has("second"))
	if err != nil {
		return err
	}
	v.setLoginCookies(in)
	return v.redirect("/console")
}
