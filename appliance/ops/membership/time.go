package membership

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/clock"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/base/task"
	"gatehouse/cluster"
	"gatehouse/cluster/peer"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

const clockPath = "/member/clock"

// clockReport is a member's answer to a request for its clock.
type clockReport struct {
	System time.Time `json:"system"`
	Time   time.Time `json:"time,omitzero"` // the cluster's, if the member knows it
}

// HandleRenewal registers the endpoints that a member may call with a certificate that is out of date.
func (s *Service) HandleRenewal(mux *http.ServeMux) {
	mux.HandleFunc("POST "+certificatePath, s.serveCertificate(s.replaceCertificate))
	mux.HandleFunc("GET "+clockPath, func(w http.ResponseWriter, _ *http.Request) {
		r := clockReport{System: s.Clock.System()}
		if s.Clock.Status().Known {
			r.Time = s.Now()
		}
		writeResponse(w, r, nil)
	})
}

// KeepTime compares the clocks until ctx ends. It calls changed when the time has jumped, or has gained or lost its
// majority.
func (s *Service) KeepTime(ctx context.Context, changed func()) {
	for pause := time.Duration(0); task.Sleep(ctx, pause) == nil; {
		before := s.Clock.Status()
		step := s.CompareClocks(ctx)
		if step.Abs() > clock.Tolerance {
			s.Log.Warn("this node's time has jumped, to follow the cluster's clocks", "by", step.Round(time.Second).String())
		}
		after := s.Clock.Status()
		if step.Abs() > clock.Tolerance || after.Unconfirmed != before.Unconfirmed {
			changed()
		}
		if pause = pollInterval; !after.Known { // the node's start waits
			pause /= 10
		}
	}
}

// CompareClocks reads the members' clocks once, corrects this node's time, and returns by how much.
func (s *Service) CompareClocks(ctx context.Context) time.Duration {
	s.comparing.Lock()
	defer s.comparing.Unlock()
	servers, _ := s.Raft.Servers() // a node that has just joined knows none, and takes another's time
	voters := slices.DeleteFunc(servers, func(v cluster.Server) bool { return !v.Voter })
	round, leader, known := clock.Round{Voters: len(voters)}, s.Raft.Status().Leader, s.Clock.Status().Known
	nodes := []string{s.Node}
	if len(voters) != 1 || voters[0].ID != s.Node {
		nodes = append(nodes, s.Directory.Others(s.Node)...)
	}
	var mu sync.Mutex
	var asking sync.WaitGroup
	for _, node := range nodes {
		asking.Go(func() {
			sent := s.Now()
			r, err := s.readClock(ctx, node)
			took := s.Now().Sub(sent)
			if err != nil || took.Abs() > pollInterval {
				return
			}
			at := sent.Add(took / 2)
			mu.Lock()
			defer mu.Unlock()
			if slices.Contains(voters, cluster.Server{ID: node, Voter: true}) {
				round.Readings = append(round.Readings, clock.Reading{Node: node, Ahead: r.System.Sub(at)})
			}
			if !r.Time.IsZero() && (node == leader || !known && round.Guide == nil) {
				round.Guide = new(r.Time.Sub(at))
			}
		})
	}
	asking.Wait()
	return s.Clock.Update(round)
}

func (s *Service) readClock(ctx context.Context, node string) (clockReport, error) {
	if node == s.Node {
		return clockReport{System: s.Clock.System()}, nil
	}
	ctx, cancel := context.WithTimeout(ctx, pollInterval)
	defer cancel()
	return peer.CallJSON[clockReport](ctx, s.Port.On(peer.Renewal), node, peer.Request{Method: http.MethodGet, Path: clockPath, Limit: maxReport})
}

// DescribeClocks says how far each voter's clock is from the cluster's time.
func (s *Service) DescribeClocks(voters []clock.Reading) string {
	var all []string
	for _, r := range voters {
		name := s.Directory.Name(r.Node)
		if name == s.Node {
			name = "this node"
		}
		all = append(all, "the clock of "+name+" is "+clock.Describe(r.Ahead))
	}
	slices.Sort(all)
	return strings.Join(all, ", ")
}

// ResetTime proposes to set the cluster's time to the clocks, or approves another administrator's proposal.
func (s *Service) ResetTime(ctx context.Context, c access.Caller) (*api.TimeReset, error) {
	if err := s.Raft.Read(ctx); err != nil {
		return nil, err
	}
	s.CompareClocks(ctx)
	status, now := s.Clock.Status(), s.Now().UTC()
	from, err := state.Read(s.State, func(v *state.View) (time.Time, error) { return time.Unix(0, max(v.Time(), now.UnixNano())).UTC(), nil })
	if err != nil {
		return nil, err
	}
	out := &api.TimeReset{From: from, To: now}
	switch {
	case status.Unconfirmed && len(status.Voters) > 1:
		return nil, problem.New(problem.ClusterState, "no majority of the clocks agrees: %s", s.DescribeClocks(status.Voters)).
			WithAdvice("correct the clocks first")
	case status.Unconfirmed:
		out.To = now.Add(status.Voters[0].Ahead)
	case from.Sub(now) <= clock.Tolerance:
		return nil, problem.New(problem.ClusterState, "the cluster's time already agrees with the clocks").
			WithAdvice("if the clocks are wrong, correct them first")
	}
	a, err := s.Propose(ctx, withoutTenant(c), command.Type_RESET_TIME, &command.ResetTime{ToNs: out.To.UnixNano(), Home: c.Tenant}, nil,
		proposal.Event(c, audit.TimeReset, "cluster_time", s.Cluster))
	out.Done = a.GetId() == state.TimeResetID
	return out, err
}
