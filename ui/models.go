package ui

import "time"

// Models is the page of the cluster's model packs and their migration.
type Models struct {
	Stage         string // empty if no migration is in progress
	Summary, Next string
	Note          string // a recommendation
	Revision      uint64
	Other         string // the pack that is not active
	Lost          uint64 // faces that retiring it would remove
	Packs         []ModelPack
	Nodes         []ModelNode
	Progress      *Recomputation // nil without a migration
	Figures       []ModelFigures
	Rollback      *ModelRollback // nil if there was none
	Proposal      *ModelProposal // nil if there is none

	MayImport bool
	Builtins  []string
	Confirmed bool // the user has authenticated recently enough to upload a file
}

func (*Models) template() string { return "models" }

// ModelPack is a pack in use.
type ModelPack struct {
	Role, Name, SHA256 string
	Dimension          int
}

// ModelNode says for each of Models.Packs why a node has not loaded it. An empty text means that it has.
type ModelNode struct {
	Name, Warning string
	Missing       []string
}

// Recomputation is the progress of giving all stored faces both templates.
type Recomputation struct {
	Finished, Counting                    bool
	Faces, Done, Waiting                  uint64
	WithoutPicture, BlockedWithoutPicture uint64
	PerSecond                             float64
	End                                   time.Time
	Problem                               string
}

// ModelFigures compares the old and the new pack on the same sessions.
type ModelFigures struct {
	Name string
	Rows []Pair
}

// ModelRollback is an automatic rollback.
type ModelRollback struct {
	Reason string
	At     time.Time
}

// ModelProposal is a step that waits for four-eyes approval.
type ModelProposal struct {
	Step, Text, By    string
	At                time.Time
	Own               bool   // the user proposed it
	WhyNot            string // the user cannot approve it
	Percent, BudgetMs int64  // of a canary
}

// Promotion is the page that shows each tenant's dry run before a promotion.
type Promotion struct {
	Pack     string
	Revision uint64
	Proposal *ModelProposal
	Tenants  []TenantDryRun
}

func (*Promotion) template() string { return "promotion" }

// TenantDryRun says what a promotion would change for one tenant.
type TenantDryRun struct {
	Name, ID, Before, After string
	Thresholds              []Comparison // This is before, Other after
	Faces, FacesLeft        int64
	Figures                 []ModelFigures
	Warnings                []string
}
