package state

import "slices"

// table is one bucket of the file. Its number is part of its checksums, so a new table goes last.
type table int

const (
	meta table = iota
	tenants
	clients           // tenant, client
	credentials       // kind of credential, its hash → tenant, client
	subjects          // tenant, subject
	references        // tenant, blind index → subject
	sessions          // tenant, session
	sessionsBySubject // tenant, subject, session → nothing
	results           // tenant, session; for earlier results also the entry that replaced them
	templates         // tenant, session or blocklist entry
	enrolments        // tenant, entry that enrolled
	removals          // tenant, entry that removed ‖ entry that had enrolled
	blocked           // tenant, blocklist entry
	openings          // tenant, subject, log position → sealed openings
	blobs             // name → tenant, session
	jobs              // tenant, session → nothing
	deadlines         // time, kind, tenant, session → nothing
	replays           // principal, SHA-256 of the key
	replaysByTime     // time, principal, SHA-256 of the key → nothing
	heads             // log
	leaves            // log, sequence
	hashes            // log, index of the stored hash
	cosignatures      // log, size ‖ SHA-256 of the witness's key
	members           // node
	invitations       // invitation
	applicants        // tenant, number of the enrolment
	links             // tenant, a person's first subject, linked subject → nothing
	metadata          // tenant, blind index of a pair of metadata ‖ session → nothing
	webhooks          // tenant, webhook
	outbox            // tenant, webhook, event number
	abandonedEvents   // tenant, webhook, event number
	backlogs          // tenant, webhook
	cases             // tenant, session
	queue             // tenant, queue, priority ‖ deadline ‖ session → nothing
	claims            // tenant, queue, end of the lease ‖ session → holder
	queueCounts       // tenant, queue
	users             // tenant, user
	userNames         // tenant, blind index of a name → user
	logins            // tenant, user, SHA-256 of the cookie
	signinBackoffs    // tenant, blind index of a login name → end of the sign-in backoff
	providers         // tenant
	simulatedReviews  // tenant, session → nothing; tests that await a simulated review
	retentions        // tenant
	holds             // tenant, person, person or session
	policies          // tenant, kind, number
	policyStatuses    // tenant, kind
	quotas            // tenant
	usages            // tenant
	lists             // tenant, name of the screening list
	judgements        // tenant, subject, list, entry
	identities        // tenant, session
	raisedHits        // tenant, session, list, entry
	screeningRecords  // tenant, subject, entry that made it ‖ number
	tiered            // name of a blob → TieredBlob
	tierDeletions     // number of a target ‖ name of a blob → nothing
	shards            // tenant, shard → lowest accepted key epoch, and since when
	erasures          // entry ‖ tenant, subject → key epoch and time; erasures that are not final yet
	renewals          // last entry whose erasures the shard rotation covers
	statistics        // tenant, branch, length of the interval ‖ its number → StatisticsRow
	findings          // tenant, subject, session
	sharers           // tenant, index of a document or a list entry ‖ subject → nothing
	revisions         // tenant, subject → number of changes to its standing
	followUps         // tenant, subject → revision at which the follow-up became due
	customerImports   // tenant, import
	erasedReferences  // tenant, day of the erasure ‖ blind index of the reference → nothing
	tableCount
)

// tableSpec is what the features that cross all tables must know about one.
type tableSpec struct {
	name      string
	ownership ownership
	onRestore restoreRule
}

// restoreRule says what a restore to an earlier time does with a table.
type restoreRule int

const (
	// rolledBack rows return to that time, except where the restore repeats an erasure or a detachment.
	rolledBack restoreRule = iota + 1
	// takenFromNewest rows stay as they are today.
	takenFromNewest
	// merged rows are chosen from both times by a step of mergeNewest, which the table's comment names.
	merged
)

var tableSpecs = [tableCount]tableSpec{
	meta:              {"meta", ownedByMetaKey, merged},      // mergeMeta
	tenants:           {"tenants", ownedByPrefix, merged},    // mergeTenants
	clients:           {"clients", ownedByPrefix, merged},    // mergeClients
	credentials:       {"credentials", ownedByValue, merged}, // mergeClients
	subjects:          {"subjects", ownedByPrefix, merged},   // mergeSubjects
	references:        {"references", ownedByPrefix, rolledBack},
	sessions:          {"sessions", ownedByPrefix, rolledBack},
	sessionsBySubject: {"by_subject", ownedByPrefix, rolledBack},
	results:           {"results", ownedByPrefix, rolledBack},
	templates:         {"templates", ownedByPrefix, rolledBack},
	enrolments:        {"enrolments", ownedByPrefix, rolledBack},
	removals:          {"removals", ownedByPrefix, rolledBack},
	blocked:           {"blocked", ownedByPrefix, rolledBack},
	openings:          {"openings", ownedByPrefix, merged}, // mergeOpenings
	blobs:             {"blobs", ownedByValue, merged},     // mergeLists, mergeTrust
	jobs:              {"jobs", ownedByPrefix, rolledBack},
	deadlines:         {"deadlines", ownedByDeadline, merged}, // with the rows that they are for
	replays:           {"replays", ownedByRequest, rolledBack},
	replaysByTime:     {"replays_by_time", ownedByRequest, rolledBack},
	heads:             {"heads", ownedByLog, takenFromNewest}, // the audit logs also record the changes that are undone
	leaves:            {"leaves", ownedByLog, takenFromNewest},
	hashes:            {"hashes", ownedByLog, takenFromNewest},
	cosignatures:      {"cosignatures", ownedByLog, takenFromNewest},
	members:           {"members", ownedByCluster, takenFromNewest}, // erasure certificates must name every node that has had the keys
	invitations:       {"invitations", ownedByCluster, merged},      // dropInvitations
	applicants:        {"applicants", ownedByPrefix, rolledBack},
	links:             {"links", ownedByPrefix, merged}, // mergeUnlinks
	metadata:          {"metadata", ownedByPrefix, rolledBack},
	webhooks:          {"webhooks", ownedByPrefix, merged}, // mergeWebhooks
	outbox:            {"outbox", ownedByPrefix, merged},   // mergeWebhooks
	abandonedEvents:   {"given_up", ownedByPrefix, merged}, // mergeWebhooks
	backlogs:          {"backlogs", ownedByPrefix, merged}, // mergeWebhooks
	cases:             {"cases", ownedByPrefix, rolledBack},
	queue:             {"case_queue", ownedByPrefix, rolledBack},
	claims:            {"case_claims", ownedByPrefix, rolledBack},
	queueCounts:       {"desks", ownedByPrefix, rolledBack},
	users:             {"users", ownedByPrefix, merged},      // mergeUsers
	userNames:         {"user_names", ownedByPrefix, merged}, // mergeUsers
	logins:            {"logins", ownedByPrefix, merged},     // mergeUsers
	signinBackoffs:    {"slowed", ownedByPrefix, rolledBack},
	providers:         {"providers", ownedByPrefix, merged}, // mergeProviders
	simulatedReviews:  {"awaited", ownedByPrefix, rolledBack},
	retentions:        {"retention", ownedByPrefix, merged}, // mergeRetention
	holds:             {"holds", ownedByPrefix, merged},     // mergeHolds
	policies:          {"policies", ownedByPrefix, merged},  // mergePolicies
	policyStatuses:    {"standings", ownedByPrefix, rolledBack},
	quotas:            {"quotas", ownedByPrefix, rolledBack},
	usages:            {"usages", ownedByPrefix, rolledBack},
	lists:             {"lists", ownedByPrefix, merged}, // mergeLists
	judgements:        {"judgements", ownedByPrefix, rolledBack},
	identities:        {"identities", ownedByPrefix, rolledBack},
	raisedHits:        {"raised", ownedByPrefix, rolledBack},
	screeningRecords:  {"screening_history", ownedByPrefix, rolledBack},
	tiered:            {"tiered", ownedByCluster, merged},         // mergeTier; a row describes the cluster's target, and follows its blob through releaseBlob
	tierDeletions:     {"tier_deletions", ownedByCluster, merged}, // mergeTier
	shards:            {"shards", ownedByPrefix, takenFromNewest},
	erasures:          {"erasures", ownedByErasure, merged}, // mergeErasures
	renewals:          {"renewals", ownedByCluster, takenFromNewest},
	statistics:        {"statistics", ownedByPrefix, rolledBack},
	findings:          {"findings", ownedByPrefix, rolledBack},
	sharers:           {"sharers", ownedByPrefix, rolledBack},
	revisions:         {"revisions", ownedByPrefix, rolledBack},
	followUps:         {"follow_ups", ownedByPrefix, rolledBack},
	customerImports:   {"customer_imports", ownedByPrefix, takenFromNewest},
	erasedReferences:  {"erased_references", ownedByPrefix, takenFromNewest},
}

func (t table) name() string { return tableSpecs[t].name }

func (t table) ownership() ownership { return tableSpecs[t].ownership }

func tableByName(name string) (table, bool) {
	i := slices.IndexFunc(tableSpecs[:], func(s tableSpec) bool { return s.name == name })
	return table(i), i >= 0
}
