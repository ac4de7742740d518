// Package guide implements the command that takes a new server live, step by step.
//
// It must never do what the other commands cannot: each step runs one of them. It keeps no record of its progress, but asks the
// node what is done, and it never uses the second administrator's key.
package guide

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"slices"
	"strings"

	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/admin"
	"gatehouse/cmd/gatehouse/internal/backup"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/cmd/gatehouse/internal/kyc"
)

// Command returns the command "setup live".
func Command() cli.Command {
	var g guide
	return cli.Command{
		Name:    "setup live",
		Args:    "[FILE]",
		Online:  true,
		Summary: "take a new server live, step by step",
		Manual: `
Does what a new server needs before its first real customer, and ends with 'gatehouse
ready'. It creates the administrator as 'gatehouse setup' does, makes shares, moves the
key file, enables the backup, sets the retention periods, creates a compliance officer,
activates a sanctions list, and creates a branch's key that may vouch and a second
administrator. Their profiles go into --out; hand each to its owner. The shares are
printed once, and written nowhere.

It asks its questions on a terminal, or reads the answers from FILE:

  organisation: First Bank
  administrator: Anna Meyer
  second_administrator: Ben Okafor
  officer: Carla Ruiz
  key_file: /media/key/gatehouse   # unless it is off the data's disk already
  shares: {threshold: 2, holders: 3}
  backup: {to: /mnt/backup, keys_to: /mnt/keys, secret_file: /media/safe/secret}
  retention: {pictures: 5y, templates: 5y, results: 5y}
  sanctions_list: [consolidated.xml]   # or screens_elsewhere: true
  vouching_key: Branch system      # optional; it uploads only pictures taken before staff

A secret_file that does not exist gets a new recovery secret. For an object store, backup
also takes store_credentials and store_ca. The second administrator must approve
screens_elsewhere. After an interruption or an error, run the command again: it skips
what is done. With --json, each step prints one line.

Exit codes: 0 the tenant is live; 1 a condition is open.

Example:
  gatehouse setup live --code AAAA-BBBB-CCCC-DDDD-EEEE-FFFF-GG`,
		Flags: func(fs *flag.FlagSet) {
			fs.StringVar(&g.code, "code", "", "the setup `CODE` printed by the node")
			fs.StringVar(&g.out, "out", ".", "write the new profiles to this `DIR`")
		},
		Run: g.run,
	}
}

// guide is one run of the command.
type guide struct {
	code, out string

	call *cli.Call
	plan plan
	// file names where the plan is from. If it is empty, a person answers.
	file string
	node *client.Client // with the first administrator's key
}

func (g *guide) run(ctx context.Context, c *cli.Call, args []string) (err error) {
	g.call = c
	c.JSONL = c.JSON
	if err := g.readPlan(args); err != nil {
		return err
	}
	if err := g.createAdministrator(ctx); err != nil {
		return err
	}
	if g.node, err = c.Node.Client(); err != nil {
		return err
	}

	// The first administrator acts alone until there is a second, so that one comes as late as possible.
	for _, step := range []func(context.Context) error{
		g.refuseTrial,
		g.makeShares,
		g.moveKeyFile,
		g.enableBackup,
		g.setRetention,
		g.createOfficer,
		g.activateList,
		g.createVouchingKey,
		g.createSecondAdministrator,
		g.proposeScreeningElsewhere,
	} {
		if err := step(ctx); err != nil {
			c.Warn("the setup is not finished: run the same command again to continue")
			return err
		}
	}
	return g.do(ctx, "ready")
}

// do runs another command as the first administrator.
func (g *guide) do(ctx context.Context, name string, args ...string) error {
	var node []string
	for _, f := range [][2]string{
		{"--profile", g.call.Node.Profile},
		{"--server", g.call.Node.Server},
		{"--ca", g.call.Node.CA},
		{"--key-file", g.call.Node.KeyFile},
	} {
		if f[1] != "" {
			node = append(node, f[0], f[1])
		}
	}
	return g.execute(ctx, name, slices.Concat(node, args))
}

// execute runs another command with exactly these arguments. Its exit code becomes the guide's.
func (g *guide) execute(ctx context.Context, name string, args []string) error {
	all := slices.Concat([]cli.Command{admin.SetupCommand(), admin.ReadyCommand()}, admin.SealCommands(), admin.ClientCommands(),
		backup.BackupCommands(), kyc.RetentionCommands(), kyc.ListCommands()) // anew, because a command keeps its flags' values
	command := all[slices.IndexFunc(all, func(c cli.Command) bool { return c.Name == name })]
	if !g.call.JSON {
		fmt.Fprintf(g.call.Out, "\n== gatehouse %s\n", name)
	}

	call := &cli.Call{Out: g.call.Out, Err: g.call.Err, Build: g.call.Build}
	call.JSONL = g.call.JSONL
	defer call.Node.Close()
	err := command.Execute(ctx, call, args)
	g.call.Exit = call.Exit
	return err
}

// isProblem reports whether the node has refused a request with the problem of this name.
func isProblem(err error, name string) bool {
	refused, ok := errors.AsType[*client.Problem](err)
	return ok && strings.HasSuffix(refused.Type, ":"+name)
}
