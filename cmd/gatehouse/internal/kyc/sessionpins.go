package kyc

import (
	"context"
	"flag"
	"fmt"
	"strings"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
)

// PinsCommand returns the command that prints what the bank's app needs for certificate pinning.
func PinsCommand() cli.Command {
	return cli.Command{
		Name: "session pins", Online: true, Summary: "print the keys that an app pins for capture links",
		Manual: `
Prints the SHA-256 of the public key of each certificate that the node serves to
customers, in the form that Android and iOS take: first the node's own, then its
issuers'. Ask each node that has a certificate of its own (--server).

If a reverse proxy ends TLS, apps see the proxy's certificate, and must pin that instead.

Example:
  gatehouse session pins --json`,
		Flags: func(*flag.FlagSet) func(context.Context, *cli.Call, []string) error {
			return func(ctx context.Context, c *cli.Call, args []string) error {
				if err := cli.CheckArgs(args); err != nil {
					return err
				}
				return cli.CallAndPrint(c, func(n *client.Client) (*api.CapturePins, error) { return n.CapturePins(ctx) }, formatPins)
			}
		},
	}
}

func formatPins(all *api.CapturePins) string {
	var w strings.Builder
	fmt.Fprintln(&w, cli.OneLine(all.Url))
	for _, p := range all.Pins {
		fmt.Fprintf(&w, "  sha256/%s  until %s  %s\n", cli.OneLine(p.SpkiSha256), p.ExpiresAt.Format(time.DateOnly), cli.OneLine(p.Subject))
	}
	return w.String()
}
