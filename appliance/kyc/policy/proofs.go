package policy

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"gatehouse/appliance/base/strictyaml"
	"gatehouse/appliance/kyc/connector"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine/document"
	"gatehouse/engine/pack"
)

// checkProofs refuses a proof that could never hold, so that no bank waits in vain for approvals.
func (s *Settings) checkProofs(d *strictyaml.Document) {
	var documents []AcceptedDocument
	for i, p := range s.Proofs {
		documents = append(documents, AcceptedDocument{p.Type, p.Issuers})
		switch at, all := fmt.Sprintf("proofs/%d/", i), ruleset.OptionalProofs(); {
		case !slices.Contains(all, p.By):
			d.AddMistake(at+"by", "by must be one of %s%s", strings.Join(all, ", "), strictyaml.DidYouMean(p.By, all))
		case p.By == ruleset.ByRegistry:
			s.checkRegistry(d, at, p, s.Proofs[:i])
		case p.Connector != "":
			d.AddMistake(at+"connector", "only a registry has a connector")
		case p.By == ruleset.BySignedCode && (p.Type != document.IdentityCard || !slices.Equal(p.Issuers, []string{"IND"})):
			d.AddMistake(at+"by", "only Aadhaar has a signed code: write the type identity_card and the issuer IND")
		}
	}
	checkDocuments(d, "proofs", documents)
}

func (s *Settings) checkRegistry(d *strictyaml.Document, at string, p ruleset.Proof, earlier ruleset.Proofs) {
	if len(p.Issuers) == 0 {
		d.AddMistake(at+"issuers", "name the issuers for which the registry is authoritative, such as IDN")
	}
	for _, issuer := range p.Issuers {
		if earlier.For(ruleset.Attributes{DocumentType: p.Type, Issuer: issuer}).Registry() != "" {
			d.AddMistake(at+"issuers", "this type of document from %.3s has a registry already", issuer)
		}
	}
	i := slices.IndexFunc(s.Connectors, func(c connector.Definition) bool { return c.Name == p.Connector })
	if i < 0 {
		d.AddMistake(at+"connector", "connector must name one of the connectors in these settings%s", strictyaml.DidYouMean(p.Connector, s.connectorNames()))
	} else if lacking := s.Connectors[i].LacksForRegistry(); len(lacking) > 0 {
		d.AddMistake(at+"connector", "a registry can only confirm what it receives: add %s to the connector's send", strings.Join(lacking, ", "))
	}
}

// proofsSum returns what the state compares to require four eyes, or nil if no proof is enabled.
func (s *Settings) proofsSum() []byte {
	if len(s.Proofs)+len(s.Wallet.Attributes) == 0 && !s.Reauthentication.ImportedFaces {
		return nil
	}
	h := sha256.New()
	if s.Reauthentication.ImportedFaces { // the bank's old files then prove a face
		fmt.Fprintln(h, "imported_faces")
	}
	if len(s.Wallet.Attributes) > 0 {
		fmt.Fprintln(h, "wallet", slices.Sorted(slices.Values(s.Wallet.Attributes)), s.Wallet.WithoutSelfie)
	}
	for _, p := range s.Proofs {
		fmt.Fprintln(h, p.By, p.Type, p.Issuers, p.Connector)
	}
	return h.Sum(nil)
}

// proofWarnings says so if a signed code is enabled, but can prove nobody with a pack.
func (s *Settings) proofWarnings(models *pack.Calibration) []string {
	rate := *cmp.Or(s.Thresholds.Match, new(pack.DefaultThumbnailFMR))
	if _, ok := pack.ThumbnailThreshold(models.Match.EmbeddingID, rate); ok || !s.Proofs.Has(ruleset.BySignedCode) {
		return nil
	}
	return []string{"the pack cannot meet match_fmr " + formatRate(rate) + " with the small portrait of a signed code, so Aadhaar cards stay in review"}
}
