package rest

import (
	"encoding/pem"
	"net"
	"net/http"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/ops/membership"
)

func (s *Server) GetCluster(w http.ResponseWriter, r *http.Request) {
	s.handle(w, r, func(c access.Caller) error {
		platform, err := s.isPlatformTenant(c)
		if err != nil {
			return err
		}
		if !platform {
			return s.writeClusterHealth(w)
		}
		return s.writeCluster(w)
	})
}

// writeCluster writes the full status of the cluster.
func (s *Server) writeCluster(w http.ResponseWriter) error {
	o, err := s.Members.Overview()
	if err != nil {
		return err
	}
	out := api.Cluster{Cluster: o.Cluster, Leader: o.Leader, Quorum: o.Quorum, ActiveVersion: int64(o.Active), NewestVersion: int64(o.Newest),
		Members: []api.Member{}, Advice: append([]string{}, o.Advice...)}
	if r := o.Rotation; r != nil {
		out.Authority = &api.Authority{Sha256: r.Authority, Phase: api.AuthorityPhase(r.Phase), Waits: []api.AuthorityWait{}}
		for _, w := range r.Waits {
			out.Authority.Waits = append(out.Authority.Waits, api.AuthorityWait{Node: w.Node, Why: w.Why})
		}
	}
	for _, m := range o.Members {
		out.Members = append(out.Members, memberResponse(&m))
	}
	return writeJSON(w, http.StatusOK, out)
}

// writeClusterHealth writes the status for a tenant other than the platform tenant: which nodes are up, but
// not their addresses or load.
func (s *Server) writeClusterHealth(w http.ResponseWriter) error {
	o, err := s.Members.Overview()
	if err != nil {
		return err
	}
	out := api.Cluster{Cluster: o.Cluster, Leader: o.Leader, Quorum: o.Quorum, ActiveVersion: int64(o.Active), NewestVersion: int64(o.Newest),
		Members: []api.Member{}, Advice: []string{}}
	for _, m := range o.Members {
		out.Members = append(out.Members, api.Member{Node: m.Node, Name: m.Name, Role: api.MemberRole(m.Role), Up: m.Up, Draining: m.Draining})
	}
	if len(o.Advice) > 0 {
		out.Advice = append(out.Advice, "the cluster needs attention from its administrators")
	}
	return writeJSON(w, http.StatusOK, out)
}

func memberResponse(m *membership.MemberStatus) api.Member {
	out := api.Member{Node: m.Node, Name: m.Name, Address: m.Address, Role: api.MemberRole(m.Role), Up: m.Up, Draining: m.Draining, Error: ptrOrNil(m.Error)}
	out.Location, out.RoundTripMs = locationResponse(m.Location), ptrOrNil(float64(m.RoundTrip.Microseconds())/1000)
	if !m.Expiry.IsZero() {
		out.CertificateExpiresAt = &m.Expiry
	}
	if m.Seen.IsZero() {
		return out
	}
	p := func(n int64) *int64 { return &n }
	seen := m.Seen.UTC().Truncate(time.Millisecond)
	r := &m.Report
	out.SeenAt, out.Release, out.AppliedIndex, out.StateHash, out.Lag = &seen, ptrOrNil(r.Release), p(int64(r.Applied)), ptrOrNil(r.Hash), p(int64(m.Lag))
	out.Sealed, out.JobsWaiting, out.JobsRunning, out.DiskFreeBytes, out.DiskFull = &r.Sealed, &r.Waiting, &r.Running, p(int64(r.Free)), &r.Full
	out.Missing, out.ClockSkewMs = &r.Missing, p(m.Skew.Milliseconds())
	if r.Sizing != nil {
		out.Sizing = sizingResponse(r.Sizing)
	}
	if r.API != "" {
		certificate := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: r.APICertificate}))
		out.Api, out.ApiCertificate = &r.API, &certificate
	}
	return out
}

func (s *Server) InviteNode(w http.ResponseWriter, r *http.Request) {
	s.handle(w, r, func(c access.Caller) error {
		var in api.InvitationRequest
		if _, err := readJSON(r, &in); err != nil {
			return err
		}
		t, err := s.Members.Invite(r.Context(), c, derefString(in.Replaces), in.NoVote != nil && *in.NoVote)
		if err != nil {
			return err
		}
		return writeJSON(w, http.StatusCreated, api.Invitation{Token: t.String(), ExpiresAt: t.Expires.Truncate(time.Second)})
	})
}

func (s *Server) TransferLeadership(w http.ResponseWriter, r *http.Request) {
	s.handle(w, r, func(c access.Caller) error {
		var in api.TransferRequest
		if _, err := readJSON(r, &in); err != nil {
			return err
		}
		if err := s.Members.Transfer(r.Context(), c, derefString(in.Node)); err != nil {
			return err
		}
		return s.writeCluster(w)
	})
}

func (s *Server) RotateAuthority(w http.ResponseWriter, r *http.Request) {
	s.handle(w, r, func(c access.Caller) error {
		if err := s.Members.RotateCA(r.Context(), c); err != nil {
			return err
		}
		return s.writeCluster(w)
	})
}

func (s *Server) FinaliseVersion(w http.ResponseWriter, r *http.Request) {
	s.handle(w, r, func(c access.Caller) error {
		if _, err := s.Members.Finalise(r.Context(), c); err != nil {
			return err
		}
		return s.writeCluster(w)
	})
}

func (s *Server) ChangeMember(w http.ResponseWriter, r *http.Request, node string) {
	s.handle(w, r, func(c access.Caller) error {
		var in api.MemberChange
		if _, err := readJSON(r, &in); err != nil {
			return err
		}
		if in.Address == nil && in.Draining == nil {
			return problem.New(problem.BadValue, "there is nothing to change: set address or draining")
		}
		if in.Address != nil {
			if host, port, err := net.SplitHostPort(*in.Address); err != nil || host == "" || port == "" {
				return problem.New(problem.BadValue, "the address must have the form HOST:PORT").WithField("address")
			}
			if err := s.Members.SetAddress(r.Context(), c, node, *in.Address); err != nil {
				return err
			}
		}
		if in.Draining != nil {
			if err := s.Members.Drain(r.Context(), c, node, *in.Draining); err != nil {
				return err
			}
		}
		return s.writeCluster(w)
	})
}

func (s *Server) ResizeMember(w http.ResponseWriter, r *http.Request, node string) {
	s.handle(w, r, func(c access.Caller) error {
		var in api.CapacityChange
		if _, err := readJSON(r, &in); err != nil {
			return err
		}
		var change membership.Capacity
		if in.Workers == nil && in.Devices == nil {
			return problem.New(problem.BadValue, "there is nothing to change: set workers or devices")
		}
		if in.Workers != nil {
			if change.Workers = *in.Workers; change.Workers < 1 {
				return problem.New(problem.BadValue, "a node needs at least one worker").WithField("workers")
			}
		}
		if in.Devices != nil {
			if change.Devices = *in.Devices; len(change.Devices) == 0 {
				return problem.New(problem.BadValue, "a node needs at least one device, such as cpu").WithField("devices")
			}
		}
		sizing, err := s.Members.Resize(r.Context(), c, node, change)
		if err != nil {
			return err
		}
		return writeJSON(w, http.StatusOK, sizingResponse(sizing))
	})
}

func sizingResponse(s *membership.Sizing) *api.Sizing {
	return &api.Sizing{Current: api.Capacity{Workers: s.Current.Workers, Devices: s.Current.Devices},
		Configured: api.Capacity{Workers: s.Configured.Workers, Devices: s.Configured.Devices}}
}

func (s *Server) RemoveMember(w http.ResponseWriter, r *http.Request, node string) {
	s.handle(w, r, func(c access.Caller) error {
		if err := s.Members.Remove(r.Context(), c, node); err != nil {
			return err
		}
		return s.writeCluster(w)
	})
}
