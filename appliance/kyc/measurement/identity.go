package measurement

import (
	"gatehouse/appliance/kyc/person"
	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/appliance/kyc/screening/match"
	"gatehouse/engine/document"
)

// IdentityOf returns the identity of a document's holder, or none if it was not read reliably. d may be nil.
func IdentityOf(d *document.Document) []person.Identity {
	if f := d.UsableIdentity(); f != nil {
		return []person.Identity{{Name: nameOf(f), Birth: f.Birth.ISO}}
	}
	return nil
}

// IdentitiesOf returns each name of a query with each of its dates of birth.
func IdentitiesOf(q match.Query) (all []person.Identity) {
	for _, name := range q.Names {
		for _, b := range q.Births {
			if b.About || b.Until > 0 || b == (list.Date{Year: 1970, Month: 1, Day: 1}) { // the last may be a Unix time of 0
				all = append(all, person.NewIdentity(name, ""))
			} else {
				all = append(all, person.NewIdentity(name, b.String()))
			}
		}
		if len(q.Births) == 0 {
			all = append(all, person.NewIdentity(name, ""))
		}
	}
	return all
}
