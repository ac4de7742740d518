package guide

import (
	"cmp"
	"context"
	"errors"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"gatehouse/appliance/api"
	"gatehouse/appliance/ops/health"
	"gatehouse/cmd/gatehouse/internal/cli"
)

// isOpen reports whether a condition for going live is not met.
func (g *guide) isOpen(ctx context.Context, condition string) (bool, error) {
	list, err := g.node.GoLive(ctx)
	if err != nil {
		return false, err
	}
	return slices.ContainsFunc(list.Items, func(item api.GoLiveItem) bool { return item.Name == condition && !item.Ok }), nil
}

// seal returns the node's seal, or nil if the caller does not run the cluster, and so skips the cluster's steps.
func (g *guide) seal(ctx context.Context) (*api.Seal, error) {
	seal, err := g.node.SealStatus(ctx)
	if isProblem(err, "forbidden") {
		return nil, nil
	}
	return seal, err
}

func (g *guide) refuseTrial(ctx context.Context) error {
	isTrial, err := g.isOpen(ctx, health.ModeCondition)
	if isTrial {
		return errors.New("a trial or a test tenant never goes live: 'gatehouse ready' says what real customers need")
	}
	return err
}

// moveKeyFile gives the node a key file at another place, and then removes its others.
func (g *guide) moveKeyFile(ctx context.Context) error {
	isOpen, err := g.isOpen(ctx, health.KeyCondition)
	if err != nil || !isOpen {
		return err
	}
	seal, err := g.seal(ctx)
	if seal == nil {
		return err
	}
	const text = "The key file is on the data's disk. Its new path on the server, on another medium that is present at every start"
	if err := g.ask(ctx, question{answer: &g.plan.KeyFile, member: "key_file", text: text}); err != nil {
		return err
	}

	isNew := func(slot api.SealSlot) bool { return cli.ValueOr(slot.Path, "") == filepath.Clean(g.plan.KeyFile) }
	if !slices.ContainsFunc(seal.Slots, isNew) {
		if err := g.do(ctx, "seal add", "file", "--path", filepath.Clean(g.plan.KeyFile)); err != nil {
			g.call.Warn("an installed service may write only to its own folders: 'gatehouse install --seal-file PATH --restart' gives it another")
			return err
		}
	}
	for _, slot := range seal.Slots {
		if slot.Kind != api.SealSlotKindFile || isNew(slot) {
			continue
		}
		if err := g.do(ctx, "seal remove", slot.Id); err != nil {
			return err
		}
	}
	if isOpen, err = g.isOpen(ctx, health.KeyCondition); err != nil {
		return err
	}
	if isOpen {
		return cli.Refusef(g.plan.KeyFile, "a key file is still on the data's disk; give a path on another file system, and see 'gatehouse ready'")
	}
	g.call.Warn("if the node's flags or settings have a seal-file, change it to " + g.plan.KeyFile)
	return nil
}

func (g *guide) makeShares(ctx context.Context) error {
	seal, err := g.seal(ctx)
	if seal == nil || slices.ContainsFunc(seal.Slots, func(slot api.SealSlot) bool { return slot.Kind == api.SealSlotKindShamir }) {
		return err
	}
	var holders, threshold string
	if planned := g.plan.Shares; g.file != "" {
		holders = strconv.Itoa(cmp.Or(planned.Holders, 3))
		threshold = strconv.Itoa(cmp.Or(planned.Threshold, 2))
	}
	if err := g.ask(ctx,
		question{answer: &holders, text: "How many people get a share, which unseals the server if its key file is lost", otherwise: "3"},
		question{answer: &threshold, text: "How many of them does it take", otherwise: "2"},
	); err != nil {
		return err
	}
	return g.do(ctx, "seal add", "shamir", "--cluster", "--threshold", threshold, "--shares", holders)
}

func (g *guide) enableBackup(ctx context.Context) error {
	seal, err := g.seal(ctx)
	if seal == nil {
		return err
	}
	status, err := g.node.Backup(ctx)
	if err != nil || status.Enabled {
		return err
	}

	b := &g.plan.Backup
	if g.file == "" {
		b.SecretFile = "-" // the person copies it from the screen
	}
	if err := g.ask(ctx,
		question{answer: &b.To, member: "backup.to", text: "Folder or object store for the backup"},
		question{answer: &b.KeysTo, member: "backup.keys_to", text: "Another one, for the backup's keys"},
		question{answer: &b.SecretFile, member: "backup.secret_file"},
	); err != nil {
		return err
	}
	if strings.Contains(b.To+b.KeysTo, "://") {
		if err := g.ask(ctx,
			question{answer: &b.StoreCredentials, member: "backup.store_credentials", text: "File with a line for each store: ADDRESS KEY SECRET"},
			question{answer: &b.StoreCA, text: "PEM file with the stores' CA, if this host does not trust it", optional: true},
		); err != nil {
			return err
		}
	}

	isNew := b.SecretFile == "-" || !exists(b.SecretFile)
	return g.do(ctx, "backup enable", "--to", b.To, "--keys-to", b.KeysTo, "--secret-file", b.SecretFile, "--new-secret="+strconv.FormatBool(isNew),
		"--store-credentials", b.StoreCredentials, "--store-ca", b.StoreCA)
}

func (g *guide) setRetention(ctx context.Context) error {
	now, err := g.node.Retention(ctx)
	if err != nil || now.Periods != nil || now.Proposal != nil {
		return err
	}
	r := &g.plan.Retention
	if err := g.ask(ctx,
		question{answer: &r.Pictures, text: "How long pictures are kept after a relationship ends, such as 18m or 5y", otherwise: "5y"},
		question{answer: &r.Templates, text: "How long faces stay searchable", otherwise: "5y"},
		question{answer: &r.Results, text: "How long results are kept", otherwise: "5y"},
	); err != nil {
		return err
	}
	return g.do(ctx, "retention set", "--pictures", r.Pictures, "--templates", r.Templates, "--results", r.Results)
}

// activateList imports and activates a sanctions list as the officer, unless the bank screens elsewhere.
func (g *guide) activateList(ctx context.Context) error {
	isOpen, err := g.isOpen(ctx, health.ScreeningCondition)
	if err != nil || !isOpen {
		return err
	}
	if err := g.askForList(ctx); err != nil || g.plan.ScreensElsewhere {
		return err
	}

	officer := cli.NodeFlags{Profile: g.profile(officerProfile)}
	defer officer.Close()
	node, err := officer.Client()
	if err != nil {
		return err
	}
	asOfficer := []string{"--profile", officer.Profile, "--"}
	if err := g.execute(ctx, "lists import", slices.Concat(asOfficer, g.plan.SanctionsList)); err != nil {
		return err
	}
	all, err := node.Lists(ctx)
	if err != nil {
		return err
	}
	for _, list := range all.Lists {
		if list.Waiting == nil || list.Active != nil || cli.ValueOr(list.Waiting.Outdated, false) {
			continue
		}
		if err := g.execute(ctx, "lists activate", append(asOfficer, list.Name, list.Waiting.Id)); err != nil {
			return err
		}
	}

	// From the second administrator on, another list could take two officers.
	if isOpen, err = g.isOpen(ctx, health.ScreeningCondition); err != nil || !isOpen {
		return err
	}
	return cli.Refusef(strings.Join(g.plan.SanctionsList, ", "), "this is no current sanctions list; download the publisher's latest files")
}

func (g *guide) askForList(ctx context.Context) error {
	if g.plan.ScreensElsewhere || len(g.plan.SanctionsList) > 0 {
		return nil
	}
	const elsewhere = "elsewhere"
	var typed string
	err := g.ask(ctx, question{
		answer: &typed,
		member: "sanctions_list or screens_elsewhere",
		text:   "Files of a sanctions list, separated by commas, or '" + elsewhere + "' if another system screens every customer",
	})
	g.plan.ScreensElsewhere = typed == elsewhere
	for name := range strings.SplitSeq(typed, ",") {
		g.plan.SanctionsList = append(g.plan.SanctionsList, strings.TrimSpace(name))
	}
	return err
}

// proposeScreeningElsewhere leaves the approval to the second administrator, although their profile is at hand.
func (g *guide) proposeScreeningElsewhere(ctx context.Context) error {
	isOpen, err := g.isOpen(ctx, health.ScreeningCondition)
	if err != nil || !isOpen || !g.plan.ScreensElsewhere {
		return err
	}
	if err := g.do(ctx, "lists elsewhere"); !isProblem(err, "awaits-approval") {
		return err
	}
	g.call.Warn("the second administrator must now confirm that the bank screens elsewhere: gatehouse lists elsewhere --profile " + g.profile(secondProfile))
	return nil
}
