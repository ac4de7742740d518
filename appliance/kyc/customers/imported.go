package customers

import (
	"slices"
	"time"

	"gatehouse/appliance/kyc/policy/ruleset"
	"gatehouse/appliance/kyc/verification/records"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// readImports adds what imports have said. A document that was checked here prevails.
func (s *Service) readImports(r *Record) error {
	for _, x := range r.Standing.Sessions {
		if !state.IsImported(x) {
			continue
		}
		u, err := s.store.SubjectKey(x.Tenant, x.Subject)
		if err != nil {
			return err
		}
		facts, err := records.OpenImportedFacts(u, x)
		if err != nil {
			return err
		}
		r.Imports = append(r.Imports, facts...)
	}
	slices.SortStableFunc(r.Imports, func(a, b records.ImportedFacts) int { return a.At.Compare(b.At) })
	for _, f := range r.Imports {
		if !f.Expiry.IsZero() && f.Expiry.Year() < 9999 && r.Document == "" {
			r.Expiry = f.Expiry
		}
	}
	return nil
}

// firstImport returns when the customer was imported, or zero.
func (r *Record) firstImport() time.Time {
	if len(r.Imports) == 0 {
		return time.Time{}
	}
	return r.Imports[0].At
}

// showsCustomer reports whether nothing suggests that the pictures of a monitoring record are of somebody else: their import stands,
// and people have neither revoked them nor approved another face.
func (r *Record) showsCustomer(record *command.Session) bool {
	return state.GivesFace(record) && !slices.ContainsFunc(r.Standing.OnFile, func(x *command.Session) bool { return x.Marks.GetOtherFace() })
}

// exportImports returns what imports have said about a customer, without what a data copy omits: ratings, reviews and suspicions.
func exportImports(v *visit) ([]records.ImportedFacts, error) {
	all, err := records.OpenImportedFacts(v.key, v.Session)
	for i, f := range all {
		all[i] = records.ImportedFacts{Import: f.Import, At: f.At, LegalBasis: f.LegalBasis, Face: f.Face, Onboarded: f.Onboarded, Expiry: f.Expiry}
	}
	return all, err
}

// importedRisk returns the highest rating in any import, so that none lowers it.
func (r *Record) importedRisk() string {
	highest := ruleset.LowRisk
	for _, f := range r.Imports {
		if f.Risk != "" && ruleset.CompareRatings(f.Risk, highest) > 0 {
			highest = f.Risk
		}
	}
	return highest
}

// firstReview returns when a customer is due who was never reviewed here. It is the earliest date that any file gives, so that none
// postpones it. spread returns a date within a part of the period, which has so many months.
func (r *Record) firstReview(months int, spread func(from time.Time, part float64) time.Time) time.Time {
	var dates []time.Time
	wasMonitored := func(x *command.Session) bool { return state.IsMonitoring(x) && !x.Imported.GetNewRecord() }
	if len(r.Imports) == 0 || slices.ContainsFunc(r.Standing.Sessions, wasMonitored) {
		dates = append(dates, spread(r.Since, 1))
	}
	for _, f := range r.Imports {
		last := later(f.Onboarded, f.LastReview)
		switch due := last.AddDate(0, months, 0); {
		case last.IsZero():
			dates = append(dates, spread(f.At, 1))
		case due.Before(f.At):
			dates = append(dates, spread(f.At, overdueSpread))
		default:
			dates = append(dates, due)
		}
	}
	return slices.MinFunc(dates, time.Time.Compare)
}
