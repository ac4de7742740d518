package membership

import (
	"context"
	"errors"
	"net"
	"strings"
	"syscall"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/cluster/pki"
	"gatehouse/store/audit"
	"gatehouse/store/command"
)

// exclusionLogInterval is how often a node logs that its peers reject it.
const exclusionLogInterval = time.Minute

// ExclusionProblem returns a problem if the other members reject this node. It returns nil if any of them
// responds, or none has rejected it.
func (s *Service) ExclusionProblem() *problem.Problem {
	refused := false
	for _, node := range s.Directory.Others(s.Node) {
		w := s.watch.get(node)
		if w.err == nil && !w.at.IsZero() {
			return nil
		}
		refused = refused || w.refused
	}
	if !refused {
		return nil
	}
	p := problem.New(problem.Unavailable,
		"every reachable node rejects this one: it was removed from the cluster while it was off, its certificate has expired, the authority was "+
			"replaced in its absence, or a clock is wrong")
	p.Next = "run 'gatehouse cluster status' on another node to see whether this one is still a member: if not, wipe its directory, and it can " +
		"join again as a new node"
	return p
}

// StartProblem returns why a starting node cannot join members that are running, or nil.
func (s *Service) StartProblem() *problem.Problem {
	if p := s.ExclusionProblem(); p != nil {
		return p
	}
	for _, node := range s.Directory.Others(s.Node) {
		if s.watch.get(node).isRejected() {
			p := rejectedProblem(s.Directory.Name(node))
			return problem.New(problem.Unavailable, "%s", strings.TrimSuffix(p.Cause, ".")).WithAdvice(p.Fix)
		}
	}
	return s.oldNodesProblem()
}

// isRejected reports whether the member runs, but either side does not accept the other's certificate.
func (p peerState) isRejected() bool {
	isSilent := errors.Is(p.err, syscall.ECONNREFUSED) || errors.Is(p.err, context.DeadlineExceeded)
	return errors.Is(p.err, pki.ErrExpired) || errors.Is(p.err, pki.ErrUntrusted) || p.refused && !isSilent
}

// UnreachablePeers lists the names and addresses of the members that do not respond, or returns "".
func (s *Service) UnreachablePeers() string {
	var all []string
	for _, node := range s.Directory.Others(s.Node) {
		if w := s.watch.get(node); w.missed == 0 {
			continue
		}
		if at, err := s.Directory.Address(node); err == nil {
			all = append(all, s.Directory.Name(node)+" at "+at)
		}
	}
	return strings.Join(all, " or ")
}

// isRejectedByPeer reports whether the other node accepted the connection and then rejected this node's
// certificate. In TLS 1.3, that arrives as an alert after the handshake, in place of the response. There is
// no such alert if this node rejects the other.
func isRejectedByPeer(err error) bool {
	var alert *net.OpError
	return errors.As(err, &alert) && alert.Op == "remote error"
}

// logExclusion logs, at a limited rate, that this node is excluded. It is called after each poll.
func (s *Service) logExclusion() {
	if time.Since(s.exclusionLogged) < exclusionLogInterval {
		return
	}
	if p := s.ExclusionProblem(); p != nil {
		s.Log.Error("this node is excluded from its cluster", "error", p, "next", p.Next)
		s.exclusionLogged = time.Now()
	}
}

// Anybody who reaches the peer port can ask to join. After a burst, refusals are therefore recorded only at the rate of
// unknown API keys, so that they cannot fill the audit log.
const (
	denialBurst    = 5
	denialInterval = 10 * time.Second
)

// recordDenial records that an invitation was unknown, used or expired. The event holds nothing that the caller has sent.
func (s *Service) recordDenial(ctx context.Context) {
	if !s.denials.AllowN(s.Now(), 1) {
		return
	}
	e := &command.Event{Action: string(audit.AuthDeny), Result: string(audit.Denied), Reason: "invitation"}
	if err := s.Record(ctx, access.Caller{Authn: access.ByNothing}, e); err != nil {
		s.Log.Warn("a refused invitation could not be recorded in the audit log", "error", err)
	}
}
