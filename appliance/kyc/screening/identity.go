package screening

import (
	"encoding/json"
	"reflect"
	"slices"

	"gatehouse/appliance/kyc/party"
	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/appliance/kyc/screening/match"
	"gatehouse/store/keys"
)

// identity holds the data by which a customer is rescreened, as on the document.
type identity struct {
	Names         []string `json:"names"`
	Births        []string `json:"births,omitempty"`
	Nationalities []string `json:"nationalities,omitempty"`
	Documents     []string `json:"documents,omitempty"`
	// Kind is set for a monitored customer who is not known to be a person. An empty kind matches any.
	Kind    *list.Kind `json:"kind,omitempty"`
	IsFirst bool       `json:"first,omitempty"` // as in match.Query
	// Others holds identities that were read from earlier pictures or typed by a reviewer. They are kept
	// apart because one identity's date of birth must not lower the score of another's name.
	Others []identity `json:"others,omitempty"`
}

func identityPlace(session string) keys.FieldLocation {
	return keys.FieldLocation{Table: "identities", Field: "sealed", Row: session, Version: 1}
}

// AddQuery appends q to the identities of a person, unless q has no name or is a duplicate.
func AddQuery(all []match.Query, q match.Query) []match.Query {
	if len(q.Names) == 0 || slices.ContainsFunc(all, func(o match.Query) bool { return reflect.DeepEqual(o, q) }) {
		return all
	}
	return append(all, q)
}

// SealIdentities encrypts the identities by which a session's person is rescreened. It returns nil if none
// has a name.
func SealIdentities(u *keys.Subject, session string, queries ...match.Query) ([]byte, error) {
	var all []identity
	for _, q := range queries {
		if len(q.Names) == 0 {
			continue
		}
		one := identity{Names: q.Names, Nationalities: q.Nationalities, Documents: q.Documents, IsFirst: q.IsFirst}
		if q.Kind != list.Person {
			one.Kind = &q.Kind
		}
		for _, b := range q.Births {
			one.Births = append(one.Births, b.String())
		}
		all = append(all, one)
	}
	if len(all) == 0 {
		return nil, nil
	}
	all[0].Others = all[1:]
	b, err := json.Marshal(all[0])
	if err != nil {
		return nil, err
	}
	return u.Seal(identityPlace(session), b)
}

// OpenIdentities decrypts the output of SealIdentities.
func OpenIdentities(u *keys.Subject, session string, sealed []byte) ([]match.Query, error) {
	b, err := u.Open(identityPlace(session), sealed)
	if err != nil {
		return nil, err
	}
	defer clear(b)
	var kept identity
	if err := json.Unmarshal(b, &kept); err != nil {
		return nil, err
	}
	var all []match.Query
	for _, one := range append([]identity{kept}, kept.Others...) {
		q := match.Query{Names: one.Names, Kind: list.Person, Nationalities: one.Nationalities, Documents: one.Documents, IsFirst: one.IsFirst}
		if one.Kind != nil {
			q.Kind = *one.Kind
		}
		for _, b := range one.Births {
			if d, ok := party.ParseDate(b); ok {
				q.Births = append(q.Births, d)
			}
		}
		all = append(all, q)
	}
	return all, nil
}
