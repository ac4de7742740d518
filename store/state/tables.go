package state

import (
	"slices"

	"gatehouse/store/command"
)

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
	persons           // tenant, subject
	tableCount
)

// firstLateTable is the first table that files with checksums may lack, because it came after them. It has checksums from the start.
const firstLateTable = persons

// lateTablesVersion is the command version from which a file must have the late tables.
const lateTablesVersion = 8

// tableSpec is what the features that cross all tables must know about one.
type tableSpec struct {
	name      string
	ownership ownership
	onRestore restoreRule
	onExport  ExportRule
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
	meta:              {"meta", ownedByMetaKey, merged, omitted(housekeeping)},                                        // mergeMeta
	tenants:           {"tenants", ownedByPrefix, merged, perTenant(&command.Tenant{}, "tenant.json")},                // mergeTenants
	clients:           {"clients", ownedByPrefix, merged, perTenant(&command.Client{}, "settings/clients.jsonl")},     // mergeClients
	credentials:       {"credentials", ownedByValue, merged, omitted(anIndex)},                                        // mergeClients
	subjects:          {"subjects", ownedByPrefix, merged, perSubject(&command.Subject{}, "subject.json", "subject")}, // mergeSubjects
	references:        {"references", ownedByPrefix, rolledBack, omitted(anIndex)},
	sessions:          {"sessions", ownedByPrefix, rolledBack, perSession(&command.Session{}, "session.json", "session")},
	sessionsBySubject: {"by_subject", ownedByPrefix, rolledBack, omitted(anIndex)},
	results:           {"results", ownedByPrefix, rolledBack, perSession(&command.Result{}, "result.json", "session")},
	templates:         {"templates", ownedByPrefix, rolledBack, perSession(&command.Template{}, "template.json", "session")},
	enrolments:        {"enrolments", ownedByPrefix, rolledBack, omitted(anIndex)},
	removals:          {"removals", ownedByPrefix, rolledBack, omitted(anIndex)},
	blocked:           {"blocked", ownedByPrefix, rolledBack, perSubject(&command.Blocked{}, "blocklist-entry.json")},
	openings:          {"openings", ownedByPrefix, merged, exportAs(ExportOpenings)}, // mergeOpenings
	blobs:             {"blobs", ownedByValue, merged, exportAs(ExportBlobs)},        // mergeLists, mergeTrust
	jobs:              {"jobs", ownedByPrefix, rolledBack, omitted(aQueue)},
	deadlines:         {"deadlines", ownedByDeadline, merged, omitted(aQueue)}, // with the rows that they are for
	replays:           {"replays", ownedByRequest, rolledBack, exportAs(exportNothing)},
	replaysByTime:     {"replays_by_time", ownedByRequest, rolledBack, exportAs(exportNothing)},
	heads:             {"heads", ownedByLog, takenFromNewest, exportAs(exportEvents)}, // the logs also record what is undone
	leaves:            {"leaves", ownedByLog, takenFromNewest, exportAs(exportEvents)},
	hashes:            {"hashes", ownedByLog, takenFromNewest, exportAs(exportEvents)},
	cosignatures:      {"cosignatures", ownedByLog, takenFromNewest, perLog(&command.Cosignature{}, "cosignatures.jsonl")},
	members:           {"members", ownedByCluster, takenFromNewest, exportAs(exportNothing)}, // erasure certificates name every past key holder
	invitations:       {"invitations", ownedByCluster, merged, exportAs(exportNothing)},      // dropInvitations
	applicants:        {"applicants", ownedByPrefix, rolledBack, omitted(anIndex)},
	links:             {"links", ownedByPrefix, merged, omitted(anIndex)}, // mergeUnlinks
	metadata:          {"metadata", ownedByPrefix, rolledBack, omitted(anIndex)},
	webhooks:          {"webhooks", ownedByPrefix, merged, perTenant(&command.Webhook{}, "settings/webhooks.jsonl")}, // mergeWebhooks
	outbox:            {"outbox", ownedByPrefix, merged, omitted(webhookEvents)},                                     // mergeWebhooks
	abandonedEvents:   {"given_up", ownedByPrefix, merged, omitted(webhookEvents)},                                   // mergeWebhooks
	backlogs:          {"backlogs", ownedByPrefix, merged, omitted(counters)},                                        // mergeWebhooks
	cases:             {"cases", ownedByPrefix, rolledBack, perSession(&command.Case{}, "case.json", "session")},
	queue:             {"case_queue", ownedByPrefix, rolledBack, omitted(aQueue)},
	claims:            {"case_claims", ownedByPrefix, rolledBack, omitted(aQueue)},
	queueCounts:       {"desks", ownedByPrefix, rolledBack, omitted(counters)},
	users:             {"users", ownedByPrefix, merged, perTenant(&command.User{}, "settings/users.jsonl")}, // mergeUsers
	userNames:         {"user_names", ownedByPrefix, merged, omitted(anIndex)},                              // mergeUsers
	logins:            {"logins", ownedByPrefix, merged, omitted(signIns)},                                  // mergeUsers
	signinBackoffs:    {"slowed", ownedByPrefix, rolledBack, omitted(signIns)},
	providers:         {"providers", ownedByPrefix, merged, perTenant(&command.Provider{}, "settings/providers.jsonl")}, // mergeProviders
	simulatedReviews:  {"awaited", ownedByPrefix, rolledBack, omitted(aQueue)},
	retentions:        {"retention", ownedByPrefix, merged, perTenant(&command.Retention{}, "settings/retention.jsonl")}, // mergeRetention
	holds:             {"holds", ownedByPrefix, merged, perSubject(&command.Hold{}, "holds.jsonl")},                      // mergeHolds
	policies:          {"policies", ownedByPrefix, merged, perTenant(&command.Policy{}, "settings/policies.jsonl")},      // mergePolicies
	policyStatuses:    {"standings", ownedByPrefix, rolledBack, perTenant(&command.Standing{}, "settings/standings.jsonl")},
	quotas:            {"quotas", ownedByPrefix, rolledBack, perTenant(&command.Quota{}, "settings/quotas.jsonl")},
	usages:            {"usages", ownedByPrefix, rolledBack, omitted(counters)},
	lists:             {"lists", ownedByPrefix, merged, perList(&command.List{}, "list.json")}, // mergeLists
	judgements:        {"judgements", ownedByPrefix, rolledBack, perSubject(&command.Judgement{}, "judgements.jsonl", "subject", "list", "entry")},
	identities:        {"identities", ownedByPrefix, rolledBack, perSession(&command.Identity{}, "identity.json", "session")},
	raisedHits:        {"raised", ownedByPrefix, rolledBack, perSession(&command.Raised{}, "later-hits.jsonl", "session")},
	screeningRecords:  {"screening_history", ownedByPrefix, rolledBack, perSubject(&command.ScreeningRecord{}, "screening-history.jsonl", "subject")},
	tiered:            {"tiered", ownedByCluster, merged, exportAs(exportNothing)},         // mergeTier; a row follows its blob through releaseBlob
	tierDeletions:     {"tier_deletions", ownedByCluster, merged, exportAs(exportNothing)}, // mergeTier
	shards:            {"shards", ownedByPrefix, takenFromNewest, omitted(housekeeping)},
	erasures:          {"erasures", ownedByErasure, merged, omitted(housekeeping)}, // mergeErasures
	renewals:          {"renewals", ownedByCluster, takenFromNewest, exportAs(exportNothing)},
	statistics:        {"statistics", ownedByPrefix, rolledBack, omitted(counters)},
	findings:          {"findings", ownedByPrefix, rolledBack, perSession(&command.Finding{}, "finding.json", "subject", "session")},
	sharers:           {"sharers", ownedByPrefix, rolledBack, omitted(anIndex)},
	revisions:         {"revisions", ownedByPrefix, rolledBack, omitted(counters)},
	followUps:         {"follow_ups", ownedByPrefix, rolledBack, omitted(aQueue)},
	customerImports:   {"customer_imports", ownedByPrefix, takenFromNewest, perTenant(&command.CustomerImport{}, "customer-imports.jsonl")},
	erasedReferences:  {"erased_references", ownedByPrefix, takenFromNewest, omitted(anIndex)},
	persons:           {"persons", ownedByPrefix, rolledBack, perSubject(&command.Person{}, "record.json", "subject")},
}

func (t table) name() string { return tableSpecs[t].name }

func (t table) ownership() ownership { return tableSpecs[t].ownership }

func tableByName(name string) (table, bool) {
	i := slices.IndexFunc(tableSpecs[:], func(s tableSpec) bool { return s.name == name })
	return table(i), i >= 0
}

// maxValue is far above the longest row, a case with all its steps and comments.
const maxValue = 4 << 20
