package reporting

import (
	"encoding/json"
	"time"

	"gatehouse/appliance/base/access"
)

const isoFormat = "gatehouse/iso27001-evidence/1"

// ISO is the evidence for an audit under ISO/IEC 27001. It has no secret and no customer data, and of other
// tenants not even their number.
type ISO struct {
	Head
	// Controls holds the Annex A controls that each of the following members supports.
	Controls map[string][]string `json:"controls"`
	// Platform is set for the tenant that operates the cluster. Only it gets Node, Backups and the cluster's keys.
	Platform bool            `json:"platform"`
	Settings Settings        `json:"settings"`
	Accounts Accounts        `json:"accounts"`
	Keys     []Key           `json:"keys"`
	Backups  *Backups        `json:"backups,omitempty"`
	SBOM     json.RawMessage `json:"sbom,omitempty"` // CycloneDX
	AuditLog []Epoch         `json:"audit_log"`
}

// Settings holds the configuration in force.
type Settings struct {
	Tenant map[string]string `json:"tenant"`
	Node   map[string]string `json:"node,omitempty"`
	// Retention holds the periods in months. It is empty if nothing is deleted automatically.
	Retention map[string]uint32 `json:"retention_months"`
	// Versions holds the newest versions of the rules and of the settings.
	Versions []Version `json:"versions"`
}

// Version is a version of the rules or the settings. Number 0 is the built-in one.
type Version struct {
	Kind   string    `json:"kind"`
	Number uint64    `json:"number"`
	Active bool      `json:"active"`
	By     Actor     `json:"by,omitzero"`
	At     time.Time `json:"at,omitzero"`
}

// Accounts holds all who can sign in or call the API, or once could.
type Accounts struct {
	Users    []Account `json:"users"`
	Clients  []Account `json:"clients"`
	Provider *Provider `json:"single_sign_on,omitempty"`
}

// Account is a user or an API client.
type Account struct {
	Actor
	Login     string        `json:"login,omitempty"`
	Roles     []access.Role `json:"roles"`
	State     string        `json:"state"`
	Methods   []string      `json:"authentication"`
	CreatedAt time.Time     `json:"created_at"`
	RotatedAt time.Time     `json:"key_rotated_at,omitzero"`
	EndedAt   time.Time     `json:"ended_at,omitzero"`
}

// Provider is the tenant's identity provider.
type Provider struct {
	Name   string   `json:"name"`
	Issuer string   `json:"issuer"`
	Groups []string `json:"groups"` // each as "group: role"
}

// Key describes the oldest key of a level of the key hierarchy.
type Key struct {
	Level string    `json:"level"`
	Since time.Time `json:"since,omitzero"`
	// AgeDays is nil if the cluster does not record the age.
	AgeDays *int `json:"age_days,omitempty"`
	Due     bool `json:"due"` // for replacement
}

// Backups holds the cluster's backups, and the drills and restores of the last year.
type Backups struct {
	Enabled []Backup `json:"enabled"`
	Drills  []Drill  `json:"drills"` // newest first
}

// Backup is the state of the first or the second backup. It omits the address and the text of an error, which
// can name hosts and accounts.
type Backup struct {
	Name       string    `json:"name"`
	EnabledAt  time.Time `json:"enabled_at"`
	CopiedAt   time.Time `json:"copied_at,omitzero"`
	DrilledAt  time.Time `json:"drilled_at,omitzero"`
	LagSeconds int64     `json:"lag_seconds"`
	Failing    bool      `json:"failing"`
}

// Drill is a restore drill or a real restore, as the system log has it.
type Drill struct {
	At     time.Time `json:"at"`
	Action string    `json:"action"`
	Backup string    `json:"backup,omitempty"`
	Result string    `json:"result"`
	Reason string    `json:"reason,omitempty"`
	Epoch  int64     `json:"epoch"`
	Seq    int64     `json:"seq"`
}
