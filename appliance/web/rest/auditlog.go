package rest

import (
	"encoding/json"
	"errors"
	"net/http"
	"strconv"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/opt"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/ops/auditlog/forwarding"
	"gatehouse/store/audit"
)

func (s *Server) selectLog(c access.Caller, log *string) (string, error) {
	if log != nil && *log != "tenant" && *log != "system" {
		return "", problem.New(problem.BadValue, "log must be tenant or system").WithField("log")
	}
	return s.AuditLog.LogFor(c, log != nil && *log == "system")
}

func (s *Server) getCheckpoint(r *request, params api.GetCheckpointParams) error {
	log, err := s.selectLog(r.who, (*string)(params.Log))
	if err != nil {
		return err
	}
	b, err := s.AuditLog.Checkpoint(r.ctx, log)
	if err != nil {
		return err
	}
	return r.sendText("text/plain; charset=utf-8", b)
}

func (s *Server) getAuditKey(r *request, params api.GetAuditKeyParams) error {
	log, err := s.selectLog(r.who, (*string)(params.Log))
	if err != nil {
		return err
	}
	key, err := s.AuditLog.Key(log)
	if err != nil {
		return err
	}
	return r.sendText("text/plain; charset=utf-8", []byte(key+"\n"))
}

func (s *Server) listAuditEvents(r *request, params api.ListAuditEventsParams) (*api.AuditEvents, error) {
	log, err := s.selectLog(r.who, (*string)(params.Log))
	if err != nil {
		return nil, err
	}
	n, err := parseLimit(params.Limit)
	if err != nil {
		return nil, err
	}
	from := opt.Value(params.From)
	if from < -1000 || from > audit.MaxSize {
		return nil, problem.New(problem.BadValue, "from must be a sequence number, or -1 to -1000 to count from the end").WithField("from")
	}
	if log, err = s.AuditLog.SelectEpoch(log, opt.Value(params.Cluster), params.Epoch); err != nil {
		return nil, err
	}
	page, err := s.AuditLog.Events(r.ctx, r.who, log, from, n)
	if err != nil {
		return nil, err
	}
	out := api.AuditEvents{Origin: page.Origin, Size: page.Size}
	if out.Events, err = decodeEvents(page.Leaves); err != nil {
		return nil, err
	}
	if end := page.First + int64(len(page.Leaves)); end < page.Size {
		out.Next = &end
	}
	return &out, nil
}

// decodeEvents decodes audit log leaves into API events.
func decodeEvents(leaves [][]byte) ([]api.AuditEvent, error) {
	all := []api.AuditEvent{}
	for _, b := range leaves {
		var e api.AuditEvent
		if err := json.Unmarshal(b, &e); err != nil {
			return nil, err
		}
		all = append(all, e)
	}
	return all, nil
}

func (s *Server) getAuditProof(r *request, seq int64, params api.GetAuditProofParams) (*api.AuditProof, error) {
	log, err := s.selectLog(r.who, (*string)(params.Log))
	if err != nil {
		return nil, err
	}
	if seq < 0 || seq > audit.MaxSize {
		return nil, problem.New(problem.BadValue, "seq must be a sequence number").WithField("seq")
	}
	leaf, proof, err := s.AuditLog.Proof(r.ctx, r.who, log, seq)
	if err != nil {
		return nil, err
	}
	return &api.AuditProof{Leaf: string(leaf), Proof: string(proof)}, nil
}

func (s *Server) getConsistencyProof(r *request, params api.GetConsistencyProofParams) (*api.Consistency, error) {
	log, err := s.selectLog(r.who, (*string)(params.Log))
	if err != nil {
		return nil, err
	}
	origin, size, hashes, err := s.AuditLog.ConsistencyProof(r.ctx, log, params.From, opt.Value(params.To))
	return &api.Consistency{Origin: origin, From: params.From, To: size, Hashes: append([]string{}, hashes...)}, err
}

func (s *Server) resendAudit(r *request, in api.AuditResendRequest) (*api.AuditResent, error) {
	of, err := parseResendRange(in)
	if err != nil {
		return nil, err
	}
	e := proposal.Event(r.who, audit.AuditResend, "log", "")
	if e.Facts = map[string]string{"from": strconv.FormatInt(of.From, 10)}; in.Since != nil {
		e.Facts["since"] = of.Since.UTC().Format(time.RFC3339)
	}
	r.who.Tenant = ""
	if err := s.Proposer.Record(r.ctx, r.who, e); err != nil {
		return nil, err
	}
	events, err := s.Sources.Forward.Resend(r.ctx, of)
	if late := http.NewResponseController(r.w).SetWriteDeadline(time.Now().Add(MaxWait)); late != nil { // the gate's may be used up
		return nil, late
	}
	switch {
	case errors.Is(err, forwarding.ErrRange):
		return nil, problem.New(problem.BadValue, "%v", err).
			WithAdvice("'gatehouse status' lists the sinks, and 'gatehouse tenant list' the logs besides system")
	case errors.Is(err, forwarding.ErrUndelivered):
		return nil, problem.New(problem.ClusterState, "%v", err).WithAdvice("repair the receiver, and send the range again")
	case err != nil:
		return nil, err
	}
	return &api.AuditResent{Events: events}, nil
}

func parseResendRange(in api.AuditResendRequest) (forwarding.Range, error) {
	r := forwarding.Range{Sink: opt.Value(in.Sink), Log: opt.Value(in.Log), From: opt.Value(in.From), Since: opt.Value(in.Since),
		Until: opt.Value(in.Until)}
	if in.To != nil {
		r.To = *in.To + 1
	}
	switch {
	case in.Since == nil && in.From == nil:
		return r, problem.New(problem.BadValue, "the range needs a start: since, or log and from").WithField("since")
	case (in.From != nil || in.To != nil) && r.Log == "":
		return r, problem.New(problem.BadValue, "each log counts its own events, so from and to need a log").WithField("log")
	case r.From < 0 || in.To != nil && r.To <= r.From || in.Until != nil && !r.Until.After(r.Since):
		return r, problem.New(problem.BadValue, "the range ends before it starts, or starts below 0")
	}
	return r, nil
}
