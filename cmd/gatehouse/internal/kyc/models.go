package kyc

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"strconv"
	"strings"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
)

// ModelCommands returns the commands that move a cluster to another model pack.
func ModelCommands() []cli.Command {
	var o modelOptions
	return []cli.Command{{
		Name: "models status", Online: true, Summary: "show the cluster's model packs and the progress of a migration",
		Manual: `
Prints the packs in use, the stage of a migration, which nodes have loaded each pack,
the progress of the recomputation, the figures of the shadow and the canary, a step
that awaits approval, and what to do next. It shows only counts.

Example:
  gatehouse models status`,
		Run: cli.Method((*client.Client).Models, describeModels),
	}, {
		Name: "models import", Args: "FILE|NAME", Online: true, Summary: "start a migration to another model pack",
		Manual: `
Makes a pack the next one: a FILE from 'gatehouse models build', or the NAME of a
built-in pack. The node checks the pack, and all nodes load it. From then on, new faces
get a template from both packs, and stored faces are recomputed from their pictures in
the background. The active pack decides until you promote the next one.

The steps of a migration are import, shadow (optional), canary (optional), promote and
retire. 'gatehouse models status' always shows the next one.

Exit codes: 3 the pack is refused, or another migration has not ended.

Example:
  gatehouse models import gatehouse-default-3`,
		Flags: func(fs *flag.FlagSet) {
			fs.StringVar(&o.sum, "sha256", "", "refuse the file unless it has this `HASH`")
		},
		Idempotent: true, Run: o.runImport,
	}, {
		Name: "models shadow", Online: true, Summary: "let the next pack repeat verifications without deciding them",
		Manual: `
The next pack repeats verifications after they have been decided, when the nodes have
time. 'gatehouse models status' counts the outcomes that would have been different.
'gatehouse models rollback' stops the shadow.

Example:
  gatehouse models shadow`,
		Idempotent: true, Run: cli.Online(runModelsShadow, describeModels),
	}, {
		Name: "models canary", Online: true, Summary: "let the next pack decide a share of the sessions",
		Manual: `
The next pack decides 5 to 10 % of the sessions. The canary is rolled back automatically
if more than 1 % of them fail, if the scores shift, or if the p95 exceeds its budget.
The recomputation must have finished, and the pack must be loaded on all nodes that are
up.

This needs four eyes. The first run records a proposal. It takes effect when another
platform administrator runs the command; without flags, they approve the proposed values.

Example:
  gatehouse models canary --percent 10`,
		Flags: func(fs *flag.FlagSet) {
			fs.Func("percent", "let it decide `N` percent of the sessions, 5 to 10 (default: 5)", func(text string) error {
				n, err := strconv.Atoi(strings.TrimSuffix(text, "%"))
				if err != nil || n < 5 || n > 10 {
					return errors.New("use a whole number from 5 to 10")
				}
				o.canary.Percent = &n
				return nil
			})
			fs.Func("p95", "roll back if the p95 of its verifications exceeds this `TIME` (default: derived from the active pack's)", func(text string) error {
				d, err := time.ParseDuration(text)
				if err != nil || d < time.Millisecond {
					return errors.New("use a time of at least 1ms, such as 3s")
				}
				o.canary.P95Ms = new(d.Milliseconds())
				return nil
			})
		},
		Idempotent: true, Run: cli.Online(o.runCanary, describeModels),
	}, {
		Name: "models promote", Online: true, Summary: "make the next pack the active one",
		Manual: `
First prints a dry run for each tenant: the thresholds and their error rates before and
after, and how many decisions were different in the shadow and the canary. --dry-run
stops there. The recomputation must have finished, and the pack must be loaded on all
nodes that are up.

This needs four eyes. The first run records a proposal. It takes effect when another
platform administrator runs the command. The previous pack is kept, and 'gatehouse models
rollback' returns to it, until you retire it.

Example:
  gatehouse models promote --dry-run`,
		Flags:      func(fs *flag.FlagSet) { fs.BoolVar(&o.dryRun, "dry-run", false, "only show what would change") },
		Idempotent: true, Run: cli.Online(o.runPromote, describePromotion),
	}, {
		Name: "models withdraw", Online: true, Summary: "drop the proposed canary or promotion",
		Manual: `
Drops the step that awaits approval, whoever proposed it. A proposal also lapses when the
packs or the stage change, or when its proposer is revoked or disabled.

Example:
  gatehouse models withdraw`,
		Idempotent: true, Run: cli.Online(runModelsWithdraw, describeModels),
	}, {
		Name: "models rollback", Online: true, Summary: "go back one stage of a model migration",
		Manual: `
Takes effect at once, and needs no second person. A canary becomes a shadow, and a shadow
stops. After a promotion, the previous pack is active again. Decisions that were made
stay as they are.

Example:
  gatehouse models rollback`,
		Idempotent: true, Run: cli.Online(runModelsRollback, describeModels),
	}, {
		Name: "models retire", Args: "NAME", Online: true, Summary: "drop the pack that is not active, and delete its templates",
		Manual: `
After a promotion, this finishes the migration: you can no longer roll back. Before a
promotion, it abandons the next pack. This cannot be undone, so you must give the NAME of
the pack; the command is refused if that pack is active.

A face without a picture may have only a template of the pack that you retire. If it is
on the blocklist or under a legal hold, the command is refused. Other such faces stop
being searchable for good, so you must confirm their number with --lose-faces.
'gatehouse models status' shows it.

Example:
  gatehouse models retire gatehouse-default-2`,
		Flags: func(fs *flag.FlagSet) {
			fs.Uint64Var(&o.loseFaces, "lose-faces", 0, "accept that up to `N` faces stop being searchable")
		},
		Idempotent: true, Run: cli.Online(o.runRetire, describeModels),
	}}
}

type modelOptions struct {
	sum       string
	canary    api.ModelCanary
	dryRun    bool
	loseFaces uint64
}

// runImport imports a file, or a built-in pack if the argument is neither a file nor looks like one.
func (o *modelOptions) runImport(ctx context.Context, c *cli.Call, args []string) error {
	pack, want := args[0], strings.ToLower(o.sum)
	if b, err := hex.DecodeString(want); want != "" && (err != nil || len(b) != sha256.Size) {
		return cli.Usagef("--sha256 takes 64 hexadecimal digits")
	}
	switch info, err := os.Stat(pack); {
	case err == nil && info.IsDir():
		return cli.Refusef(pack, "this is a folder, but a node takes a pack as one file: 'gatehouse models build' writes one")
	case errors.Is(err, fs.ErrNotExist) && !strings.ContainsAny(pack, "./"):
		if want != "" {
			return cli.Usagef("--sha256 checks a file, and there is no file %q; import a built-in pack without --sha256", pack)
		}
		return cli.CallAndPrint(c, func(n *client.Client) (*api.Models, error) { return n.ImportBuiltinModels(ctx, c.Key, pack) }, describeModels)
	}
	files, done, err := openUploads([]string{pack})
	defer done()
	if err != nil {
		return err
	}
	sum, err := cli.FileSum(pack) // with it, the node can answer a repeated import without checking the pack again
	if err != nil {
		return &cli.InputError{File: pack, Err: err}
	}
	if want != "" && want != sum {
		return cli.Refusef(pack, "the file has the SHA-256 %s, not %s: copy it again from its source", sum, want)
	}
	return cli.CallAndPrint(c, func(n *client.Client) (*api.Models, error) { return n.ImportModels(ctx, c.Key, sum, files[0]) }, describeModels)
}

func runModelsShadow(ctx context.Context, c *cli.Call, n *client.Client, _ []string) (*api.Models, error) {
	return n.ShadowModels(ctx, c.Key, api.ModelStep{})
}

func (o *modelOptions) runCanary(ctx context.Context, c *cli.Call, n *client.Client, _ []string) (*api.Models, error) {
	return n.CanaryModels(ctx, c.Key, o.canary)
}

// runPromote prints the dry run, and then proposes or approves the promotion of exactly that revision.
func (o *modelOptions) runPromote(ctx context.Context, c *cli.Call, n *client.Client, _ []string) (*promotion, error) {
	before, err := n.Models(ctx)
	if err != nil {
		return nil, err
	}
	if before.Stage == api.ModelStagePromoted && !o.dryRun {
		return &promotion{Models: before}, nil
	}
	out := &promotion{}
	if out.DryRun, err = n.ModelDryRun(ctx); err != nil {
		return nil, err
	}
	if !c.JSON {
		fmt.Fprint(c.Out, describeModelDryRun(out.DryRun))
	}
	if !o.dryRun {
		out.Models, err = n.PromoteModels(ctx, c.Key, api.ModelStep{Revision: &out.DryRun.Revision})
	}
	return out, err
}

func runModelsWithdraw(ctx context.Context, c *cli.Call, n *client.Client, _ []string) (*api.Models, error) {
	return n.WithdrawModels(ctx, c.Key, api.ModelStep{})
}

func runModelsRollback(ctx context.Context, c *cli.Call, n *client.Client, _ []string) (*api.Models, error) {
	return n.RollBackModels(ctx, c.Key, api.ModelStep{})
}

func (o *modelOptions) runRetire(ctx context.Context, c *cli.Call, n *client.Client, args []string) (*api.Models, error) {
	return n.RetireModels(ctx, c.Key, api.ModelRetirement{Pack: args[0], Faces: &o.loseFaces})
}

// promotion is the output of "models promote".
type promotion struct {
	DryRun *api.ModelDryRun `json:"dry_run,omitempty"` // absent if the pack was promoted already
	Models *api.Models      `json:"models,omitempty"`  // absent with --dry-run
}

func describePromotion(p *promotion) string {
	if p.Models == nil {
		return "Dry run: nothing was changed.\n"
	}
	return describeModels(p.Models)
}
