package ui

import "time"

// Alarm is an active anomaly alarm.
type Alarm struct {
	Title, Detail, Advice string
	Runbook               string // URL
	Since                 time.Time
}
