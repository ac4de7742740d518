package appliance_test

import (
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/command"
	"gatehouse/store/testtier"
)

// A list that is activated between screening and the decision applies.
func TestListedBeforeTheDecision(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	n, in := startWithInternals(t)
	in.Jobs().Pause()
	home := n.Tenant(t)
	officer := home.Key(t, access.Operator, access.Compliance)
	first, second := submitUnstartedJob(t, in, home), submitUnstartedJob(t, in, home)
	require.NoError(t, in.Pipeline().Work(t.Context(), first))
	holder, err := in.Records().Holder(first.Tenant, first.Session)
	require.NoError(t, err)
	version := officer.Do(t, "POST", "/v1/lists", appliancetest.ListForm(t, "watch", "w-1,person,"+holder.Names[0])).Want(t, 201).Text(t, "waiting.id")
	activate := sync.OnceFunc(func() {
		officer.Do(t, "POST", "/v1/lists/watch/activate", appliancetest.JSON(map[string]string{"version": version})).Want(t, 200)
	})
	_, s := servicesWithHook(in, func(cmd *command.Command) {
		if cmd.Type == command.Type_COMPLETE {
			activate()
		}
	})
	require.NoError(t, s.Work(t.Context(), second))
	state, rules := waitForOutcome(t, officer, second.Session)
	assert.Equal(t, "review", state, "state")
	assert.Contains(t, rules, "screening.no_hit.failed")
}
