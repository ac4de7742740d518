package session

import (
	"context"
	"encoding/json"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/engine/picture"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// checkVisible hides a monitoring record from a branch system, which would take it for a verification and
// could tell from its state that there is an alert.
func checkVisible(c access.Caller, row *command.Session) error {
	isHidden := state.IsMonitoring(row) && !IsStaff(c)
	if isHidden || !c.Reaches(row) {
		return proposal.Refusal(state.NoSession)
	}
	return nil
}

// wantsMonitoring reports whether monitoring records belong among the results. Unasked, they would bury the
// verifications.
func (q *Query) wantsMonitoring(c access.Caller) bool {
	return IsStaff(c) && (q.Monitoring || q.Reference != "" || q.State == state.Monitored || q.State == state.Unmonitored)
}

// monitoringResult returns the customer and the hits of a monitoring record, in place of a verification's result.
func (s *Service) monitoringResult(ctx context.Context, c access.Caller, row *command.Session) (json.RawMessage, error) {
	u, err := s.store.SubjectKey(c.Tenant, row.Subject)
	if err != nil {
		return nil, err
	}
	identities, err := s.store.MonitoredIdentities(u, c.Tenant, row.Id)
	if err != nil {
		return nil, err
	}
	if len(identities) == 0 {
		return nil, problem.New(problem.SubjectErased, "the person was erased")
	}
	hits, err := s.store.Hits(ctx, s.allHits, row, u)
	if err != nil {
		return nil, err
	}
	imports, err := records.OpenImportedFacts(u, row)
	if err != nil {
		return nil, err
	}
	if err := s.store.AuditAccess(ctx, c, row.Subject, proposal.Event(c, audit.AccessResult, "session", row.Id)); err != nil {
		return nil, err
	}
	return json.Marshal(struct {
		Customer  *records.Customer       `json:"monitored_customer"`
		Screening *screening.Result       `json:"screening,omitempty"`
		Imports   []records.ImportedFacts `json:"imports,omitempty"`
	}{records.NewCustomer(identities), hits, imports})
}

// importedFace is Face for a monitoring record, which has no result that says where the face is. If it finds none, it returns the
// whole picture, so that a reviewer can still compare.
func (s *Service) importedFace(ctx context.Context, c access.Caller, row *command.Session, portrait bool) (*picture.Picture, error) {
	set, err := s.models.Current()
	if err != nil {
		return nil, err
	}
	var all []*picture.Picture
	for _, slot := range state.ImportSlots() {
		if portrait == (slot == state.SlotSelfie) || state.EvidenceIn(row, slot) == nil {
			continue
		}
		pages, err := s.decodePages(ctx, c, row.Id, slot)
		if err != nil {
			return nil, err
		}
		for _, page := range pages {
			found, err := set.Active.Faces.Detect(ctx, page)
			if err != nil {
				return nil, err
			}
			if len(found) > 0 {
				return page.CropPortrait(found[0].Landmarks[0], found[0].Landmarks[1]), nil
			}
		}
		all = append(all, pages...)
	}
	if len(all) == 0 {
		return nil, problem.New(problem.NotFound, "no such picture was imported, or it is no longer kept")
	}
	return picture.StackVertically(all), nil
}
