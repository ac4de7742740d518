package trust

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"gatehouse/engine/chip"
	"gatehouse/store/command"
)

// Status describes a tenant's trust store.
type Status struct {
	Active *command.TrustVersion // nil before the first approval
	// Unreadable says why this node cannot load the active version. It then trusts nothing.
	Unreadable string
	Items      []ItemStatus
	CSCAs      []Certificate // by country
	Pending    *Preview
	// StatusLists holds those of wallets' issuers.
	StatusLists []ItemStatus
	// MissingStatusLists holds the addresses of the lists that open cases wait for.
	MissingStatusLists []string
	// Notes says what an import has skipped, if it changed nothing.
	Notes []string
}

// ItemStatus is an item with its freshness.
type ItemStatus struct {
	Item
	Stale bool
	// Expired and Distrusted are set only for a CSCA. An expired one still counts for the documents of its time.
	Expired, Distrusted bool
}

// Certificate describes a CSCA.
type Certificate struct {
	Country, Subject, SHA256 string
	NotBefore, NotAfter      time.Time
	Expired                  bool
}

// Preview says what approving a pending version would change. A replaced item is both removed and added.
type Preview struct {
	Version        *command.TrustVersion
	Added, Removed []ItemStatus
	Countries      []CountryChange
	Notes          []string
}

// CountryChange lists the CSCAs that a country gains and loses.
type CountryChange struct {
	Country        string
	Added, Removed []Certificate
	After          int // how many it then has
}

// Totals counts the CSCAs that are added and removed.
func (p *Preview) Totals() (added, removed int) {
	for _, c := range p.Countries {
		added, removed = added+len(c.Added), removed+len(c.Removed)
	}
	return added, removed
}

func describeCSCA(c *chip.Certificate, now time.Time) Certificate {
	return Certificate{clean(c.Country), clean(c.Subject), c.Fingerprint(), c.NotBefore.UTC(), c.NotAfter.UTC(), now.After(c.NotAfter)}
}

// itemsNotIn returns the items of s that other lacks, or has with other content or another root.
func (s *Set) itemsNotIn(other *Set, now time.Time) (all []ItemStatus) {
	for _, item := range s.Items {
		if !slices.ContainsFunc(other.Items, func(o Item) bool {
			return o.ID == item.ID && o.SHA256 == item.SHA256 && o.RootSHA256 == item.RootSHA256
		}) {
			all = append(all, ItemStatus{Item: item, Stale: s.isStale(&item, now), Expired: item.Kind == CSCA && now.After(item.Expires),
				Distrusted: item.Kind == CSCA && s.distrusted.find(item) != ""})
		}
	}
	return all
}

func compare(active, next *Set, now time.Time) *Preview {
	p := &Preview{Added: next.itemsNotIn(active, now), Removed: active.itemsNotIn(next, now), Notes: next.Notes}
	countries, gone := map[string]CountryChange{}, map[string]bool{}
	for _, c := range active.cscas {
		gone[string(c.Raw)] = true
	}
	for _, c := range next.cscas {
		change := countries[c.Country]
		if change.After++; !gone[string(c.Raw)] {
			change.Added = append(change.Added, describeCSCA(c, now))
		}
		countries[c.Country], gone[string(c.Raw)] = change, false
	}
	for _, c := range active.cscas {
		if change := countries[c.Country]; gone[string(c.Raw)] {
			change.Removed = append(change.Removed, describeCSCA(c, now))
			countries[c.Country] = change
		}
	}
	for _, country := range slices.Sorted(maps.Keys(countries)) {
		if change := countries[country]; len(change.Added)+len(change.Removed) > 0 {
			change.Country = clean(country)
			p.Countries = append(p.Countries, change)
		}
	}
	return p
}

// warnings names the effects of going from active to s that the lists of added and removed items do not show.
func (s *Set) warnings(active *Set) (all []string) {
	for _, l := range s.trust.CSCAs.CRLs {
		if _, err := l.Verify(s.cscas); err != nil {
			all = append(all, clean(fmt.Sprintf("The CRL of %s does not count, because the CSCA that signed it is not trusted", l.Issuer)))
		}
	}
	for _, old := range active.Items {
		i := slices.IndexFunc(s.Items, func(o Item) bool { return o.ID == old.ID })
		if i < 0 && old.Kind == MasterList && s.distrusted.find(old) != "" {
			all = append(all, old.ID+" is removed too, because it chains to a distrusted key")
		}
		if i >= 0 && s.Items[i].Issued.Before(old.Issued) {
			all = append(all, old.ID+" goes back to an older version")
		}
		if i >= 0 && s.Items[i].RootSHA256 != old.RootSHA256 {
			all = append(all, old.ID+" gets another root. Compare its fingerprint with the publisher's")
		}
	}
	if len(s.trust.Wallets.Issuers) > 0 && s.trust.Wallets.Access == nil {
		all = append(all, "No wallet is accepted until the bank's access certificate is imported")
	}
	if len(s.cscas) != len(s.trust.CSCAs.CSCAs) {
		all = append(all, "The test CSCA counts only where specimens are accepted")
	}
	return all
}
