package connector

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/strictyaml"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// The time limit of one try, in seconds. With the default, three tries end well within the 30 s that a request
// may wait for a decision.
const defaultTimeout, maxTimeout = 5, 30

// Definition is a connector in a tenant's settings.
type Definition struct {
	Name string `json:"name"`
	URL  string `json:"url"`
	// Send names the fields and pictures that the service receives; see Sendable.
	Send []string `json:"send"`
	// TimeoutSeconds limits each try; 0 means defaultTimeout.
	TimeoutSeconds int `json:"timeout_seconds"`
}

func (d Definition) timeout() time.Duration {
	if d.TimeoutSeconds == 0 {
		return defaultTimeout * time.Second
	}
	return time.Duration(d.TimeoutSeconds) * time.Second
}

// Host returns the URL's host. Logs show only this part, because the rest may contain a token.
func (d Definition) Host() string {
	u, err := url.Parse(d.URL)
	if err != nil {
		return ""
	}
	return u.Host
}

// Encode returns what the state must know of the connector to require four eyes and to audit a change.
func (d Definition) Encode() *command.Connector {
	sum := sha256.Sum256([]byte(d.URL))
	return &command.Connector{Name: d.Name, Host: d.Host(), UrlSum: sum[:], Fields: slices.Sorted(slices.Values(d.Send))}
}

// DescribeValues says what a list of connectors may hold, for the manual.
func DescribeValues() string {
	return fmt.Sprintf("at most %d, each with `name`, `url`, `timeout_seconds` (1 to %d, or 0 for the default of %d) and `send`: some of `%s`",
		state.MaxConnectors, maxTimeout, defaultTimeout, strings.Join(Sendable(), "`, `"))
}

// nameRule explains ruleset.IsConnectorName. It takes the name and its maximum length.
const nameRule = "name %.40q must be a lower-case letter followed by such letters, digits or _, at most %d in all"

// Check records the mistakes in the connectors of a new settings document. address validates a URL.
func Check(d *strictyaml.Document, all []Definition, address func(string) error) {
	if len(all) > state.MaxConnectors {
		d.AddMistake("connectors", "too many connectors: %d, at most %d are allowed", len(all), state.MaxConnectors)
		return
	}
	for i, c := range all {
		at := fmt.Sprintf("connectors/%d/", i)
		if !ruleset.IsConnectorName(c.Name) {
			d.AddMistake(at+"name", nameRule, c.Name, ruleset.MaxConnectorName)
		} else if slices.ContainsFunc(all[:i], func(o Definition) bool { return o.Name == c.Name }) {
			d.AddMistake(at+"name", "another connector has this name")
		}
		if wrong := (*problem.Problem)(nil); errors.As(address(c.URL), &wrong) {
			d.AddMistake(at+"url", "%s", wrong.Detail)
		}
		if c.TimeoutSeconds < 0 || c.TimeoutSeconds > maxTimeout {
			d.AddMistake(at+"timeout_seconds", "timeout_seconds must be 1 to %d", maxTimeout)
		}
		if len(c.Send) == 0 {
			d.AddMistake(at+"send", "send must name the fields or pictures that the service receives: some of %s", strings.Join(Sendable(), ", "))
		}
		for n, field := range c.Send {
			if !slices.Contains(Sendable(), field) || slices.Contains(c.Send[:n], field) {
				d.AddMistake(fmt.Sprintf("%ssend/%d", at, n), "send must be some of %s, each once%s", strings.Join(Sendable(), ", "),
					strictyaml.DidYouMean(field, Sendable()))
			}
		}
	}
}
