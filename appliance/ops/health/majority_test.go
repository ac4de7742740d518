package health

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/ops/membership"
	"gatehouse/cluster/watch"
	"gatehouse/engine/onnx"
)

// voter is the condition of one node.
type voter struct {
	clock        time.Duration
	cpuOnly      bool
	failed, down bool
}

// readyVoters returns a letter for each voter: r if it is ready, c or d for the check that fails, and - if it is down.
func readyVoters(all []voter) (out string) {
	for i, own := range all {
		e := electorate{voters: len(all)}
		for j, other := range all {
			r := membership.PeerReport{Behind: own.clock - other.clock}
			r.Workers, r.Sizing = 1, &membership.Sizing{Current: membership.Capacity{Devices: []string{"cuda:0"}}}
			if other.cpuOnly {
				r.Sizing.Current.Devices = []string{"cpu"}
			}
			if other.failed {
				r.Alarms = []watch.Kind{watch.DeviceFailed}
			}
			if i != j && !other.down {
				e.others = append(e.others, r)
			}
		}
		var gpus []onnx.DeviceStatus
		if own.failed {
			gpus = []onnx.DeviceStatus{{Name: "cuda:0", Problem: "too hot"}}
		}
		switch {
		case own.down:
			out += "-"
		case !e.checkClock(nil).OK:
			out += "c"
		case !e.checkDevices(gpus).OK:
			out += "d"
		default:
			out += "r"
		}
	}
	return out
}

func TestOnlyTheOddNodeStepsBack(t *testing.T) {
	ahead, behind, hot := voter{clock: time.Hour}, voter{clock: -time.Hour}, voter{failed: true}
	for _, c := range []struct {
		voters []voter
		want   string
	}{
		{[]voter{ahead}, "r"},
		{[]voter{ahead, {}}, "rr"},
		{[]voter{ahead, {}, {}}, "crr"},
		{[]voter{behind, {}, {}}, "crr"},
		{[]voter{{clock: time.Minute}, {}, {}}, "rrr"},
		{[]voter{ahead, {}, {down: true}}, "rr-"},
		{[]voter{ahead, hot, behind}, "crc"},
		{[]voter{hot}, "r"},
		{[]voter{hot, {}, {}}, "drr"},
		{[]voter{hot, hot, {}}, "rrr"},
		{[]voter{hot, {cpuOnly: true}, {cpuOnly: true}}, "rrr"},
	} {
		if got := readyVoters(c.voters); got != c.want {
			t.Errorf("%+v: %s, want %s", c.voters, got, c.want)
		}
	}
}

// Whatever the clocks and GPUs of up to five voters do, one that is up stays ready.
func TestSomeNodeStaysReady(t *testing.T) {
	conditions := []voter{{down: true}}
	for _, clock := range []time.Duration{0, 50 * time.Second, 100 * time.Second, time.Hour} {
		conditions = append(conditions, voter{clock: clock}, voter{clock: clock, failed: true})
	}
	var try func(all, rest []voter)
	try = func(all, rest []voter) {
		got := readyVoters(all)
		if strings.Trim(got, "-") != "" {
			assert.Contains(t, got, "r", "%+v", all)
		}
		for i := 0; i < len(rest) && len(all) < 5; i++ {
			try(append(all, rest[i]), rest[i:])
		}
	}
	try(nil, conditions)
}
