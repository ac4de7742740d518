package webhook

import "gatehouse/appliance/base/egress"

// Control checks a connection against the allowlist without dialling.
func Control(n egress.Networks, address string) error {
	_, err := n.CheckDestination(address)
	return err
}

// CheckAddress validates a webhook's URL.
func CheckAddress(n egress.Networks, url string) error {
	return New(Config{Allow: n}).CheckAddress(url)
}
