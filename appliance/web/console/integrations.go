package console

import (
	"strings"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/audit"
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
	p := ui.Integration{}
	for _, tab := range [][2]string{{"openClients", "API clients"}, {"openWebhooks", "Webhooks"}, {"openProvider", "Single sign-on"},
		{"openConnectors", "Connectors"}} {
		if path := v.pages[tab[0]].Path; v.mayOpen(tab[0]) {
			p.Tabs = append(p.Tabs, ui.Link{Text: tab[1], Address: path, Here: strings.HasPrefix(v.r.URL.Path, path)})
		}
	}
	return p
}

// redirectToIntegration redirects to the first tab that the user may open.
func (v *requestContext) redirectToIntegration() error {
	return v.redirect(v.newIntegration().Tabs[0].Address)
}

// checkFirstSubmission refuses a repetition of a form that creates a key or secret. The API answers a repeated request
// with the same secret; in a browser, that would show it to whoever reloads the page.
func (v *requestContext) checkFirstSubmission() error {
	again, err := proposal.LookupReplay(v.State, v.who.Client, v.idem)
	if again == nil {
		return err
	}
	return problem.New(problem.Exists, "it was carried out the first time, and a key or secret is shown only once").
		WithHeading("This form was already sent").WithAdvice("if you did not save it, rotate the key or create a new secret")
}

// integrationRoutes returns the routes under Integrations.
func integrationRoutes() []route {
	// change is for a form that grants or ends access, or redirects data, and so needs a recent confirmation.
	change := func(operation, path string, leaves audit.Action, serve handler) route {
		return post(operation, path, like(operation), leaves, 0, requireStepUp(serve))
	}
	const client, webhook = clientsPath + "/{client}", webhooksPath + "/{webhook}"
	return []route{
		get("openIntegrations", integrationsPath, like("listConnectors"), "", 0, rc.redirectToIntegration),

		get("openClients", clientsPath, like("listClients"), "", 0, show(clientsTitle, rc.clientsPage)),
		change("createClient", clientsPath, audit.ClientCreate, rc.createClient),
		get("openClient", client, like("listClients"), "", 0, show(clientsTitle, rc.clientPage)),
		post("downloadProfile", client+"/profile", like("createClient"), "", 0, rc.downloadProfile),
		post("setClientBranch", client+"/branch", like("setBranch"), audit.ClientBranch, 0, rc.setClientBranch),
		change("rotateClientKey", client+"/rotate", audit.ClientRotate, rc.rotateClientKey),
		change("endClientOverlap", client+"/overlap", audit.ClientRotate, rc.endClientOverlap),
		change("revokeClient", client+"/revoke", audit.ClientRevoke, rc.revokeClient),

		get("openWebhooks", webhooksPath, like("listWebhooks"), "", 0, show(webhooksTitle, rc.webhooksPage)),
		change("addWebhook", webhooksPath, audit.WebhookChange, rc.addWebhook),
		get("openWebhook", webhook, like("webhookDeliveries"), "", 0, show(webhooksTitle, rc.webhookPage)),
		change("changeWebhook", webhook, audit.WebhookChange, rc.changeWebhook),
		change("removeWebhook", webhook+"/delete", audit.WebhookChange, rc.deleteWebhook),
		change("addWebhookSecret", webhook+"/secret", audit.WebhookChange, rc.addWebhookSecret),
		change("dropWebhookSecret", webhook+"/drop-secret", audit.WebhookChange, rc.dropWebhookSecret),
		post("testWebhook", webhook+"/test", like("testWebhook"), audit.WebhookTest, 0, rc.testWebhook),
		post("resendWebhook", webhook+"/retry", like("resendWebhook"), audit.WebhookReplay, 0, rc.retryWebhook),

		get("openProvider", ssoPath, like("getProvider"), "", 0, show(ssoTitle, rc.ssoPage)),
		change("checkProvider", ssoPath+"/check", audit.ProviderTest, rc.checkProvider),
		change("setProvider", ssoPath, audit.TenantChange, rc.checkProvider),
		change("removeProvider", ssoPath+"/remove", audit.TenantChange, rc.removeProvider),

		get("openConnectors", connectorsPath, like("listConnectors"), "", 0, show(connectorsTitle, rc.connectorsPage)),
		post("testConnector", connectorsPath+"/test", like("testConnector"), audit.ConnectorTest, 0, rc.testConnector),
		change("addConnectorSecret", connectorsPath+"/secret", audit.ConnectorChange, rc.addConnectorSecret),
		change("dropConnectorSecret", connectorsPath+"/drop-secret", audit.ConnectorChange, rc.dropConnectorSecret),
	}
}
