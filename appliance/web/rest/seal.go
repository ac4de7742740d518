package rest

import (
	"fmt"
	"strings"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/opt"
	"gatehouse/appliance/base/problem"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// sealAfter returns the status of the seal after a change of it, or passes on its error.
func (s *Server) sealAfter(err error) (*api.Seal, error) {
	if err != nil {
		return nil, err
	}
	st := s.Admin.SealStatus()
	out := api.Seal{Sealed: st.Sealed, Slots: []api.SealSlot{}}
	for _, slot := range st.Slots {
		one := sealSlotResponse(slot)
		if err := s.Sources.Keys.KeyFileError(slot.ID); err != nil {
			one.Problem = new(err.Error())
		}
		out.Slots = append(out.Slots, one)
		if slot.Given > 0 {
			out.SharesGiven, out.SharesNeeded = opt.Of(slot.Given), opt.Of(slot.Threshold)
		}
	}
	if hsm := s.HSM.Status(); hsm.Token != "" || hsm.Problem != "" {
		out.Hsm = &api.SealHSM{Token: hsm.Token, FailedLogins: hsm.FailedLogins, Problem: opt.Of(hsm.Problem)}
	}
	required, err := state.Read(s.Sources.State, (*state.View).RequiresHSM)
	out.HsmRequired = opt.Of(required)
	out.Manual, out.Warning = opt.Of(st.Manual), opt.Of(strings.Join(sealWarnings(st), "; "))
	return &out, err
}

func sealWarnings(st keys.Status) (all []string) {
	if len(st.Slots) < 2 {
		all = append(all, "there is only one slot: add another way to unseal")
	}
	if st.Has(keys.HSM) && st.Has(keys.File) {
		all = append(all, "a key file unseals this node without the HSM, which therefore protects nothing: remove the file slot")
	}
	for _, k := range st.RetiredHSMKeys {
		all = append(all, fmt.Sprintf("the unused key %s in token %q is not destroyed yet", k.Label, k.Token))
	}
	return all
}

func sealSlotResponse(slot keys.Slot) api.SealSlot {
	return api.SealSlot{Id: slot.ID, Kind: api.SealSlotKind(slot.Kind), CreatedAt: slot.Created.UTC(), Path: opt.Of(slot.Path),
		Threshold: opt.Of(slot.Threshold), Shares: opt.Of(slot.Shares), HsmToken: opt.Of(slot.HSMKey.Token), HsmKey: opt.Of(slot.HSMKey.Label),
		Cluster: opt.Of(slot.Cluster)}
}

func (s *Server) getSealStatus(r *request) (*api.Seal, error) {
	platform, err := s.isPlatformTenant(r.who)
	if err != nil {
		return nil, err
	}
	if !platform { // only the cluster's operators may see how the node is unsealed
		return &api.Seal{Sealed: s.Admin.SealStatus().Sealed, Slots: []api.SealSlot{}}, nil
	}
	return s.sealAfter(nil)
}

func (s *Server) sealNode(r *request) (*api.Seal, error) {
	return s.sealAfter(s.Admin.Seal(r.ctx, r.who))
}

func (s *Server) unsealNode(r *request, in api.UnsealRequest) (*api.Seal, error) {
	m, err := s.unsealMethod(in)
	if err != nil {
		return nil, err
	}
	return s.sealAfter(s.Admin.Unseal(r.ctx, r.who, m))
}

func (s *Server) unsealMethod(in api.UnsealRequest) (keys.Method, error) {
	file, hsm := opt.Value(in.File), opt.Value(in.Hsm)
	given := 0
	for _, one := range []bool{file, hsm, in.Passphrase != nil, in.Share != nil} {
		if one {
			given++
		}
	}
	switch {
	case given != 1:
	case file:
		return keys.KeyFile{}, nil
	case hsm:
		return s.Admin.HSMMethod("")
	case in.Passphrase != nil && *in.Passphrase != "" && len(*in.Passphrase) <= 1024:
		return keys.PassphraseText(*in.Passphrase), nil
	case in.Share != nil && *in.Share != "" && len(*in.Share) <= 512:
		return keys.Shares{Share: *in.Share}, nil
	}
	return nil, problem.New(problem.BadValue, "exactly one of file, passphrase, share and hsm is required")
}

func (s *Server) addSlot(r *request, in api.SlotRequest) (*api.SlotAdded, error) {
	m, err := s.slotMethod(in)
	if err != nil {
		return nil, err
	}
	var slot keys.Slot
	var texts []string
	switch shares, isShares := m.(keys.Shares); {
	case !opt.Value(in.Cluster):
		slot, texts, err = s.Admin.AddSlot(r.ctx, r.who, m)
	case isShares:
		slot, texts, err = s.Admin.AddClusterSlot(r.ctx, r.who, shares)
	default:
		err = problem.New(problem.BadValue, "cluster is only for kind shamir").WithField("cluster")
	}
	if err != nil {
		return nil, err
	}
	out := api.SlotAdded{Slot: sealSlotResponse(slot)}
	out.Shares = opt.Slice(texts)
	return &out, nil
}

func (s *Server) slotMethod(in api.SlotRequest) (keys.Method, error) {
	if !in.Kind.Valid() {
		return nil, problem.New(problem.BadValue, "kind must be file, passphrase, shamir or hsm").WithField("kind")
	}
	for _, m := range []struct {
		name, kind string
		given      bool
	}{{"path", "file", in.Path != nil}, {"passphrase", "passphrase", in.Passphrase != nil}, {"threshold", "shamir", in.Threshold != nil},
		{"shares", "shamir", in.Shares != nil}} {
		if m.given != (m.kind == string(in.Kind)) {
			return nil, problem.New(problem.BadValue, "%s is required for kind %s, and not allowed otherwise", m.name, m.kind).WithField(m.name)
		}
	}
	if in.HsmKey != nil && (in.Kind != api.SealSlotKindHsm || *in.HsmKey == "") {
		return nil, problem.New(problem.BadValue, "hsm_key is only for kind hsm, and must not be empty").WithField("hsm_key")
	}
	switch in.Kind {
	case api.SealSlotKindFile:
		if path := *in.Path; !strings.HasPrefix(path, "/") || len(path) > 4096 || strings.ContainsRune(path, 0) {
			return nil, problem.New(problem.BadValue, "path must be an absolute path on the server").WithField("path")
		}
		return keys.KeyFile{Path: *in.Path}, nil
	case api.SealSlotKindPassphrase:
		return keys.PassphraseText(*in.Passphrase), nil
	case api.SealSlotKindShamir:
		if *in.Threshold < 2 || *in.Shares < *in.Threshold || *in.Shares > 16 {
			return nil, problem.New(problem.BadValue, "threshold and shares must satisfy 2 ≤ threshold ≤ shares ≤ 16").WithField("shares")
		}
		return keys.Shares{Threshold: *in.Threshold, Count: *in.Shares}, nil
	}
	return s.Admin.HSMMethod(opt.Value(in.HsmKey))
}

func (s *Server) removeSlot(r *request, slot string) (*api.Seal, error) {
	return s.sealAfter(s.Admin.RemoveSlot(r.ctx, r.who, slot))
}

func (s *Server) setSealPolicy(r *request, in api.SealPolicy) (*api.Seal, error) {
	return s.sealAfter(s.Members.RequireHSM(r.ctx, r.who, in.RequireHsm))
}

func (s *Server) resetHSMLogins(r *request) (*api.Seal, error) {
	return s.sealAfter(s.Admin.ResetHSMLogins(r.ctx, r.who))
}

func (s *Server) getKeys(r *request) (*api.Keys, error) {
	platform, err := s.isPlatformTenant(r.who)
	if err != nil {
		return nil, err
	}
	if !platform { // the keys belong to the cluster, and their count reveals the number of tenants
		return &api.Keys{Levels: []api.KeyLevel{}}, nil
	}
	return s.keyStatus(r)
}

func (s *Server) rotateKeys(r *request) (*api.Keys, error) {
	if err := s.Keys.Rotate(r.ctx, r.who); err != nil {
		return nil, err
	}
	return s.keyStatus(r)
}

func (s *Server) keyStatus(r *request) (*api.Keys, error) {
	levels, err := s.Keys.Levels(r.ctx)
	if err != nil {
		return nil, err
	}
	pending, err := s.Keys.PendingNodes(r.ctx)
	if err != nil {
		return nil, err
	}
	for i, node := range pending {
		pending[i] = s.Members.Directory.Name(node)
	}
	progress := s.Keys.Progress(r.ctx)
	out := api.Keys{Levels: []api.KeyLevel{}, Step: opt.Of(progress.Step), PausedUntil: opt.Of(progress.PausedUntil.UTC())}
	out.PendingNodes = opt.Slice(pending)
	for _, l := range levels {
		out.Levels = append(out.Levels, api.KeyLevel{Name: api.KeyLevelName(l.Name), Keys: l.Keys, Old: l.Old, Since: opt.Of(l.Since)})
	}
	return &out, nil
}
