package console

import (
	"strings"

	"gatehouse/appliance/base/manual"
	"gatehouse/ui"
)

// alarmViews returns the anomaly alarms that the user may see.
func (v *requestContext) alarmViews() (all []ui.Alarm, err error) {
	platform, err := v.isPlatformTenant()
	if err != nil {
		return nil, err
	}
	for _, a := range v.Anomalies.Active(v.who, platform) {
		title, _, _ := strings.Cut(a.Kind.Description(), ".")
		all = append(all, ui.Alarm{Title: title, Detail: toSentence(a.Detail), Advice: a.Kind.Advice(), Runbook: manual.URL(a.Kind.Runbook()), Since: a.Since})
	}
	return all, nil
}
