package appliance

import (
	"context"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/base/datadir"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// goLiveEvery is how often the leader looks for tenants that have met the conditions. No customer waits for that.
const goLiveEvery = 5 * time.Second

// checkMode refuses the flags of a trial that contradict the state. A trial may start without the waiver for specimens: it
// then refuses them, but stays a trial.
func (c *Config) checkMode(v *state.View) error {
	found, err := v.BootstrapRecord()
	if err != nil {
		return err
	}
	if c.Demo && !found.Demo { // a standby has no node.json yet, and that of a node may have been edited
		return c.notDemoError()
	}

	if !c.AcceptSpecimens || !v.HasSafeDefaults() || v.IsTrial() {
		return nil
	}
	return fmt.Errorf("%w: %s belongs to a live cluster, which never accepts specimens: remove accept-specimens from the flags, "+
		"the configuration and the environment, or start a trial in a new directory", datadir.ErrData, c.Data)
}

// IsTrial reports whether the node belongs to a trial.
func (n *Node) IsTrial() bool { return n.state.IsTrial() }

// recordLiveTenants is the leader's task that records the tenants that have met the conditions.
func (n *Node) recordLiveTenants(ctx context.Context) {
	if !n.isServing() || n.seal.Sealed() {
		return
	}
	if err := n.goLive.RecordMet(ctx); err != nil && ctx.Err() == nil {
		n.Log.Warn("the conditions for going live could not be checked", "error", err)
	}
}

// takesPerson reports whether a command puts a person on file, or begins an import that will.
func takesPerson(c *command.Command) bool {
	switch c.Type {
	case command.Type_CREATE_SESSION, command.Type_MONITOR_CUSTOMERS, command.Type_IMPORT_CUSTOMER, command.Type_BLOCK:
		return true
	case command.Type_CHANGE_CUSTOMER_IMPORT:
		var change command.ChangeCustomerImport
		return proto.Unmarshal(c.Payload, &change) == nil && change.Step == state.StepPropose
	}
	return false
}
