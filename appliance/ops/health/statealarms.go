package health

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"gatehouse/cluster/watch"
	"gatehouse/store/state"
)

const (
	// faultAlarmDuration is how long the alarm for a refused command stays raised: long enough to outlast any
	// weekend.
	faultAlarmDuration = 7 * 24 * time.Hour
	// maxParkedInAlarm limits the parked tasks that an alarm lists.
	maxParkedInAlarm = 5
)

// UpdateStateAlarms raises the alarms that are derived from the replicated state, so that every node has
// them, even after a restart.
func UpdateStateAlarms(s *state.State, watchdog *watch.Watchdog) {
	var fault, emergency string
	var parked, acknowledged []string
	err := s.View(func(v *state.View) (err error) {
		for _, t := range v.ParkedTasks(maxParkedInAlarm) {
			parked = append(parked, t.String())
		}
		if acknowledged, err = v.Acknowledged(); err != nil {
			return err
		}
		if emergency, err = v.DescribeEmergencies(""); err != nil {
			return err
		}
		f, err := v.LastFault()
		if err == nil && f.Version == v.Version() && time.Duration(v.Time()-f.AtNs) < faultAlarmDuration {
			fault = fmt.Sprintf("%v at entry %d, %s", f.Type, f.Index, time.Unix(0, f.AtNs).UTC().Format(time.RFC3339))
		}
		return err
	})
	if err != nil && !errors.Is(err, state.ErrNotFound) {
		return // the node is about to stop
	}
	watchdog.SetAcknowledged(acknowledged)
	watchdog.SetAlarm(watch.CommandFault, fault != "", fault)
	watchdog.SetAlarm(watch.EmergencyAccess, emergency != "", emergency)
	watchdog.SetAlarm(watch.TaskParked, len(parked) > 0, strings.Join(parked, "; "))
}
