package rest

import (
	"gatehouse/appliance/api"
	"gatehouse/appliance/base/opt"
	"gatehouse/appliance/kyc/imports"
	"gatehouse/appliance/kyc/records"
	"gatehouse/store/id"
	"gatehouse/store/state"
)

// maxProof has room for the 20 hashes of a million rows.
const maxProof = 2048

func (s *Server) listCustomerImports(r *request) (*api.CustomerImports, error) {
	return s.CustomerImports.List(r.ctx, r.who)
}

func (s *Server) changeCustomerImport(r *request, in api.CustomerImportChange) (*api.CustomerImport, error) {
	return s.CustomerImports.Change(r.ctx, r.who, in, r.idem)
}

func (s *Server) importCustomer(r *request) (*api.ImportedCustomer, error) {
	defer s.budgetBody(r.Request)()
	most, total := map[string]int{"row": imports.MaxRow, "import": id.Length, "proof": maxProof}, int64(imports.MaxRow+FormOverhead)
	for _, slot := range state.ImportSlots() {
		most[slot] = int(state.LookupSlot(slot).MaxBytes)
		total += state.LookupSlot(slot).MaxBytes
	}
	limitBody(r.w, r.Request, total)
	parts, err := readFields(r.Request, most)
	if err != nil {
		return nil, err
	}
	in := imports.Submission{Import: string(parts["import"]), Row: parts["row"], Proof: string(parts["proof"]), Pictures: map[string][]byte{}}
	for _, slot := range state.ImportSlots() {
		if len(parts[slot]) > 0 {
			in.Pictures[slot] = parts[slot]
		}
	}
	return s.CustomerImports.Import(r.ctx, r.who, in)
}

func importedFactsResponse(all []records.ImportedFacts) *[]api.ImportedFacts {
	var out []api.ImportedFacts
	for _, f := range all {
		out = append(out, api.ImportedFacts{
			Import:         f.Import,
			At:             f.At,
			LegalBasis:     opt.Of(f.LegalBasis),
			Face:           opt.Of(f.Face),
			Risk:           opt.Of(f.Risk),
			Onboarded:      opt.Of(f.Onboarded),
			LastReview:     opt.Of(f.LastReview),
			DocumentExpiry: opt.Of(f.Expiry),
			Status:         opt.Of(f.Status),
			Ended:          opt.Of(f.Ended),
			Pep:            opt.Of(f.PEP),
		})
	}
	return opt.Slice(out)
}
