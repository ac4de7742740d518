package admin

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"strings"
	"time"

	"gatehouse/appliance/client"
	"gatehouse/appliance/offline"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/installer"
)

// CertificateCommands returns the commands that give a node the bank's certificate, and keep a profile's trust current.
func CertificateCommands() []cli.Command {
	var o certificateOptions
	return []cli.Command{{
		Name: "certificate request", Plain: true, Summary: "print a signing request for the bank's CA",
		Manual: `
Prints a certificate signing request (PEM) for the API key of this server's node. That key
never leaves the server. Without --name, the request has the names of the node's own
certificate; include the load balancer's. To renew, send the same request again.

Example:
  gatehouse certificate request --name idv-1.bank.example --name idv.bank.example >idv-1.csr`,
		Flags: func(fs *flag.FlagSet) {
			defineData(fs, &o.data)
			cli.ListVar(fs, &o.names, "name", "host `NAME` or IP address by which clients reach the node; repeat for several")
		},
		Run: o.runRequest,
	}, {
		Name: "certificate install", Args: "FILE…", Plain: true, Summary: "check the bank's certificate, and serve it",
		Manual: `
Takes the answer to 'gatehouse certificate request', with the certificates of its CAs up to
the root, in PEM or DER and in any order. It checks the key, the chain, the dates and the
usage, and the node serves the certificate at once. Clients must trust the bank's root by
then; for a profile, run 'gatehouse profile update --ca FILE' afterwards. To go back to the
cluster's CA, delete DIR/tls/bank.pem. The settings certificate and key take precedence.

Exits with 3 if the certificate is refused.

Example:
  gatehouse certificate install idv-1.cer issuing-ca.cer root-ca.cer`,
		Flags: func(fs *flag.FlagSet) { defineData(fs, &o.data) },
		Run:   o.runInstall,
	}, {
		Name: "profile update", Online: true, Summary: "store the cluster's CA and nodes in the profile",
		Manual: `
Makes the profile trust the cluster's current and next CA, and know all nodes, so that
commands fail over. Only the tenant that runs the cluster learns the nodes. --server and
--ca are stored too: use them after a standby's promotion, or if no node is trusted any more.

Example:
  gatehouse profile update --profile branch.json
  gatehouse profile update --server https://idv-4.bank.example:8443 --ca bank-root.pem`,
		Run: cli.Online(runProfileUpdate, (*profileResult).describe),
	}}
}

func defineData(fs *flag.FlagSet, to *string) {
	fs.StringVar(to, "data", installer.Data, "the node's `DIR`")
}

type certificateOptions struct {
	data  string
	names []string
}

func (o *certificateOptions) runRequest(_ context.Context, c *cli.Call, _ []string) error {
	request, names, err := offline.RequestCertificate(o.data, o.names)
	if err != nil {
		return err
	}
	c.Showf(map[string]any{"request": string(request), "names": names}, "%s", request)
	if !c.JSON {
		fmt.Fprintf(c.Err, "The request is for %s. Give the CA's answer to 'gatehouse certificate install'.\n", cli.OneLine(strings.Join(names, ", ")))
	}
	return nil
}

func (o *certificateOptions) runInstall(_ context.Context, c *cli.Call, args []string) error {
	var files [][]byte
	for _, name := range args {
		b, err := cli.ReadSmall(name, cli.MaxProfile)
		if err != nil {
			return err
		}
		files = append(files, b)
	}
	done, err := offline.InstallCertificate(o.data, files, time.Now())
	if errors.Is(err, offline.ErrBankCertificate) {
		return c.FailWithCode(err, cli.ExitRefused)
	}
	return cli.Finish(c, done, err, func(done *offline.InstalledCertificate) string {
		var w cli.Text
		w.Printf("The node now serves %s.\n", done.File)
		w.Field("names", strings.Join(done.Names, ", "))
		w.Field("issuer", done.Issuer)
		w.Field("expires", cli.FormatTime(done.Expires))
		w.NonEmpty("no longer", strings.Join(append(done.Lacks, "localhost"), ", "))
		w.Printf("\nUpdate each profile: gatehouse profile update --server https://%s:8443 --ca ROOT-CA-FILE\n", cli.OneLine(done.Names[0]))
		return w.String()
	})
}

// profileResult is the output of 'profile update'.
type profileResult struct {
	Profile string   `json:"profile"`
	Server  string   `json:"server"`
	Nodes   []string `json:"nodes"`
}

func (r *profileResult) describe() string {
	var w cli.Text
	w.Printf("%s is up to date.\n", r.Profile)
	w.Field("server", r.Server)
	w.Each("node", r.Nodes)
	return w.String()
}

func runProfileUpdate(ctx context.Context, c *cli.Call, n *client.Client, _ []string) (*profileResult, error) {
	if c.Node.KeyFile != "" || c.Node.CA == "-" {
		return nil, cli.Usagef("the profile's own key is used, and --ca must name a file")
	}
	ca, err := n.ClusterCA(ctx)
	if err != nil {
		return nil, err
	}
	path, p, err := c.UpdateProfile(ca)
	out := &profileResult{Profile: path, Server: p.Server, Nodes: []string{}}
	for _, node := range p.Nodes {
		out.Nodes = append(out.Nodes, node.Server)
	}
	return out, err
}
