package rest

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"mime"
	"net/http"
	"regexp"
	"strings"
	"time"
	"unicode/utf8"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/opt"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/command"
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
	q.Monitoring = opt.Value(in.Monitored)
	q.Waiting = opt.Value(in.Waiting)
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
	if err := cmp.Or(checkTime("created_after", in.CreatedAfter), checkTime("created_before", in.CreatedBefore)); err != nil {
		return q, err
	}
	q.After, q.Before = opt.Value(in.CreatedAfter).UTC(), opt.Value(in.CreatedBefore).UTC()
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
func (s *Server) findSessions(r *request, q session.Query, in *api.ListSessionsParams) (*api.Sessions, error) {
	sum := sha256.Sum256(fmt.Appendf(nil, "%s %q", r.who.Tenant, []any{q.Reference, q.State + q.Kind, q.Outcome, q.After, q.Before, q.Metadata, q.Newest}))
	mark := "." + hex.EncodeToString(sum[:8])
	last, err := decodeCursor(in.Cursor)
	if err != nil {
		return nil, err
	}
	if last != "" {
		var same bool
		if q.Last, same = strings.CutSuffix(last, mark); !same {
			p := problem.New(problem.BadValue, "the cursor belongs to another search").WithField("cursor")
			p.Next = "send the filters of the first page with the cursor, or leave it out"
			return nil, p
		}
	}
	if q.Limit, err = parseLimit(in.Limit); err != nil {
		return nil, err
	}
	rows, last, err := s.Sessions.Find(r.ctx, r.who, q)
	return s.sessionsPage(r, rows, opt.If(encodeCursor(last+mark), last != ""), err)
}

// sessionsPage converts a page of sessions, unless listing them has failed.
func (s *Server) sessionsPage(r *request, rows []*command.Session, next *string, err error) (*api.Sessions, error) {
	if err != nil {
		return nil, err
	}
	references, err := s.Sessions.References(r.ctx, r.who, rows...)
	said := s.responseOptionsFor(r)
	return &api.Sessions{Next: next, Sessions: convertAll(rows, func(row *command.Session) api.Session {
		out := sessionResponse(&session.Session{Session: row, Wanted: s.Sessions.WantedRetakes(row)}, said)
		out.SubjectRef = opt.Of(references[row.Id])
		return out
	})}, err
}

// SendSessionExport responds with the sessions that match a query, as CSV. It is for the console: programs page
// through GET /v1/sessions.
func (s *Server) SendSessionExport(w http.ResponseWriter, r *http.Request, c access.Caller, q session.Query, separator rune) error {
	return s.sendCSV(w, r, c, "verifications", func(ctx context.Context) (func(io.Writer) error, error) {
		return s.Sessions.Export(ctx, c, q, separator)
	})
}

// sendCSV streams the file that export prepares. what begins the file's name.
func (s *Server) sendCSV(w http.ResponseWriter, r *http.Request, c access.Caller, what string,
	export func(context.Context) (func(io.Writer) error, error)) error {
	return s.withExportSlot(c.Tenant, func() error {
		ctx, cancel := context.WithCancel(r.Context())
		defer cancel()
		defer context.AfterFunc(s.Stopping, cancel)()
		write, err := export(ctx)
		if err != nil {
			return err
		}
		name := trialPrefix(c) + what + "-" + s.Now().UTC().Format(time.DateOnly) + ".csv"
		w.Header().Set("Content-Type", "text/csv; charset=utf-8")
		w.Header().Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": name}))
		if err := write(&steadyWriter{w, http.NewResponseController(w)}); err != nil {
			s.Log.Warn("an export was cut off", "request", c.Request, "error", err)
			panic(http.ErrAbortHandler) // so that the client sees that the response is incomplete
		}
		return nil
	})
}
