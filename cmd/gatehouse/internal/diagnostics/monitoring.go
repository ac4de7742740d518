package diagnostics

import (
	"context"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/appliance/ops/health"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/store/disk"
)

// MonitoringCommand returns the command that writes everything that Prometheus and Grafana need.
func MonitoringCommand() cli.Command {
	return cli.Command{
		Name: "monitoring setup", Args: "DIR", Online: true, Summary: "write the configuration for Prometheus and Grafana",
		Manual: `
Writes these files into DIR, which you can move as a whole:

  prometheus.yml  a job with all nodes, ready for 'prometheus --config.file'
  gatehouse.key   the key of a new client with the role monitor
  gatehouse.pem   the certificates that the profile trusts
  alerts.yml      the alert rules
  grafana.json    the dashboard, to import into Grafana

Only its owner can read the key. That is the user prometheus, if root runs the command
on a server that has one.

Run the command again after an upgrade, or when nodes have changed. It keeps a key that
still works, and never replaces another prometheus.yml or alerts.yml than its own. It
needs the roles platform_admin and tenant_admin.

Example:
  gatehouse monitoring setup /etc/prometheus/gatehouse`,
		Run: cli.Online(runMonitoringSetup, (*monitoringFiles).describe),
	}
}

// monitoringFiles is the result of 'monitoring setup'.
type monitoringFiles struct {
	Config  string   `json:"config"`
	Targets []string `json:"targets"`
	Client  string   `json:"client,omitempty"` // absent if the key was kept
}

func (m *monitoringFiles) describe() string {
	var w cli.Text
	w.Field("targets", strings.Join(m.Targets, ", "))
	w.NonEmpty("client", m.Client)
	w.Printf("Start Prometheus with --config.file=%s, or add that file's job and rules to yours. Import grafana.json into Grafana.\n", cli.OneLine(m.Config))
	return w.String()
}

// prometheusHeader marks a configuration that the command may replace.
const prometheusHeader = "# Written by 'gatehouse monitoring setup', which overwrites edits: copy the job into a file of your own.\n" +
	"# Paths are relative to this file.\n"

const prometheusConfig = prometheusHeader + `rule_files: [alerts.yml]
scrape_configs:
  - job_name: gatehouse
    scrape_interval: 15s
    scheme: https
    authorization: {credentials_file: gatehouse.key}
    tls_config: {ca_file: gatehouse.pem}
    static_configs: [{targets: %s}]
`

func runMonitoringSetup(ctx context.Context, c *cli.Call, n *client.Client, args []string) (*monitoringFiles, error) {
	at := func(name string) string { return filepath.Join(args[0], name) }
	for name, mark := range map[string]string{"prometheus.yml": prometheusHeader, "alerts.yml": "- name: gatehouse\n"} {
		if b, err := os.ReadFile(at(name)); err == nil && !strings.Contains(string(b), mark) {
			return nil, cli.Refusef(at(name), "the file is not this command's, and is not overwritten; name another directory")
		}
	}
	p, err := c.Node.LoadProfile()
	if err != nil {
		return nil, err
	}
	cluster, err := n.Cluster(ctx)
	if err != nil {
		return nil, err
	}
	out := &monitoringFiles{Config: at("prometheus.yml")}
	if out.Targets, err = scrapeTargets(cluster, p.Server); err != nil {
		return nil, err
	}
	targets, err := json.Marshal(out.Targets)
	if err != nil {
		return nil, err
	}
	if err := os.MkdirAll(args[0], 0o755); err != nil {
		return nil, &cli.InputError{File: args[0], Err: cli.UnwrapPathError(err)}
	}
	if out.Client, err = provideMonitorKey(ctx, n, p, at("gatehouse.key")); err != nil {
		return nil, err
	}
	for name, text := range map[string]string{"prometheus.yml": fmt.Sprintf(prometheusConfig, targets), "gatehouse.pem": trustAnchors(p.CA, cluster),
		"alerts.yml": health.AlertRules, "grafana.json": health.Dashboard} {
		if err := disk.WriteFile(at(name), []byte(text), 0o644); err != nil {
			return nil, fmt.Errorf("%s cannot be written: %w", at(name), err)
		}
	}
	return out, nil
}

// scrapeTargets returns the HOST:PORT of each node's API. A single node announces none, and is where the profile finds it.
func scrapeTargets(c *api.Cluster, server string) (targets []string, err error) {
	for _, m := range c.Members {
		if m.Api == nil && len(c.Members) > 1 {
			return nil, fmt.Errorf("node %s has not announced its address yet: start it, and run the command again", cli.NodeName(&m))
		}
		first, _, _ := strings.Cut(cli.ValueOr(m.Api, server), ",")
		u, err := url.Parse(first)
		if err != nil {
			return nil, fmt.Errorf("the address of node %s: %w", cli.NodeName(&m), err)
		}
		targets = append(targets, u.Host)
	}
	return targets, nil
}

// trustAnchors returns ca, with the certificate of each node that ca does not vouch for, as a profile has them.
func trustAnchors(ca string, c *api.Cluster) string {
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(ca))
	for _, m := range c.Members {
		block, _ := pem.Decode([]byte(cli.ValueOr(m.ApiCertificate, "")))
		if block == nil {
			continue
		}
		if leaf, err := x509.ParseCertificate(block.Bytes); err == nil {
			if _, err := leaf.Verify(x509.VerifyOptions{Roots: roots}); err != nil {
				ca = strings.TrimSpace(ca) + "\n" + string(pem.EncodeToMemory(block))
			}
		}
	}
	return strings.TrimSpace(ca) + "\n"
}

// provideMonitorKey makes sure that a file holds a key that works. It returns the client, if it has created one.
func provideMonitorKey(ctx context.Context, n *client.Client, p cli.Profile, path string) (string, error) {
	switch kept, err := cli.ReadText(path, cli.MaxProfile); {
	case errors.Is(err, fs.ErrNotExist):
	case err != nil:
		return "", err
	default:
		p.Key = strings.TrimSpace(string(kept))
		monitor, err := p.Client()
		if err != nil {
			return "", err
		}
		defer monitor.CloseIdleConnections()
		if _, err := monitor.Cluster(ctx); err == nil || cli.DescribeOnline(err).Exit != cli.ExitDenied {
			return "", err
		}
	}
	file, err := cli.NewPrivateFile(path, true)
	if err != nil {
		return "", err
	}
	defer file.Discard()
	if u, err := user.Lookup("prometheus"); err == nil && os.Getuid() == 0 {
		uid, err := strconv.Atoi(u.Uid)
		if err == nil {
			err = file.Temp.Chown(uid, -1)
		}
		if err != nil {
			return "", fmt.Errorf("%s cannot be given to the user prometheus: %w", path, cli.UnwrapPathError(err))
		}
	}
	made, err := n.CreateClient(ctx, "", api.ClientRequest{Name: "prometheus", Roles: []api.Role{api.RoleMonitor}})
	if err != nil {
		return "", err
	}
	if err := file.Commit([]byte(cli.ValueOr(made.Key, "") + "\n")); err != nil {
		return "", fmt.Errorf("%w; run 'gatehouse client revoke %s', and this command again", err, made.Client.Id)
	}
	return made.Client.Id, nil
}
