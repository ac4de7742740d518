package console

import (
	"net/http"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/audit"
	"gatehouse/ui"
)

// integrationRoutes returns the routes under Integrations. Each admits the roles of the API operation that does its work.
func integrationRoutes() []route {
	type rc = *requestContext
	get := func(operation, api, path string, serve func(rc) error) route {
		return route{access.Route{Operation: operation, Method: http.MethodGet, Path: path, Roles: access.RolesFor(api)}, serve}
	}
	post := func(operation, api, path string, leaves audit.Action, serve func(rc) error) route {
		return route{access.Route{Operation: operation, Method: http.MethodPost, Path: path, Roles: access.RolesFor(api), Audit: leaves}, serve}
	}
	// change is for a form that grants or ends access, or redirects data, and so needs a recent confirmation.
	change := func(operation, path string, leaves audit.Action, serve func(rc) error) route {
		return post(operation, operation, path, leaves, requireStepUp(serve))
	}
	onClient := func(do func(rc, *ui.ClientDetail, *proposal.Idempotency) error) func(rc) error {
		return integrationForm(clientsTitle, rc.clientPage, do)
	}
	onWebhook := func(do func(rc, *ui.WebhookDetail, *proposal.Idempotency) error) func(rc) error {
		return integrationForm(webhooksTitle, rc.webhookPage, do)
	}
	onProvider := func(do func(rc, *ui.SingleSignOn, *proposal.Idempotency) error) func(rc) error {
		return integrationForm(ssoTitle, rc.ssoPage, do)
	}
	onConnectors := func(do func(rc, *ui.Connectors, *proposal.Idempotency) error) func(rc) error {
		return integrationForm(connectorsTitle, rc.connectorsPage, do)
	}
	const client, webhook = clientsPath + "/{client}", webhooksPath + "/{webhook}"
	return []route{
		get("openIntegrations", "listConnectors", integrationsPath, rc.redirectToIntegration),

		get("openClients", "listClients", clientsPath, integrationPage(clientsTitle, rc.clientsPage)),
		change("createClient", clientsPath, audit.ClientCreate, integrationForm(clientsTitle, rc.clientsPage, rc.createClient)),
		get("openClient", "listClients", client, integrationPage(clientsTitle, rc.clientPage)),
		post("downloadProfile", "createClient", client+"/profile", "", rc.downloadProfile),
		post("setClientBranch", "setBranch", client+"/branch", audit.ClientBranch, onClient(rc.setClientBranch)),
		change("rotateClientKey", client+"/rotate", audit.ClientRotate, onClient(rc.rotateClientKey)),
		change("endClientOverlap", client+"/overlap", audit.ClientRotate, onClient(rc.endClientOverlap)),
		change("revokeClient", client+"/revoke", audit.ClientRevoke, onClient(rc.revokeClient)),

		get("openWebhooks", "listWebhooks", webhooksPath, integrationPage(webhooksTitle, rc.webhooksPage)),
		change("addWebhook", webhooksPath, audit.WebhookChange, integrationForm(webhooksTitle, rc.webhooksPage, rc.addWebhook)),
		get("openWebhook", "webhookDeliveries", webhook, integrationPage(webhooksTitle, rc.webhookPage)),
		change("changeWebhook", webhook, audit.WebhookChange, onWebhook(rc.changeWebhook)),
		change("removeWebhook", webhook+"/delete", audit.WebhookChange, onWebhook(rc.deleteWebhook)),
		change("addWebhookSecret", webhook+"/secret", audit.WebhookChange, onWebhook(rc.addWebhookSecret)),
		change("dropWebhookSecret", webhook+"/drop-secret", audit.WebhookChange, onWebhook(rc.dropWebhookSecret)),
		post("testWebhook", "testWebhook", webhook+"/test", audit.WebhookTest, onWebhook(rc.testWebhook)),
		post("resendWebhook", "resendWebhook", webhook+"/retry", audit.WebhookReplay, onWebhook(rc.retryWebhook)),

		get("openProvider", "getProvider", ssoPath, integrationPage(ssoTitle, rc.ssoPage)),
		change("checkProvider", ssoPath+"/check", audit.ProviderTest, onProvider(rc.checkProvider)),
		change("setProvider", ssoPath, audit.TenantChange, onProvider(rc.saveProvider)),
		change("removeProvider", ssoPath+"/remove", audit.TenantChange, onProvider(rc.removeProvider)),

		get("openConnectors", "listConnectors", connectorsPath, integrationPage(connectorsTitle, rc.connectorsPage)),
		post("testConnector", "testConnector", connectorsPath+"/test", audit.ConnectorTest, onConnectors(rc.testConnector)),
		change("addConnectorSecret", connectorsPath+"/secret", audit.ConnectorChange, onConnectors(rc.addConnectorSecret)),
		change("dropConnectorSecret", connectorsPath+"/drop-secret", audit.ConnectorChange, onConnectors(rc.dropConnectorSecret)),
	}
}
