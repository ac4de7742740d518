package kyc

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"maps"
	"slices"
	"strings"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
)

// ConnectorCommands returns the commands for connectors. The connectors themselves are defined in the settings.
func ConnectorCommands() []cli.Command {
	var o connectorOptions
	return []cli.Command{{
		Name: "connector list", Online: true, Summary: "list the connectors and their recent failures",
		Manual: `
A connector is an HTTPS service inside the bank that is asked about each customer. Its
answer becomes the signal connector.NAME. Connectors are defined in the settings
('gatehouse settings show').

Prints the active connectors, and those that only have a secret. The failures are those
of the node that you call. It needs the role tenant_admin or compliance.

Example:
  gatehouse connector list`,
		Run: cli.Method((*client.Client).Connectors, describeConnectors),
	}, {
		Name: "connector secret", Args: "NAME [--drop]", Online: true, Summary: "create or drop a connector's signing secret",
		Manual: `
Prints a new secret, only once. The service needs it to verify that requests come from
Gatehouse. Create it before you add the connector to the settings.

To replace a secret, run the command again: each request then has two signatures. When
the service has the new secret, --drop deletes the earlier one. --drop also deletes the
last secret of a connector that is no longer in the settings.

It needs the role tenant_admin.

Example:
  gatehouse connector secret registry`,
		Flags:      func(fs *flag.FlagSet) { fs.BoolVar(&o.drop, "drop", false, "delete the earliest secret") },
		Idempotent: true, Run: o.runSecret,
	}, {
		Name: "connector test", Args: "NAME [--settings FILE] [--field FIELD=VALUE…]", Online: true, Summary: "ask a connector about an invented person",
		Manual: `
Makes the node that you call send one request, marked as a test, and prints the signal
that the answer would become. Exits with 1 if there is no usable answer. With --settings,
the connector is taken from that file, so you can try it before it counts.

Every node asks for the verifications that it runs. In a cluster, repeat the command
with --server. It needs the role tenant_admin.

Example:
  gatehouse connector test registry --settings bank.yaml --field surname=MUSTERMANN`,
		Flags: func(fs *flag.FlagSet) {
			fs.StringVar(&o.settings, "settings", "", "take the connector from this settings `FILE` (default: the active settings)")
			o.person = api.ConnectorFields{}
			fs.Func("field", "send `FIELD=VALUE` in place of the invented value; may be repeated", func(s string) error {
				field, value, ok := strings.Cut(s, "=")
				if !ok {
					return errors.New("write it as FIELD=VALUE, such as surname=MUSTERMANN")
				}
				o.person[field] = value
				return nil
			})
		},
		Idempotent: true, Run: o.runTest,
	}}
}

type connectorOptions struct {
	drop     bool
	settings string
	person   api.ConnectorFields
}

func (o *connectorOptions) runSecret(ctx context.Context, c *cli.Call, args []string) error {
	if o.drop {
		return cli.CallAndPrint(c, func(n *client.Client) (*api.Connectors, error) { return n.DropConnectorSecret(ctx, args[0]) }, describeConnectors)
	}
	return cli.CallAndPrint(c, func(n *client.Client) (*api.ConnectorSecret, error) {
		return n.AddConnectorSecret(ctx, c.Key, api.ConnectorSecretRequest{Name: args[0]})
	}, describeConnectorSecret)
}

func (o *connectorOptions) runTest(ctx context.Context, c *cli.Call, args []string) error {
	test := func(n *client.Client, document *string) (*api.ConnectorTest, error) {
		t, err := n.TestConnector(ctx, c.Key, api.ConnectorTestRequest{Name: args[0], Document: document, Person: &o.person})
		if err == nil && !t.Answered {
			c.Exit = cli.ExitFailure
		}
		return t, err
	}
	if o.settings == "" {
		return cli.CallAndPrint(c, func(n *client.Client) (*api.ConnectorTest, error) { return test(n, nil) }, describeConnectorTest)
	}
	return sendDocument(c, o.settings, func(n *client.Client, text string) (*api.ConnectorTest, error) { return test(n, &text) },
		describeConnectorTest)
}

func describeConnectorSecret(s *api.ConnectorSecret) string {
	var w cli.Text
	w.Printf("Connector %s\n", cli.OneLine(s.Name))
	w.Field("secret", s.Secret+" (shown only once)")
	return w.String()
}

func describeConnectors(all *api.Connectors) string {
	if len(all.Connectors) == 0 {
		return "No connectors.\n"
	}
	var w cli.Text
	for _, c := range all.Connectors {
		w.Printf("Connector %s\n", cli.OneLine(c.Name))
		if c.Active {
			w.Field("host", cli.ValueOr(c.Host, ""))
			w.Field("receives", strings.Join(cli.ValueOr(c.Send, nil), ", "))
		} else {
			w.Field("inactive", "the active settings do not have it")
		}
		w.Field("secrets", fmt.Sprint(c.Secrets))
		if c.FailedAt != nil {
			w.Fieldf("failures", "%d in a row, the last at %s: %s", c.Failures, cli.FormatTime(*c.FailedAt), cli.ValueOr(c.Error, ""))
		}
	}
	return w.String()
}

func describeConnectorTest(t *api.ConnectorTest) string {
	var w cli.Text
	w.Printf("%s: %s (%.0f ms)\n", cli.OneLine(t.Signal.Name), cli.OneLine(string(t.Signal.Status)), cli.ValueOr(t.Signal.Ms, 0))
	w.Optional("error", t.Error)
	if t.Signal.Value != nil {
		w.Field("score", fmt.Sprint(*t.Signal.Value))
	}
	w.Optional("text", t.Signal.Note)
	for _, field := range slices.Sorted(maps.Keys(t.Sent)) {
		w.Field("sent", field+"="+t.Sent[field])
	}
	return w.String()
}
