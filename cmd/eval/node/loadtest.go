package node

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
)

// RunJSON runs the program and decodes its JSON output. A load test's finding (exit code 1) is not an error
// here.
func RunJSON(ctx context.Context, program string, progress io.Writer, v any, args ...string) error {
	c := exec.CommandContext(ctx, program, append(args, "--json")...)
	c.Stderr = progress
	out, err := c.Output()
	if exit := (*exec.ExitError)(nil); err != nil && !(errors.As(err, &exit) && exit.ExitCode() == 1) {
		return fmt.Errorf("gatehouse %s: %w: %s", args[0], err, out)
	}
	var failure struct{ Error json.RawMessage }
	if json.Unmarshal(out, &failure) == nil && failure.Error != nil { // other failures have exit code 1 too
		return fmt.Errorf("gatehouse %s: %s", args[0], failure.Error)
	}
	if err := json.Unmarshal(out, v); err != nil {
		return fmt.Errorf("gatehouse %s: %w: %s", args[0], err, out)
	}
	return nil
}

// LoadProfiles makes a tenant for load tests, and saves its profile and one that reads metrics.
func (n *Node) LoadProfiles(ctx context.Context) (monitor, tenant string, err error) {
	admin, err := client.New(client.Config{Server: n.Server, CA: n.CA, Key: n.Who.Admin})
	if err != nil {
		return "", "", err
	}
	load := api.TenantTestLoad
	made, err := admin.CreateTenant(ctx, "", api.TenantRequest{Organisation: "Load test", Name: "load test", Test: &load})
	if err != nil {
		return "", "", err
	}
	monitor, tenant = n.Data+".monitor.json", n.Data+".load.json"
	return monitor, tenant, errors.Join(saveProfile(monitor, n, n.Who.Admin), saveProfile(tenant, n, *made.Key))
}

func saveProfile(path string, n *Node, key string) error {
	b, err := json.Marshal(map[string]string{"server": n.Server, "ca": string(n.CA), "key": key})
	if err != nil {
		return err
	}
	return os.WriteFile(path, b, 0o600)
}
