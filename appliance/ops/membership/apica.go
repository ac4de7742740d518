package membership

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"sync"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/cluster/pki"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// The API's certificates have a CA of their own. Clients all over the bank trust it, so it must not change when the
// peers' CA is rotated.

// NewAPIAuthority creates a CA for the API's certificates and seals its key. Error: keys.ErrSealed.
func NewAPIAuthority(k *keys.Store, cluster string) (*command.Authority, error) {
	a, err := pki.NewAPIAuthority(cluster, time.Now(), rand.Reader) // clients check it by the real clock
	if err != nil {
		return nil, err
	}
	return sealCA(k, a)
}

// CreateAPIAuthority introduces the next CA of the API's certificates, unless there is one. It issues nothing yet, so
// that clients can be given it first.
func (s *Service) CreateAPIAuthority(ctx context.Context, c access.Caller) error {
	row, err := s.loadAPIAuthority(ctx)
	if err != nil || row.GetNextKey() != nil {
		return err
	}
	if !s.Clock.Agrees() {
		return problem.New(problem.ClusterState, "this node's clock is wrong, and would date the CA").WithAdvice("correct it, or use another node")
	}
	next, err := NewAPIAuthority(s.Keys, s.Cluster)
	if err != nil {
		return err
	}
	return s.changeAPIAuthority(ctx, c, &command.SetAPIAuthority{Next: next}, "create", next.Certificate)
}

// SwitchAPIAuthority makes every node take its certificate from the next CA.
func (s *Service) SwitchAPIAuthority(ctx context.Context, c access.Caller) error {
	row, err := s.loadAPIAuthority(ctx)
	if err != nil {
		return err
	}
	if row.GetNextKey() == nil {
		return problem.New(problem.ClusterState, "there is no next CA to switch to").WithAdvice("run 'gatehouse cluster ca create' first")
	}
	sum := sha256.Sum256(row.NextCertificate)
	return s.changeAPIAuthority(ctx, c, &command.SetAPIAuthority{Activate: sum[:]}, "switch", row.NextCertificate)
}

func (s *Service) loadAPIAuthority(ctx context.Context) (*command.Authority, error) {
	if err := s.Raft.Read(ctx); err != nil {
		return nil, err
	}
	return state.Read(s.State, (*state.View).APIAuthority)
}

func (s *Service) changeAPIAuthority(ctx context.Context, c access.Caller, p *command.SetAPIAuthority, step string, certificate []byte) error {
	e := s.rotationEvent(proposal.Event(c, audit.KeyRotate, "", ""), step, certificate)
	e.ObjectType = "api_authority"
	if _, err := s.Propose(ctx, withoutTenant(c), command.Type_SET_API_AUTHORITY, p, nil, e); !isAlreadyDone(err) {
		return err
	}
	return nil
}

// APINodes returns each member's API with its certificate, or nothing if one has not announced it. It asks the members,
// because one may have got another certificate since its last report.
func (s *Service) APINodes(ctx context.Context) []api.ClusterNode {
	reports := []*Report{new(s.Local())}
	others := s.Directory.Others(s.Node)
	reports = append(reports, make([]*Report, len(others))...)
	var asking sync.WaitGroup
	for i, node := range others {
		asking.Go(func() {
			var err error
			if reports[i+1], err = s.fetchReport(ctx, node); err != nil {
				reports[i+1] = new(s.watch.get(node).report)
			}
		})
	}
	asking.Wait()
	all := []api.ClusterNode{}
	for _, r := range reports {
		if r.API == "" {
			return all[:0]
		}
		all = append(all, api.ClusterNode{Server: r.API, Certificate: string(EncodeCertificates(r.APICertificate, r.APIIssuer))})
	}
	return all
}
