package ui

import "time"

// Trust is the page of the trust store.
type Trust struct {
	MayChange    bool
	By, Approver string
	Approved     time.Time
	Unreadable   string
	Notes        []string
	Items        []TrustItem
	StatusLists  []TrustItem
	CSCAs        int // of all countries
	Countries    []TrustCountry
	Pending      *TrustChange
}

func (*Trust) template() string { return "trust" }

// TrustItem is a master list, a certificate or a CRL.
type TrustItem struct {
	ID, Kind, Name, Detail     string
	Change                     string // in a preview: To add or To remove
	Fingerprint, Root          string // of a list's root, or of a certificate
	Issued, Expires            time.Time
	Stale, Expired, Distrusted bool
	Defects                    []string
}

// TrustCountry holds the CSCAs of a country, or in a preview those that change.
type TrustCountry struct {
	Code                  string
	CSCAs                 []TrustItem
	Added, Removed, After int
}

// TrustChange is the preview of a change that awaits approval.
type TrustChange struct {
	Version, By string
	At          time.Time
	Own         bool
	WhyNot      string // the user cannot approve it
	Items       []TrustItem
	Countries   []TrustCountry
	Notes       []string
}
