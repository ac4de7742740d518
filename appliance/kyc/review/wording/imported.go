package wording

import (
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/kyc/records"
	"gatehouse/store/state"
)

// UndonePictures describes the pictures that a monitoring record keeps although their import was undone.
const UndonePictures = "The import of these pictures was undone or corrected. They are kept as evidence, and may show somebody else."

// SlotIn is Slot for a kind of session. An imported picture is no selfie, because nobody was in front of a camera.
func SlotIn(kind, slot string) string {
	if kind == state.KindMonitoring && slot == state.SlotSelfie {
		return "Photograph"
	}
	return Slot(slot)
}

// ImportedStatus returns what a person was imported as, or "" for a customer.
func ImportedStatus(status string) string {
	return lookup([]Label{{state.ImportedFormer, "former customer"}, {state.ImportedRejected, "rejected applicant"}}, status)
}

// Import lists what an import has said about a customer, its date first. layout is that of a day.
func Import(f records.ImportedFacts, layout string) []Fact {
	day := func(t time.Time) string {
		if t.IsZero() {
			return ""
		}
		return t.Format(layout)
	}
	return slices.DeleteFunc([]Fact{
		{"Imported", day(f.At)},
		{"Imported as", ImportedStatus(f.Status)},
		{"Ended", day(f.Ended)},
		{"Imported PEP mark", map[bool]string{true: "yes"}[f.PEP]},
		{"Face from", f.Face},
		{"Legal basis", strings.ReplaceAll(f.LegalBasis, "_", " ")},
		{"Imported risk", f.Risk},
		{"Onboarded", day(f.Onboarded)},
		{"Last review before", day(f.LastReview)},
		{"Document expiry", day(f.Expiry)},
		{"Pictures left out", f.Problem},
	}, func(f Fact) bool { return f.Value == "" })
}
