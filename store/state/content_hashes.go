package state

// sinceContentHashes is the command version from which proposers identify rules and lists in audit events by the
// hashes of their files.
const sinceContentHashes = 5

// SupportsContentHashes reports whether audit events identify rules and lists by the hashes of their files. Until
// the upgrade is finalised, an event is the same whichever release proposes it.
func (v *View) SupportsContentHashes() bool { return v.Version() >= sinceContentHashes }
