package ui

import "time"

// Tenants is the platform administrators' page of all tenants.
type Tenants struct {
	Form
	Tenants  []Tenant
	Requests []TenantRequest
}

func (*Tenants) template() string { return "tenants" }

// Tenant is one tenant with its status.
type Tenant struct {
	ID, Name                    string
	Test                        bool
	Own                         bool // it holds the platform administrators
	Created, Suspended, Deleted time.Time
	DeletionRequested           bool
	Final                       bool // its keys are destroyed, and every node has wiped its data
}

// TenantRequest is an open request to delete or export a tenant.
type TenantRequest struct {
	ID, Tenant, Name string
	Delete           bool
	Recipients       []string
	By, Approver     string
	Own              bool
	At, Expires      time.Time
}
