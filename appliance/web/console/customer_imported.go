package console

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/review/wording"
	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/ui"
)

// importedStatus takes the place of "Monitored" for an imported customer.
func importedStatus() ui.Status { return ui.Status{Text: "Imported", Tone: "info", Icon: "upload"} }

// applicationStatus takes the place of "No longer monitored" for an imported application.
func applicationStatus(s *command.Session) ui.Status {
	if state.IsAccountReport(s) {
		return ui.Status{Text: "Account cleared up", Icon: "archive"}
	}
	status := importedStatus()
	status.Text += ": " + cmp.Or(wording.ImportedStatus(state.ImportedStatus(s)), "undone")
	return status
}

// importFacts returns the latest that imports have said about a customer.
func importFacts(imports []records.ImportedFacts) (all []ui.Pair) {
	for _, one := range slices.Backward(imports) {
		if len(all) > 0 {
			one.Problem = ""
			one.Status, one.Ended = "", time.Time{}
		}
		for _, f := range wording.Import(one, ui.DayLayout) {
			if !slices.ContainsFunc(all, func(p ui.Pair) bool { return p.Name == f.Name }) {
				all = append(all, ui.Pair{Name: f.Name, Value: capitalise(f.Value)})
			}
		}
	}
	return all
}

func importEntries(imports []records.ImportedFacts) (all []ui.TimelineEntry) {
	for _, one := range imports {
		parts := []string{"Import " + one.Import}
		for _, f := range wording.Import(one, ui.DayLayout)[1:] {
			parts = append(parts, f.Name+": "+f.Value)
		}
		all = append(all, ui.TimelineEntry{Status: importedStatus(), At: one.At, Detail: strings.Join(parts, " · ")})
	}
	return all
}

// undoneNotice warns of pictures whose import was undone, or returns "".
func undoneNotice(s *command.Session) string {
	if state.IsMonitoring(s) && s.AlertsOf == "" && !state.HasImportedPictures(s) && hasCrop(s, bestCrop(s)) {
		return wording.UndonePictures
	}
	return ""
}
