package wallet

import (
	"encoding/base64"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// queryID names the query for the rulebook's own type. That for a domestic type has a dash and the state after it.
const queryID = "pid"

func isQueryID(id string) bool { return id == queryID || strings.HasPrefix(id, queryID+"-") }

// dcql returns a query for each type of PID, of which a wallet answers one. The reference wallet for iOS reads only the first type
// of a query.
func (r *Request) dcql() object {
	types := map[string]string{queryID: "urn:eudi:pid:1"}
	for _, c := range r.Anchors {
		state := strings.ToLower(CountryOf(c))
		types[queryID+"-"+state] = "urn:eudi:pid:" + state + ":1"
	}
	common := object{"format": credentialType}
	common["claims"], common["claim_sets"] = claimsFor(r.Attributes)
	if ids := r.keyIDs(); ids != nil {
		common["trusted_authorities"] = []object{{"type": "aki", "values": ids}}
	}
	query := func(id string, types ...string) object {
		q := object{"id": id, "meta": object{"vct_values": types}}
		maps.Copy(q, common)
		return q
	}
	if r.HasOneQuery {
		return object{"credentials": []object{query(queryID, slices.Sorted(maps.Values(types))...)}}
	}

	var queries []object
	var options [][]string
	for _, id := range slices.Sorted(maps.Keys(types)) {
		queries = append(queries, query(id, types[id]))
		options = append(options, []string{id})
	}
	return object{"credentials": queries, "credential_sets": []object{{"options": options}}}
}

// keyIDs names the issuers, so that a wallet without their PID can say so. It returns nil unless each has an identifier.
func (r *Request) keyIDs() (all []string) {
	for _, c := range r.Anchors {
		id := c.SubjectKeyId
		if !c.IsCA { // it signs the credentials itself, and wallets compare the key that has certified it
			id = c.AuthorityKeyId
		}
		if len(id) == 0 {
			return nil
		}
		all = append(all, base64.RawURLEncoding.EncodeToString(id))
	}
	return slices.Compact(slices.Sorted(slices.Values(all)))
}

// Stand-ins for a member's name in the shapes of an attribute.
const (
	whole       = "."
	eachElement = "*"
)

// shapesOf returns the sets of members in which an attribute can be given, the best first. Issuers make each member a disclosure of
// its own, and the reference wallets disclose only the exact paths that are asked for. Members are optional, but all their subsets
// would make thousands of claim sets, so these are the usual ones. The whole attribute comes last, for wallets that add its members.
func shapesOf(attribute string) []string {
	switch attribute {
	case Nationalities:
		return []string{eachElement}
	case PlaceOfBirth:
		return []string{"locality region country", "locality country", "locality", "country", whole}
	case Address:
		return []string{
			"formatted",
			"street_address house_number postal_code locality region country",
			"street_address house_number postal_code locality country",
			"street_address postal_code locality country",
			"street_address postal_code locality",
			"street_address locality",
			"locality country",
			whole,
		}
	}
	return []string{whole}
}

// claimsFor returns the claims for some attributes, and every choice among them, the most useful first. DCQL has no optional claims,
// and a wallet that cannot give a whole set gives nothing. The ids are short, because the sets are many.
func claimsFor(asked []string) (claims []object, sets [][]string) {
	ids := map[[2]string]string{}
	idOf := func(attribute, member string) string {
		key := [2]string{attribute, member}
		if ids[key] == "" {
			ids[key] = strconv.FormatInt(int64(len(claims)), 36)
			claims = append(claims, object{"id": ids[key], "path": pathOf(attribute, member)})
		}
		return ids[key]
	}

	sets = [][]string{nil}
	for _, attribute := range Attributes() {
		var choices [][]string
		for _, shape := range shapesOf(attribute) {
			if !slices.Contains(asked, attribute) {
				break
			}
			var choice []string
			for member := range strings.FieldsSeq(shape) {
				choice = append(choice, idOf(attribute, member))
			}
			choices = append(choices, choice)
		}
		if choices == nil || !slices.Contains(RequiredAttributes(), attribute) {
			choices = append(choices, nil)
		}

		var longer [][]string
		for _, set := range sets {
			for _, choice := range choices {
				longer = append(longer, slices.Concat(set, choice))
			}
		}
		sets = longer
	}
	return claims, sets
}

func pathOf(attribute, member string) []any {
	switch member {
	case whole:
		return []any{attribute}
	case eachElement:
		return []any{attribute, nil}
	}
	return []any{attribute, member}
}
