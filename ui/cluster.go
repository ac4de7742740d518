package ui

import (
	"time"

	"gatehouse/appliance/api"
)

// Verdict is the cluster's overall health, shown at the top of its page.
type Verdict string

// The verdicts.
const (
	Safe   Verdict = "SAFE"
	AtRisk Verdict = "AT RISK"
	Down   Verdict = "DOWN"
)

// Cluster is the cluster status page, as one node sees it.
type Cluster struct {
	Verdict  Verdict
	Why      string
	Problems []HealthProblem // the most urgent first
	From     string          // the node that was queried
	At       time.Time
	Nodes    []Node
	Cards    []GPU // GPUs of that node
	Whole    bool  // also show per-node figures, for the cluster's operators

	TenantKeys []TenantKey
	Jobs       []BackgroundJob
}

// BackgroundJob is the row of a long walk over customers or pictures.
type BackgroundJob struct {
	Kind, Name, Tenant string
	Priority, Progress string
	Deadline           time.Time // may be zero
	Overdue, Failing   bool
}

// HealthProblem is an entry of the list of problems.
type HealthProblem struct {
	api.HealthProblem
	URL            string // of its section of the manual
	MayAcknowledge bool
}

// TenantKey is the row of a tenant that has a key in the HSM.
type TenantKey struct {
	Name, ID, Label string
	Protection      string
	Well            bool
	States          []string // of the nodes on which it is not simply unlocked
}

// Node is a node's row on the cluster page.
type Node struct {
	Name, ID, Role    string
	Address           string
	State             string // description; "in order" if nothing is wrong
	Well              bool
	Behind, Clock     string
	Disk, Work        string
	Release, Pictures string
	Location          string // zone, site and country
	RoundTrip         string // from the node that was queried
}

// GPU is a GPU's row on the cluster page.
type GPU struct {
	Name                      string
	Problem                   string // why it is not in use
	Waiting                   int64  // pictures
	Load, Memory, Temperature string
}

func (*Cluster) template() string { return "cluster" }

// Galleries is the page of a tenant's face galleries.
type Galleries struct {
	Model     string
	Lists     []Gallery
	Task      string // the running task, or the last one's result; may be empty
	Busy      bool
	Done, Of  int
	MayChange bool
	Checked   *GalleryCheck
}

// Gallery is one list of faces.
type Gallery struct {
	Name      string
	Faces     int
	Others    int // faces that cannot be compared
	Memory    string
	Threshold string
	Graph     string
}

// GalleryCheck is the result of comparing the galleries with the stored templates.
type GalleryCheck struct {
	Whole                                      bool
	Templates, Damaged, Missing, Differ, Extra int
}

func (*Galleries) template() string { return "galleries" }

// SealedPage is the page that a sealed node shows to users who may unseal it.
type SealedPage struct {
	HasKeyFile, HasHSM bool
	HSMProblem         string // why the node has not unsealed itself
}

func (*SealedPage) template() string { return "sealed" }

// Alarm is an active anomaly alarm.
type Alarm struct {
	Title, Detail, Advice string
	Runbook               string // URL
	Since                 time.Time
}

// Tenants is the platform administrators' page of all tenants.
type Tenants struct {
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
	WhyNot           string // the user cannot approve it
	Own              bool
	At, Expires      time.Time
}

// GoLive is the page that says what is left to do before the first real customer.
type GoLive struct {
	api.GoLive
	Conditions, Advice []GoLiveItem
	Others             []HealthProblem // the problems that no item shows

	ScreensElsewhere, MayScreenElsewhere bool
}

// GoLiveItem is an item of that page, with the link to where it is settled.
type GoLiveItem struct {
	api.GoLiveItem
	Link      Link
	HasForm   bool // the link leads to a page of the console, and not to the manual
	IsCommand bool // the fix is a command line, and not a sentence
}

func (*GoLive) template() string { return "go-live" }
