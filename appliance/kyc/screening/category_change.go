package screening

import (
	"encoding/hex"
	"maps"
	"slices"

	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/store/command"
)

// A change of category changes an entry's hash, so a stricter one alerts again like any other change. This file keeps a milder
// one from reopening a case or restoring an approval.

// isWeakerCategory reports whether a true match becomes approvable, or needs a higher score, when its entry
// moves from one category to another.
func isWeakerCategory(before, after Category) bool {
	return before != after && (before == Sanctions || after == PEP)
}

// isMilderReason reports whether an entry gives a case a milder reason than the given one. It compares reasons and not categories,
// because a raised hit stores only its reason.
func isMilderReason(e *list.Entry, than string) bool {
	milder := []string{AdverseMedia.Reason(), PEP.Reason()}
	return slices.Index(milder, CategoryOf(e).Reason()) > slices.Index(milder, than)
}

// needsComparison reports whether a change has an entry with which the customers must be compared.
func (c Change) needsComparison() bool {
	if c.Before == nil || c.After == nil {
		return c.After != nil
	}
	isOnlyMilder := isMilderReason(c.After, CategoryOf(c.Before).Reason()) && namesSameParty(c.Before, c.After)
	return c.Before.Sum != c.After.Sum && !isOnlyMilder
}

// namesSameParty reports whether two forms of an entry agree in everything that a customer is compared with.
func namesSameParty(a, b *list.Entry) bool {
	return a.Kind == b.Kind && a.Untyped == b.Untyped && a.Until == b.Until && maps.Equal(identifiers(a), identifiers(b)) &&
		containsAll(a.Nationalities, b.Nationalities) && containsAll(b.Nationalities, a.Nationalities)
}

// staysRaised reports whether a hit outlasts a new version, in which its entry is e or nil. A person must still judge the hit of
// an entry that has become milder.
func staysRaised(h *command.Raised, e *list.Entry) bool {
	return e != nil && (string(e.Sum[:]) == string(h.Sum) || isMilderReason(e, h.Reason))
}

// appliesTo reports whether a judgement is about the entry as a hit has it. A false positive outlasts the softening of an entry,
// but a true match must be judged again, because the state keeps its category.
func appliesTo(j *command.Judgement, h *Hit) bool {
	if j == nil {
		return false
	}
	softened := list.SoftenedSum(j.Sum)
	return hex.EncodeToString(j.Sum) == h.Sum || (!j.Same && hex.EncodeToString(softened[:]) == h.Sum)
}
