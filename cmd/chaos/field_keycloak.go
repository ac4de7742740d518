package main

import (
	"fmt"
	"html"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"gatehouse/cmd/chaos/faulttest"
)

const (
	keycloakURL = "https://login" + domain + ":8443"
	realmURL    = keycloakURL + "/realms/bank"
	// keycloakSecret is every password and client secret in the trial's Keycloak.
	keycloakSecret = "a secret of the trial"
)

// realm follows the recipe of docs/reference/identity-providers.md#keycloak for the console. It also has three
// systems: one that may verify, one without a role, and one whose tokens are for another audience. Its arguments are
// the balancer's address, the tenant and the secret.
const realm = `{"realm": "bank", "enabled": true,
 "groups": [{"name": "kyc-review"}, {"name": "canteen"}],
 "roles": {"realm": [{"name": "kyc-verify"}]},
 "users": [
  {"id": "anna", "username": "anna", "firstName": "Anna", "lastName": "Specimen", "email": "anna@bank.example", "enabled": true,
   "groups": ["kyc-review"], "credentials": [{"type": "password", "value": %[3]q}]},
  {"id": "bert", "username": "bert", "firstName": "Bert", "lastName": "Specimen", "email": "bert@bank.example", "enabled": true,
   "groups": ["canteen"], "credentials": [{"type": "password", "value": %[3]q}]},
  {"username": "service-account-branch", "enabled": true, "serviceAccountClientId": "branch", "realmRoles": ["kyc-verify"]},
  {"username": "service-account-payroll", "enabled": true, "serviceAccountClientId": "payroll", "realmRoles": ["kyc-verify"]}],
 "clients": [
  {"clientId": "gatehouse", "secret": %[3]q, "redirectUris": ["%[1]s/console/provider"],
   "attributes": {"pkce.code.challenge.method": "S256", "backchannel.logout.url": "%[1]s/console/provider/logout?organisation=%[2]s"},
   "protocolMappers": [{"name": "groups", "protocol": "openid-connect", "protocolMapper": "oidc-group-membership-mapper",
    "config": {"claim.name": "groups", "full.path": "false", "id.token.claim": "true"}}]},
  {"clientId": "branch", "secret": %[3]q, "serviceAccountsEnabled": true, "protocolMappers": [` + audienceMapper + `]},
  {"clientId": "kiosk", "secret": %[3]q, "serviceAccountsEnabled": true, "protocolMappers": [` + audienceMapper + `]},
  {"clientId": "payroll", "secret": %[3]q, "serviceAccountsEnabled": true}]}`

const audienceMapper = `{"name": "audience", "protocol": "openid-connect", "protocolMapper": "oidc-audience-mapper",
    "config": {"included.custom.audience": "gatehouse-api", "access.token.claim": "true"}}`

// startKeycloak starts Keycloak in production mode, and does not wait for it. It trusts the cluster's CA, so that it
// can end the console's logins.
func (t *trial) startKeycloak(tenant string) {
	t.services.save("opt/keycloak/data/import/bank-realm.json", fmt.Sprintf(realm, balancerURL, tenant, keycloakSecret))
	t.services.save("opt/keycloak/conf/truststores/gatehouse.pem", string(t.ca))
	t.on(t.services, fmt.Sprintf("systemd-run --unit=keycloak -E JAVA_OPTS_APPEND=%s -E KC_BOOTSTRAP_ADMIN_USERNAME=admin -E KC_BOOTSTRAP_ADMIN_PASSWORD=%q "+
		"/opt/keycloak/bin/kc.sh start --optimized --import-realm --cache=local --hostname=%s --https-certificate-file=%s --https-certificate-key-file=%s",
		quickJava, keycloakSecret, keycloakURL, servicesCertificate, servicesKey))
}

// trustKeycloak follows docs/operations/users.md#single-sign-on and docs/integrate/clients.md#oauth2-access-tokens.
func (t *trial) trustKeycloak() {
	t.await(t.services, "journalctl --unit=keycloak | grep 'Listening on'", nil)
	const issuer = " --issuer " + realmURL + " --authority " + servicesCertificate
	const provider = "gatehouse user provider set" + issuer + " --client gatehouse --secret-file client.txt" +
		" --scope profile --scope email --group kyc-review=reviewer"
	t.write("client.txt", "another secret")
	t.refused(1, "secret", provider+" --check")
	t.write("client.txt", keycloakSecret)
	t.run(provider+" --check", provider,
		"gatehouse client issuer set"+issuer+" --audience gatehouse-api --claim realm_access.roles --map kyc-verify=operator")
}

// staffBrowser returns a browser that trusts the cluster and the bank's other systems.
func (t *trial) staffBrowser() *browser {
	return t.browser(append(t.services.read(servicesCertificate), t.ca...))
}

// signIn chooses the provider on the console's sign-in page, requires Keycloak to ask for the password, and returns
// the page that follows.
func (b *browser) signIn(user string) response {
	link := find(b.get(balancerURL+"/console/sign-in").succeeded(), `href="(/console/sign-in/provider[^"]*)"`)
	form := find(b.get(balancerURL+html.UnescapeString(link)).succeeded(), `id="kc-form-login"[^>]* action="([^"]+)"`)
	return b.post(html.UnescapeString(form), url.Values{"username": {user}, "password": {keycloakSecret}})
}

// isSignedIn reports whether the browser is shown the reviewers' queue.
func (b *browser) isSignedIn() bool {
	return strings.Contains(b.get(balancerURL+"/console/queue").succeeded(), "Anna Specimen")
}

// useSingleSignOn signs in through the balancer, and is signed out in the console and by Keycloak.
func (t *trial) useSingleSignOn() {
	t.staffBrowser().signIn("bert").want(http.StatusForbidden, "group")
	b := t.staffBrowser()
	b.signIn("anna").want(http.StatusOK, "You are signed in")
	require(b.isSignedIn(), "the reviewer is not signed in")
	b.post(balancerURL+"/console/sign-out", nil).succeeded()
	require(!b.isSignedIn(), "the reviewer is still signed in")
	b.signIn("anna").want(http.StatusOK, "You are signed in") // although Keycloak still has her session
	require(b.isSignedIn(), "the reviewer is not signed in again")
	t.administerKeycloak("/users/anna/logout", "")
	t.until("Keycloak has ended the reviewer's login", func() bool { return !b.isSignedIn() })
}

// token returns the header with which a client of a realm presents a new access token.
func (t *trial) token(realmURL string, grant url.Values) http.Header {
	got := decode[struct {
		Token string `json:"access_token"`
	}](t.staffBrowser().post(realmURL+"/protocol/openid-connect/token", grant).succeeded())
	return http.Header{"Authorization": {"Bearer " + got.Token}, "Content-Type": {"application/json"}}
}

// administerKeycloak posts to the realm's administration API.
func (t *trial) administerKeycloak(path, body string) {
	header := t.token(keycloakURL+"/realms/master",
		url.Values{"grant_type": {"password"}, "client_id": {"admin-cli"}, "username": {"admin"}, "password": {keycloakSecret}})
	t.staffBrowser().send("POST", keycloakURL+"/admin/realms/bank"+path, header, strings.NewReader(body)).succeeded()
}

// createSessionAs has a system create a session through the balancer, with a new access token.
func (t *trial) createSessionAs(system string) response {
	header := t.token(realmURL, url.Values{"grant_type": {"client_credentials"}, "client_id": {system}, "client_secret": {keycloakSecret}})
	header.Set("Gatehouse-Version", "3")
	return t.staffBrowser().send("POST", balancerURL+"/v1/sessions", header, strings.NewReader(encode(faulttest.Request(system))))
}

// useAccessTokens calls the API with Keycloak's tokens, also after Keycloak has begun to sign with a new key.
func (t *trial) useAccessTokens() {
	for range t.primary {
		t.createSessionAs("branch").want(http.StatusCreated, "ses_")
	}
	t.createSessionAs("kiosk").want(http.StatusForbidden, "role")
	t.createSessionAs("payroll").want(http.StatusUnauthorized, "audience")
	t.administerKeycloak("/components", fmt.Sprintf(`{"name": "next", "providerId": "rsa-generated", "providerType": "org.keycloak.keys.KeyProvider",
		"config": {"priority": ["%d"]}}`, time.Now().Unix())) // the highest priority signs
	t.until("every node accepts the new key", func() bool {
		return !slices.ContainsFunc(t.primary, func(*server) bool { return t.createSessionAs("branch").status != http.StatusCreated })
	})
}
