package appliance_test

import (
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance"
	"gatehouse/appliance/api"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/ops/membership"
	"gatehouse/engine/onnx"
	"gatehouse/store/testtier"
)

// hostGPUs is a host whose cuda:0 computes nothing, and that has no other GPU.
type hostGPUs struct {
	mu    sync.Mutex
	inUse string
}

func (h *hostGPUs) Device(gpu onnx.CUDA) onnx.Device {
	if gpu == 0 {
		return idleGPU{}
	}
	return absentGPU{gpu}
}

func (h *hostGPUs) NoteInUse(names []string) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.inUse = strings.Join(names, ",")
	return nil
}

type absentGPU struct{ onnx.CUDA }

func (absentGPU) Load(onnx.NetworkSpec) (onnx.LoadedModel, error) {
	return nil, errors.New("invalid device ordinal")
}

// Workers and devices change while verifications wait and run, until the node restarts.
func TestResize(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	var in *appliance.Node
	host := &hostGPUs{}
	n := appliancetest.Start(t, appliancetest.Opened(func(n *appliance.Node) { in = n }),
		appliancetest.Config(func(c *appliance.Config) {
			c.Engine.Runtime.Workers, c.Engine.Runtime.SkipPlacement, c.GPUs = 2, true, host
		}))
	resize := func(body string) *appliancetest.Response {
		return n.Home.Admin.Do(t, "PUT", "/v1/cluster/members/"+n.ID(t)+"/capacity", appliancetest.JSON(body))
	}
	op := n.Home.Key(t, access.Operator)
	var sessions []string
	for _, step := range []struct {
		body, devices string
		status, jobs  int
	}{
		{`{"workers":4}`, "", 200, 5},
		{`{"workers":1,"devices":["cuda:0","cpu"]}`, "cpu,cuda:0", 200, 18},
		{`{"workers":9,"devices":["cuda:1"]}`, "cpu,cuda:0", 409, 18},
		{`{"devices":["cpu"]}`, "cpu", 200, 2},
	} {
		sessions = append(sessions, op.Filled(t))
		op.Do(t, "POST", "/v1/sessions/"+sessions[len(sessions)-1]+"/submit", nil).Want(t, 202)
		resize(step.body).Want(t, step.status)
		host.mu.Lock()
		got := in.Jobs().Stats().Workers
		assert.Equal(t, step.jobs, got, "%s: Stats.Workers", step.body)
		assert.Equal(t, step.devices, host.inUse, "%s: host.inUse", step.body)
		host.mu.Unlock()
	}
	for _, session := range sessions {
		waitForDecision(t, op, session)
	}
	for _, bad := range []string{`{}`, `{"workers":0}`, `{"workers":1025}`, `{"devices":[]}`, `{"devices":["gpu"]}`, `{"devices":["cpu","cpu"]}`} {
		resize(bad).Want(t, 400)
	}
	events := slices.DeleteFunc(auditEvents(t, n.Home.Admin, "log=system&limit=200"), func(l appliancetest.Leaf) bool { return l.Action != "node.resize" })
	if len(events) != 3 {
		t.Errorf("the audit log has %+v", events)
	}
	sizing := func(current, configured int) {
		t.Helper()
		var c api.Cluster
		n.Home.Admin.Do(t, "GET", "/v1/cluster", nil).Want(t, 200).JSON(t, &c)
		s := c.Members[0].Sizing
		assert.Equal(t, current, s.Current.Workers, "Current.Workers")
		assert.Equal(t, configured, s.Configured.Workers, "Configured.Workers")
	}
	sizing(1, 2)
	require.NoError(t, in.Reconfigure(t.Context(), membership.Capacity{Workers: 3}))
	sizing(3, 3)
	n.Change(func(c *appliance.Config) { c.GPUs = nil })
	n.Restart(t, func() {})
	sizing(2, 2)
	a := resize(`{"devices":["cuda:0"]}`).Want(t, 409)
	assert.Contains(t, string(a.Body), "--runtime")
}
