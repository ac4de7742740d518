package gate

import (
	"errors"
	"fmt"
	"net/http"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/web/rest"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// checkSetUp refuses a call that needs a credential while the node has none. The node may have lost its directory, so
// the answer must make a client try another node, which 401 does not.
func (g *gate) checkSetUp(route access.Route, r *http.Request) error {
	if len(route.Roles) == 0 || route.HasTrait(access.Probe) && r.Header.Get("Authorization") == "" {
		return nil
	}
	return g.Sources.State.View(func(v *state.View) error {
		if v.IsSetUp() {
			return nil
		}
		return problem.New(problem.Unavailable, "this node is not set up, so it knows no credential").
			WithAdvice("try another node. If this one is new, run 'gatehouse setup'; if it was a member, check its data directory")
	})
}

// checkVersion refuses a request without an API version that this node serves, and one whose version the credential or its
// tenant has ruled out. Monitoring and the seal are exempt: their tools send no version, and they say nothing about customers.
func (g *gate) checkVersion(route access.Route, c access.Caller, version int) error {
	if c.Client == "" || version >= access.NewestVersion || route.HasTrait(access.Local|access.Sealed) {
		return nil
	}
	if version < access.OldestVersion {
		return rest.VersionMissing(version)
	}

	least, err := g.Policies.MinimumAPIVersion(c.Tenant)
	// Administrators must be able to replace settings that cannot be read. A locked tenant's results cannot be read either.
	locked := errors.Is(err, keys.ErrLocked) || errors.Is(err, problem.New(problem.TenantLocked, ""))
	if err != nil && !locked && c.HasRole(access.Operator) && !c.HasRole(access.TenantAdmin) {
		return err
	}
	by := "the setting api.minimum_version"
	if c.MinVersion > least {
		least, by = c.MinVersion, "this credential's limit"
	}
	if version >= least {
		return nil
	}
	return problem.New(problem.BadValue, "%s requires API version %d or later", by, least).WithField("Gatehouse-Version").
		WithAdvice(fmt.Sprintf("send the header Gatehouse-Version: %d; on the command line, --api-version %[1]d", least))
}
