package table

import (
	"slices"

	"google.golang.org/protobuf/proto"
)

// ExportForm says what becomes of a table's rows in a tenant's export, and when that is unpacked.
type ExportForm int

// The forms of export. Those that begin with ExportPer become JSON, in the folder of what they name.
const (
	exportNothing  ExportForm = iota + 1 // the rows belong to no tenant
	exportEvents                         // the export has the audit events instead, from which the rows follow
	ExportOmitted                        // only an import needs the rows
	ExportBlobs                          // the rows name the files that follow them
	ExportOpenings                       // the rows are unpacked beside the audit events that they open
	ExportPerTenant
	ExportPerSubject
	ExportPerSession
	ExportPerList
	ExportPerLog
)

// Reasons for which a table is not unpacked. The receiver of the export reads them.
const (
	anIndex       = "an index of other records"
	aQueue        = "a queue of the cluster's work"
	webhookEvents = "undelivered webhook events"
	counters      = "counters and statistics"
	signIns       = "sign-ins to the console"
	housekeeping  = "the progress of the cluster's background tasks and key rotations"
)

// ExportRule is a table's declaration of how it is exported.
type ExportRule struct {
	Form ExportForm
	// Reason says why the form is ExportOmitted.
	Reason string
	// File takes the rows: one if it ends in .json, and one on each line if it ends in .jsonl.
	File string
	// Key names the leading parts of a row's key, after the tenant. "subject" and "session" say whose the row is, and any
	// other becomes a member of its JSON.
	Key []string

	message proto.Message
}

// NewMessage returns an empty message of the table's type, or nil if its rows do not become JSON.
func (r ExportRule) NewMessage() proto.Message { return proto.Clone(r.message) }

// ExportRules returns the rules of all tables that an export can have, by their names.
func ExportRules() map[string]ExportRule {
	rules := map[string]ExportRule{}
	for _, t := range ExportOrder() {
		rules[t.Name()] = specs[t].onExport
	}
	return rules
}

func (t Table) isExported() bool {
	form := specs[t].onExport.Form
	return form != exportNothing && form != exportEvents
}

func exportAs(form ExportForm) ExportRule { return ExportRule{Form: form} }

func omitted(reason string) ExportRule { return ExportRule{Form: ExportOmitted, Reason: reason} }

func perTenant(message proto.Message, file string) ExportRule {
	return ExportRule{Form: ExportPerTenant, File: file, message: message}
}

func perSubject(message proto.Message, file string, key ...string) ExportRule {
	return ExportRule{Form: ExportPerSubject, File: file, Key: key, message: message}
}

func perSession(message proto.Message, file string, key ...string) ExportRule {
	return ExportRule{Form: ExportPerSession, File: file, Key: key, message: message}
}

func perList(message proto.Message, file string) ExportRule {
	return ExportRule{Form: ExportPerList, File: file, message: message}
}

func perLog(message proto.Message, file string) ExportRule {
	return ExportRule{Form: ExportPerLog, File: file, message: message}
}

// ExportOrder returns the tables whose rows are exported. Subjects and sessions come early, so that a reader knows the
// owner of every later row.
func ExportOrder() []Table {
	all := []Table{Tenants, Subjects, Sessions}
	for _, t := range OfTenants() {
		if t.isExported() && !slices.Contains(all, t) {
			all = append(all, t)
		}
	}
	return all
}
