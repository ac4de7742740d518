package rest

import (
	"net/http"
	"slices"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/customers"
	"gatehouse/appliance/ops/archiver"
	"gatehouse/store/audit"
)

func (s *Server) GetSubject(w http.ResponseWriter, r *http.Request, id string, params api.GetSubjectParams) {
	s.handle(w, r, func(c access.Caller) error {
		if err := checkPurpose(params.Purpose); err != nil {
			return err
		}
		u, err := s.Subjects.Subject(r.Context(), c, id)
		if err != nil {
			return err
		}
		out := api.Subject{Id: u.Id, CreatedAt: timeFromNs(u.CreatedNs), ErasedAt: optionalTime(u.ErasedNs),
			SubjectRef: ptrOrNil(u.Reference), Sessions: u.Sessions, OnHold: ptrOrNil(u.Held), Test: ptrOrNil(c.Test != "")}
		if len(u.Linked) > 0 {
			out.Linked = &u.Linked
		}
		if m := u.Monitoring; m != nil {
			out.Monitoring = &api.Monitoring{Session: m.Id, State: m.State, Since: timeFromNs(m.CreatedNs), EndedAt: optionalTime(m.MonitoringEndedNs)}
		}
		if p := u.Person; p.Relationship != "" {
			out.Relationship = &api.Relationship{State: api.RelationshipState(p.Relationship), Since: timeFromNs(p.RelationshipNs)}
		}
		if out.Sessions == nil {
			out.Sessions = []string{}
		}
		return writeJSON(w, http.StatusOK, out)
	})
}

func (s *Server) EraseSubject(w http.ResponseWriter, r *http.Request, id string, params api.EraseSubjectParams) {
	s.handle(w, r, func(c access.Caller) error {
		if err := checkErasureReason(params.Reason); err != nil {
			return err
		}
		u, removed, err := s.Subjects.Erase(r.Context(), c, id, string(params.Reason))
		if err != nil {
			return err
		}
		return writeJSON(w, http.StatusOK, api.Erasure{Subject: u.Id, ErasedAt: timeFromNs(u.ErasedNs), EvidenceRemoved: &removed,
			Linked: ptrOrNil(len(u.Linked)), Pending: []string{pendingErasure}})
	})
}

func (s *Server) GetErasureCertificate(w http.ResponseWriter, r *http.Request, id string) {
	s.handle(w, r, func(c access.Caller) error {
		k, err := s.Subjects.Certificate(r.Context(), c, id)
		if err != nil {
			return err
		}
		return s.writeCertificate(w, k)
	})
}

func (s *Server) writeCertificate(w http.ResponseWriter, k *customers.Certificate) error {
	out := api.ErasureCertificate{Subject: k.Subject, IssuedAt: k.Issued, ErasedAt: k.Erased, KeysDestroyedAt: ptrOrNil(k.Keys),
		BackupUntil: ptrOrNil(k.Backup),
		Complete:    k.Complete(), Nodes: erasureNodes(k, k.Nodes), Note: k.Note}
	for i, n := range k.Nodes {
		out.Nodes[i].Down = ptrOrNil(n.At.IsZero() && !slices.Contains(k.Standbys, n.Node) && !s.Members.IsUp(n.Node))
	}
	if out.TierPending = ptrOrNil(k.TierPending); len(k.FormerTiers) > 0 {
		out.FormerTiers = &k.FormerTiers
	}
	if archiver.IsCopy(s.Backup.State) { // what a copy knows as former disks and backups is in use in production
		out.Copy = ptrOrNil(true)
		return writeJSON(w, http.StatusOK, out)
	}
	if len(k.Removed) > 0 {
		removed := erasureNodes(k, k.Removed)
		for i, d := range k.FormerDisks {
			removed[i].Name, removed[i].Replaced = ptrOrNil(d.Name), ptrOrNil(d.Replaced)
		}
		out.RemovedNodes = &removed
	}
	if len(k.FormerBackups) > 0 {
		former := make([]api.ErasureBackup, len(k.FormerBackups))
		for i, since := range k.FormerBackups {
			former[i].Since = since
		}
		for i, target := range k.KeyTargets {
			former[i].KeysTarget = ptrOrNil(target)
		}
		out.FormerBackups = &former
	}
	return writeJSON(w, http.StatusOK, out)
}

func erasureNodes(k *customers.Certificate, all []audit.NodeErasure) []api.ErasureNode {
	out := []api.ErasureNode{}
	for _, n := range all {
		out = append(out, api.ErasureNode{Node: n.Node, Name: ptrOrNil(k.Names[n.Node]), At: ptrOrNil(n.At)})
	}
	return out
}

func checkErasureReason(r api.ErasureReason) error {
	if !r.Valid() {
		return problem.New(problem.BadValue, "reason must be subject_request, retention, error or legal").WithField("reason")
	}
	return nil
}
