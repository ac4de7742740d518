package wording

import (
	"slices"
	"strings"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/engine/document"
)

// Wallet describes a wallet's credential, or returns nil if report is. unproven holds what one claims for which nobody vouches.
func Wallet(report *measurement.WalletReport, fields map[string]document.Field, unproven map[string]string) (all []Fact) {
	if report == nil {
		return nil
	}
	if len(fields) == 0 {
		all = append(all, Fact{"Not proven", "The credential only claims what follows. The person whom it names may be its victim."})
	}
	for _, f := range []Label{
		{document.FieldSurname, "Surname"},
		{document.FieldGiven, "Given names"},
		{document.FieldBirth, "Born"},
		{document.FieldBirthPlace, "Place of birth"},
		{document.FieldNationalities, "Nationalities"},
		{document.FieldAddress, "Address"},
		{document.FieldNumber, "Personal identifier"},
		{document.FieldIssuer, "Issued by"},
	} {
		all = append(all, Fact{f.Text, fields[f.Code].Value + unproven[f.Code]})
	}
	all = append(all, Fact{"Signer", report.Signer}, Fact{"Status list", report.StatusList})
	return slices.DeleteFunc(all, func(f Fact) bool { return f.Value == "" })
}

// DocumentType returns the name of a type of document.
func DocumentType(code string) string {
	if code == document.PID {
		return "EU wallet"
	}
	return Capitalise(strings.ReplaceAll(code, "_", " "))
}
