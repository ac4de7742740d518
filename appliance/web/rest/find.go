package rest

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"time"
	"unicode/utf8"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/verification/session"
)

var metadataKeyPattern = regexp.MustCompile(`^[a-z0-9_]{1,32}$`)

// maxMetadataValue is the length limit of a metadata value in characters, as in the OpenAPI description.
const maxMetadataValue = 256

// checkMetadata validates a metadata key and its value.
func checkMetadata(key, value string) error {
	if !metadataKeyPattern.MatchString(key) {
		return problem.New(problem.BadValue, "the metadata key %.40q must have 1 to 32 characters: a to z, 0 to 9 or _", key).WithField("metadata")
	}
	if n := utf8.RuneCountInString(value); n == 0 || n > maxMetadataValue || !utf8.ValidString(value) {
		return problem.New(problem.BadValue, "the value of %s must have 1 to %d characters", key, maxMetadataValue).WithField("metadata." + key)
	}
	return nil
}

// parseSessionQuery returns the filters and order of a session listing, without paging. The result is zero
// for a plain listing.
func parseSessionQuery(in *api.ListSessionsParams) (q session.Query, err error) {
	q.Monitoring = in.Monitored != nil && *in.Monitored
	bad := func(field, format string, args ...any) (session.Query, error) {
		return q, problem.New(problem.BadValue, format, args...).WithField(field)
	}
	if in.SubjectRef != nil {
		if n := utf8.RuneCountInString(*in.SubjectRef); n == 0 || n > 256 {
			return bad("subject_ref", "subject_ref must have 1 to 256 characters")
		}
		q.Reference = *in.SubjectRef
	}
	if in.State != nil {
		if !in.State.Valid() {
			return bad("state", "there is no state %.40q", *in.State)
		}
		q.State = string(*in.State)
	}
	if in.Kind != nil {
		if !in.Kind.Valid() {
			return bad("kind", "kind must be identity, reauthentication or document")
		}
		q.Kind = string(*in.Kind)
	}
	if in.Outcome != nil {
		if !in.Outcome.Valid() {
			return bad("outcome", "outcome must be approved, rejected or review")
		}
		q.Outcome = string(*in.Outcome)
	}
	for _, t := range []struct {
		name string
		in   *time.Time
		out  *time.Time
	}{{"created_after", in.CreatedAfter, &q.After}, {"created_before", in.CreatedBefore, &q.Before}} {
		if t.in == nil {
			continue
		}
		if y := t.in.UTC().Year(); y < 1970 || y > 2261 { // must fit into a nanosecond timestamp
			return bad(t.name, "%s must be a time between 1970 and 2261", t.name)
		}
		*t.out = t.in.UTC()
	}
	if in.Metadata != nil {
		var found bool
		if q.Metadata.Key, q.Metadata.Value, found = strings.Cut(*in.Metadata, ":"); !found {
			return bad("metadata", "metadata must be a key and its value, joined by a colon")
		}
		if err := checkMetadata(q.Metadata.Key, q.Metadata.Value); err != nil {
			return q, err
		}
	}
	if in.Order != nil {
		if !in.Order.Valid() {
			return bad("order", "order must be oldest or newest")
		}
		q.Newest = *in.Order == api.SessionOrderNewest
	}
	return q, nil
}

// findSessions responds to a filtered listing. Its cursor holds the last session examined and a hash of the
// query.
func (s *Server) findSessions(w http.ResponseWriter, r *http.Request, c access.Caller, q session.Query, in *api.ListSessionsParams) error {
	sum := sha256.Sum256(fmt.Appendf(nil, "%s %q", c.Tenant, []any{q.Reference, q.State + q.Kind, q.Outcome, q.After, q.Before, q.Metadata, q.Newest}))
	mark := "." + hex.EncodeToString(sum[:8])
	last, err := decodeCursor(in.Cursor)
	if err != nil {
		return err
	}
	if last != "" {
		var same bool
		if q.Last, same = strings.CutSuffix(last, mark); !same {
			p := problem.New(problem.BadValue, "the cursor belongs to another search").WithField("cursor")
			p.Next = "send the filters of the first page with the cursor, or leave it out"
			return p
		}
	}
	if q.Limit, err = parseLimit(in.Limit); err != nil {
		return err
	}
	rows, last, err := s.Sessions.Find(r.Context(), c, q)
	if err != nil {
		return err
	}
	out := api.Sessions{Sessions: []api.Session{}}
	for _, row := range rows {
		out.Sessions = append(out.Sessions, sessionResponse(&session.Session{Session: row}, s.responseOptionsFor(r)))
	}
	if last != "" {
		out.Next = ptrOrNil(encodeCursor(last + mark))
	}
	return writeJSON(w, http.StatusOK, out)
}
