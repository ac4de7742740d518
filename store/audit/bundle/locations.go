package bundle

import (
	"slices"

	"gatehouse/store/audit"
)

// maxLocations bounds the locations that a verdict lists, whatever the leaves contain. A cluster has at most 23 nodes
// at a time.
const maxLocations = 100

// DecisionCount is the number of a bundle's decisions that were made in one zone, site and country.
type DecisionCount struct {
	audit.Location
	Decisions int64 `json:"decisions"`
}

// countDecision counts the leaf under its location, if it records a decision.
func (v *Verdict) countDecision(l *audit.Leaf) {
	where, decided := l.DecisionLocation()
	if !decided {
		return
	}
	switch i := slices.IndexFunc(v.Locations, func(c DecisionCount) bool { return c.Location == where }); {
	case i >= 0:
		v.Locations[i].Decisions++
	case len(v.Locations) < maxLocations:
		v.Locations = append(v.Locations, DecisionCount{where, 1})
	default:
		v.Elsewhere++
	}
}
