package guide

import (
	"context"
	"crypto/rand"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"gatehouse/appliance/api"
	"gatehouse/appliance/ops/health"
	"gatehouse/cmd/gatehouse/internal/cli"
)

// The profiles in the guide's folder.
const (
	officerProfile  = "compliance.json"
	vouchingProfile = "branch.json"
	secondProfile   = "second-admin.json"
)

func (g *guide) profile(name string) string { return filepath.Join(g.out, name) }

func exists(path string) bool {
	_, err := os.Lstat(path)
	return !errors.Is(err, fs.ErrNotExist)
}

// pendingPath returns the file that holds the idempotency key while a profile is being created.
func pendingPath(profile string) string { return profile + ".pending" }

// withPendingKey calls create with an idempotency key that outlasts an interruption, because the node hands out a new
// credential again only for the same key.
func withPendingKey(profile string, create func(key string) error) error {
	path := pendingPath(profile)
	if !exists(path) {
		if err := cli.CheckNotExist(profile); err != nil {
			return err
		}
		file, err := cli.NewPrivateFile(path, false)
		if err != nil {
			return err
		}
		defer file.Discard()
		if err := file.Commit([]byte(rand.Text())); err != nil {
			return err
		}
	}

	key, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	if !exists(profile) {
		if err := create(string(key)); err != nil {
			return err
		}
	}
	return os.Remove(path)
}

// createAdministrator exchanges the setup code, unless the profile exists.
func (g *guide) createAdministrator(ctx context.Context) error {
	node := &g.call.Node
	profile, _, err := node.Path()
	if err != nil {
		return err
	}
	if exists(profile) && !exists(pendingPath(profile)) {
		return nil
	}

	return withPendingKey(profile, func(key string) error {
		if err := g.ask(ctx,
			question{answer: &node.Server, text: "Address of the server", otherwise: "https://127.0.0.1:8443"},
			question{answer: &node.CA, text: "Its certificate", otherwise: "/var/lib/gatehouse/tls/cert.pem"},
			question{answer: &g.code, member: "the flag --code", text: "The setup code that it has printed"},
			question{answer: &g.plan.Organisation, member: "organisation", text: "Name of your organisation"},
			question{answer: &g.plan.Administrator, text: "Your name", otherwise: "administrator"},
		); err != nil {
			return err
		}
		return g.do(ctx, "setup", "--code", g.code, "--organisation", g.plan.Organisation, "--name", g.plan.Administrator, "--idempotency-key", key)
	})
}

// createClient creates a client with the name that is asked for, and writes its profile. It does nothing if there is such a
// client already, unless an earlier run has lost its key, or if an optional name is left out.
func (g *guide) createClient(ctx context.Context, file string, isThere bool, name question, flags ...string) error {
	profile := g.profile(file)
	if isThere && !exists(pendingPath(profile)) {
		return nil
	}
	if err := g.ask(ctx, name); err != nil || *name.answer == "" {
		return err
	}
	return withPendingKey(profile, func(key string) error {
		return g.do(ctx, "client create", append(flags, "--name", *name.answer, "--out", profile, "--idempotency-key", key)...)
	})
}

// hasClient reports whether a client that is not revoked matches.
func (g *guide) hasClient(ctx context.Context, matches func(api.Client) bool) (bool, error) {
	for cursor := ""; ; {
		page, err := g.node.Clients(ctx, cursor)
		if err != nil {
			return false, err
		}
		if slices.ContainsFunc(page.Clients, func(c api.Client) bool { return c.RevokedAt == nil && matches(c) }) {
			return true, nil
		}
		cursor = cli.ValueOr(page.Next, "")
		if cursor == "" {
			return false, nil
		}
	}
}

func (g *guide) createOfficer(ctx context.Context) error {
	isThere, err := g.hasClient(ctx, func(c api.Client) bool { return slices.Contains(c.Roles, api.RoleCompliance) })
	if err != nil {
		return err
	}
	name := question{answer: &g.plan.Officer, member: "officer", text: "Name of the compliance officer"}
	return g.createClient(ctx, officerProfile, isThere, name, "--role", string(api.RoleCompliance))
}

func (g *guide) createVouchingKey(ctx context.Context) error {
	isThere, err := g.hasClient(ctx, func(c api.Client) bool { return cli.ValueOr(c.MayVouch, false) })
	if err != nil {
		return err
	}
	name := question{
		answer:   &g.plan.VouchingKey,
		text:     "Name of a branch system that uploads only pictures taken before staff, if you have one",
		optional: true,
	}
	return g.createClient(ctx, vouchingProfile, isThere, name, "--role", string(api.RoleOperator), "--may-vouch")
}

func (g *guide) createSecondAdministrator(ctx context.Context) error {
	isOpen, err := g.isOpen(ctx, health.AdministratorsCondition)
	if err != nil {
		return err
	}
	seal, err := g.seal(ctx)
	if err != nil {
		return err
	}
	roles := []string{"--role", string(api.RoleTenantAdmin)}
	if seal != nil {
		roles = append(roles, "--role", string(api.RolePlatformAdmin))
	}
	name := question{answer: &g.plan.SecondAdministrator, member: "second_administrator", text: "Name of the second administrator"}
	return g.createClient(ctx, secondProfile, !isOpen, name, roles...)
}
