package ui

import (
	"time"
)

// Backups is the page of the cluster's backups.
type Backups struct {
	Enabled   bool
	Platform  bool // the user's tenant runs the cluster, and sees the details
	Copy      bool // the cluster came from a trial restore
	Backups   []Backup
	Standbys  []Standby
	MayChange bool
	// TakesTwo is set if a second person must approve stopping a backup.
	TakesTwo bool
}

func (*Backups) template() string { return "backups" }

// Backup is the status of the first or the second backup.
type Backup struct {
	Second                   bool
	Status                   Status
	Target, Keys             string
	Enabled, Copied, Drilled time.Time
	Lag                      string
	Compared                 bool // Missing is known
	Missing                  int  // pictures
	Problems                 []BackupProblem
}

// Standby is a server at another site that follows the backup.
type Standby struct {
	ID, Name string
	Status   Status
	Lag      string // empty if it is unknown
	Missing  int    // pictures
	Problem  string
}

// BackupProblem is what is wrong with a backup, and what to do about it.
type BackupProblem struct{ What, Next string }

// BackupSetup is the form that enables or moves a backup. It never shows a secret again.
type BackupSetup struct {
	Second       bool
	Replaces     string // the present destination, if any
	Target, Keys string
}

func (*BackupSetup) template() string { return "backup-setup" }

// BackupSecret is the page that shows a new recovery secret, once.
type BackupSecret struct {
	Secret  string
	Enabled bool // there is a backup already
}

func (*BackupSecret) template() string { return "backup-secret" }

// RestorePoints is the page of what the backups hold.
type RestorePoints struct{ Archives []BackupArchive }

func (*RestorePoints) template() string { return "restore-points" }

// BackupArchive is the content of one backup, or the error that reading it gave.
type BackupArchive struct {
	Target, Error string
	Windows       []RestoreWindow
	Parts         []ArchivePart
}

// RestoreWindow is a range of times to which a backup can be restored.
type RestoreWindow struct{ From, Until time.Time }

// ArchivePart is one kind of file in a backup.
type ArchivePart struct {
	Name, Size string
	Files      int64
}

// StorageTier is the page of the storage tier, with the form that sets it up. It never shows a secret again.
type StorageTier struct {
	Enabled   bool
	Platform  bool // the user's tenant runs the cluster, and sees the details
	MayChange bool
	Status    Status
	Problem   string
	AfterDays int
	Scrubbed  time.Time
	Repaired  int64
	Targets   []TierTarget

	Target, Days string // the form's fields
}

func (*StorageTier) template() string { return "tier" }

// TierTarget is the current target of the storage tier, or a former one that is being emptied.
type TierTarget struct {
	Address, Size       string
	Current, ReadOnly   bool
	Pictures, Deletions int64
}
