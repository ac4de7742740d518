package rest

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/policy"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/kyc/verification/measurement"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/cluster/replica"
	"gatehouse/engine/picture/format"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state"
)

func (s *Server) CreateSession(w http.ResponseWriter, r *http.Request, params api.CreateSessionParams) {
	s.handle(w, r, func(c access.Caller) error {
		var in api.SessionRequest
		hash, err := readJSON(r, &in)
		if err != nil {
			return err
		}
		req, err := ParseSessionRequest(in, s.Now())
		if err != nil {
			return err
		}
		idem, err := s.idempotencyKey(c, params.IdempotencyKey, hash)
		if err != nil {
			return err
		}
		req.Retakes = VersionOf(r) > 1
		if in.Capture != nil {
			return s.createWithLink(w, r, c, req, *in.Capture, idem)
		}
		made, err := s.Sessions.Create(r.Context(), c, req, idem)
		if err != nil {
			return err
		}
		w.Header().Set("Location", "/v1/sessions/"+made.Id)
		return writeJSON(w, http.StatusCreated, sessionResponse(made, s.responseOptionsFor(r)))
	})
}

// ParseSessionRequest validates and converts a request for a new session.
func ParseSessionRequest(in api.SessionRequest, now time.Time) (session.Request, error) {
	out := session.Request{Kind: string(in.Kind), Batch: in.Priority != nil && *in.Priority == api.SessionPriorityBatch}
	bad := func(field, format string, args ...any) (session.Request, error) {
		return out, problem.New(problem.BadValue, format, args...).WithField(field)
	}
	if err := checkKind(in); err != nil {
		return out, err
	}
	if in.Subject != nil {
		out.Subject = *in.Subject
	}
	switch {
	case in.Priority != nil && !in.Priority.Valid():
		return bad("priority", "priority must be interactive or batch")
	case in.Consent == api.Consent{} && in.Capture == nil:
		return out, problem.New(problem.BadValue, "consent is missing").WithField("consent").
			WithAdvice("send the consent, or ask for a capture link, on whose page the customer consents")
	case in.Consent != api.Consent{}:
		var err error
		if out.Consent, err = parseConsent(in.Consent, "consent.", now); err != nil {
			return out, err
		}
	}
	out.Attended = in.Attended != nil && *in.Attended
	if in.SubjectRef != nil {
		if n := utf8.RuneCountInString(*in.SubjectRef); n == 0 || n > 256 {
			return bad("subject_ref", "subject_ref must have 1 to 256 characters")
		}
		out.Reference = *in.SubjectRef
	}
	if in.Metadata != nil {
		if len(*in.Metadata) > state.MaxMetadata {
			return bad("metadata", "metadata has %d pairs; at most %d are possible", len(*in.Metadata), state.MaxMetadata)
		}
		for key, value := range *in.Metadata {
			if err := checkMetadata(key, value); err != nil {
				return out, err
			}
		}
		out.Metadata = *in.Metadata
	}
	if e := in.Expected; e != nil {
		if e.Name == nil && e.BirthDate == nil {
			return bad("expected", "expected needs name, birth_date or both")
		}
		if e.Name != nil {
			if err := measurement.CheckExpectedName(*e.Name); err != nil {
				return bad("expected.name", "%v", err)
			}
			out.Expected.Name = *e.Name
		}
		if e.BirthDate != nil {
			if err := measurement.CheckExpectedBirth(*e.BirthDate, now); err != nil {
				return bad("expected.birth_date", "%v", err)
			}
			out.Expected.Birth = *e.BirthDate
		}
	}
	return out, nil
}

// parseConsent validates and converts a consent. prefix precedes the names of its fields in a problem.
func parseConsent(in api.Consent, prefix string, now time.Time) (*command.Consent, error) {
	bad := func(field, detail string) (*command.Consent, error) {
		return nil, problem.New(problem.BadValue, "%s", detail).WithField(prefix + field)
	}
	switch {
	case !policy.IsConsentVersion(in.TextVersion):
		return bad("text_version", "text_version must have 1 to 64 characters: letters, digits, '.', '_' or '-'")
	case !in.Channel.Valid():
		return bad("channel", "channel must be branch, web, app, phone or paper")
	case in.GivenAt.After(now.Add(5 * time.Minute)):
		return bad("given_at", "given_at is in the future")
	case in.GivenAt.Year() < 2000:
		return bad("given_at", "given_at is too far in the past")
	}
	return &command.Consent{TextVersion: in.TextVersion, GivenAtNs: in.GivenAt.UnixNano(), Channel: string(in.Channel)}, nil
}

func (s *Server) ListSessions(w http.ResponseWriter, r *http.Request, params api.ListSessionsParams) {
	s.handle(w, r, func(c access.Caller) error {
		q, err := parseSessionQuery(&params)
		if err != nil {
			return err
		}
		q.NotCancelled = q.State == state.Expired && VersionOf(r) >= 3
		if q != (session.Query{}) {
			return s.findSessions(w, r, c, q, &params)
		}
		n, err := parseLimit(params.Limit)
		if err != nil {
			return err
		}
		after, err := decodeCursor(params.Cursor)
		if err != nil {
			return err
		}
		rows, err := s.Sessions.List(r.Context(), c, after, n)
		if err != nil {
			return err
		}
		out, said := api.Sessions{Sessions: []api.Session{}}, s.responseOptionsFor(r)
		for _, row := range rows {
			out.Sessions = append(out.Sessions, sessionResponse(&session.Session{Session: row}, said))
		}
		if len(rows) == n {
			out.Next = ptrOrNil(encodeCursor(rows[n-1].Id))
		}
		return writeJSON(w, http.StatusOK, out)
	})
}

func (s *Server) GetSession(w http.ResponseWriter, r *http.Request, id api.SessionID, params api.GetSessionParams) {
	s.handle(w, r, func(c access.Caller) error {
		d, err := parseWait(params.Wait, 0)
		if err != nil {
			return err
		}
		until, err := parseUntil(params.Until)
		if err != nil {
			return err
		}
		found, err := s.Sessions.Get(r.Context(), c, id)
		if err == nil && d > 0 && !until.IsSatisfied(found.State) {
			found, err = s.awaitDecision(r, c, id, d, until)
		}
		if err != nil {
			return err
		}
		if params.IfNoneMatch != nil && len(*params.IfNoneMatch) > maxTag {
			return problem.New(problem.BadValue, "If-None-Match must have at most %d characters", maxTag).WithField("If-None-Match")
		}
		said := s.responseOptionsFor(r)
		tag, err := sessionETag(found, said)
		if err != nil {
			return err
		}
		w.Header().Set("ETag", tag)
		if params.IfNoneMatch != nil && *params.IfNoneMatch == tag {
			w.WriteHeader(http.StatusNotModified)
			return nil
		}
		return writeJSON(w, http.StatusOK, s.withAuditHead(c, sessionResponse(found, said)))
	})
}

// parseUntil parses the "until" parameter.
func parseUntil(until *api.WaitUntil) (session.WaitMode, error) {
	switch {
	case until == nil, *until == api.WaitUntilDecided:
		return session.UntilDecided, nil
	case *until == api.WaitUntilFinal:
		return session.UntilFinal, nil
	}
	return 0, problem.New(problem.BadValue, "until must be decided or final").WithField("until")
}

// maxTag limits the length of If-None-Match. Our ETags have 20 characters.
const maxTag = 128

// sessionETag returns a hash of a session as the caller sees it. The session's revision cannot be used: it is
// an index of the Raft log, which shows how busy other tenants are.
func sessionETag(x *session.Session, said responseOptions) (string, error) {
	b, err := json.Marshal(sessionResponse(x, said))
	sum := sha256.Sum256(append(b, said.Tag...))
	return fmt.Sprintf(`W/"%x"`, sum[:8]), err
}

func (s *Server) PutEvidence(w http.ResponseWriter, r *http.Request, id api.SessionID, slot api.SlotName, params api.PutEvidenceParams) {
	s.handle(w, r, func(c access.Caller) error {
		if slot == state.SlotChip {
			return problem.New(problem.BadValue, "chip data is not a picture").WithField("slot").WithAdvice("send it to PUT /v1/sessions/{session}/chip")
		}
		if !slot.Valid() {
			return problem.New(problem.BadValue, "unknown slot %.40q", slot).WithField("slot")
		}
		kind, _, err := mime.ParseMediaType(r.Header.Get("Content-Type"))
		if kind == "application/octet-stream" {
			kind = "" // detect the type from the content
		} else if err != nil || !format.IsSupported(kind) {
			return problem.New(problem.BadMediaType, "evidence must be %s", format.JoinAlternatives(format.MediaTypes())).WithField("Content-Type")
		}
		sum, err := parseDigest(params.Digest)
		if err != nil {
			return err
		}
		if most := state.LookupSlot(string(slot)).MaxBytes; r.ContentLength > most {
			return problem.New(problem.TooLarge, "the picture is too large").WithField("Content-Length").WithLimit(strconv.FormatInt(most, 10) + " bytes")
		}
		e, err := s.Sessions.Put(r.Context(), c, session.Upload{Session: id, Slot: string(slot), Type: kind, Digest: sum, Body: r.Body})
		if err != nil {
			return err
		}
		out := evidenceResponse(e)
		if again := session.RetakeOf(e); again != nil {
			out.Retake = ptrOrNil(retakeResponse(*again, s.responseOptionsFor(r)))
		}
		return writeJSON(w, http.StatusOK, out)
	})
}

func (s *Server) GetEvidence(w http.ResponseWriter, r *http.Request, id api.SessionID, slot api.SlotName, params api.GetEvidenceParams) {
	s.handle(w, r, func(c access.Caller) error {
		if err := checkPurpose(params.Purpose); err != nil {
			return err
		}
		which, err := selectEvidence(string(slot), params.Evidence)
		if err != nil {
			return err
		}
		e, data, err := s.Sessions.Evidence(r.Context(), c, id, which)
		if err != nil {
			return err
		}
		s.sendEvidence(w, c, e, data)
		return nil
	})
}

// selectEvidence returns the ID that the request names, or else the slot.
func selectEvidence(slot string, id *string) (string, error) {
	if id == nil {
		return slot, nil
	}
	if !strings.HasPrefix(*id, "evd_") {
		return "", problem.New(problem.BadValue, "evidence must be the id of a piece of evidence").WithField("evidence")
	}
	return *id, nil
}

// sendEvidence writes the response and closes data.
func (s *Server) sendEvidence(w http.ResponseWriter, c access.Caller, e *command.Evidence, data *replica.Reader) {
	defer data.Close()
	w.Header().Set("Content-Type", e.Class)
	w.Header().Set("Content-Length", strconv.FormatInt(data.Size(), 10))
	w.WriteHeader(http.StatusOK)
	if _, err := io.Copy(w, data); err != nil {
		s.Log.Error("the evidence could not be read completely", "request", c.Request, "error", err)
		panic(http.ErrAbortHandler) // so that the client sees that the response is incomplete
	}
}

func (s *Server) AttendSession(w http.ResponseWriter, r *http.Request, id api.SessionID) {
	s.handle(w, r, func(c access.Caller) error {
		if err := requireNoBody(r); err != nil {
			return err
		}
		if err := s.Sessions.Attend(r.Context(), c, id); err != nil {
			return err
		}
		found, err := s.Sessions.Get(r.Context(), c, id)
		if err != nil {
			return err
		}
		return writeJSON(w, http.StatusOK, sessionResponse(found, s.responseOptionsFor(r)))
	})
}

func (s *Server) SubmitSession(w http.ResponseWriter, r *http.Request, id api.SessionID, params api.SubmitSessionParams) {
	s.handle(w, r, func(c access.Caller) error {
		d, err := parseWait(params.Wait, 0)
		if err != nil {
			return err
		}
		until, err := parseUntil(params.Until)
		if err != nil {
			return err
		}
		if err := requireNoBody(r); err != nil {
			return err
		}
		idem, err := s.idempotencyKey(c, params.IdempotencyKey, requestHash(r))
		if err != nil {
			return err
		}
		again, err := proposal.LookupReplay(s.Sources.State, c.Client, idem)
		if err != nil {
			return err
		}
		if again == nil {
			err = s.submitOnce(r, c, id, idem)
		} else {
			err = s.Sessions.CheckNotErased(r.Context(), c, id)
		}
		if err != nil {
			return err
		}
		return s.waitAndWriteSession(w, r, c, id, d, until)
	})
}

// requireNoBody returns an error if the request has a body.
func requireNoBody(r *http.Request) error {
	if n, err := io.CopyN(io.Discard, r.Body, 1); n > 0 {
		return problem.New(problem.Malformed, "the operation does not accept a body")
	} else if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	return nil
}

// waitAndWriteSession waits for a decision and writes the session. The status is 200 if it has the awaited
// decision or needs another picture, and 202 otherwise.
func (s *Server) waitAndWriteSession(w http.ResponseWriter, r *http.Request, c access.Caller, id string, d time.Duration, until session.WaitMode) error {
	found, err := s.awaitDecision(r, c, id, d, until)
	if err != nil {
		return err
	}
	code := http.StatusAccepted
	if until.IsSatisfied(found.State) || session.AwaitsRetake(found.Session) {
		code = http.StatusOK
	}
	said := s.responseOptionsFor(r)
	tag, err := sessionETag(found, said)
	if err != nil {
		return err
	}
	w.Header().Set("ETag", tag)
	w.Header().Set("Location", "/v1/sessions/"+id)
	return writeJSON(w, code, s.withAuditHead(c, sessionResponse(found, said)))
}

// isCredentialValid reports whether the caller's credential is still valid.
func (s *Server) isCredentialValid(c access.Caller) bool {
	known := false
	err := s.Sources.State.View(func(v *state.View) error {
		if id.Check(id.User, c.Client) == nil {
			row, err := v.User(c.Tenant, c.Client)
			known = err == nil && row.DisabledNs == 0
			return err
		}
		row, err := v.Client(c.Tenant, c.Client)
		known = err == nil && row.RevokedNs == 0 && (c.Authn != access.ByKey || state.KeyWorks(row, c.KeyHash, s.Now().UnixNano()))
		return err
	})
	return err == nil && known
}

// awaitDecision waits for a session's decision for at most d, or until the node stops.
func (s *Server) awaitDecision(r *http.Request, c access.Caller, id string, d time.Duration, until session.WaitMode) (*session.Session, error) {
	if s.Stopping.Err() != nil {
		d = 0
	}
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	defer context.AfterFunc(s.Stopping, cancel)()
	found, err := s.Sessions.Wait(ctx, c, id, d, until)
	if err == nil && !s.isCredentialValid(c) {
		return nil, problem.New(problem.Unauthorized, "the credential was revoked")
	}
	return found, err
}

func (s *Server) StreamSession(w http.ResponseWriter, r *http.Request, id api.SessionID, params api.StreamSessionParams) {
	s.handle(w, r, func(c access.Caller) error {
		until, err := parseUntil(params.Until)
		if err != nil {
			return err
		}
		changed, stop := s.Sessions.Watch(id)
		defer stop()
		found, err := s.Sessions.Get(r.Context(), c, id)
		if err != nil {
			return err
		}
		control := http.NewResponseController(w)
		if err := control.SetWriteDeadline(time.Now().Add(streamTimeout + MaxWait)); err != nil {
			return err
		}
		w.Header().Set("Content-Type", EventStream)
		w.WriteHeader(http.StatusOK)
		end, beat := time.NewTimer(streamTimeout), time.NewTicker(heartbeatInterval)
		defer end.Stop()
		defer beat.Stop()
		sent, said := "", s.responseOptionsFor(r)
		for {
			tag, err := sessionETag(found, said)
			if err != nil {
				return err
			}
			if tag != sent {
				b, err := json.Marshal(sessionResponse(found, said))
				if err != nil {
					return err
				}
				fmt.Fprintf(w, "id: %s\nevent: session\ndata: %s\n\n", tag, b)
				sent = tag
			}
			if control.Flush() != nil || until.IsSatisfied(found.State) {
				return nil
			}
			select {
			case <-r.Context().Done():
				return nil
			case <-s.Stopping.Done():
				return nil
			case <-end.C:
				return nil
			case <-beat.C: // also picks up changes that send no notification, such as expiry
				fmt.Fprint(w, ": still there\n\n")
			case <-changed:
			}
			if !s.isCredentialValid(c) {
				return nil // revoked meanwhile
			}
			if found, err = s.Sessions.Get(r.Context(), c, id); err != nil {
				return nil // erased or sealed meanwhile: the stream ends
			}
		}
	})
}

func (s *Server) GetResult(w http.ResponseWriter, r *http.Request, id api.SessionID, params api.GetResultParams) {
	s.handle(w, r, func(c access.Caller) error {
		if err := checkPurpose(params.Purpose); err != nil {
			return err
		}
		b, err := s.Sessions.Result(r.Context(), c, id)
		if err != nil {
			return err
		}
		kept := struct {
			Document, Face map[string]any
			Likeness       *measurement.SearchResult `json:"likeness"`
			Screening      *screening.Result
			Print          *[]api.PrintedField
			Expected       *api.ExpectedIdentity
			EarlierSession *string                `json:"earlier_session"`
			Chip           *api.ChipReport        `json:"chip"`
			Challenge      *[]api.ChallengeTry    `json:"challenge"`
			Customer       *api.MonitoredCustomer `json:"monitored_customer"`
		}{}
		if err := json.Unmarshal(b, &kept); err != nil {
			return problem.New(problem.Damaged, "the result cannot be read").WithCause(err)
		}
		_, votes, err := s.Sessions.CaseVotes(c.Tenant, id)
		if err != nil {
			return err
		}
		if !session.IsStaff(c) {
			votes = session.RedactVotes(votes)
		}
		out := api.Result{Session: id, Document: kept.Document, Face: kept.Face, Review: reviewResponse(votes),
			Challenge: kept.Challenge, Screening: screeningResponse(kept.Screening, false), Test: ptrOrNil(c.Test != "")}
		x, err := s.Sessions.Get(r.Context(), c, id)
		if err != nil {
			return err
		}
		if VersionOf(r) > 1 {
			out.Kind = &x.Kind
		}
		if state.IsReauthentication(x.Session) {
			out.Document = map[string]any{}
		}
		if x.Decision != nil {
			out.NotScreened = ptrOrNil(x.Decision.NotScreened())
		}
		out.Print, out.Chip, out.Expected, out.EarlierSession = kept.Print, kept.Chip, kept.Expected, kept.EarlierSession
		if out.MonitoredCustomer = kept.Customer; kept.Customer != nil {
			out.Document, out.Face = map[string]any{}, map[string]any{}
		}
		if l := kept.Likeness; l != nil {
			out.Likeness = &api.FaceSearch{Model: ptrOrNil(l.Model), Subjects: matchesResponse(&l.Subjects, state.FaceListSubjects),
				Blocklist: matchesResponse(&l.Blocklist, state.FaceListBlocklist)}
			if l.Applicants != nil {
				out.Likeness.Applicants = matchesResponse(l.Applicants, state.FaceListApplicants)
			}
		}
		return writeJSON(w, http.StatusOK, out)
	})
}
