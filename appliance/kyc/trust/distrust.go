package trust

import (
	"bytes"
	"fmt"
	"slices"

	"gatehouse/engine/chip"
)

// distrust is the key of an item of the kind Distrusted.
type distrust struct {
	id          string
	certificate *chip.Certificate
	key         []byte
}

// distrusts holds the distrusted keys of a store.
type distrusts []distrust

func (c *content) parseDistrusts() (all distrusts, err error) {
	for _, item := range c.Items {
		if item.Kind != Distrusted {
			continue
		}
		for _, der := range item.DER {
			one, err := chip.ParseCertificate(der)
			if err != nil {
				return nil, fmt.Errorf("item %s: %w", item.ID, err)
			}
			all = append(all, distrust{item.ID, one, keyOf(one)})
		}
	}
	return all, nil
}

func (all distrusts) certificates() (out []*chip.Certificate) {
	for _, d := range all {
		out = append(out, d.certificate)
	}
	return out
}

// find returns the id of the item that distrusts a key on which item rests, or "". A CSCA rests on its own key, and a
// master list on those of its root and its links.
func (all distrusts) find(item Item) string {
	if len(all) == 0 {
		return ""
	}
	for _, der := range map[Kind][][]byte{CSCA: item.DER, MasterList: append([][]byte{item.Root}, item.Links...)}[item.Kind] {
		c, err := chip.ParseCertificate(der)
		if err != nil { // it was parsed when it was imported
			continue
		}
		key := keyOf(c)
		if i := slices.IndexFunc(all, func(d distrust) bool { return bytes.Equal(d.key, key) }); i >= 0 {
			return all[i].id
		}
	}
	return ""
}

func undoAdvice(id string) string { return "to trust the key again, remove the item " + id }

// linksOf returns the list's link certificates that lead from its signer to its root.
func linksOf(l *chip.MasterList) (links [][]byte) {
	const maxLinks = 32 // a state renews its key every few years
	for c := l.Signer; len(links) < maxLinks && c.CheckSignatureFrom(l.Root) != nil; {
		i := slices.IndexFunc(l.CSCAs, func(link *chip.Certificate) bool {
			return link.Subject == c.Issuer && c.CheckSignatureFrom(link) == nil && link.CheckSignatureFrom(link) != nil
		})
		if i < 0 {
			break
		}
		c = l.CSCAs[i]
		links = append(links, c.Raw)
	}
	return links
}

// findCertificate returns the CSCA, root or distrusted certificate with a fingerprint, or nil.
func (s *Set) findCertificate(sum string) *chip.Certificate {
	for _, item := range s.Items {
		if item.Kind == CRL || item.Kind == UIDAI {
			continue
		}
		for _, der := range append([][]byte{item.Root}, item.DER...) {
			if sumOf(der) != sum {
				continue
			}
			if c, err := chip.ParseCertificate(der); err == nil {
				return c
			}
		}
	}
	return nil
}
