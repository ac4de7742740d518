package customerfile

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"gatehouse/appliance/kyc/country"
	"gatehouse/appliance/kyc/party"
)

// Check refuses a customer whom Read could not have returned. Its errors quote no value.
func (c *Customer) Check() error {
	values := slices.Concat(c.Names, c.Parties, c.Documents)
	for _, cell := range c.Unread {
		values = append(values, cell.Text)
	}
	isOdd := func(text string) bool {
		return strings.TrimSpace(text) == "" || utf8.RuneCountInString(text) > maxCustomerValue
	}
	switch {
	case len(c.Names) == 0:
		return errors.New("the name is missing")
	case c.Kind != "" && party.ParseKind(string(c.Kind)) != c.Kind:
		return errors.New("the type must be person or organisation")
	case utf8.RuneCountInString(c.Reference) > maxReference || strings.ContainsFunc(c.Reference, party.IsUnloggable) ||
		c.Reference != strings.TrimSpace(c.Reference):
		return fmt.Errorf("the reference must have at most %d characters, on one line", maxReference)
	case len(values)+len(c.Births)+len(c.Nationalities) > 2*maxCustomerValues || slices.ContainsFunc(values, isOdd):
		return fmt.Errorf("a row can have %d values, each of 1 to %d characters", maxCustomerValues, maxCustomerValue)
	case slices.ContainsFunc(c.Nationalities, func(code string) bool { return code == "" || country.Parse(code).Alpha2() != code }):
		return errors.New("a nationality must be a country's code of two letters")
	}
	return nil
}
