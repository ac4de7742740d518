package ui

import "time"

// StorageTier is the page of the storage tier, with the form that sets it up. It never shows a secret again.
type StorageTier struct {
	Form
	Enabled   bool
	Platform  bool // the user's tenant runs the cluster, and sees the details
	MayChange bool
	Status    Status
	Problem   string
	AfterDays int
	Scrubbed  time.Time
	Repaired  int64
	Targets   []TierTarget

	Target, Days, AccessKey, Authority string // the form's fields
	TLS12                              bool
}

func (*StorageTier) template() string { return "tier" }

// TierTarget is the current target of the storage tier, or a former one that is being emptied.
type TierTarget struct {
	Address, Size       string
	Current, ReadOnly   bool
	Pictures, Deletions int64
}
