package rest

import (
	"cmp"
	"errors"
	"io"
	"net/http"
	"strings"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/policy/trust"
)

func (s *Server) GetTrust(w http.ResponseWriter, r *http.Request) {
	s.handle(w, r, func(c access.Caller) error {
		status, err := s.Trust.Status(r.Context(), c)
		return writeTrust(w, status, err)
	})
}

func (s *Server) ChangeTrust(w http.ResponseWriter, r *http.Request) {
	s.handle(w, r, func(c access.Caller) error {
		change, release, err := s.ReceiveTrust(w, r)
		defer release()
		if err != nil {
			return err
		}
		status, err := s.Trust.Propose(r.Context(), c, change)
		return writeTrust(w, status, err)
	})
}

func (s *Server) ApproveTrust(w http.ResponseWriter, r *http.Request, params api.ApproveTrustParams) {
	s.handle(w, r, func(c access.Caller) error {
		var in api.TrustApproval
		hash, err := readJSON(r, &in)
		if err != nil {
			return err
		}
		idem, err := s.idempotencyKey(c, params.IdempotencyKey, hash)
		if err != nil {
			return err
		}
		status, err := s.Trust.Resolve(r.Context(), c, in.Version, in.Approve, idem)
		return writeTrust(w, status, err)
	})
}

// ReceiveTrust reads a change of the trust store from a multipart form, within the budget for buffered forms. The
// caller must call release, also after an error.
func (s *Server) ReceiveTrust(w http.ResponseWriter, r *http.Request) (change trust.Change, release func(), err error) {
	release = s.bufferForm(w, r)
	parts, err := newFormReader(r)
	if err != nil {
		return change, release, err
	}
	for range trust.MaxFiles {
		part, err := parts.next()
		if errors.Is(err, io.EOF) {
			return change, release, wrapFormError(parts.drain())
		}
		if err != nil {
			return change, release, err
		}
		b, err := io.ReadAll(part)
		if err != nil {
			return change, release, wrapFormError(err)
		}
		if len(b) > 0 || part.FileName() != "" { // a browser also sends the fields that were left empty
			if err := addTrustPart(&change, part.FormName(), trust.File{Name: cmp.Or(part.FileName(), "the file"), Data: b}); err != nil {
				return change, release, err
			}
		}
	}
	return change, release, problem.New(problem.TooLarge, "the form has too many parts").WithAdvice("send the files in a zip archive")
}

func addTrustPart(change *trust.Change, name string, f trust.File) error {
	switch name {
	case "file":
		change.Files = append(change.Files, f)
	case "root":
		change.Roots = append(change.Roots, f)
	case "root_sha256":
		change.RootSHA256 = append(change.RootSHA256, strings.Split(string(f.Data), ",")...)
	case "remove":
		change.Remove = append(change.Remove, strings.Fields(string(f.Data))...)
	case "uidai":
		if change.UIDAI = string(f.Data) == "true"; !change.UIDAI && string(f.Data) != "false" {
			return problem.New(problem.BadValue, "uidai must be true or false").WithField(name)
		}
	default:
		return problem.New(problem.UnknownMember, "unknown part %.80q", name).WithField(strings.ToValidUTF8(name, "?"))
	}
	return nil
}

func writeTrust(w http.ResponseWriter, s *trust.Status, err error) error {
	if err != nil {
		return err
	}
	out := api.TrustStore{Items: trustItems(s.Items), Cscas: trustedCSCAs(s.CSCAs), Unreadable: ptrOrNil(s.Unreadable), Notes: append([]string{}, s.Notes...)}
	if v := s.Active; v != nil {
		out.Version, out.ProposedBy, out.ApprovedBy, out.ApprovedAt = &v.Id, new(v.By.GetId()), new(v.ApprovedBy.GetId()), new(time.Unix(0, v.ApprovedNs).UTC())
	}
	if p := s.Pending; p != nil {
		out.Waiting = &api.TrustChange{Version: p.Version.Id, ProposedBy: p.Version.By.GetId(), ProposedAt: time.Unix(0, p.Version.AtNs).UTC(),
			Added: trustItems(p.Added), Removed: trustItems(p.Removed), Countries: []api.TrustCountry{}, Notes: append([]string{}, p.Notes...)}
		for _, c := range p.Countries {
			out.Waiting.Countries = append(out.Waiting.Countries,
				api.TrustCountry{Country: c.Country, Added: trustedCSCAs(c.Added), Removed: trustedCSCAs(c.Removed), After: c.After})
		}
	}
	return writeJSON(w, http.StatusOK, out)
}

func trustItems(all []trust.ItemStatus) []api.TrustItem {
	out := []api.TrustItem{}
	for _, i := range all {
		out = append(out, api.TrustItem{Id: i.ID, Kind: string(i.Kind), Name: i.Name, Country: i.Country, Sha256: i.SHA256, IssuedAt: i.Issued,
			ExpiresAt: i.Expires, Stale: i.Stale, Count: i.Count, Root: ptrOrNil(i.RootName), RootSha256: ptrOrNil(i.RootSHA256),
			Defects: append([]string{}, i.Defects...)})
	}
	return out
}

func trustedCSCAs(all []trust.Certificate) []api.TrustCertificate {
	out := []api.TrustCertificate{}
	for _, c := range all {
		out = append(out, api.TrustCertificate{Country: c.Country, Subject: c.Subject, Sha256: c.SHA256, NotBefore: c.NotBefore, NotAfter: c.NotAfter})
	}
	return out
}
