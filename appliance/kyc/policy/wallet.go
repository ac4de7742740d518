package policy

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"gatehouse/appliance/base/strictyaml"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine/wallet"
)

// Wallet says whether the capture page accepts the EU's identity credential in place of a document's pictures.
type Wallet struct {
	// Attributes lists what wallets are asked for. Without any, none is accepted.
	Attributes []string `json:"attributes"`
	// WithoutSelfie lets the wallet's key stand for the selfie, unless another setting requires one.
	WithoutSelfie bool `json:"without_selfie"`
}

func (w *Wallet) check(d *strictyaml.Document) {
	if len(w.Attributes) == 0 {
		if w.WithoutSelfie {
			d.AddMistake("wallet/without_selfie", "no wallet is accepted until wallet.attributes lists what to ask for")
		}
		return
	}
	for i, name := range w.Attributes {
		at, all := fmt.Sprintf("wallet/attributes/%d", i), wallet.Attributes()
		if !slices.Contains(all, name) {
			d.AddMistake(at, "the attribute %.40q must be one of %s%s", name, strings.Join(all, ", "), strictyaml.DidYouMean(name, all))
		} else if slices.Index(w.Attributes, name) < i {
			d.AddMistake(at, "the attribute %s is listed twice", name)
		}
	}
	for _, name := range wallet.RequiredAttributes() {
		if !slices.Contains(w.Attributes, name) {
			d.AddMistake("wallet/attributes", "add the attribute %s, without which nobody can be screened", name)
		}
	}
}

// WalletSparesSelfie reports whether a customer with a wallet takes no selfie. The default presence of a capture link is meant for
// pictures, and so only one that the tenant has set counts against that.
func (s *Settings) WalletSparesSelfie(from ruleset.Origin) bool {
	chosen := s.Presence
	chosen.CaptureLink = cmp.Or(chosen.CaptureLink, ruleset.PresencePhoto)
	needsSelfie := s.Capture.RequireChallenge || s.ReturningCustomers.RequireFace || chosen.Least(from) != ruleset.PresencePhoto
	return s.Wallet.WithoutSelfie && !needsSelfie
}

// walletWarnings says so if without_selfie has no effect on the capture page.
func (s *Settings) walletWarnings() []string {
	if !s.Wallet.WithoutSelfie || s.WalletSparesSelfie(ruleset.Origin{Channel: "web", HasTicket: true}) {
		return nil
	}
	return []string{"customers with a wallet still take a selfie, because minimum_presence, capture.require_challenge or " +
		"returning_customers.require_face_on_file asks for one"}
}
