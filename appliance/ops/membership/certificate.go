package membership

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"gatehouse/cluster/peer"
	"gatehouse/cluster/pki"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// A failed certificate renewal is retried after renewRetryInterval, or after switchRetryInterval if a CA
// rotation is waiting for it: the leader may have changed during the first attempt.
const (
	renewRetryInterval  = time.Minute
	switchRetryInterval = 5 * pollInterval
)

// renewCertificateIfDue renews the node's certificate after two thirds of its lifetime, or immediately if the active CA
// has changed.
func (s *Service) renewCertificateIfDue(ctx context.Context) {
	leaf := s.Identity.Leaf()
	if leaf == nil {
		return
	}
	now, every := s.Now(), renewRetryInterval
	if s.hasOutdatedIssuer() {
		every = switchRetryInterval
	} else if now.Before(leaf.NotAfter.Add(-pki.Lifetime / 3)) {
		return
	}
	if now.Before(s.lastRenewAttempt.Add(every)) {
		return
	}
	s.lastRenewAttempt = now
	if err := s.RenewCertificate(ctx); err != nil {
		s.Log.Error("the node's cluster certificate could not be renewed", "not_after", leaf.NotAfter, "error", err)
		return
	}
	s.Log.Info("the node's cluster certificate was renewed", "not_after", s.Identity.Leaf().NotAfter)
}

// hasOutdatedIssuer reports whether the node's certificate is from a CA that no longer issues certificates.
func (s *Service) hasOutdatedIssuer() bool {
	var row *command.Authority
	if err := s.view(func(v *state.View) (err error) { row, err = v.CA(); return err }); err != nil {
		return false
	}
	by := s.Identity.Issuer()
	return by != caFingerprint(row.Certificate) && (len(row.NextCertificate) == 0 || by != caFingerprint(row.NextCertificate))
}

// RenewCertificate renews the node's certificate for its existing key. The leader issues its own; other nodes ask the
// leader.
func (s *Service) RenewCertificate(ctx context.Context) error {
	request, err := s.Identity.CertificateRequest()
	if err != nil {
		return err
	}
	leader := s.Raft.Status().Leader
	if leader == s.Node {
		w, err := s.reissueCertificate(ctx, request, s.Node)
		if err != nil {
			return err
		}
		return s.Identity.InstallCertificate(w.Certificate, w.Authority)
	}
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	w, err := peer.CallJSON[JoinResponse](ctx, s.Port.On(peer.RPC), leader,
		peer.Request{Method: http.MethodPost, Path: certificatePath, Body: request, Limit: maxJoin})
	if status := (*peer.StatusError)(nil); errors.As(err, &status) {
		return fmt.Errorf("the leader refused: %.200s", status.Body)
	}
	if err != nil {
		return err
	}
	return s.Identity.InstallCertificate(w.Certificate, w.Authority)
}
