package ui

import (
	"time"

	"gatehouse/appliance/api"
)

// Integration holds what all pages under Integrations have.
type Integration struct {
	Tabs []Link
	// Secret is a key or signing secret that the request has just created. No later page shows it.
	Secret string
}

// Clients is the list of a tenant's API clients, with the form for a new one.
type Clients struct {
	Integration
	Clients []Client
	Next    string // link to the next page, if any
	Roles   []Option
}

func (*Clients) template() string { return "clients" }

// Client is an API client, with what the console adds to it.
type Client struct {
	api.Client
	RoleNames []string
	KeyAge    string // such as "12 days"
}

// ClientDetail is the page of one API client.
type ClientDetail struct {
	Integration
	Client
	CreatedBy  string
	Manageable bool // the user may rotate its key and revoke it
	IsOperator bool
	Overlaps   []Option
}

func (*ClientDetail) template() string { return "client" }

// WebhookForm holds the fields of a webhook's form.
type WebhookForm struct {
	URL       string
	Events    []Option
	Kinds     []Option
	Reference bool
	Duplicate bool // another webhook has the address, so the user must confirm it
}

// Webhooks is the list of a tenant's webhooks, with the form for a new one.
type Webhooks struct {
	Integration
	WebhookForm
	Webhooks []api.Webhook
	Fixed    *FixedWebhooks
}

func (*Webhooks) template() string { return "webhooks" }

// FixedWebhooks says that the active settings list the webhooks, so that their next change undoes what is done here.
type FixedWebhooks struct {
	Undone []ValueChange // what that change will switch on or off
}

// WebhookDetail is the page of one webhook and its deliveries.
type WebhookDetail struct {
	Integration
	WebhookForm
	Webhook    api.Webhook
	Fixed      *FixedWebhooks
	Listed     bool // the settings list this webhook
	Tested     *Trial
	Deliveries api.WebhookDeliveries
	NoAttempts string // why the attempts cannot be shown
}

func (*WebhookDetail) template() string { return "webhook" }

// Trial is the result of a test request to another system.
type Trial struct {
	Passed bool
	Text   string
}

// SingleSignOn is the form of a tenant's identity provider.
type SingleSignOn struct {
	Integration
	Logout                                         string // the address for back-channel logout
	Redirect                                       string // the address to register at the provider
	Name, Issuer, Client, Authority, Scopes, Claim string
	TypedSecret                                    string
	FormPost                                       bool
	Groups                                         []RoleGroups

	Active, HasSecret bool // of the stored provider
	LocalAdmin        bool // an administrator can sign in without the provider
	SetBy, SignIn     string
	Since             time.Time

	Checked, Passed bool
	Findings        []Finding
	Overridable     bool // the check has kept the form from being saved
}

func (*SingleSignOn) template() string { return "sso" }

// RoleGroups holds the provider's groups that get a role, one per line.
type RoleGroups struct{ Role, Text, Groups string }

// Finding is something that the check of a provider found.
type Finding struct {
	Field, Label, Text string
	Warning            bool
}

// Connectors is the list of a tenant's connectors and their secrets. Their addresses are settings.
type Connectors struct {
	Integration
	Connectors []Connector
	Manageable bool   // the user may create secrets and send tests
	Waiting    bool   // a change of the settings awaits approval
	Proposed   uint64 // that version of the settings
	Tested     *Trial
}

func (*Connectors) template() string { return "connectors" }

// Connector describes a connector that is active or has a secret.
type Connector struct {
	Name, Address, Send, Error string
	Active                     bool
	Secrets, Failures          int
	FailedAt                   time.Time
}
