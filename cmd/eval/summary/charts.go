package summary

import "strings"

// charts returns the plots by the names of their files.
func charts() map[string]chart {
	var groups []row
	for _, g := range []string{"Black", "East Asian", "Indian", "Latino", "Middle Eastern", "Southeast Asian", "White"} {
		key := "accuracy/fmr_" + strings.ToLower(strings.ReplaceAll(g, " ", "_"))
		groups = append(groups, newRow(g, key+"_female", key+"_male"))
	}
	stage := func(label, name string) row {
		return newRow(label, "service/p95_"+name+"_ms", "service/p95_"+name+"_saturated_ms")
	}
	writes := func(clients string) row {
		return newRow(clients+" at a time", "cluster/cluster_writes_"+clients+"_gatehouse", "cluster/cluster_writes_"+clients+"_etcd")
	}
	search := func(label, size string) row {
		return newRow(label, "gallery/gallery_ms_p50_"+size, "gallery/gallery_ms_p99_"+size)
	}
	return map[string]chart{
		"approvals": {title: "Whole verifications that are approved without a review", across: "approved, %", down: "kind of attempt", rows: []row{
			newRow("honest customers", "decisions/honest_accepted"),
			newRow("impostors", "decisions/impostors_accepted"),
			newRow("portrait copied as the selfie", "decisions/copied_portraits_accepted"),
			newRow("altered documents", "decisions/forgeries_accepted"),
			newRow("photocopied documents", "decisions/photocopies_accepted"),
			newRow("documents on a screen", "decisions/screens_accepted"),
		}},
		"false-matches": {title: "False matches within a group and sex", across: "false matches per 1,000 pairs, with 95 % intervals",
			down: "group in FairFace", series: []string{"women", "men"}, rows: groups},
		"search-misses": {title: "Returning faces that the duplicate search misses", across: "missed at the default threshold, %",
			down: "faces enrolled", rows: []row{
				newRow("about 1,000 real faces", "accuracy/openset_default_fnir_pct"),
				newRow("plus 10,000 synthetic", "accuracy/openset_10k_default_fnir_pct"),
				newRow("plus 100,000 synthetic", "accuracy/openset_100k_default_fnir_pct"),
				newRow("plus 1,000,000 synthetic", "accuracy/openset_1m_default_fnir_pct"),
			}},
		"screening": {title: "Alerts on the OFAC and UN lists", across: "queries that raise an alert, %", down: "who is screened",
			series: []string{"with a date of birth", "by name alone"}, rows: []row{
				newRow("listed, with a shortened name", "screening/screening_published_shortened_day", "screening/screening_published_shortened_undated"),
				newRow("listed, under an unlisted alias", "screening/screening_published_aliases", "screening/screening_published_aliases_undated"),
				newRow("not listed (false alerts)", "screening/screening_published_false_alerts", "screening/screening_published_false_alerts_undated"),
			}},

		"latency": {title: "Time of a verification through the API", across: "95th percentile, ms", down: "stage",
			series: []string{"one caller", "eight callers"}, rows: []row{
				stage("upload of a picture", "ingest"), stage("face", "face"), stage("document", "document"), stage("decision", "decision"),
				stage("first upload to decision", "server"),
			}},
		"search-time": {title: "Time of an exact face search", across: "ms", down: "faces and cores", series: []string{"median", "99th percentile"},
			rows: []row{
				search("100,000 on one core", "100k_1core"), search("100,000 on two cores", "100k_2core"),
				search("1,000,000 on one core", "1m_1core"), search("1,000,000 on two cores", "1m_2core"),
			}},
		"writes": {title: "Replicated writes of 1 KiB on three nodes", across: "writes per second", down: "writes in flight",
			series: []string{"Gatehouse", "etcd"}, rows: []row{writes("1"), writes("16"), writes("64")}},
		"recovery": {title: "Recovery of a node with a million sessions", across: "seconds, without pictures", down: "event", rows: []row{
			newRow("restart", "scale/restart_1m_ready"),
			newRow("restart after a crash", "scale/restart_1m_ready_after_kill"),
			newRow("start without a face snapshot", "scale/restart_1m_first_ready"),
			newRow("restore from the backup", "scale/restore_1m_s"),
		}},
	}
}
