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
	return []cli.Command{
		{
			Name: "models status", Online: true, Summary: "show the cluster's model packs and the progress of a migration",
			Manual: `
Prints the packs in use, the stage of a migration, which nodes have loaded each pack,
the progress of the recomputation, the figures of the shadow and the canary, a step
that awaits approval, and what to do next. It shows only counts.

Example:
  gatehouse models status`,
			Flags: func(*flag.FlagSet) func(context.Context, *cli.Call, []string) error {
				return func(ctx context.Context, c *cli.Call, args []string) error {
					if err := cli.CheckArgs(args); err != nil {
						return err
					}
					return cli.CallAndPrint(c, func(n *client.Client) (*api.Models, error) { return n.Models(ctx) }, describeModels)
				}
			},
		},
		{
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
			Flags: func(fs *flag.FlagSet) func(context.Context, *cli.Call, []string) error {
				sum := fs.String("sha256", "", "refuse the file unless it has this `HASH`")
				key := cli.DefineIdempotencyKey(fs)
				return func(ctx context.Context, c *cli.Call, args []string) error {
					if err := cli.CheckArgs(args, "FILE|NAME"); err != nil {
						return err
					}
					return runModelsImport(ctx, c, args[0], strings.ToLower(*sum), *key)
				}
			},
		},
		{
			Name: "models shadow", Online: true, Summary: "let the next pack repeat verifications without deciding them",
			Manual: `
The next pack repeats verifications after they have been decided, when the nodes have
time. 'gatehouse models status' counts the outcomes that would have been different.
'gatehouse models rollback' stops the shadow.

Example:
  gatehouse models shadow`,
			Flags: plainModelStep((*client.Client).ShadowModels),
		},
		{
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
			Flags: modelsCanaryFlags,
		},
		{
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
			Flags: func(fs *flag.FlagSet) func(context.Context, *cli.Call, []string) error {
				dry := fs.Bool("dry-run", false, "only show what would change")
				key := cli.DefineIdempotencyKey(fs)
				return func(ctx context.Context, c *cli.Call, args []string) error {
					if err := cli.CheckArgs(args); err != nil {
						return err
					}
					return cli.CallAndPrint(c, func(n *client.Client) (*promotion, error) { return promote(ctx, c, n, *dry, *key) }, describePromotion)
				}
			},
		},
		{
			Name: "models withdraw", Online: true, Summary: "drop the proposed canary or promotion",
			Manual: `
Drops the step that awaits approval, whoever proposed it. A proposal also lapses when the
packs or the stage change, or when its proposer is revoked or disabled.

Example:
  gatehouse models withdraw`,
			Flags: plainModelStep((*client.Client).WithdrawModels),
		},
		{
			Name: "models rollback", Online: true, Summary: "go back one stage of a model migration",
			Manual: `
Takes effect at once, and needs no second person. A canary becomes a shadow, and a shadow
stops. After a promotion, the previous pack is active again. Decisions that were made
stay as they are.

Example:
  gatehouse models rollback`,
			Flags: plainModelStep((*client.Client).RollBackModels),
		},
		{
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
			Flags: func(fs *flag.FlagSet) func(context.Context, *cli.Call, []string) error {
				faces := fs.Uint64("lose-faces", 0, "accept that up to `N` faces stop being searchable")
				key := cli.DefineIdempotencyKey(fs)
				return func(ctx context.Context, c *cli.Call, args []string) error {
					if err := cli.CheckArgs(args, "NAME"); err != nil {
						return err
					}
					in := api.ModelRetirement{Pack: args[0], Faces: faces}
					return cli.CallAndPrint(c, func(n *client.Client) (*api.Models, error) { return n.RetireModels(ctx, *key, in) }, describeModels)
				}
			},
		},
	}
}

// modelStep returns a command without arguments that takes a step and prints the status.
func modelStep(fs *flag.FlagSet, take func(ctx context.Context, n *client.Client, key string) (*api.Models, error)) func(context.Context,
	*cli.Call, []string) error {
	key := cli.DefineIdempotencyKey(fs)
	return func(ctx context.Context, c *cli.Call, args []string) error {
		if err := cli.CheckArgs(args); err != nil {
			return err
		}
		return cli.CallAndPrint(c, func(n *client.Client) (*api.Models, error) { return take(ctx, n, *key) }, describeModels)
	}
}

func plainModelStep(take func(*client.Client, context.Context, string, api.ModelStep) (*api.Models, error)) func(*flag.FlagSet) func(context.Context,
	*cli.Call, []string) error {
	return func(fs *flag.FlagSet) func(context.Context, *cli.Call, []string) error {
		return modelStep(fs, func(ctx context.Context, n *client.Client, key string) (*api.Models, error) {
			return take(n, ctx, key, api.ModelStep{})
		})
	}
}

func modelsCanaryFlags(fs *flag.FlagSet) func(context.Context, *cli.Call, []string) error {
	var in api.ModelCanary
	fs.Func("percent", "let it decide `N` percent of the sessions, 5 to 10 (default: 5)", func(text string) error {
		n, err := strconv.Atoi(strings.TrimSuffix(text, "%"))
		if err != nil || n < 5 || n > 10 {
			return errors.New("use a whole number from 5 to 10")
		}
		in.Percent = &n
		return nil
	})
	fs.Func("p95", "roll back if the p95 of its verifications exceeds this `TIME` (default: derived from the active pack's)", func(text string) error {
		d, err := time.ParseDuration(text)
		if err != nil || d < time.Millisecond {
			return errors.New("use a time of at least 1ms, such as 3s")
		}
		in.P95Ms = new(d.Milliseconds())
		return nil
	})
	return modelStep(fs, func(ctx context.Context, n *client.Client, key string) (*api.Models, error) {
		return n.CanaryModels(ctx, key, in)
	})
}

// runModelsImport imports a file, or a built-in pack if the argument is neither a file nor looks like one.
func runModelsImport(ctx context.Context, c *cli.Call, pack, want, key string) error {
	if b, err := hex.DecodeString(want); want != "" && (err != nil || len(b) != sha256.Size) {
		return fmt.Errorf("%w: --sha256 takes 64 hexadecimal digits", cli.ErrUsage)
	}
	switch info, err := os.Stat(pack); {
	case err == nil && info.IsDir():
		return &cli.InputError{File: pack, Err: errors.New("this is a folder, but a node takes a pack as one file: 'gatehouse models build' writes one")}
	case errors.Is(err, fs.ErrNotExist) && !strings.ContainsAny(pack, "./"):
		if want != "" {
			return fmt.Errorf("%w: --sha256 checks a file, and there is no file %q; import a built-in pack without --sha256", cli.ErrUsage, pack)
		}
		return cli.CallAndPrint(c, func(n *client.Client) (*api.Models, error) { return n.ImportBuiltinModels(ctx, key, pack) }, describeModels)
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
		return &cli.InputError{File: pack, Err: fmt.Errorf("the file has the SHA-256 %s, not %s: copy it again from its source", sum, want)}
	}
	return cli.CallAndPrint(c, func(n *client.Client) (*api.Models, error) { return n.ImportModels(ctx, key, sum, files[0]) }, describeModels)
}

// promotion is the output of "models promote".
type promotion struct {
	DryRun *api.ModelDryRun `json:"dry_run,omitempty"` // absent if the pack was promoted already
	Models *api.Models      `json:"models,omitempty"`  // absent with --dry-run
}

// promote prints the dry run, and then proposes or approves the promotion of exactly that revision.
func promote(ctx context.Context, c *cli.Call, n *client.Client, dry bool, key string) (*promotion, error) {
	before, err := n.Models(ctx)
	if err != nil {
		return nil, err
	}
	if before.Stage == api.ModelStagePromoted && !dry {
		return &promotion{Models: before}, nil
	}
	out := &promotion{}
	if out.DryRun, err = n.ModelDryRun(ctx); err != nil {
		return nil, err
	}
	if !c.JSON {
		fmt.Fprint(c.Out, describeModelDryRun(out.DryRun))
	}
	if !dry {
		out.Models, err = n.PromoteModels(ctx, key, api.ModelStep{Revision: &out.DryRun.Revision})
	}
	return out, err
}

func describePromotion(p *promotion) string {
	if p.Models == nil {
		return "Dry run: nothing was changed.\n"
	}
	return describeModels(p.Models)
}
