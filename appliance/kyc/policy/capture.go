package policy

import (
	"bytes"
	"encoding/base64"
	"errors"
	"fmt"
	"image/png"
	"maps"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/strictyaml"
)

const (
	// maxLogoBytes leaves a third of the settings document for everything else.
	maxLogoBytes = 32 << 10
	// maxLogoSide is far more pixels than the page's header shows on any phone.
	maxLogoSide = 2048
	// maxConsent is about two pages, in characters.
	maxConsent = 6000
	// maxReturnURL is the longest URL, in bytes, that browsers and proxies accept.
	maxReturnURL = 2048
)

// Capture holds what the capture page shows besides the tenant's name and colour.
type Capture struct {
	Logo      string `json:"logo"`       // a PNG file, in base64
	Help      string `json:"help"`       // how a customer reaches staff
	ReturnURL string `json:"return_url"` // where the last page leads
	// ReturnURLs holds the addresses at or below which a session may name its own.
	ReturnURLs []string `json:"return_urls"`
	// EmbedOrigins holds the sites that may show the page in a frame.
	EmbedOrigins     []string `json:"embed_origins"`
	RequireCamera    bool     `json:"require_camera"`    // the page offers no upload of a file
	RequireChallenge bool     `json:"require_challenge"` // the customer cannot submit without it
	// Texts replaces texts of the page and adds languages, by language and key.
	Texts map[string]map[string]string `json:"texts"`
	// Consent replaces the built-in consent text, by language.
	Consent map[string]ConsentText `json:"consent"`
	// OtherConsentVersions names the texts that the bank keeps elsewhere, such as paper forms and earlier texts.
	OtherConsentVersions []string `json:"other_consent_versions"`
	// RefuseUnknownConsent refuses a consent whose version is in neither.
	RefuseUnknownConsent bool `json:"refuse_unknown_consent"`
}

// ConsentText is a text that a customer consents to, and the version that is recorded.
type ConsentText struct {
	Version string `json:"version"`
	Text    string `json:"text"`
}

var consentVersionPattern = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$`)

// IsConsentVersion reports whether s can name the version of a consent text.
func IsConsentVersion(s string) bool { return consentVersionPattern.MatchString(s) }

// consentVersions returns the versions of the tenant's own texts, sorted.
func (c *Capture) consentVersions() []string {
	all := slices.Clone(c.OtherConsentVersions)
	for _, one := range c.Consent {
		all = append(all, one.Version)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// CheckConsentVersion returns a problem with the request's field if the tenant refuses a consent to this version.
func (m *Manager) CheckConsentVersion(tenant, version, field string) error {
	s, err := m.Settings(tenant)
	if err != nil || !s.Capture.RefuseUnknownConsent {
		return err
	}
	if known := s.Capture.consentVersions(); !slices.Contains(known, version) {
		return problem.New(problem.BadValue, "no consent text has the version %.64q: use one of %s", version, strings.Join(known, ", ")).WithField(field)
	}
	return nil
}

// Settings returns a tenant's active settings, which the caller must not change.
func (m *Manager) Settings(tenant string) (*Settings, error) {
	d, err := m.loadDocuments(tenant)
	if err != nil {
		return nil, err
	}
	return d.Settings, nil
}

// LogoPNG returns the logo's file, or nothing if there is none. The setting may have line breaks, or be a data URL.
func (c *Capture) LogoPNG() ([]byte, error) {
	return base64.StdEncoding.DecodeString(strings.Join(strings.Fields(strings.TrimPrefix(c.Logo, "data:image/png;base64,")), ""))
}

func (c *Capture) check(d *strictyaml.Document) {
	if err := c.checkLogo(); err != nil {
		d.AddMistake("capture/logo", "%v", err)
	}
	if wrong := checkPlainText(c.Help, maxText); wrong != "" && c.Help != "" {
		d.AddMistake("capture/help", "help %s", wrong)
	}
	c.checkSites(d)
	c.checkTexts(d)
	for i, version := range c.OtherConsentVersions {
		if !IsConsentVersion(version) {
			d.AddMistake(fmt.Sprintf("capture/other_consent_versions/%d", i), "a version must have 1 to 64 letters, digits, dots, hyphens or underscores")
		}
	}
	if c.RefuseUnknownConsent && len(c.Consent) == 0 { // the capture page would go on recording the built-in version
		d.AddMistake("capture/refuse_unknown_consent", "unknown versions can be refused only if there is a consent text of your own: add one")
	}
	for _, language := range slices.Sorted(maps.Keys(c.Consent)) {
		at, one := "capture/consent/"+language, c.Consent[language]
		switch {
		case !c.HasLanguage(language):
			d.AddMistake(at, "language %.20q must be one of en, de, fr, es, ar, or be added under capture.texts", language)
		case !IsConsentVersion(one.Version):
			d.AddMistake(at+"/version", "version must have 1 to 64 letters, digits, dots, hyphens or underscores, such as 2026-03")
		case strings.TrimSpace(one.Text) == "" || utf8.RuneCountInString(one.Text) > maxConsent:
			d.AddMistake(at+"/text", "text must have 1 to %d characters", maxConsent)
		case strings.ContainsFunc(one.Text, func(r rune) bool { return unicode.IsControl(r) && !unicode.IsSpace(r) }):
			d.AddMistake(at+"/text", "text must not have control characters")
		}
	}
}

func (c *Capture) checkLogo() error {
	if c.Logo == "" {
		return nil
	}
	b, err := c.LogoPNG()
	if err != nil {
		return errors.New("logo must be a PNG file in base64, as 'base64 logo.png' prints it")
	}
	if !bytes.HasPrefix(b, []byte("\x89PNG")) {
		return fmt.Errorf("the logo must be a PNG file: save it as PNG, with at most %d KiB", maxLogoBytes>>10)
	}
	if len(b) > maxLogoBytes {
		return fmt.Errorf("the logo is larger than %d KiB: save it about 100 pixels high", maxLogoBytes>>10)
	}
	size, err := png.DecodeConfig(bytes.NewReader(b))
	if err == nil && max(size.Width, size.Height) > maxLogoSide {
		return fmt.Errorf("the logo has %d × %d pixels, at most %d a side are allowed", size.Width, size.Height, maxLogoSide)
	}
	if err == nil {
		_, err = png.Decode(bytes.NewReader(b))
	}
	if err != nil {
		return errors.New("the logo is not a complete PNG file: save it as PNG, and encode the whole file")
	}
	return nil
}
