package customers

import (
	"slices"
	"time"

	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// readImports adds what imports have said. A document that was checked here prevails.
func (r *Record) readImports(store *records.Store) error {
	for _, x := range r.Standing.Sessions {
		if !state.IsImported(x) {
			continue
		}
		u, err := store.SubjectKey(x.Tenant, x.Subject)
		if err != nil {
			return err
		}
		facts, err := records.OpenImportedFacts(u, x)
		if err != nil {
			return err
		}
		r.Imports = append(r.Imports, facts...)
		if !state.IsApplication(x) {
			r.filed = append(r.filed, facts...)
		}
		if !state.IsStranger(x) && !x.Marks.GetOtherIdentity() {
			r.rated = append(r.rated, facts...)
		}
	}
	byTime := func(a, b records.ImportedFacts) int { return a.At.Compare(b.At) }
	slices.SortStableFunc(r.Imports, byTime)
	slices.SortStableFunc(r.filed, byTime)
	r.PEP = r.PEP || slices.ContainsFunc(r.rated, func(f records.ImportedFacts) bool { return f.PEP })
	r.facts.PEP = r.PEP
	for _, f := range r.filed {
		if !f.Expiry.IsZero() && f.Expiry.Year() < 9999 && r.Document == "" {
			r.Expiry = f.Expiry
		}
	}
	return nil
}

// firstImport returns when the customer was imported, or zero.
func (r *Record) firstImport() time.Time {
	if len(r.filed) == 0 {
		return time.Time{}
	}
	return r.filed[0].At
}

// showsCustomer reports whether nothing suggests that the pictures of a monitoring record are of somebody else: their import stands,
// and people have neither revoked them nor approved another face.
func (r *Record) showsCustomer(record *command.Session) bool {
	e := r.Standing.Record.Entry(record.Id)
	return e != nil && state.HasFace(e)
}

// importExport is what an import has said about a customer, without what a data copy omits: ratings, reviews and suspicions.
type importExport struct {
	At         time.Time `json:"at"`
	LegalBasis string    `json:"legal_basis,omitempty"`
	Onboarded  time.Time `json:"onboarded,omitzero"`
	Expiry     time.Time `json:"document_expiry,omitzero"`
}

func exportImports(v *visit) (all []importExport, err error) {
	facts, err := records.OpenImportedFacts(v.key, v.Session)
	for _, f := range facts {
		all = append(all, importExport{At: f.At, LegalBasis: f.LegalBasis, Onboarded: f.Onboarded, Expiry: f.Expiry})
	}
	return all, err
}

// importedRisk returns the highest rating in any import, so that none lowers it.
func (r *Record) importedRisk() string {
	highest := ruleset.LowRisk
	for _, f := range r.rated {
		if f.Risk != "" && ruleset.CompareRatings(f.Risk, highest) > 0 {
			highest = f.Risk
		}
	}
	return highest
}

// wasMonitored reports whether a file has put the customer under monitoring before any import.
func (r *Record) wasMonitored() bool {
	return slices.ContainsFunc(r.Standing.Sessions, func(x *command.Session) bool { return state.IsMonitoring(x) && !x.Imported.GetNewRecord() })
}

// firstReview returns when a customer is due who was never reviewed here. It is the earliest date that any file gives, so that none
// postpones it. spread returns a date within a part of the period, which has so many months.
func (r *Record) firstReview(months int, spread func(from time.Time, part float64) time.Time) time.Time {
	var dates []time.Time
	if len(r.filed) == 0 || r.wasMonitored() {
		dates = append(dates, spread(r.Since, 1))
	}
	for _, f := range r.filed {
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
