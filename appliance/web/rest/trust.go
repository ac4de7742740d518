package rest

import (
	"cmp"
	"errors"
	"io"
	"net/http"
	"strings"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/opt"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/trust"
)

func (s *Server) getTrust(r *request) (*api.TrustStore, error) {
	return trustResult(s.Trust.Status(r.ctx, r.who))
}

func (s *Server) changeTrust(r *request) (*api.TrustStore, error) {
	change, release, err := s.ReceiveTrust(r.w, r.Request)
	defer release()
	if err != nil {
		return nil, err
	}
	return trustResult(s.Trust.Propose(r.ctx, r.who, change))
}

func (s *Server) approveTrust(r *request, in api.TrustApproval) (*api.TrustStore, error) {
	return trustResult(s.Trust.Resolve(r.ctx, r.who, in.Version, in.Approve, r.idem))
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
	case "wallet":
		change.Wallet = string(f.Data)
	case "uidai":
		if change.UIDAI = string(f.Data) == "true"; !change.UIDAI && string(f.Data) != "false" {
			return problem.New(problem.BadValue, "uidai must be true or false").WithField(name)
		}
	default:
		return unknownPart(name)
	}
	return nil
}

func trustResult(s *trust.Status, err error) (*api.TrustStore, error) {
	if err != nil {
		return nil, err
	}
	out := api.TrustStore{Items: trustItems(s.Items), Cscas: trustedCSCAs(s.CSCAs), Unreadable: opt.Of(s.Unreadable), Notes: append([]string{}, s.Notes...)}
	out.StatusLists = opt.Slice(trustItems(s.StatusLists))
	out.MissingStatusLists = opt.Slice(s.MissingStatusLists)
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
	return &out, nil
}

func trustItems(all []trust.ItemStatus) []api.TrustItem {
	out := []api.TrustItem{}
	for _, i := range all {
		out = append(out, api.TrustItem{Id: i.ID, Kind: string(i.Kind), Name: i.Name, Country: i.Country, Sha256: i.SHA256, IssuedAt: i.Issued,
			ExpiresAt: i.Expires, Stale: i.Stale, Count: i.Count, Root: opt.Of(i.RootName), RootSha256: opt.Of(i.RootSHA256),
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
