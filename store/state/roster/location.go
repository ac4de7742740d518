package roster

import (
	"gatehouse/store/command"
	"gatehouse/store/state/internal/rule"
)

// sinceLocations is the version from which members and votes have a location.
const sinceLocations = 5

// AcceptLocation returns the location to store for one that a command carries: nil if it is empty, or if the active
// version has no locations.
func AcceptLocation(a *rule.Context, l *command.Location) (*command.Location, error) {
	if l == nil || rule.IsLegacy(a, sinceLocations) {
		return nil, nil
	}
	if !isValidLocation(l) {
		return nil, rule.Refuse(rule.Malformed)
	}
	return command.NewLocation(l.Value()), nil
}

func isValidLocation(l *command.Location) bool {
	return l.Value().Check() == nil && len(l.GetNode()) <= rule.MaxName
}
