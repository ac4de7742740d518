package membership

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/cluster"
	"gatehouse/cluster/peer"
	"gatehouse/cluster/pki"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// A failed certificate renewal is retried after renewRetryInterval, or after switchRetryInterval if a CA
// rotation is waiting for it: the leader may have changed during the first attempt.
const (
	renewRetryInterval  = time.Minute
	switchRetryInterval = 5 * pollInterval
)

// renewCertificateIfDue renews the node's certificate after two thirds of its lifetime. It does so at once if the
// certificate is out of date, or the active CA has changed.
func (s *Service) renewCertificateIfDue(ctx context.Context) {
	leaf := s.Identity.Leaf()
	if leaf == nil || !s.Clock.Status().Known {
		return
	}
	now, every, renew := s.Now(), renewRetryInterval, s.RenewCertificate
	switch {
	case !pki.IsValidAt(leaf, now):
		every, renew = 0, s.renewWithoutLeader
	case s.renewalUnrecorded:
		s.renewalUnrecorded = s.recordCertificate(ctx, leaf, s.Node) != nil
		return
	case s.hasOutdatedIssuer():
		every = switchRetryInterval
	case now.Before(leaf.NotAfter.Add(-pki.Lifetime / 3)):
		return
	}
	if now.Before(s.lastRenewAttempt.Add(every)) {
		return
	}
	s.lastRenewAttempt = now
	if err := renew(ctx); err != nil {
		s.renewalLog.Do(func() {
			s.Log.Error("the node's cluster certificate could not be renewed", "not_after", leaf.NotAfter, "error", err)
		})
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
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	leader := s.Raft.Status().Leader
	if leader == "" {
		return fmt.Errorf("%w: there is no leader", cluster.ErrUnavailable)
	}
	return s.fetchCertificate(ctx, leader, peer.RPC, s.reissueCertificate)
}

// renewWithoutLeader replaces a certificate that is out of date, with which the node may reach no leader. Any unsealed
// member can issue one, this node first.
func (s *Service) renewWithoutLeader(ctx context.Context) (failed error) {
	for _, node := range append([]string{s.Node}, s.Directory.Others(s.Node)...) {
		ctx, cancel := context.WithTimeout(ctx, switchRetryInterval)
		err := s.fetchCertificate(ctx, node, peer.Renewal, s.replaceCertificate)
		cancel()
		if err == nil {
			s.renewalUnrecorded = true
			return nil
		}
		failed = errors.Join(failed, fmt.Errorf("%s: %w", s.Directory.Name(node), err))
	}
	return failed
}

// issuer signs a member's certificate request.
type issuer func(ctx context.Context, request []byte, node string) (*JoinResponse, error)

// fetchCertificate gets a certificate from a member, or from own if that is this node, and installs it.
func (s *Service) fetchCertificate(ctx context.Context, from string, channel peer.Channel, own issuer) error {
	request, err := s.Identity.CertificateRequest()
	if err != nil {
		return err
	}
	var w *JoinResponse
	if from == s.Node {
		w, err = own(ctx, request, s.Node)
	} else {
		w, err = peer.CallJSON[*JoinResponse](ctx, s.Port.On(channel), from,
			peer.Request{Method: http.MethodPost, Path: certificatePath, Body: request, Limit: maxJoin})
	}
	if err != nil {
		return err
	}
	if leaf, err := pki.Parse(w.Certificate); err != nil || !pki.IsValidAt(leaf, s.Now()) { // an earlier release uses its own clock
		return cmp.Or(err, pki.ErrExpired)
	}
	return s.Identity.InstallCertificate(w.Certificate, w.Authority)
}

func (s *Service) serveCertificate(issue issuer) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		b, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxJoin))
		if err != nil {
			writeResponse(w, nil, problem.New(problem.Malformed, "%v", err))
			return
		}
		c, err := issue(r.Context(), b, peer.SenderID(r))
		writeResponse(w, c, err)
	}
}

// replaceCertificate issues a certificate for the key of a current member. It commits nothing.
func (s *Service) replaceCertificate(_ context.Context, request []byte, node string) (*JoinResponse, error) {
	if !s.Clock.Status().Known {
		return nil, problem.New(problem.Unavailable, "the node does not know the cluster's time yet")
	}
	cert, by, err := s.issueCertificate(request, node)
	if errors.Is(err, keys.ErrSealed) {
		return nil, problem.New(problem.Sealed, "the node is sealed")
	}
	if err != nil {
		return nil, err
	}
	if err := s.Directory.Admit(node, pki.Fingerprint(cert)); err != nil {
		return nil, err
	}
	return &JoinResponse{Certificate: cert.Raw, Authority: by.Raw}, nil
}

// reissueCertificate is replaceCertificate with an audit event.
func (s *Service) reissueCertificate(ctx context.Context, request []byte, node string) (*JoinResponse, error) {
	w, err := s.replaceCertificate(ctx, request, node)
	if err != nil {
		return nil, err
	}
	cert, err := pki.Parse(w.Certificate)
	if err != nil {
		return nil, err
	}
	return w, s.recordCertificate(ctx, cert, node)
}

func (s *Service) recordCertificate(ctx context.Context, cert *x509.Certificate, node string) error {
	key := pki.Fingerprint(cert)
	return s.Record(ctx, access.Caller{},
		&command.Event{Action: string(audit.KeyCertificateIssue), ObjectType: "node", ObjectId: node, ObjectSha256: key[:], Result: string(audit.OK)})
}
