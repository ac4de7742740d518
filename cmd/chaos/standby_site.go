package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"gatehouse/appliance/client"
	"gatehouse/cmd/chaos/testbed"
	"gatehouse/cmd/internal/process"
)

// standbySite is the second site.
type standbySite struct {
	process.Member
	endpoint *testbed.Endpoint
}

// promotion is what 'gatehouse standby promote' reports.
type promotion struct {
	Until           time.Time `json:"until"`
	PicturesMissing int       `json:"pictures_missing"`
	Fenced          bool      `json:"fenced"`
}

// startStandby creates and starts the standby, and waits until it has caught up.
func (r *siteLoss) startStandby(ctx context.Context) error {
	m, err := r.bed.AddMachine(ctx, r.diskSize())
	if err != nil {
		return err
	}
	s := &r.second
	s.endpoint = m.Endpoint
	m.Place(&s.Member)
	limit, cancel := context.WithTimeout(ctx, r.copyLimit())
	defer cancel()
	create := exec.Command(r.binary, append([]string{"standby", "init", "--data", s.Data, "--node-name", "standby"}, r.archive.flags...)...)
	if err := s.Launch.Run(limit, create, nil); err != nil {
		return err
	}
	follow := append([]string{"standby", "--data", s.Data, "--listen", s.Listen, "--accept-specimens"}, siteFlags("standby")...)
	if _, err := s.Launch(exec.Command(r.binary, follow...)); err != nil {
		return err
	}
	return process.Await(ctx, "the standby to catch up", r.copyLimit(), func(ctx context.Context) error {
		process.Sleep(ctx, 2*time.Second) // each look starts a process
		var status struct {
			Counted bool `json:"pictures_counted"`
			Missing int  `json:"pictures_missing"`
		}
		err := r.command(ctx, "", &status, "standby", "status", "--data", s.Data)
		if err == nil && (!status.Counted || status.Missing > 0) {
			return fmt.Errorf("it lacks pictures: %+v", status)
		}
		return err
	})
}

// promote has two administrators confirm that the old site is isolated, and promotes the standby.
func (r *siteLoss) promote(ctx context.Context) (p promotion, err error) {
	for _, key := range r.primary.approvers {
		if err := r.command(ctx, key+"\n", new(any), "standby", "approve", "--data", r.second.Data, "--old-site", "isolated"); err != nil {
			return p, err
		}
	}
	err = r.command(ctx, "", &p, "standby", "promote", "--data", r.second.Data)
	return p, err
}

// standbyClient returns a client of the new site with the key that the branch had before.
func (r *siteLoss) standbyClient() (*client.Client, error) {
	ca, err := os.ReadFile(filepath.Join(r.second.Data, "tls", "cert.pem"))
	if err != nil {
		return nil, err
	}
	return client.New(client.Config{Server: "https://" + r.second.Listen, CA: ca, Key: r.primary.branchKey, Dial: r.bed.Dial})
}

// command runs a command that needs a data directory and no network, and decodes its JSON output.
func (r *siteLoss) command(ctx context.Context, input string, to any, args ...string) error {
	ctx, cancel := context.WithTimeout(ctx, siteLimit)
	defer cancel()
	cmd := exec.Command(r.binary, append(args, "--json")...)
	cmd.Stdin = strings.NewReader(input)
	return process.Launcher(nil).Run(ctx, cmd, to)
}
