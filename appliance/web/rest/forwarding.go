package rest

import (
	"errors"
	"net/http"
	"strconv"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/ops/auditlog/forwarding"
	"gatehouse/store/audit"
)

func (s *Server) ResendAudit(w http.ResponseWriter, r *http.Request) {
	s.handle(w, r, func(c access.Caller) error {
		var in api.AuditResendRequest
		if _, err := readJSON(r, &in); err != nil {
			return err
		}
		of, err := parseResendRange(in)
		if err != nil {
			return err
		}
		e := proposal.Event(c, audit.AuditResend, "log", "")
		if e.Facts = map[string]string{"from": strconv.FormatInt(of.From, 10)}; in.Since != nil {
			e.Facts["since"] = of.Since.UTC().Format(time.RFC3339)
		}
		c.Tenant = ""
		if err := s.Proposer.Record(r.Context(), c, e); err != nil {
			return err
		}
		events, err := s.Sources.Forward.Resend(r.Context(), of)
		if late := http.NewResponseController(w).SetWriteDeadline(time.Now().Add(MaxWait)); late != nil { // the gate's may be used up
			return late
		}
		switch {
		case errors.Is(err, forwarding.ErrRange):
			return problem.New(problem.BadValue, "%v", err).
				WithAdvice("'gatehouse status' lists the sinks, and 'gatehouse tenant list' the logs besides system")
		case errors.Is(err, forwarding.ErrUndelivered):
			return problem.New(problem.ClusterState, "%v", err).WithAdvice("repair the receiver, and send the range again")
		case err != nil:
			return err
		}
		return writeJSON(w, http.StatusOK, api.AuditResent{Events: events})
	})
}

func parseResendRange(in api.AuditResendRequest) (forwarding.Range, error) {
	r := forwarding.Range{Sink: valueOrZero(in.Sink), Log: valueOrZero(in.Log), From: valueOrZero(in.From), Since: valueOrZero(in.Since),
		Until: valueOrZero(in.Until)}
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
