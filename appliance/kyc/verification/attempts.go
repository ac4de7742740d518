package verification

import (
	"time"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/person"
	"gatehouse/appliance/kyc/records"
)

// countAttempts counts the documents that the applicant's face has come with. Their own expired ones do not count, because trying
// those is no fraud. It reads the earlier results only if the count would otherwise reach the limit.
func (p *Pipeline) countAttempts(v *verification, found *measurement.SearchResult) error {
	p.attempts.countDocuments(found, v.document)
	if found.Applicants == nil || found.Documents < found.MaxDocuments {
		return nil
	}

	own := measurement.IdentityOf(v.measured.Document())
	counted := *found.Applicants
	counted.Candidates = nil
	for _, c := range found.Applicants.Candidates {
		isExcused, err := p.hasOwnExpiredDocument(v.session.Tenant, c, own)
		if err != nil && !records.IsUnreadable(err) {
			return err
		}
		if !isExcused {
			counted.Candidates = append(counted.Candidates, c)
		}
	}
	found.Applicants = &counted
	p.attempts.countDocuments(found, v.document)
	return nil
}

// hasOwnExpiredDocument reports whether an earlier attempt came with a document that had expired, and that has the name or the date
// of birth of an identity.
func (p *Pipeline) hasOwnExpiredDocument(tenant string, attempt measurement.Candidate, own []person.Identity) (bool, error) {
	row, err := p.store.Session(tenant, attempt.ID)
	if err != nil {
		return false, err
	}
	u, err := p.store.SubjectKey(tenant, row.Subject)
	if err != nil {
		return false, err
	}
	h, err := p.store.History(u, tenant, row.Id)
	if err != nil {
		return false, err
	}

	fields := h.Document.UsableIdentity()
	if fields == nil || len(own) == 0 || fields.Expiry.ISO == "" {
		return false, nil
	}
	hadExpired := fields.Expiry.ISO < time.Unix(0, row.SubmittedNs).UTC().Format(time.DateOnly)
	return hadExpired && person.Differ(own, measurement.IdentityOf(h.Document)) != person.OtherIdentity, nil
}
