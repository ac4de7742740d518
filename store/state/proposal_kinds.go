package state

import (
	"fmt"
	"time"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
)

// ProposalKind is an operation that needs a second person. The four-eyes check takes one, so no operation can use it without
// being registered here. The console, the API and the command line list what waits from this register.
type ProposalKind int

// The kinds of proposal. The state stores their names, not these numbers.
const (
	ProposedRules ProposalKind = iota + 1
	ProposedSettings
	ProposedRetention
	ProposedTrust
	ProposedListVersion
	ProposedListUndo
	ProposedDetachment
	ProposedUserDeletion
	ProposedImport
	ProposedImportUndo
	ProposedCanary
	ProposedModelPromotion
	ProposedBackup
	ProposedTenantDeletion
	ProposedTenantExport
	ProposedTimeReset
	ProposedDecision
	ProposedAcceptance
	ProposedReversal
	ProposedStandbyPromotion
	ProposedDismissal
	ProposedVouching
	ProposedScreeningElsewhere
	ProposedListWaiver
	ProposedClient
	ProposedClientKey
	ProposedUser
	ProposedProvider
	ProposedTokenIssuer
	ProposedWebhook
	ProposedBackupStop
	ProposedHoldEnd
	ProposedErasure
	ProposedBackdating
	ProposedUnlinking
	ProposedAttachmentRemoval
	ProposedUnblocking
	ProposedSlot
	ProposedSealPolicy
	ProposedTenantKey
	ProposedWebhookRemoval
	ProposedMonitoringEnd
	endOfProposalKinds
)

// ProposalSpec registers a kind of proposal.
type ProposalSpec struct {
	Name  string // in the API
	Title string
	// TTL is how long it waits. Apply depends on it, so another value needs a new command version.
	TTL time.Duration

	// These name operations of the API, from which the roles follow.
	Propose []string // empty if Approve also proposes
	Read    string   // whoever may call it sees the proposal
	Approve string
	Body    string // of the call to Approve, if the route does not say all
	Role    string // that the approver needs, if not every caller of Approve may approve

	// IsHeld is set if the proposal holds the command of the act itself.
	IsHeld bool

	command     string        // that approves it, if that is done in a case, whose id is {args}
	earlyTTL    time.Duration // before sinceProposalLife, when most kinds do not expire
	ownApproval Refusal       // the answer if the proposer tries to approve

	isOfCluster bool // any tenant's platform administrator may propose it, and the system log has its events

	// findInCase is set for votes and judgements, which stay in their case. It returns them, lapsed or not.
	findInCase func(r db.Scanner, c *command.Case) ([]Pending, error)
}

// untilDecided is the TTL of votes. A case has its own deadline, and due diligence can take weeks.
const untilDecided time.Duration = 0

// Spec returns the registration of a kind.
func (k ProposalKind) Spec() ProposalSpec {
	switch k {
	case ProposedRules:
		return ProposalSpec{
			Name:        "rules",
			Title:       "Change the rules",
			TTL:         ProposalTTL,
			Propose:     []string{"changeRules", "undoRules"},
			Read:        "getRules",
			Approve:     "approveRules",
			ownApproval: OwnChange,
		}
	case ProposedSettings:
		return ProposalSpec{
			Name:        "settings",
			Title:       "Change the settings",
			TTL:         ProposalTTL,
			Propose:     []string{"changeSettings", "undoSettings"},
			Read:        "getSettings",
			Approve:     "approveSettings",
			ownApproval: OwnChange,
		}
	case ProposedRetention:
		return ProposalSpec{
			Name:        "retention",
			Title:       "Change the retention periods",
			TTL:         ProposalTTL,
			Propose:     []string{"setRetention", "undoRetention"},
			Read:        "getRetention",
			Approve:     "approveRetention",
			ownApproval: SamePerson,
		}
	case ProposedTrust:
		return ProposalSpec{
			Name:        "trust",
			Title:       "Change the trust store",
			TTL:         ProposalTTL,
			Propose:     []string{"changeTrust"},
			Read:        "getTrust",
			Approve:     "approveTrust",
			ownApproval: OwnChange,
		}
	case ProposedListVersion:
		return ProposalSpec{
			Name:        "list_version",
			Title:       "Activate a version of a screening list",
			TTL:         ProposalTTL,
			Read:        "getLists",
			Approve:     "activateList",
			ownApproval: SecondPerson,
		}
	case ProposedListUndo:
		return ProposalSpec{
			Name:        "list_undo",
			Title:       "Undo a version of a screening list",
			TTL:         ProposalTTL,
			Read:        "getLists",
			Approve:     "undoList",
			earlyTTL:    24 * time.Hour,
			ownApproval: SecondPerson,
		}
	case ProposedDetachment:
		return ProposalSpec{
			Name:        "detachment",
			Title:       "Detach a verification",
			TTL:         ProposalTTL,
			Read:        "listCases",
			Approve:     "detachSession",
			Body:        `{"step":"approve"}`,
			Role:        "compliance",
			ownApproval: OwnChange,
		}
	case ProposedUserDeletion:
		return ProposalSpec{
			Name:        "user_deletion",
			Title:       "Delete a former user",
			TTL:         ProposalTTL,
			Read:        "deleteUser",
			Approve:     "deleteUser",
			Body:        `{"step":"approve"}`,
			ownApproval: OwnChange,
		}
	case ProposedImport:
		return ProposalSpec{
			Name:        "import",
			Title:       "Import of customers",
			TTL:         ProposalTTL,
			Read:        "listCustomerImports",
			Approve:     "changeCustomerImport",
			ownApproval: OwnChange,
		}
	case ProposedImportUndo:
		return ProposalSpec{
			Name:        "import_undo",
			Title:       "Undo an import of customers",
			TTL:         ProposalTTL,
			Read:        "listCustomerImports",
			Approve:     "changeCustomerImport",
			ownApproval: OwnChange,
		}
	case ProposedCanary:
		return ProposalSpec{
			Name:        "model_canary",
			Title:       "Start a canary of a model pack",
			TTL:         ProposalTTL,
			Read:        "getModels",
			Approve:     "canaryModels",
			ownApproval: OwnChange,
			isOfCluster: true,
		}
	case ProposedModelPromotion:
		return ProposalSpec{
			Name:        "model_promotion",
			Title:       "Promote a model pack",
			TTL:         ProposalTTL,
			Read:        "getModels",
			Approve:     "promoteModels",
			ownApproval: OwnChange,
			isOfCluster: true,
		}
	case ProposedBackup:
		return ProposalSpec{
			Name:        "backup",
			Title:       "Change the backup's target or recovery secret",
			TTL:         ProposalTTL,
			Propose:     []string{"enableBackup", "changeBackupSecret"},
			Read:        "approveBackupChange",
			Approve:     "approveBackupChange",
			ownApproval: OwnChange,
			isOfCluster: true,
		}
	case ProposedTenantDeletion:
		return ProposalSpec{
			Name:        "tenant_deletion",
			Title:       "Delete a tenant",
			TTL:         ProposalTTL,
			Propose:     []string{"requestTenantAction"},
			Read:        "listTenants",
			Approve:     "approveTenantAction",
			earlyTTL:    ProposalTTL,
			ownApproval: OwnChange,
			isOfCluster: true,
		}
	case ProposedTenantExport:
		return ProposalSpec{
			Name:        "tenant_export",
			Title:       "Export a tenant",
			TTL:         ProposalTTL,
			Propose:     []string{"requestTenantAction"},
			Read:        "listTenants",
			Approve:     "approveTenantAction",
			earlyTTL:    ProposalTTL,
			ownApproval: OwnChange,
			isOfCluster: true,
		}
	case ProposedTimeReset:
		return ProposalSpec{
			Name:        "time_reset",
			Title:       "Reset the cluster's time",
			TTL:         ProposalTTL,
			Read:        "resetTime",
			Approve:     "resetTime",
			ownApproval: OwnChange,
			isOfCluster: true,
		}
	case ProposedDecision:
		return ProposalSpec{
			Name:        "second_review",
			Title:       "Second review",
			TTL:         untilDecided,
			Read:        "listCases",
			Approve:     "decideCase",
			command:     "gatehouse case claim {args} && gatehouse case decide {args} --outcome OUTCOME --reason REASON",
			ownApproval: SamePerson,
			findInCase:  pendingVote,
		}
	case ProposedAcceptance:
		return ProposalSpec{
			Name:        "second_approval",
			Title:       "Second approval",
			TTL:         untilDecided,
			Read:        "listCases",
			Approve:     "decideCase",
			command:     "gatehouse case claim {args} && gatehouse case decide {args} --outcome approved --reason REASON",
			ownApproval: SamePerson,
			findInCase:  pendingVote,
		}
	case ProposedReversal:
		return ProposalSpec{
			Name:        "reversal",
			Title:       "Reverse a true match",
			TTL:         ProposalTTL,
			Read:        "judgeHit",
			Approve:     "judgeHit",
			command:     "gatehouse case claim {args} && gatehouse case judge {args} --list LIST --entry ENTRY --judgement false_positive",
			ownApproval: OwnChange,
			findInCase:  pendingReversals,
		}
	case ProposedStandbyPromotion: // A standby has no log and no API, so it keeps and lists these itself.
		return ProposalSpec{
			Name:        "standby_promotion",
			Title:       "Promote the standby",
			TTL:         30 * time.Minute, // after that, somebody may have started the old site again
			ownApproval: ApproverRelated,
		}
	case ProposedDismissal:
		return ProposalSpec{
			Name:        "dismissal",
			Title:       "Dismiss a confirmed finding",
			TTL:         ProposalTTL,
			Read:        "dismissFinding",
			Approve:     "dismissFinding",
			Role:        "compliance",
			ownApproval: OwnChange,
		}
	case ProposedVouching:
		return heldKind("vouching", "Let a key vouch for selfies", "setClientLimits")
	case ProposedScreeningElsewhere:
		return heldKind("screening_elsewhere", "Record that the bank screens elsewhere", "setScreeningElsewhere")
	case ProposedListWaiver:
		return heldKind("list_waiver", "Approve customers for a week without a current sanctions list", "waiveLists")
	case ProposedClient:
		return heldKind("client", "Create an API client that decides or vouches", "createClient")
	case ProposedClientKey:
		return heldKind("client_key", "Give an API client a new key", "rotateClientKey")
	case ProposedUser:
		spec := heldKind("user", "Invite, reset or promote a user", "inviteUser", "changeUser", "resetUser")
		spec.TTL = 24 * time.Hour // like the invitation link
		return spec
	case ProposedProvider:
		return heldKind("provider", "Change who signs in your staff", "setProvider")
	case ProposedTokenIssuer:
		return heldKind("token_issuer", "Change whose access tokens are accepted", "setTokenIssuer")
	case ProposedWebhook:
		return heldKind("webhook", "Add or change a webhook", "addWebhook", "changeWebhook")
	case ProposedBackupStop:
		return heldKind("backup_stop", "Stop a backup", "disableBackup")
	case ProposedHoldEnd:
		return heldKind("hold_end", "Lift or shorten a legal hold", "clearHold", "setHold")
	case ProposedErasure:
		return heldKind("erasure", "Erase a person", "eraseSubject")
	case ProposedBackdating:
		spec := heldKind("backdating", "Backdate the end of a relationship", "setRelationship")
		spec.Read = "eraseSubject" // operators report relationships too, but only compliance can backdate them
		spec.Role = "compliance"
		return spec
	case ProposedUnlinking:
		return heldKind("unlinking", "Separate a record from a person with a finding", "unlinkSubject")
	case ProposedAttachmentRemoval:
		return heldKind("attachment_removal", "Remove an attached file", "removeAttachment")
	case ProposedUnblocking:
		return heldKind("unblocking", "Remove a face from the blocklist", "removeBlocked")
	case ProposedSlot:
		return heldKind("slot", "Add a way to unseal", "addSlot")
	case ProposedSealPolicy:
		return heldKind("seal_policy", "Allow nodes without an HSM", "setSealPolicy")
	case ProposedTenantKey:
		return heldKind("tenant_key", "Remove or replace a tenant's key in the HSM", "removeTenantKey", "setTenantKey")
	case ProposedWebhookRemoval:
		return heldKind("webhook_removal", "Delete a webhook", "removeWebhook")
	case ProposedMonitoringEnd:
		return heldKind("monitoring_end", "Stop screening a monitored customer", "endMonitoring")
	}
	panic(fmt.Sprintf("state: register proposal kind %d in ProposalKind.Spec", k))
}

// heldKind registers an act whose command is held. Whoever may call the operation that proposes it may also approve it.
func heldKind(name, title string, operations ...string) ProposalSpec {
	return ProposalSpec{
		Name:        name,
		Title:       title,
		TTL:         ProposalTTL,
		Propose:     operations,
		Read:        operations[0],
		Approve:     operations[0],
		IsHeld:      true,
		ownApproval: OwnChange,
	}
}

// ProposalKinds returns all kinds.
func ProposalKinds() (all []ProposalKind) {
	for kind := ProposedRules; kind < endOfProposalKinds; kind++ {
		all = append(all, kind)
	}
	return all
}

// kindOf returns the kind of a stored proposal, or 0 if none has its name.
func kindOf(open *command.OpenProposal) ProposalKind {
	for kind := ProposedRules; kind < endOfProposalKinds; kind++ {
		if kind.Spec().Name == open.Kind {
			return kind
		}
	}
	return 0
}

// countsInTrials reports whether the kind takes two people also where proposals take effect at once. Judging a case does.
func (k ProposalKind) countsInTrials() bool {
	return k == ProposedDecision || k == ProposedAcceptance || k == ProposedReversal
}

// Deadline returns the kind's TTL in words, for help texts.
func (k ProposalKind) Deadline() string {
	ttl := k.Spec().TTL
	if ttl < 2*time.Hour {
		return fmt.Sprintf("%.0f minutes", ttl.Minutes())
	}
	return fmt.Sprintf("%.0f hours", ttl.Hours())
}

// ProposalTTL returns how long a kind waits at the active version, or 0 if it does not expire.
func (v *View) ProposalTTL(kind ProposalKind) time.Duration {
	if rule.IsLegacy(v, sinceProposalLife) {
		return kind.Spec().earlyTTL
	}
	return kind.Spec().TTL
}
