package policy

import (
	"fmt"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"gatehouse/appliance/base/strictyaml"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/ui/capture/language"
)

// ReasonPrefix marks those of the capture page's texts that say why a picture must be taken again.
const ReasonPrefix = "reason."

// maxPageText is twice the page's longest built-in text, in characters.
const maxPageText = 320

// parseReturnURL returns an https address, or nil for one that a browser might read differently than we do.
func parseReturnURL(text string) *url.URL {
	u, err := url.Parse(text)
	if err != nil || u.Scheme != "https" || u.Hostname() == "" || u.User != nil || len(text) > maxReturnURL {
		return nil
	}
	return u
}

// AllowsReturnTo reports whether a session may name an address: it lies at or below one of the tenant's, with any query.
func (c *Capture) AllowsReturnTo(address string) bool {
	u := parseReturnURL(address)
	if u == nil || strings.ContainsAny(u.Path, "\\;") || slices.Contains(strings.Split(strings.ReplaceAll(u.Path, " ", ""), "/"), "..") {
		return false
	}
	return slices.ContainsFunc(append([]string{c.ReturnURL}, c.ReturnURLs...), func(text string) bool {
		allowed := parseReturnURL(text)
		return allowed != nil && strings.EqualFold(allowed.Host, u.Host) && strings.HasPrefix(u.Path+"/", strings.TrimSuffix(allowed.Path, "/")+"/")
	})
}

// originPattern admits an origin as browsers write it, and nothing that has a meaning in a Content-Security-Policy.
var originPattern = regexp.MustCompile(`^(https://[a-z0-9]([a-z0-9.-]*[a-z0-9])?|http://localhost)(:[1-9][0-9]{0,4})?$`)

// checkSites checks the addresses of the bank's own sites.
func (c *Capture) checkSites(d *strictyaml.Document) {
	check := func(at, text string) {
		if strings.HasPrefix(text, "http://") {
			d.AddMistake("capture/"+at, "return_url must start with https://, because http:// is not encrypted")
		} else if parseReturnURL(text) == nil {
			d.AddMistake("capture/"+at, "return_url must be an address such as https://bank.example/welcome, without a password")
		}
	}
	if c.ReturnURL != "" {
		check("return_url", c.ReturnURL)
	}
	for i, text := range c.ReturnURLs {
		check(fmt.Sprintf("return_urls/%d", i), text)
	}
	for i, origin := range c.EmbedOrigins {
		if !originPattern.MatchString(origin) || strings.HasSuffix(origin, ":443") {
			d.AddMistake(fmt.Sprintf("capture/embed_origins/%d", i),
				"an origin is written as https://www.bank.example: in lower case, and without a path, a final slash, a wildcard or :443; "+
					"http:// is allowed only for localhost")
		}
	}
}

// HasLanguage reports whether the page has a language, built in or in the tenant's texts.
func (c *Capture) HasLanguage(code string) bool {
	return slices.Contains(language.Codes(), code) || c.Texts[code] != nil
}

// pageTexts returns the English texts that a tenant can replace, by key.
func pageTexts() (map[string]string, error) {
	all, err := language.Read("en")
	if err != nil {
		return nil, err
	}
	reasons, err := ruleset.ReadCustomerTexts()
	if err != nil {
		return nil, err
	}
	for _, code := range reasons.English().Codes() {
		all[ReasonPrefix+code] = reasons.English().Text(code, code)
	}
	return all, nil
}

var placeholderPattern = regexp.MustCompile(`\{\d\}`)

func (c *Capture) checkTexts(d *strictyaml.Document) {
	if len(c.Texts) == 0 {
		return
	}
	english, err := pageTexts()
	if err != nil {
		d.AddMistake("capture/texts", "%v", err)
		return
	}
	placeholders := func(text string) []string {
		return slices.Sorted(slices.Values(placeholderPattern.FindAllString(text, -1)))
	}
	for _, code := range slices.Sorted(maps.Keys(c.Texts)) {
		at, texts := "capture/texts/"+code, c.Texts[code]
		if !language.IsCode(code) {
			d.AddMistake(at, "language %.20q must be a code of two or three lower-case letters, such as pt", code)
		} else if !slices.Contains(language.Codes(), code) && texts[language.NameKey] == "" {
			d.AddMistake(at, "a new language needs the text %s, its name for itself", language.NameKey)
		}
		for _, key := range slices.Sorted(maps.Keys(texts)) {
			if want := placeholders(english[key]); english[key] == "" {
				d.AddMistake(at+"/"+key, "the page has no text %.40q%s", key, strictyaml.DidYouMean(key, slices.Sorted(maps.Keys(english))))
			} else if wrong := checkPlainText(texts[key], maxPageText); wrong != "" {
				d.AddMistake(at+"/"+key, "the text of %s %s", key, wrong)
			} else if !slices.Equal(placeholders(texts[key]), want) {
				d.AddMistake(at+"/"+key, "the text of %s must have the same placeholders as %q", key, english[key])
			}
		}
	}
}
