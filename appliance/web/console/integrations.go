package console

import (
	"cmp"
	"net/url"
	"strings"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/state"
	"gatehouse/ui"
)

const (
	integrationsPath = "/console/integrations"
	clientsPath      = integrationsPath + "/clients"
	webhooksPath     = integrationsPath + "/webhooks"
	ssoPath          = integrationsPath + "/sso"
	connectorsPath   = integrationsPath + "/connectors"
)

// newIntegration returns the common part of a page under Integrations, with the tabs that the user may open.
func (v *requestContext) newIntegration() ui.Integration {
	p := ui.Integration{Form: newForm()}
	_ = v.State.View(func(s *state.View) error { // on error, the forms are offered and refuse by themselves
		p.Upgrading = !s.SupportsKeyRotation() || !s.SupportsStatistics()
		return nil
	})
	for _, tab := range [][2]string{{"openClients", "API clients"}, {"openWebhooks", "Webhooks"}, {"openProvider", "Single sign-on"},
		{"openConnectors", "Connectors"}} {
		if path := v.pages[tab[0]].Path; v.mayOpen(tab[0]) {
			p.Tabs = append(p.Tabs, ui.MenuItem{Name: tab[1], Path: path, Here: strings.HasPrefix(v.r.URL.Path, path)})
		}
	}
	return p
}

// redirectToIntegration redirects to the first tab that the user may open.
func (v *requestContext) redirectToIntegration() error {
	return v.redirect(v.newIntegration().Tabs[0].Path)
}

// integrationFlash returns the message after a form under Integrations, or "" for any other form.
func integrationFlash(done string) string {
	return map[string]string{
		"client-created": "The client was created.", "client-branch": "The branch was saved.", "client-revoked": "The client was revoked.",
		"overlap-ended": "Only the newest key works now.", "webhook-changed": "The webhook was changed.", "webhook-deleted": "The webhook was deleted.",
		"webhook-retried": "Sending again. Reload the page to see the result.", "secret-dropped": "The secret is no longer used.",
		"provider-saved": "Single sign-on is on. Try it in a private window.", "provider-removed": "Single sign-on is off.",
	}[done]
}

// integrationForm returns a handler that loads a page and passes it to do, which carries out the form and responds.
// If do fails, the page is shown again with the error and with the input that do has put into it.
func integrationForm[P formPage](title string, load func(*requestContext) (P, error),
	do func(*requestContext, P, *proposal.Idempotency) error) func(*requestContext) error {
	return func(v *requestContext) error {
		if err := v.parseForm(); err != nil {
			return err
		}
		idem, err := v.idempotencyKey()
		if err != nil {
			return err
		}
		p, err := load(v)
		if err != nil {
			return err
		}
		if err := do(v, p, idem); err != nil {
			return &formError{title, p, err}
		}
		return nil
	}
}

// checkFirstSubmission refuses a repetition of a form that creates a key or secret. The API answers a repeated request
// with the same secret; in a browser, that would show it to whoever reloads the page.
func (v *requestContext) checkFirstSubmission(idem *proposal.Idempotency) error {
	again, err := proposal.LookupReplay(v.State, v.who.Client, idem)
	if again == nil {
		return err
	}
	return problem.New(problem.Exists, "it was carried out the first time, and a key or secret is shown only once").
		WithHeading("This form was already sent").WithAdvice("if you did not save it, rotate the key or create a new secret")
}

// integrationPage returns a handler that shows a page.
func integrationPage[P ui.Page](title string, load func(*requestContext) (P, error)) func(*requestContext) error {
	return func(v *requestContext) error {
		p, err := load(v)
		if err != nil {
			return err
		}
		return v.render(title, p)
	}
}

// typed returns a field of the form without the spaces that come along when a value is pasted.
func (v *requestContext) typed(field string) string {
	return strings.TrimSpace(v.r.PostForm.Get(field))
}

// checkConfirmed refuses a destructive form whose box is not ticked.
func (v *requestContext) checkConfirmed() error {
	if v.typed("confirm") == "yes" {
		return nil
	}
	return problem.New(problem.BadValue, "tick the box to confirm; nothing was changed").WithField("confirm")
}

// withoutQuery returns an address without the parts that may hold a token, for lists and headings.
func withoutQuery(address string) string {
	u, err := url.Parse(address)
	if err != nil {
		return ""
	}
	return cmp.Or((&url.URL{Scheme: u.Scheme, Host: u.Host, Path: u.Path}).String(), "–")
}
