package webhook

import (
	"context"
	"net"

	"gatehouse/appliance/base/egress"
)

// Control checks a connection against the allowlist without dialling.
func Control(n egress.Networks, address string) error {
	return n.Restrict(net.Dialer{}).ControlContext(context.Background(), "tcp", address, nil)
}

// CheckAddress validates a webhook's URL.
func CheckAddress(n egress.Networks, url string) error {
	return New(Config{Allow: n}).CheckAddress(url)
}
