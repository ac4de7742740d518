package policy

// Capture holds what the capture page shows besides the tenant's name and colour.
type Capture struct {
	Logo      string `json:"logo"`       // a PNG file, in base64
	Help      string `json:"help"`       // how a customer reaches staff
	ReturnURL string `json:"return_url"` // where the last page leads
	// Consent replaces the built-in consent text, by language.
	Consent map[string]ConsentText `json:"consent"`
}

// ConsentText is a text that a customer consents to, and the version that is recorded.
type ConsentText struct {
	Version string `json:"version"`
	Text    string `json:"text"`
}

// Settings returns a tenant's active settings, which the caller must not change.
func (k *Manager) Settings(tenant string) (*Settings, error) {
	d, err := k.loadDocuments(tenant)
	if err != nil {
		return nil, err
	}
	return d.Settings, nil
}
