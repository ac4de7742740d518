package audit

import (
	"errors"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// maxLocationName limits the characters of a zone or a site. It is the length of a Kubernetes label, from which
// such names are often taken.
const maxLocationName = 63

// Location says where a node runs, or ran when it made a decision. Any part may be empty. Its JSON form is stored
// with decisions, so fields may be added but never renamed.
type Location struct {
	Node    string `json:"node,omitempty"`
	Zone    string `json:"zone,omitempty"`    // servers that can fail together, such as a rack or a room
	Site    string `json:"site,omitempty"`    // the data centre
	Country string `json:"country,omitempty"` // ISO 3166-1 alpha-2
}

// String describes the location for people, or returns "" if nothing is known.
func (l Location) String() string {
	var parts []string
	for _, p := range [...][2]string{{"node ", l.Node}, {"zone ", l.Zone}, {"site ", l.Site}, {"country ", l.Country}} {
		if p[1] != "" {
			parts = append(parts, p[0]+p[1])
		}
	}
	return strings.Join(parts, ", ")
}

// Check returns an error unless the zone, the site and the country are each well formed or empty.
func (l Location) Check() error {
	if l.Country != "" && (len(l.Country) != 2 || strings.Trim(l.Country, "ABCDEFGHIJKLMNOPQRSTUVWXYZ") != "") {
		return fmt.Errorf("the country %.20q is not two capital letters of ISO 3166-1, such as DE", l.Country)
	}
	return errors.Join(checkLocationName("zone", l.Zone), checkLocationName("site", l.Site))
}

// checkLocationName refuses what a leaf cannot hold. It does not use the tables of package unicode for anything that
// a later version of Unicode could change, because all nodes must come to the same result.
func checkLocationName(what, name string) error {
	isHidden := func(r rune) bool {
		return unicode.IsControl(r) || r >= '\u2028' && r <= '\u202e' || r >= '\u2066' && r <= '\u2069'
	}
	switch {
	case utf8.RuneCountInString(name) > maxLocationName:
		return fmt.Errorf("the %s has more than %d characters: choose a shorter name", what, maxLocationName)
	case !utf8.ValidString(name) || strings.ContainsFunc(name, isHidden):
		return fmt.Errorf("the %s %q has a control character or is not UTF-8: type the name again", what, name)
	case strings.Trim(name, " ") != name:
		return fmt.Errorf("the %s %q begins or ends with a space: remove it", what, name)
	}
	return nil
}

// AddTo adds the zone, site and country to an event's facts, and returns the facts. Every leaf has the node already.
func (l Location) AddTo(facts map[string]string) map[string]string {
	for _, p := range [...][2]string{{"zone", l.Zone}, {"site", l.Site}, {"country", l.Country}} {
		if p[1] == "" {
			continue
		}
		if facts == nil {
			facts = map[string]string{}
		}
		facts[p[0]] = p[1]
	}
	return facts
}

// RecordsLocation reports whether the events of this action say where their node runs.
func (a Action) RecordsLocation() bool {
	switch a {
	case DecisionMake, ReviewDecide, ReviewSettle, ScreeningJudge, AuditExport, NodeStart:
		return true
	}
	return false
}

// DecisionLocation reports whether the leaf records a decision of the rules or of reviewers, and returns the zone, site
// and country in which it was made. A vote that leaves its case open is not a decision.
func (l *Leaf) DecisionLocation() (where Location, decided bool) {
	if l.Result != OK || l.Data["outcome"] == nil || l.Action != DecisionMake && l.Action != ReviewDecide && l.Action != ReviewSettle {
		return where, false
	}
	where.Zone, _ = l.Data["zone"].(string)
	where.Site, _ = l.Data["site"].(string)
	where.Country, _ = l.Data["country"].(string)
	return where, true
}
