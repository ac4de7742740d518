package console

import (
	"context"
	"fmt"
	"slices"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/ops/tenantkey"
	"gatehouse/ui"
)

// tenantKeysTimeout keeps the page of the cluster's health quick while nodes are down.
const tenantKeysTimeout = 2 * time.Second

// tenantKeyViews returns the protected tenants for a platform administrator. The page must also work while the
// cluster has trouble, so it leaves them out if they cannot be read.
func (v *requestContext) tenantKeyViews() (all []ui.TenantKey) {
	if !v.who.HasRole(access.PlatformAdmin) {
		return nil
	}
	ctx, cancel := context.WithTimeout(v.ctx(), tenantKeysTimeout)
	defer cancel()
	tenants, _ := v.TenantKeys.Status(ctx)
	for _, t := range tenants {
		one := ui.TenantKey{Name: t.Name, ID: t.Tenant, Label: t.Label, Protection: "new data; the stored data follows", Well: true}
		if t.Complete {
			one.Protection = "all data"
		} else if !t.SubjectsSince.IsZero() {
			one.Protection = "all customers' data; users and settings follow"
		}
		if !t.Complete && slices.ContainsFunc(t.Nodes, func(n tenantkey.NodeStatus) bool { return n.State == tenantkey.Locked }) {
			one.Protection += " once it is unlocked"
		}
		for _, n := range t.Nodes {
			if n.State == tenantkey.Unlocked {
				continue
			}
			text := fmt.Sprintf("%s: %s", n.Name, n.State)
			if n.Problem != "" {
				text += " (" + n.Problem + ")"
			}
			one.Well, one.States = false, append(one.States, text)
		}
		all = append(all, one)
	}
	return all
}
