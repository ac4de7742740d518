package connector

import (
	"cmp"
	"encoding/json"
	"slices"

	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine"
	"gatehouse/engine/barcode/aadhaar"
	"gatehouse/engine/document"
	"gatehouse/store/state"
)

// LacksForRegistry returns what the connector would have to receive as well, to prove a holder's data and face.
func (d Definition) LacksForRegistry() []string {
	needed := []string{"surname", "given_names", "birth_date", state.SlotSelfie}
	if !slices.Contains(d.Send, "personal_number") {
		needed = append(needed, "document_number")
	}
	return slices.DeleteFunc(needed, func(name string) bool { return slices.Contains(d.Send, name) })
}

// statusOf reads a registry's verdict. Any other value is no error, because other services may use the member's name for something else.
func statusOf(member json.RawMessage) engine.Status {
	return map[string]engine.Status{`"pass"`: engine.Passed, `"fail"`: engine.Failed}[string(member)]
}

// registrySignals returns the verdicts of an answer to r. One about something that r lacks is void, whatever the service says.
// The policy keeps them only if the connector is the document's registry.
func (a answer) registrySignals(r request) []engine.Signal {
	signal := func(name string, verdict engine.Status, wasSent bool, lacking string) engine.Signal {
		s := engine.Signal{Name: name, Model: r.Connector, Status: engine.Unavailable}
		switch {
		case !wasSent:
			s.Note = lacking
		case verdict == "":
			s.Note = "there is no verdict from the registry"
		case verdict == engine.Passed:
			s.Status, s.Unit, s.Value = verdict, ruleset.Fact, new(1.0)
		default:
			s.Status, s.Unit, s.Value = verdict, ruleset.Fact, new(0.0)
		}
		return s
	}
	number := cmp.Or(r.Person["document_number"], r.Person["personal_number"])
	hasData := number != "" && !aadhaar.IsMasked(number) && r.Person["surname"] != "" && r.Person["birth_date"] != ""
	hasSelfie := slices.ContainsFunc(r.Pictures, func(p sentPicture) bool { return p.Name == state.SlotSelfie })
	const unread = "the number, the name or the date of birth was not read in full"
	faceNote := unread
	if !hasSelfie {
		faceNote = "there is no selfie"
	}
	return []engine.Signal{signal(ruleset.RegistryData, a.data, hasData, unread), signal(ruleset.RegistryFace, a.face, hasData && hasSelfie, faceNote)}
}

// AssumeConfirmed returns the signals of a registry that confirms whatever it is sent in full. It is for a pilot, which asks nobody.
// A node must never call it, because it would approve any card.
func (d Definition) AssumeConfirmed(read *document.Document, hasSelfie bool) []engine.Signal {
	r := request{Connector: d.Name, Person: PersonOf(read).only(d.Send)}
	if hasSelfie {
		r.Pictures = []sentPicture{{Name: state.SlotSelfie}}
	}
	return answer{data: engine.Passed, face: engine.Passed}.registrySignals(r)
}

// describeVerdicts returns a registry's verdicts as the beginning of a test's note, or "" for another service.
func (a answer) describeVerdicts() string {
	if a.data == "" && a.face == "" {
		return ""
	}
	return "[data: " + string(cmp.Or(a.data, engine.Unavailable)) + ", face: " + string(cmp.Or(a.face, engine.Unavailable)) + "] "
}
