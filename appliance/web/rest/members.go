package rest

import (
	"errors"
	"net"
	"net/http"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/opt"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/ops/membership"
	"gatehouse/store/state"
)

func (s *Server) getCluster(r *request) (*api.Cluster, error) {
	return s.clusterAfter(r, nil)
}

// clusterAfter returns the status of the cluster after a change of it, or passes on its error. A tenant other than
// the platform tenant sees which nodes are up, but not their addresses or load.
func (s *Server) clusterAfter(r *request, err error) (*api.Cluster, error) {
	if err != nil {
		return nil, err
	}
	o, err := s.Sources.Diagnose(r.ctx, r.who)
	if err != nil {
		return nil, err
	}
	out := api.Cluster{Cluster: o.Cluster, Leader: o.Leader, Quorum: o.Quorum, ActiveVersion: int64(o.Active), NewestVersion: int64(o.Newest),
		Members: []api.Member{}, Advice: o.Advice, Problems: &o.Problems}
	if !o.Platform {
		for _, m := range o.Members {
			out.Members = append(out.Members, api.Member{Node: m.Node, Name: m.Name, Role: api.MemberRole(m.Role), Up: m.Up, Draining: m.Draining})
		}
		return &out, nil
	}
	if r := o.Rotation; r != nil {
		out.Authority = &api.Authority{Sha256: r.Authority, Phase: api.AuthorityPhase(r.Phase), Waits: []api.AuthorityWait{}}
		for _, wait := range r.Waits {
			out.Authority.Waits = append(out.Authority.Waits, api.AuthorityWait{Node: wait.Node, Why: wait.Why})
		}
	}
	for _, m := range o.Members {
		out.Members = append(out.Members, memberResponse(&m))
	}
	return &out, nil
}

func memberResponse(m *membership.MemberStatus) api.Member {
	out := api.Member{Node: m.Node, Name: m.Name, Address: m.Address, Role: api.MemberRole(m.Role), Up: m.Up, Draining: m.Draining, Error: opt.Of(m.Error)}
	out.Location, out.RoundTripMs = locationResponse(m.Location), opt.Of(float64(m.RoundTrip.Microseconds())/1000)
	out.CertificateExpiresAt = opt.If(m.Expiry, !m.Expiry.IsZero())
	if m.Seen.IsZero() {
		return out
	}
	seen := m.Seen.UTC().Truncate(time.Millisecond)
	r := &m.Report
	out.SeenAt, out.Release, out.AppliedIndex, out.StateHash, out.Lag = &seen, opt.Of(r.Release), new(int64(r.Applied)), opt.Of(r.Hash), new(int64(m.Lag))
	out.Sealed, out.JobsWaiting, out.JobsRunning, out.DiskFreeBytes, out.DiskFull = &r.Sealed, &r.Waiting, &r.Running, new(int64(r.Free)), &r.Full
	out.Missing, out.ClockSkewMs, out.Starting = &r.Missing, new(m.Skew.Milliseconds()), opt.Of(m.Up && r.Starting)
	out.MissingSeconds = opt.If(int64(max(r.CopyTime, time.Second)/time.Second), m.Up && r.CopyTime > 0)
	if r.Sizing != nil {
		out.Sizing = sizingResponse(r.Sizing)
	}
	if r.API != "" {
		out.Api, out.ApiCertificate = &r.API, new(string(membership.EncodeCertificates(r.APICertificate, r.APIIssuer)))
	}
	return out
}

func (s *Server) inviteNode(r *request, in api.InvitationRequest) (*api.Invitation, error) {
	t, err := s.Members.Invite(r.ctx, r.who, opt.Value(in.Replaces), opt.Value(in.NoVote))
	if err != nil {
		return nil, err
	}
	return &api.Invitation{Token: t.String(), ExpiresAt: t.Expires.Truncate(time.Second), HsmRequired: opt.Of(s.Members.NeedsHSM())}, nil
}

func (s *Server) transferLeadership(r *request, in api.TransferRequest) (*api.Cluster, error) {
	return s.clusterAfter(r, s.Members.Transfer(r.ctx, r.who, opt.Value(in.Node)))
}

func (s *Server) rotateAuthority(r *request) (*api.Cluster, error) {
	return s.clusterAfter(r, s.Members.RotateCA(r.ctx, r.who))
}

func (s *Server) getClusterCA(r *request) (*api.ClusterCA, error) {
	ca, err := state.Read(s.Sources.State, (*state.View).APIAuthority)
	if err != nil {
		return nil, err
	}
	out := &api.ClusterCA{Certificate: opt.Of(string(membership.EncodeCertificates(ca.GetCertificate()))),
		NextCertificate: opt.Of(string(membership.EncodeCertificates(ca.GetNextCertificate()))), Nodes: []api.ClusterNode{}}
	platform, err := s.isPlatformTenant(r.who)
	if platform {
		out.Nodes = s.Members.APINodes(r.ctx)
	}
	return out, err
}

func (s *Server) changeClusterCA(r *request, in api.ClusterCAChange) (*api.ClusterCA, error) {
	var err error
	switch in.Step {
	case "create":
		err = s.Members.CreateAPIAuthority(r.ctx, r.who)
	case "switch":
		err = s.Members.SwitchAPIAuthority(r.ctx, r.who)
	default:
		err = problem.New(problem.BadValue, "step must be create or switch").WithField("step")
	}
	if err != nil {
		return nil, err
	}
	return s.getClusterCA(r)
}

func (s *Server) resetTime(r *request) (*api.TimeReset, error) {
	return s.Members.ResetTime(r.ctx, r.who)
}

func (s *Server) changeMember(r *request, node string, in api.MemberChange) (*api.Cluster, error) {
	if in.Address == nil && in.Draining == nil {
		return nil, problem.New(problem.BadValue, "there is nothing to change: set address or draining")
	}
	if in.Address != nil {
		if host, port, err := net.SplitHostPort(*in.Address); err != nil || host == "" || port == "" {
			return nil, problem.New(problem.BadValue, "the address must have the form HOST:PORT").WithField("address")
		}
		if err := s.Members.SetAddress(r.ctx, r.who, node, *in.Address); err != nil {
			return nil, err
		}
	}
	if in.Draining != nil {
		if err := s.Members.Drain(r.ctx, r.who, node, *in.Draining); err != nil {
			return nil, err
		}
	}
	return s.clusterAfter(r, nil)
}

func (s *Server) resizeMember(r *request, node string, in api.CapacityChange) (*api.Sizing, error) {
	var change membership.Capacity
	if in.Workers == nil && in.Devices == nil {
		return nil, problem.New(problem.BadValue, "there is nothing to change: set workers or devices")
	}
	if in.Workers != nil {
		if change.Workers = *in.Workers; change.Workers < 1 {
			return nil, problem.New(problem.BadValue, "a node needs at least one worker").WithField("workers")
		}
	}
	if in.Devices != nil {
		if change.Devices = *in.Devices; len(change.Devices) == 0 {
			return nil, problem.New(problem.BadValue, "a node needs at least one device, such as cpu").WithField("devices")
		}
	}
	sizing, err := s.Members.Resize(r.ctx, r.who, node, change)
	if err != nil {
		return nil, err
	}
	return sizingResponse(sizing), nil
}

func sizingResponse(s *membership.Sizing) *api.Sizing {
	return &api.Sizing{Current: api.Capacity{Workers: s.Current.Workers, Devices: s.Current.Devices},
		Configured: api.Capacity{Workers: s.Configured.Workers, Devices: s.Configured.Devices}}
}

func (s *Server) removeMember(r *request, node string, params api.RemoveMemberParams) (*api.Cluster, error) {
	control := http.NewResponseController(r.w)
	if err := errors.Join(control.SetReadDeadline(time.Time{}), control.SetWriteDeadline(time.Time{})); err != nil { // it walks all pictures
		return nil, err
	}
	return s.clusterAfter(r, s.Members.Remove(r.ctx, r.who, node, opt.Value(params.AcceptLoss)))
}
