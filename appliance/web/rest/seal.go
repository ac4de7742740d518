package rest

import (
	"fmt"
	"net/http"
	"strings"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/store/keys"
)

func (s *Server) writeSeal(w http.ResponseWriter) error {
	st := s.Admin.SealStatus()
	out := api.Seal{Sealed: st.Sealed, Slots: []api.SealSlot{}}
	for _, slot := range st.Slots {
		out.Slots = append(out.Slots, sealSlotResponse(slot))
		if slot.Given > 0 {
			out.SharesGiven, out.SharesNeeded = ptrOrNil(slot.Given), ptrOrNil(slot.Threshold)
		}
	}
	if hsm := s.HSM.Status(); hsm.Token != "" || hsm.Problem != "" {
		out.Hsm = &api.SealHSM{Token: hsm.Token, FailedLogins: hsm.FailedLogins, Problem: ptrOrNil(hsm.Problem)}
	}
	out.Manual, out.Warning = ptrOrNil(st.Manual), ptrOrNil(strings.Join(sealWarnings(st), "; "))
	return writeJSON(w, http.StatusOK, out)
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
	return api.SealSlot{Id: slot.ID, Kind: api.SealSlotKind(slot.Kind), CreatedAt: slot.Created.UTC(), Path: ptrOrNil(slot.Path),
		Threshold: ptrOrNil(slot.Threshold), Shares: ptrOrNil(slot.Shares), HsmToken: ptrOrNil(slot.HSMKey.Token), HsmKey: ptrOrNil(slot.HSMKey.Label)}
}

func (s *Server) GetSealStatus(w http.ResponseWriter, r *http.Request) {
	s.handle(w, r, func(c access.Caller) error {
		platform, err := s.isPlatformTenant(c)
		if err != nil {
			return err
		}
		if !platform { // only the cluster's operators may see how the node is unsealed
			return writeJSON(w, http.StatusOK, api.Seal{Sealed: s.Admin.SealStatus().Sealed, Slots: []api.SealSlot{}})
		}
		return s.writeSeal(w)
	})
}

func (s *Server) SealNode(w http.ResponseWriter, r *http.Request) {
	s.handle(w, r, func(c access.Caller) error {
		if err := requireNoBody(r); err != nil {
			return err
		}
		if err := s.Admin.Seal(r.Context(), c); err != nil {
			return err
		}
		return s.writeSeal(w)
	})
}

func (s *Server) UnsealNode(w http.ResponseWriter, r *http.Request) {
	s.handle(w, r, func(c access.Caller) error {
		var in api.UnsealRequest
		if _, err := readJSON(r, &in); err != nil {
			return err
		}
		m, err := s.unsealMethod(in)
		if err != nil {
			return err
		}
		if err := s.Admin.Unseal(r.Context(), c, m); err != nil {
			return err
		}
		return s.writeSeal(w)
	})
}

func (s *Server) unsealMethod(in api.UnsealRequest) (keys.Method, error) {
	file, hsm := in.File != nil && *in.File, in.Hsm != nil && *in.Hsm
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

func (s *Server) AddSlot(w http.ResponseWriter, r *http.Request) {
	s.handle(w, r, func(c access.Caller) error {
		var in api.SlotRequest
		if _, err := readJSON(r, &in); err != nil {
			return err
		}
		m, err := s.slotMethod(in)
		if err != nil {
			return err
		}
		slot, texts, err := s.Admin.AddSlot(r.Context(), c, m)
		if err != nil {
			return err
		}
		out := api.SlotAdded{Slot: sealSlotResponse(slot)}
		if len(texts) > 0 {
			out.Shares = &texts
		}
		return writeJSON(w, http.StatusCreated, out)
	})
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
	if in.HsmKey == nil {
		return s.Admin.HSMMethod("")
	}
	return s.Admin.HSMMethod(*in.HsmKey)
}

func (s *Server) RemoveSlot(w http.ResponseWriter, r *http.Request, slot string) {
	s.handle(w, r, func(c access.Caller) error {
		if err := s.Admin.RemoveSlot(r.Context(), c, slot); err != nil {
			return err
		}
		return s.writeSeal(w)
	})
}

func (s *Server) ResetHSMLogins(w http.ResponseWriter, r *http.Request) {
	s.handle(w, r, func(c access.Caller) error {
		if err := requireNoBody(r); err != nil {
			return err
		}
		if err := s.Admin.ResetHSMLogins(r.Context(), c); err != nil {
			return err
		}
		return s.writeSeal(w)
	})
}
