package restore

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Note describes one way in which a state that was restored to an earlier time differs from what an
// operator expects: a later change that stays, or something created later that is gone and may be needed. It
// contains no personal data.
type Note struct {
	Kind   string `json:"kind"`
	Tenant string `json:"tenant,omitempty"` // empty if the note is about the cluster itself
	ID     string `json:"id,omitempty"`
	More   int    `json:"more,omitempty"` // in an item without ID, the number of unlisted items of this kind and tenant
	Text   string `json:"text"`
}

// String formats the item as one human-readable line.
func (n Note) String() string {
	if about := strings.TrimSpace(n.Tenant + " " + n.ID); about != "" {
		return about + ": " + n.Text
	}
	return n.Text
}

// A reportKind groups items. Its order is that of the report, the most urgent first.
type reportKind int

const (
	heldErased reportKind = iota
	holdGone
	holdRestored
	holdExpired
	holdKept
	tenantDeleted
	subjectErased
	subjectExpired
	faceRetired
	impostorKept
	sessionDetached
	subjectUnlinked
	picturesDeleted
	relationshipKept
	notesKept
	blocklistRemoved
	blocklistGone
	clientRevoked
	clientKept
	clientGone
	branchGone
	userKept
	userGone
	providerKept
	providerGone
	webhookKept
	webhookRemoved
	webhookGone
	tenantKept
	customerImportKept
	importDropped
	retentionKept
	retentionGone
	listKept
	listGone
	trustKept
	trustGone
	proposalGone
	policyGone
	quotaGone
	modelsGone
	backupKept
	keysKept
	clusterKept
	signedOut
	auditKept
)

// reportKinds holds the name of each kind and, for kinds that can have millions of items, the text that
// summarises the unlisted ones.
var reportKinds = [...]struct{ name, rest string }{
	heldErased:         {name: "held_subject_erased"},
	holdGone:           {name: "hold_gone"},
	holdRestored:       {name: "hold_restored"},
	holdExpired:        {name: "hold_expired"},
	holdKept:           {name: "hold_kept"},
	tenantDeleted:      {name: "tenant_deleted"},
	subjectErased:      {"subject_erased", "subjects stay erased"},
	subjectExpired:     {"subject_deleted_by_retention", "subjects stay deleted by retention"},
	faceRetired:        {"face_retired", "faces stay retired"},
	impostorKept:       {"impostor_kept", "later records of impostors stay"},
	sessionDetached:    {"session_detached", "sessions stay detached"},
	subjectUnlinked:    {"subject_unlinked", "subjects stay unlinked"},
	picturesDeleted:    {"pictures_deleted", "sessions may lack pictures"},
	relationshipKept:   {"relationship_kept", "relationships stay as they were set later"},
	notesKept:          {"notes_kept", "customers keep later ratings, reviews or withdrawals of consent"},
	blocklistRemoved:   {name: "blocklist_entry_removed"},
	blocklistGone:      {name: "blocklist_entry_gone"},
	clientRevoked:      {name: "client_revoked"},
	clientKept:         {name: "client_kept"},
	clientGone:         {name: "client_gone"},
	branchGone:         {name: "branch_gone"},
	userKept:           {name: "user_kept"},
	userGone:           {name: "user_gone"},
	providerKept:       {name: "identity_provider_kept"},
	providerGone:       {name: "identity_provider_gone"},
	webhookKept:        {name: "webhook_kept"},
	webhookRemoved:     {name: "webhook_removed"},
	webhookGone:        {name: "webhook_gone"},
	customerImportKept: {name: "customer_import_kept"},
	tenantKept:         {name: "tenant_kept"},
	importDropped:      {name: "import_dropped"},
	retentionKept:      {name: "retention_kept"},
	retentionGone:      {name: "retention_gone"},
	listKept:           {name: "list_kept"},
	listGone:           {name: "list_gone"},
	trustKept:          {name: "trust_store_kept"},
	trustGone:          {name: "trust_change_gone"},
	proposalGone:       {name: "proposal_gone"},
	policyGone:         {name: "policy_gone"},
	quotaGone:          {name: "quota_gone"},
	modelsGone:         {name: "models_gone"},
	backupKept:         {name: "backup_kept"},
	keysKept:           {name: "keys_kept"},
	clusterKept:        {name: "cluster_kept"},
	signedOut:          {name: "signed_out"},
	auditKept:          {name: "audit_log_kept"},
}

// These limits apply to each kind and tenant. Unlisted items can be found in the audit log.
const (
	maxReported     = 1000
	maxReportedBulk = 20
)

// A report collects the items of MergeNewest in bounded memory.
type report map[reportGroup]*reportItems

type reportGroup struct {
	kind   reportKind
	tenant string
}

type reportItems struct {
	listed []Note
	more   int
}

// add records an item, unless the same one is listed already.
func (r report) add(kind reportKind, tenant, id, text string) {
	items := r[reportGroup{kind, tenant}]
	if items == nil {
		items = &reportItems{}
		r[reportGroup{kind, tenant}] = items
	}
	limit := maxReported
	if reportKinds[kind].rest != "" {
		limit = maxReportedBulk
	}
	switch item := (Note{Kind: reportKinds[kind].name, Tenant: tenant, ID: id, Text: text}); {
	case slices.Contains(items.listed, item):
	case len(items.listed) < limit:
		items.listed = append(items.listed, item)
	default:
		items.more++
	}
}

// sortedItems returns the items by kind, tenant and id.
func (r report) sortedItems() []Note {
	groups := slices.SortedFunc(maps.Keys(r), func(a, b reportGroup) int {
		return cmp.Or(cmp.Compare(a.kind, b.kind), cmp.Compare(a.tenant, b.tenant))
	})
	var all []Note
	for _, g := range groups {
		items, kind := r[g], reportKinds[g.kind]
		slices.SortStableFunc(items.listed, func(a, b Note) int { return cmp.Compare(a.ID, b.ID) })
		all = append(all, items.listed...)
		if items.more > 0 {
			text := fmt.Sprintf("%d more %s; see the audit log.", items.more, cmp.Or(kind.rest, "items of the kind "+kind.name))
			all = append(all, Note{Kind: kind.name, Tenant: g.tenant, More: items.more, Text: text})
		}
	}
	return all
}
