package rest

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/http"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/opt"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state"
)

func (s *Server) createSession(r *request, in api.SessionRequest) (*api.Session, error) {
	req, err := ParseSessionRequest(in, s.Now())
	if err != nil {
		return nil, err
	}
	if err := r.checkKey(); err != nil {
		return nil, err
	}
	if in.Capture != nil {
		return s.createWithLink(r, req, *in.Capture)
	}
	made, err := s.Sessions.Create(r.ctx, r.who, req, r.idem)
	if err != nil {
		return nil, err
	}
	r.w.Header().Set("Location", "/v1/sessions/"+made.Id)
	return new(sessionResponse(made, s.responseOptionsFor(r))), nil
}

func (s *Server) listSessions(r *request, params api.ListSessionsParams) (*api.Sessions, error) {
	q, err := parseSessionQuery(&params)
	if err != nil {
		return nil, err
	}
	q.NotCancelled = q.State == state.Expired && VersionOf(r.Request) >= 3
	if q != (session.Query{}) {
		return s.findSessions(r, q, &params)
	}
	after, n, err := parsePage(params.Cursor, params.Limit)
	if err != nil {
		return nil, err
	}
	rows, err := s.Sessions.List(r.ctx, r.who, after, n)
	return s.sessionsPage(r, rows, nextPage(rows, n, (*command.Session).GetId), err)
}

func (s *Server) getSession(r *request, id string, params api.GetSessionParams) (*api.Session, error) {
	d, until, err := parseWait(params.Wait, 0, params.Until)
	if err != nil {
		return nil, err
	}
	found, err := s.Sessions.Get(r.ctx, r.who, id)
	if err == nil && d > 0 && !until.IsSatisfied(found.State) {
		found, err = s.awaitDecision(r, id, d, until)
	}
	if err != nil {
		return nil, err
	}
	if params.IfNoneMatch != nil && len(*params.IfNoneMatch) > maxTag {
		return nil, problem.New(problem.BadValue, "If-None-Match must have at most %d characters", maxTag).WithField("If-None-Match")
	}
	said := s.responseOptionsFor(r)
	tag, err := r.sessionETag(found, said)
	if err != nil {
		return nil, err
	}
	r.w.Header().Set("ETag", tag)
	if params.IfNoneMatch != nil && *params.IfNoneMatch == tag {
		r.status = http.StatusNotModified
	}
	references, err := s.Sessions.References(r.ctx, r.who, found.Session)
	out := s.withAuditHead(r.who, sessionResponse(found, said))
	out.SubjectRef = opt.Of(references[id])
	return &out, err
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

// maxTag limits the length of If-None-Match. Our ETags have 45 characters.
const maxTag = 128

// sessionETag returns a session's version, with a hash of the session as the caller sees it. Its revision cannot be used: it is
// an index of the Raft log, which shows how busy other tenants are.
func (r *request) sessionETag(x *session.Session, said responseOptions) (string, error) {
	b, err := r.encode(new(sessionResponse(x, said)))
	sum := sha256.Sum256(append(b, said.Tag...))
	return formatTag(fmt.Sprintf("%s_%x", state.SessionVersion(x.Session), sum[:8])), err
}

func (s *Server) attendSession(r *request, id string) (*api.Session, error) {
	if err := s.Sessions.Attend(r.ctx, r.who, id); err != nil {
		return nil, err
	}
	found, err := s.Sessions.Get(r.ctx, r.who, id)
	if err != nil {
		return nil, err
	}
	return new(sessionResponse(found, s.responseOptionsFor(r))), nil
}

func (s *Server) submitSession(r *request, id string, params api.SubmitSessionParams) (*api.Session, error) {
	d, until, err := parseWait(params.Wait, 0, params.Until)
	if err != nil {
		return nil, err
	}
	if err := r.requireNoBody(); err != nil {
		return nil, err
	}
	if err := r.checkKey(); err != nil {
		return nil, err
	}
	again, err := proposal.LookupReplay(s.Sources.State, r.who.Client, r.idem)
	if err != nil {
		return nil, err
	}
	if again == nil {
		err = s.submitOnce(r, id, r.idem)
	} else {
		err = s.Sessions.CheckNotErased(r.ctx, r.who, id)
	}
	if err != nil {
		return nil, err
	}
	return s.awaitSession(r, id, d, until)
}

// awaitSession waits for a decision and returns the session. The status is 200 if it has the awaited
// decision or needs another picture, and 202 otherwise.
func (s *Server) awaitSession(r *request, id string, d time.Duration, until session.WaitMode) (*api.Session, error) {
	found, err := s.awaitDecision(r, id, d, until)
	if err != nil {
		return nil, err
	}
	if !until.IsSatisfied(found.State) && !session.AwaitsRetake(found.Session) {
		r.status = http.StatusAccepted
	}
	said := s.responseOptionsFor(r)
	tag, err := r.sessionETag(found, said)
	if err != nil {
		return nil, err
	}
	r.w.Header().Set("ETag", tag)
	r.w.Header().Set("Location", "/v1/sessions/"+id)
	return new(s.withAuditHead(r.who, sessionResponse(found, said))), nil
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
func (s *Server) awaitDecision(r *request, id string, d time.Duration, until session.WaitMode) (*session.Session, error) {
	if s.Stopping.Err() != nil {
		d = 0
	}
	ctx, cancel := context.WithCancel(r.ctx)
	defer cancel()
	defer context.AfterFunc(s.Stopping, cancel)()
	found, err := s.Sessions.Wait(ctx, r.who, id, d, until)
	if err == nil && !s.isCredentialValid(r.who) {
		return nil, problem.New(problem.Unauthorized, "the credential was revoked")
	}
	return found, err
}

func (s *Server) streamSession(r *request, id string, params api.StreamSessionParams) error {
	until, err := parseUntil(params.Until)
	if err != nil {
		return err
	}
	changed, stop := s.Sessions.Watch(id)
	defer stop()
	found, err := s.Sessions.Get(r.ctx, r.who, id)
	if err != nil {
		return err
	}
	control := http.NewResponseController(r.w)
	if err := control.SetWriteDeadline(time.Now().Add(streamTimeout + MaxWait)); err != nil {
		return err
	}
	r.w.Header().Set("Content-Type", EventStream)
	r.w.WriteHeader(http.StatusOK)
	end, beat := time.NewTimer(streamTimeout), time.NewTicker(heartbeatInterval)
	defer end.Stop()
	defer beat.Stop()
	sent, said := "", s.responseOptionsFor(r)
	for {
		tag, err := r.sessionETag(found, said)
		if err != nil {
			return err
		}
		if tag != sent {
			b, err := r.encode(new(sessionResponse(found, said)))
			if err != nil {
				return err
			}
			fmt.Fprintf(r.w, "id: %s\nevent: session\ndata: %s\n\n", tag, b)
			sent = tag
		}
		if control.Flush() != nil || until.IsSatisfied(found.State) {
			return nil
		}
		select {
		case <-r.ctx.Done():
			return nil
		case <-s.Stopping.Done():
			return nil
		case <-end.C:
			return nil
		case <-beat.C: // also picks up changes that send no notification, such as expiry
			fmt.Fprint(r.w, ": still there\n\n")
		case <-changed:
		}
		if !s.isCredentialValid(r.who) {
			return nil // revoked meanwhile
		}
		if found, err = s.Sessions.Get(r.ctx, r.who, id); err != nil {
			return nil // erased or sealed meanwhile: the stream ends
		}
	}
}

func (s *Server) getResult(r *request, id string) (*api.Result, error) {
	b, err := s.Sessions.Result(r.ctx, r.who, id)
	if err != nil {
		return nil, err
	}
	kept := struct {
		Document, Face map[string]any
		Likeness       *measurement.SearchResult `json:"likeness"`
		Screening      *screening.Result
		Print          *[]api.PrintedField
		Identity       *api.CurrentIdentity
		Expected       *api.ExpectedIdentity
		EarlierSession *string                `json:"earlier_session"`
		Chip           *api.ChipReport        `json:"chip"`
		Wallet         *api.WalletReport      `json:"wallet"`
		Challenge      *[]api.ChallengeTry    `json:"challenge"`
		Customer       *api.MonitoredCustomer `json:"monitored_customer"`
	}{}
	if err := json.Unmarshal(b, &kept); err != nil {
		return nil, problem.New(problem.Damaged, "the result cannot be read").WithCause(err)
	}
	x, err := s.Sessions.Get(r.ctx, r.who, id)
	if err != nil {
		return nil, err
	}
	out := api.Result{
		Session:   id,
		Document:  kept.Document,
		Face:      kept.Face,
		Identity:  kept.Identity,
		Review:    reviewResponse(x.Votes),
		Challenge: kept.Challenge,
		Screening: screeningResponse(kept.Screening, false),
		Test:      opt.Of(r.who.IsTest()),
	}
	out.Kind = &x.Kind
	if state.IsReauthentication(x.Session) {
		out.Document = map[string]any{}
	}
	if x.Decision != nil {
		out.NotScreened = opt.Of(x.Decision.NotScreened())
	}
	out.Print, out.Chip, out.Expected, out.EarlierSession = kept.Print, kept.Chip, kept.Expected, kept.EarlierSession
	out.Wallet = kept.Wallet
	if out.MonitoredCustomer = kept.Customer; kept.Customer != nil {
		out.Document, out.Face = map[string]any{}, map[string]any{}
	}
	if l := kept.Likeness; l != nil {
		out.Likeness = &api.FaceSearch{Model: opt.Of(l.Model), Subjects: matchesResponse(&l.Subjects, state.FaceListSubjects),
			Blocklist: matchesResponse(&l.Blocklist, state.FaceListBlocklist)}
		if l.Applicants != nil {
			out.Likeness.Applicants = matchesResponse(l.Applicants, state.FaceListApplicants)
		}
	}
	out.Proof = proofOf(x)
	return &out, nil
}

// proofOf returns what proves a session's holder, or nil. x may be nil.
func proofOf(x *session.Session) *string {
	if x == nil || x.Decision == nil {
		return nil
	}
	return opt.Of(x.Decision.Assurance.Proof)
}

func (s *Server) cancelSession(r *request, id string) (*api.Session, error) {
	ended, err := s.Sessions.Cancel(r.ctx, r.who, id)
	if err != nil {
		return nil, err
	}
	return new(s.withAuditHead(r.who, sessionResponse(ended, s.responseOptionsFor(r)))), nil
}

func (s *Server) unlockSubject(r *request, id string) (*api.Unlocked, error) {
	if err := s.Sessions.Unlock(r.ctx, r.who, id); err != nil {
		return nil, err
	}
	return &api.Unlocked{Subject: id}, nil
}
