package watch

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
)

// eventSeparator separates the events in the detail of an alarm about the past.
const eventSeparator = "; "

// Occurrences returns a fingerprint of each past event that the alarm reports.
func (a Alarm) Occurrences() (all []string) {
	for event := range strings.SplitSeq(a.Detail, eventSeparator) {
		all = append(all, a.fingerprint(event))
	}
	return all
}

// fingerprint covers the tenant, so that the cluster's administrators cannot hide an event from it.
func (a Alarm) fingerprint(event string) string {
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%s\x00%s\x00%s", a.Kind, a.Tenant, event)))
}

// Without returns the alarm without its acknowledged events, and whether it is still raised.
func (a Alarm) Without(acknowledged []string) (rest Alarm, raised bool) {
	if !a.Kind.IsPast() {
		return a, true
	}
	events := slices.DeleteFunc(strings.Split(a.Detail, eventSeparator), func(event string) bool {
		return slices.Contains(acknowledged, a.fingerprint(event))
	})
	a.Detail = strings.Join(events, eventSeparator)
	return a, len(events) > 0
}
