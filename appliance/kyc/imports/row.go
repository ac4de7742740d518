package imports

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"gatehouse/appliance/kyc/customerfile"
	"gatehouse/appliance/kyc/party"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/store/state"
)

// MaxRow limits an encoded row, in bytes. It has room for the most values that a file may give a customer.
const MaxRow = 256 << 10

// row is a customer as a node gets them. Its encoding is a leaf of the import's digest.
type row struct {
	Reference     string            `json:"reference"`
	Kind          party.Kind        `json:"type,omitempty"`
	Names         []string          `json:"names"`
	Births        []string          `json:"births,omitempty"`
	Nationalities []string          `json:"nationalities,omitempty"`
	Documents     []string          `json:"documents,omitempty"`
	Parties       []string          `json:"parties,omitempty"`
	Ignored       [][2]string       `json:"ignored,omitempty"` // header and text
	Risk          string            `json:"risk,omitempty"`
	Onboarded     time.Time         `json:"onboarded,omitzero"`
	LastReview    time.Time         `json:"last_review,omitzero"`
	Expiry        time.Time         `json:"document_expiry,omitzero"`
	Pictures      map[string]string `json:"pictures,omitempty"` // SHA-256 in hexadecimal, by slot
	// A plain customer has none of the rest, and so has the same leaf as in release 0.6.0.
	EarlierReference string    `json:"earlier_reference,omitempty"`
	Status           string    `json:"status,omitempty"`
	Ended            time.Time `json:"ended,omitzero"`
	Perpetrator      bool      `json:"perpetrator,omitempty"`
	PEP              bool      `json:"pep,omitempty"`
}

func encodeRow(c *customerfile.Customer, pictures map[string][]byte) ([]byte, error) {
	h := c.History
	r := row{
		Reference:        c.Reference,
		Kind:             c.Kind,
		Names:            c.Names,
		Nationalities:    c.Nationalities,
		Documents:        c.Documents,
		Parties:          c.Parties,
		Risk:             h.Risk,
		Onboarded:        h.Onboarded,
		LastReview:       h.LastReview,
		Expiry:           h.Expiry,
		Pictures:         digestsOf(pictures),
		EarlierReference: c.EarlierReference,
		Ended:            h.Ended,
		Perpetrator:      h.Perpetrator,
		PEP:              h.PEP,
	}
	if h.Status != customerfile.StatusCustomer {
		r.Status = h.Status
	}
	for _, d := range c.Births {
		r.Births = append(r.Births, d.String())
	}
	for _, cell := range c.Unread {
		r.Ignored = append(r.Ignored, [2]string{cell.Header, cell.Text})
	}
	return json.Marshal(r)
}

func digestsOf(pictures map[string][]byte) map[string]string {
	all := map[string]string{}
	for slot, file := range pictures {
		all[slot] = fmt.Sprintf("%x", sha256.Sum256(file))
	}
	return all
}

// decodeRow reads a row from a client, which need not have been Plan.
func decodeRow(encoded []byte, now time.Time) (*row, *customerfile.Customer, error) {
	r, in := &row{}, json.NewDecoder(bytes.NewReader(encoded))
	in.DisallowUnknownFields()
	if in.Decode(r) != nil || in.More() { // the error may quote personal data
		return nil, nil, errors.New("the row must be a JSON object with the members that the API describes")
	}
	c, err := r.customer()
	return r, c, cmp.Or(err, r.check(now))
}

func (r *row) customer() (*customerfile.Customer, error) {
	c := &customerfile.Customer{
		Reference:     r.Reference,
		Kind:          r.Kind,
		Names:         r.Names,
		Nationalities: r.Nationalities,
		Documents:     r.Documents,
		Parties:       r.Parties,
	}
	c.EarlierReference = r.EarlierReference
	for _, text := range r.Births {
		d, ok := party.ParseDate(text)
		if !ok {
			return nil, errors.New("a date of birth must be YYYY-MM-DD, YYYY-MM or YYYY")
		}
		c.Births = append(c.Births, d)
	}
	for _, cell := range r.Ignored {
		c.Unread = append(c.Unread, customerfile.Cell{Header: cell[0], Text: cell[1]})
	}
	return c, c.Check()
}

func (r *row) isApplication() bool { return state.IsApplicationStatus(r.Status) }

// endedNs returns when the relationship or the application ended, or 0 if the row does not say. The day of an onboarding says when an
// application was turned down or left, but not when a fraud came to light.
func (r *row) endedNs() int64 {
	day := r.Ended
	if day.IsZero() && r.isApplication() && r.Status != state.ImportedFraud {
		day = slices.MaxFunc([]time.Time{r.Onboarded, r.LastReview}, time.Time.Compare)
	}
	if day.IsZero() {
		return 0
	}
	return max(1, max(0, day.Unix())*int64(time.Second))
}

func (r *row) check(now time.Time) error {
	tomorrow := now.AddDate(0, 0, 1) // in some time zone it is today
	switch {
	case r.Reference == "":
		return errors.New("the reference is empty, so the customer could not be recognised when they return")
	case r.Risk != "" && !slices.Contains(ruleset.Ratings(), r.Risk):
		return errors.New("the risk must be low, medium or high")
	case r.Onboarded.After(tomorrow) || r.LastReview.After(tomorrow) || r.Ended.After(tomorrow):
		return errors.New("the onboarding, the last review and the end cannot be in the future")
	case r.Status != "" && r.Status != state.ImportedFormer && !r.isApplication():
		return errors.New("the status must be former, applicant, rejected or fraud, or be left out for a customer")
	case r.Status == "" && !r.Ended.IsZero():
		return errors.New("a customer's relationship has no end")
	case r.Perpetrator && r.Status != state.ImportedFraud:
		return errors.New("only a row with the status fraud can be a perpetrator's")
	case r.Kind == party.Organisation && len(r.Pictures) > 0:
		return errors.New("an organisation has no face: remove its pictures")
	}
	for slot := range r.Pictures {
		if !slices.Contains(state.ImportSlots(), slot) {
			return errors.New("a picture must be selfie, document_front or document_back")
		}
	}
	return nil
}
