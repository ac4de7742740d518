package screening

import (
	"fmt"
	"strconv"
	"strings"

	"gatehouse/store/audit"
	"gatehouse/store/command"
)

// AddToEvent records the lists and hits of a screening in its audit event. An entry's ID leads to a name, so
// an event about a subject omits it. Instead, the caller commits to the returned IDs under the subject's key,
// and erasure destroys them.
func (s *Service) AddToEvent(e *command.Event, r *Result) (entries audit.Opening) {
	var ids []string
	e.Facts["hits"] = strconv.Itoa(len(r.Hits))
	for i, h := range r.Hits {
		entry := h.Entry
		if e.Subject != "" {
			ids, entry = append(ids, entry), "-"
		}
		fact := fmt.Sprintf("%s %s score %.3f", h.List, entry, h.Score)
		if h.Judged != "" {
			fact += " judged " + h.Judged
		}
		e.Facts["hit_"+strconv.Itoa(i+1)] = fact
	}
	if len(r.Hits) > 0 {
		e.Models = []string{"matcher@" + r.Hits[0].Matcher}
	}
	s.IdentifyLists(e, r.Lists)
	return audit.Opening{Field: "entries", Value: strings.Join(ids, "\n")}
}
