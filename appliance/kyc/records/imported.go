package records

import (
	"slices"
	"time"

	"gatehouse/store/command"
	"gatehouse/store/keys"
)

// Sources of an imported face.
const (
	FromPhotograph = "photograph"
	FromDocument   = "document"
)

// ImportedFacts is what one import says about a customer, besides the identity. It is stored sealed, as JSON.
type ImportedFacts struct {
	Import string `json:"import"`

	// At, Status and Ended are not sealed, because the state acts on them.
	At     time.Time `json:"at,omitzero"`
	Status string    `json:"status,omitempty"`
	Ended  time.Time `json:"ended,omitzero"`

	PEP        bool      `json:"pep,omitempty"`
	LegalBasis string    `json:"legal_basis,omitempty"`
	Face       string    `json:"face,omitempty"` // its source; empty unless the face on the record is this import's
	Risk       string    `json:"risk,omitempty"`
	Onboarded  time.Time `json:"onboarded,omitzero"`
	LastReview time.Time `json:"last_review,omitzero"`
	Expiry     time.Time `json:"document_expiry,omitzero"`
	// Problem says why pictures were left out, so that a resumed import can still report it. It is for staff only.
	Problem string `json:"problem,omitempty"`
}

// ImportedPlace returns the location that an import's facts in a monitoring record are bound to.
func ImportedPlace(session, of string) keys.FieldLocation {
	return Place("sessions", "imported", session+"/"+of)
}

// OpenImportedFacts decrypts what imports have added to a monitoring record, the oldest first.
func OpenImportedFacts(u *keys.Subject, row *command.Session) (all []ImportedFacts, err error) {
	for _, e := range row.Imported.GetEntries() {
		var f ImportedFacts
		if err := OpenJSON(u, ImportedPlace(row.Id, e.Import), e.Sealed, &f); err != nil {
			return nil, DamagedError(err, "what was imported into session "+row.Id)
		}
		if f.At = time.Unix(0, e.AtNs).UTC(); !e.Pictures {
			f.Face = ""
		}
		f.Status = e.Status
		ended := time.Unix(0, e.EndedNs).UTC()
		if e.EndedNs != 0 && !ended.Equal(f.Onboarded) && !ended.Equal(f.LastReview) { // which stand in for an application's end
			f.Ended = ended
		}
		all = append(all, f)
	}
	return all, nil
}

// MayReauthenticate reports whether a customer may be re-authenticated against a session's face, as far as imports are concerned. An
// imported face must be allowed by the tenant. A later import must not have brought other pictures that could not take its place,
// because they may have been meant to correct it.
func (s *Store) MayReauthenticate(row *command.Session, allowsImported bool) (bool, error) {
	if row.Imported == nil || !allowsImported {
		return row.Imported == nil, nil
	}
	u, err := s.SubjectKey(row.Tenant, row.Subject)
	if err != nil {
		return false, err
	}
	all, err := OpenImportedFacts(u, row)
	for _, f := range slices.Backward(all) {
		if f.Face != "" || f.Problem != "" {
			return f.Face != "", nil
		}
	}
	return false, err
}
