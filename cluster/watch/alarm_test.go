package watch_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/cluster/watch"
)

func TestAlarmsThatOthersSet(t *testing.T) {
	n := oneOfThree(false)
	watched(t, n, func(d *watch.Watchdog) {
		for range 3 {
			d.SetAlarm(watch.Undecided, true, "nod_b at entry 5000")
		}
		sleep(0)
		if got := n.told; len(got) != 1 || got[0] != (watch.Alarm{Kind: watch.Undecided, Detail: "nod_b at entry 5000"}) {
			t.Errorf("told %v", got)
		}
		d.SetAlarm(watch.Undecided, false, "")
		d.SetAlarm(watch.Differs, false, "")
		sleep(0)
		if n.hears() != "state_undecided -state_undecided" || len(d.Alarms()) != 0 {
			t.Errorf("told %q, alarms %v", n.hears(), d.Alarms())
		}
	})
}

func TestEveryAlarmSaysWhatIsWrongAndWhatToDo(t *testing.T) {
	seen := map[string]watch.Kind{}
	for _, k := range append(watch.Kinds(), watch.AnomalyKinds()...) {
		for _, text := range []string{string(k), k.Description(), k.Advice()} {
			if was, twice := seen[text]; text == "" || twice {
				t.Errorf("%s says %q, as %s", k, text, was)
			}
			seen[text] = k
		}
	}
	if k := watch.Kind("none"); k.Description() != "" || k.Advice() != "" {
		t.Error("an alarm that there is none of")
	}
}

func TestEveryAlarmNamesACommand(t *testing.T) {
	for _, k := range append(watch.Kinds(), watch.AnomalyKinds()...) {
		assert.Regexp(t, `'(gatehouse|systemctl|journalctl|chronyc|iostat) [^']+'`, k.Advice(), "advice of %s", k)
	}
}

func TestAcknowledgementCoversOnlyItsOwnPastEvents(t *testing.T) {
	d := watch.New(watch.Config{})
	first := watch.Alarm{Kind: watch.EmergencyAccess, Detail: "on Monday"}
	d.SetAlarm(first.Kind, true, first.Detail)
	d.SetAcknowledged(first.Occurrences())
	assert.Empty(t, d.Alarms(), "alarms after the acknowledgement")
	d.SetAlarm(first.Kind, true, first.Detail)
	assert.Empty(t, d.Alarms(), "alarms after the same event")
	d.SetAlarm(first.Kind, true, "on Monday; on Tuesday")
	assert.Equal(t, []watch.Alarm{{Kind: first.Kind, Detail: "on Tuesday"}}, d.Alarms(), "alarms after another event")

	present := watch.Alarm{Kind: watch.Full}
	_, raised := present.Without(present.Occurrences())
	assert.True(t, raised, "a present condition stays raised")
}
