package state

import (
	"gatehouse/store/command"
	"gatehouse/store/state/internal/rule"
)

// SinceLocations is the version from which members and votes have a location.
const SinceLocations = 5

// acceptLocation returns the location to store for one that a command carries: nil if it is empty, or if the active
// version has no locations.
func (a *applier) acceptLocation(l *command.Location) (*command.Location, error) {
	if l == nil || !a.IsVersionActive(SinceLocations) {
		return nil, nil
	}
	if !isValidLocation(l) {
		return nil, rule.Refuse(Malformed)
	}
	return command.NewLocation(l.Value()), nil
}

func isValidLocation(l *command.Location) bool {
	return l.Value().Check() == nil && len(l.GetNode()) <= rule.MaxName
}
