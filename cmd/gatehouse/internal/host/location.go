package host

import (
	"errors"
	"flag"
	"fmt"
	"strings"

	"golang.org/x/text/language"

	"gatehouse/store/audit"
)

// defineLocation defines the flags that say where a node runs.
func defineLocation(fs *flag.FlagSet, l *audit.Location) {
	fs.Var(&validatedFlag{check: func(s string) error {
		l.Zone = s
		return audit.Location{Zone: s}.Check()
	}}, "zone", "`NAME` of the servers that can fail together with this one, such as a rack or a server room")
	fs.Var(&validatedFlag{check: func(s string) error {
		l.Site = s
		return audit.Location{Site: s}.Check()
	}}, "site", "`NAME` of the data centre, which is recorded with every decision")
	fs.Var(&validatedFlag{check: func(s string) error {
		l.Country = strings.ToUpper(s)
		return checkCountry(l.Country)
	}}, "country", "ISO 3166-1 `CODE` of the server's country, such as DE, which is recorded with every decision")
}

// checkCountry returns an error unless code is empty or a current alpha-2 code of ISO 3166-1.
func checkCountry(code string) error {
	if code == "" {
		return nil
	}
	r, err := language.ParseRegion(code)
	if r = r.Canonicalize(); err != nil || !r.IsCountry() || r.ISO3() == "ZZZ" {
		return errors.New("this is not a country: use its two letters of ISO 3166-1, such as DE")
	}
	if r.String() != code {
		return fmt.Errorf("use the country's two letters of ISO 3166-1: %s", r)
	}
	return nil
}
