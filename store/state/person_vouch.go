package state

import "gatehouse/store/command"

// vouchesForFace reports whether the approval of a session on the record stands, so that its face re-authenticates.
func vouchesForFace(_ scanner, s *command.Session) (bool, error) { return IsCleared(s), nil }
