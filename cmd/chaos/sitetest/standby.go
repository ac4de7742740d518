package sitetest

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/client"
	"gatehouse/cmd/chaos/localcluster"
	"gatehouse/cmd/chaos/testbed"
)

// standby is the second site.
type standby struct {
	*testbed.Machine
	data, api string
}

// promotion is what 'gatehouse standby promote' reports.
type promotion struct {
	Until           time.Time `json:"until"`
	PicturesMissing int       `json:"pictures_missing"`
	Fenced          bool      `json:"fenced"`
}

// startStandby creates and starts the standby, and waits until it has caught up.
func (r *run) startStandby(ctx context.Context) (err error) {
	s := &r.standby
	if s.Machine, err = r.bed.AddMachine(ctx, r.diskSize()); err != nil {
		return err
	}
	host := localcluster.OnMachine(s.Machine)
	s.data = host.Data()
	if s.api, _, err = host.Addresses(); err != nil {
		return err
	}
	var output bytes.Buffer
	creating, err := s.Start(ctx, testbed.Command{Stdout: &output, Stderr: &output,
		Argv: append([]string{r.Binary, "standby", "init", "--data", s.data, "--node-name", "standby"}, r.archive.flags...)})
	if err != nil {
		return err
	}
	select {
	case <-creating.Ended():
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(r.copyLimit()):
		return fmt.Errorf("gatehouse standby init has not ended after %v", r.copyLimit())
	}
	if err := creating.Err(); err != nil {
		return fmt.Errorf("gatehouse standby init: %w: %s", err, &output)
	}
	_, err = s.Start(ctx, testbed.Command{
		Argv: slices.Concat([]string{r.Binary, "standby", "--data", s.data, "--listen", s.api, "--accept-specimens"}, nodeFlags("standby"))})
	if err != nil {
		return err
	}
	return await(ctx, "the standby to catch up", r.copyLimit(), func(ctx context.Context) error {
		sleep(ctx, 2*time.Second) // each look starts a process
		var status struct {
			Counted bool `json:"pictures_counted"`
			Missing int  `json:"pictures_missing"`
		}
		err := r.command(ctx, "", &status, "standby", "status", "--data", s.data)
		if err == nil && (!status.Counted || status.Missing > 0) {
			return fmt.Errorf("it lacks pictures: %+v", status)
		}
		return err
	})
}

// promote has two administrators confirm that the old site is isolated, and promotes the standby.
func (r *run) promote(ctx context.Context) (p promotion, err error) {
	for _, key := range r.primary.approvers {
		if err := r.command(ctx, key+"\n", new(any), "standby", "approve", "--data", r.standby.data, "--old-site", "isolated"); err != nil {
			return p, err
		}
	}
	err = r.command(ctx, "", &p, "standby", "promote", "--data", r.standby.data)
	return p, err
}

// standbyClient returns a client of the new site with the key that the branch had before.
func (r *run) standbyClient() (*client.Client, error) {
	ca, err := os.ReadFile(filepath.Join(r.standby.data, "tls", "cert.pem"))
	if err != nil {
		return nil, err
	}
	return client.New(client.Config{Server: "https://" + r.standby.api, CA: ca, Key: r.primary.branchKey, Dial: r.bed.Dial})
}

// command runs a command that needs a data directory and no network, and decodes its JSON output.
func (r *run) command(ctx context.Context, input string, to any, args ...string) error {
	ctx, cancel := context.WithTimeout(ctx, stepLimit)
	defer cancel()
	var stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, r.Binary, append(args, "--json")...)
	cmd.Stdin, cmd.Stderr = strings.NewReader(input), &stderr
	out, err := cmd.Output()
	if err != nil {
		return fmt.Errorf("gatehouse %s: %w: %.1000s%.1000s", strings.Join(args[:2], " "), err, out, &stderr)
	}
	return json.Unmarshal(out, to)
}
