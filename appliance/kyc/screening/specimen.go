package screening

import (
	"crypto/sha256"
	"encoding/hex"

	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/appliance/kyc/screening/match"
)

// specimenList names the list of a simulated alert. No tenant has imported it.
const specimenList = "specimen"

// WithSimulatedAlert adds a sanctions alert on name, so that a test tenant without lists can try an alert. The entry
// belongs to one session, so that a judgement of it affects no other. r may be nil.
func (r *Result) WithSimulatedAlert(session, name string) *Result {
	if r == nil {
		r = &Result{Names: []string{name}, Lists: []Source{}}
	}
	sum := sha256.Sum256([]byte(session))
	r.Hits = append([]Hit{{List: specimenList, Entry: session, Sum: hex.EncodeToString(sum[:]), Score: match.Alert, Alert: true, Parts: []Part{},
		EntrySummary: EntrySummary{Kind: list.Person, Name: name, Names: []string{name}, Category: Sanctions, Remarks: "Simulated by a specimen."}}}, r.Hits...)
	r.trim()
	GroupHits(r.Hits)
	return r
}
