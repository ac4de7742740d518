package tenantmove

import (
	"context"
	"errors"
	"slices"

	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/store/blob"
	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/state/transfer"
	"gatehouse/store/tenantfile"
)

// errOtherSpace means that the tenant's faces could not be compared with those that this cluster computes.
var errOtherSpace = errors.New("another template space")

const adviceOnPacks = "migrate one of the clusters to the other's model pack first; a cluster without faces takes over a built-in pack by itself"

func otherSpaceError(theirs, own string) error {
	return problem.New(problem.ClusterState, "the tenant's face templates are of the model %.64q, and this cluster uses %q", theirs, own).
		WithAdvice(adviceOnPacks).WithCause(errOtherSpace)
}

// isInvalidFile reports whether sending the same file again would fail again.
func isInvalidFile(err error) bool {
	all := []error{tenantfile.ErrNotExport, tenantfile.ErrDamaged, tenantfile.ErrVersion, transfer.ErrNotImportable, blob.ErrMismatch, blob.ErrTooLarge,
		errOtherSpace}
	return slices.ContainsFunc(all, func(target error) bool { return errors.Is(err, target) })
}

// explain converts what is wrong with a file to a problem.
func explain(err error) error {
	var p *problem.Problem
	switch {
	case errors.As(err, &p):
		return err
	case errors.Is(err, tenantfile.ErrIncomplete):
		return problem.New(problem.NotAnExport, "the export is cut off").WithAdvice("send the whole file to continue the import")
	case isInvalidFile(err):
		return problem.New(problem.NotAnExport, "%v", err)
	}
	return err
}

// scratchError keeps a failure of the scratch state from passing for one of the node's own state, which is fatal.
func scratchError(err error) error {
	if errors.Is(err, state.ErrUnusable) {
		return problem.New(problem.DiskFull, "the node cannot write its scratch copy of the tenant's rows").
			WithAdvice("make room in its data directory, and import the file again").WithCause(errors.New(err.Error()))
	}
	return err
}

// propose proposes a command of an import, and says what a refusal means for one.
func (i *Importer) propose(ctx context.Context, c access.Caller, t command.Type, payload proto.Message, events ...*command.Event) error {
	a, err := i.Propose(ctx, c, t, payload, nil, events...)
	return refusalError(state.Refusal(a.GetRefusal()), err)
}

// errStillUpgrading means that a scan of all sessions has yet to end, which the next TICKs see to.
var errStillUpgrading = errors.New("a scan of all sessions is under way")

// errConflict means that another tenant has something that must be unique in the cluster.
var errConflict = errors.New("a conflict with another tenant")

const abandon = "'gatehouse tenant import-abandon'"

// nameConflict replaces a refusal for errConflict, which names nothing, with one that names the item and the tenant.
func (u *upload) nameConflict(ctx context.Context, refusal error) error {
	var c *transfer.ImportConflict
	err := u.Cluster.Read(ctx)
	if err == nil {
		c, err = state.Read(u.State, func(v *state.View) (*transfer.ImportConflict, error) { return u.staging.FindConflict(v) })
	}
	if err != nil || c == nil {
		return refusal
	}
	const again = " and import the file again, or use " + abandon
	switch c.Kind {
	case transfer.ConflictKey, transfer.ConflictCertificate:
		return problem.New(problem.Exists, "the imported client %.64q has the same %s as client %s of tenant %s", c.Item, c.Kind, c.Holder, c.Tenant).
			WithAdvice("revoke the other tenant's client" + again)
	case transfer.ConflictPrincipal:
		return problem.New(problem.Exists, "tenant %s also has the %s %.64q", c.Tenant, c.Kind, c.Item).
			WithAdvice("an id cannot be changed, so use " + abandon + " and import the export into another cluster")
	}
	return problem.New(problem.Exists, "tenant %s has the same %s (%.200q)", c.Tenant, c.Kind, c.Item).WithAdvice("remove it from that tenant" + again)
}

func refusalError(r state.Refusal, otherwise error) error {
	switch r {
	case state.Exists:
		return problem.New(problem.Exists, "this cluster already has the tenant, or one of its pictures").WithAdvice("see 'gatehouse tenant list'")
	case state.NameTaken:
		return problem.New(problem.Exists, "another tenant has this name").WithField("name").WithAdvice("import it under another name, with --name")
	case state.CredentialTaken:
		return problem.New(problem.Exists, "another tenant has one of this tenant's API keys, certificates or ids, or its token issuer and audience").
			WithAdvice("remove it from the other tenant and import the file again, or use " + abandon).WithCause(errConflict)
	case state.OtherPackInUse:
		return problem.New(problem.ClusterState, "this cluster is in a model migration").WithAdvice("retire the other model pack first")
	case state.PackConflict:
		return problem.New(problem.ClusterState, "the tenant's face templates are of another model pack than the faces that this cluster has").
			WithAdvice(adviceOnPacks)
	case state.StillUpgrading:
		return problem.New(problem.Busy, "this cluster is still converting the data of an earlier release").
			WithAdvice("try again in a few minutes").WithCause(errStillUpgrading)
	case state.OtherImport:
		return problem.New(problem.Exists, "another import of this tenant is under way, or is being undone").
			WithAdvice("continue it with its own file, or use " + abandon + " and wait until 'gatehouse tenant imports' no longer lists it")
	case state.TooManyImports:
		return problem.New(problem.ClusterState, "too many imports are unfinished").WithAdvice("finish one, or use " + abandon)
	case state.NoImport:
		return problem.New(problem.NotFound, "the tenant has no unfinished import").WithAdvice("see 'gatehouse tenant imports'")
	}
	return otherwise
}
