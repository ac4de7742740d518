package report

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"gatehouse/store/audit"
)

// notRecorded stands for a hash that an event lacks, as those of earlier releases do.
const notRecorded = "not recorded"

// countRuleFiles counts a decision under each file of its rules.
func (r *Report) countRuleFiles(l *audit.Leaf) {
	set, _, _ := strings.Cut(l.Req.PolicyVersion, " ")
	r.ruleFiles.add(l, set, "the rule set itself", cmp.Or(dataString(l, "rules_sha256"), notRecorded))
	for _, name := range [...]string{"default", "mandatory"} {
		if sum := dataString(l, name+"_rules_sha256"); sum != "" {
			r.ruleFiles.add(l, set, "built-in "+name+" rules", sum)
		}
	}
}

// countSettings counts a decision under the file of its settings.
func (r *Report) countSettings(l *audit.Leaf) {
	if version := dataString(l, "settings"); version != "" {
		r.settingsFiles.add(l, version, cmp.Or(dataString(l, "settings_sha256"), notRecorded))
	} else {
		r.settingsFiles.add(l, "built-in", "no file")
	}
}

// countLists counts a screening under each of its lists.
func (r *Report) countLists(l *audit.Leaf) {
	for _, fact := range slices.Sorted(maps.Keys(l.Data)) { // sorted, so that a full tally is deterministic
		if name, is := strings.CutPrefix(fact, "list_"); is {
			r.lists.add(l, name, dataString(l, fact), cmp.Or(dataString(l, "content_"+name), notRecorded))
		}
	}
}

func (r *Report) contentSection() section {
	return section{ID: "content", Title: "Rules, settings and lists in force",
		Text: []string{"If a file that you hold has one of these hashes, exactly its content was in force. The auditor's guide gives the commands " +
			"that calculate them."},
		Tables: []table{
			r.ruleFiles.wholeTable("rule-files", "Files of the rules that decided", "No verification was decided.",
				column{"Rule set", code}, column{"File", words}, column{"SHA-256", code}),
			r.settingsFiles.wholeTable("settings-files", "Files of the settings that applied to decisions", "No verification was decided.",
				column{"Version", code}, column{"SHA-256", code}),
			r.lists.wholeTable("lists", "Lists that people were compared with", "Nobody was compared with a list.",
				column{"List", code}, column{"Version", code}, column{"Content", code}),
		}}
}

// wholeTable is like timeTable, but has every row, ordered by the first column and then by time: an auditor looks
// for one hash, however rarely it was used.
func (t *tally) wholeTable(id, caption, empty string, columns ...column) table {
	out := newTable(id, caption, empty, append(columns, column{"Events", number}, column{"First (UTC)", when}, column{"Last (UTC)", when})...)
	for _, k := range slices.SortedFunc(maps.Keys(t.known), func(a, b tallyKey) int {
		return cmp.Or(cmp.Compare(a[0], b[0]), cmp.Compare(t.known[a].first, t.known[b].first), slices.Compare(a[:], b[:]))
	}) {
		r := tallyRow{k, *t.known[k]}
		out.addRow(append(r.keyCells(len(columns)), formatInt(r.n), formatAuditTime(r.first), formatAuditTime(r.last))...)
	}
	if t.others > 0 {
		out.Cut = "Cut: only the first " + formatInt(maxTallyKeys) + " rows are shown. The files in entries/ have the others."
	}
	return out
}
